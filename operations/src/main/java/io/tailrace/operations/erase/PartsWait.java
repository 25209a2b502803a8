package io.tailrace.operations.erase;

import io.tailrace.contract.Deadline;
import io.tailrace.contract.StopSignal;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.offsets.GroupProgress;
import io.tailrace.kafka.read.ScanLimit;
import io.tailrace.kafka.read.TopicScanner;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.progress.EngineProgress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;

/**
 * Waits until the engine and then the router have read all that exists now. Every event is then in the raw topic, and
 * every reported failure has its dead letter or its place in a lane.
 */
record PartsWait(TailraceConfig config, StopSignal stop) {

    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

    /** For one look at the router's backlog. */
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(5);

    /** Returns which part is behind, or empty if none is. */
    Optional<String> await(Duration timeout) {
        Deadline deadline = Deadline.after(timeout);
        for (TailraceConfig source : config.eachSource()) {
            boolean hasRead = new OperatorDatabase(source.source())
                    .call(
                            "waiting for the engine",
                            connection -> new EngineProgress(source)
                                    .awaitConfirmed(connection, deadline.remaining(), stop)
                                    .isPresent());
            if (!hasRead) {
                return Optional.of("The engine of %s has not caught up: see tailrace status"
                        .formatted(source.source().name()));
            }
        }
        return awaitRouter(deadline)
                .map(unread -> "The router has not caught up with %s: see tailrace status"
                        .formatted(unread.partition().topic()));
    }

    private Optional<GroupProgress.Unread> awaitRouter(Deadline deadline) {
        Topics topics = config.topicNames();
        try (Admin admin = KafkaClients.admin(config.kafka());
                TopicScanner scanner = TopicScanner.forPeeking(config.kafka())) {
            List<TopicPartition> inputs = Stream.concat(
                            Stream.of(topics.rawEvents(), topics.rawCommands()),
                            config.channels().stream().map(topics::retry))
                    .flatMap(topic -> scanner.partitionsIfAny(topic).stream())
                    .toList();
            Map<TopicPartition, Long> ends = AdminCalls.listOffsets(admin, inputs, OffsetSpec.latest());
            while (true) {
                Optional<GroupProgress.Unread> unread = GroupProgress.read(
                                admin, config.namespace().routerApplicationId())
                        .firstUnread(scanner, ends, ScanLimit.total(READ_TIMEOUT), _ -> true);
                if (unread.isEmpty() || deadline.isExpired() || !stop.sleep(POLL_INTERVAL)) {
                    return unread;
                }
            }
        }
    }
}
