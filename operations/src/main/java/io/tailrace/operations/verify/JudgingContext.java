package io.tailrace.operations.verify;

import io.tailrace.operations.verify.VerifyReport.Gap;
import io.tailrace.operations.verify.WindowReader.Coverage;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.TopicPartition;

/**
 * What the judges know beside the facts about a row: how far the topics could be read, and how far each part has come. It
 * is complete before the first verdict, so a judge needs no server.
 *
 * @param since with {@code until}, the window in epoch milliseconds
 * @param isFirstRound the first round has not waited for the engine, and knows only the rows of the window
 * @param coverage of each topic that was read
 * @param blindSpots by channel, the first reason why a row that Kafka holds might not have been seen
 * @param finished by channel, the offsets below which its executors had finished before any topic was read
 * @param subscribers by name, with their enrollments from before any topic was read
 * @param engineGap present if the engine has not passed the rows
 * @param horizon see {@link io.tailrace.kafka.topic.Horizon}
 */
record JudgingContext(
        long since,
        long until,
        boolean isFirstRound,
        Destinations destinations,
        Map<String, Coverage> coverage,
        Map<String, Gap> blindSpots,
        Map<String, Map<TopicPartition, Long>> finished,
        Map<String, Subscriber> subscribers,
        Optional<Gap> engineGap,
        Optional<Instant> horizon) {

    boolean isInWindow(long time) {
        return time >= since && time < until;
    }

    Coverage coverageOf(String topic) {
        return coverage.getOrDefault(topic, Coverage.NO_TOPIC);
    }

    Optional<Gap> blindSpot(String channel) {
        return Optional.ofNullable(blindSpots.get(channel));
    }

    Map<TopicPartition, Long> finishedBy(String channel) {
        return finished.getOrDefault(channel, Map.of());
    }
}
