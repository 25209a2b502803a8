package io.tailrace.operations.topics;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.offsets.GroupProgress;
import io.tailrace.kafka.offsets.OffsetMetadata;
import io.tailrace.kafka.offsets.SubscriptionRecords;
import io.tailrace.kafka.read.ScanLimit;
import io.tailrace.kafka.read.TopicScanner;
import io.tailrace.kafka.subscription.Enrollment;
import io.tailrace.kafka.subscription.Enrollments;
import io.tailrace.kafka.topic.OperationsTopic;
import io.tailrace.kafka.topic.TopicGeneration;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.TimeWindow;
import io.tailrace.operations.inbound.InboundTopics;
import io.tailrace.operations.progress.UnreadEvents;
import io.tailrace.operations.verify.VerifyRecords;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.TopicPartition;

/**
 * Finds unfinished work in what a move leaves on the old cluster: the subscriptions' stream, received topics, and the evidence of
 * verification. Changes nothing. Stateless.
 *
 * @param admin of the old cluster; closed by the caller
 */
record LeftBehind(Admin admin, Inventory inventory) {

    /** A command's place has room for no higher generation of its topic. */
    private static final int MAX_GENERATION = 255;

    /** Returns each obstacle with its fix. */
    List<String> obstacles() {
        TailraceConfig config = inventory.config();
        List<String> found = new ArrayList<>();
        new OperationsTopic(config)
                .read("").keySet().stream()
                        .filter(key -> !CarriedEntries.isKnown(key))
                        .map(CarriedEntries::kind)
                        .distinct()
                        .map(
                                "The operations topic has entries '%s', which this release does not know. Use the newest release"
                                        ::formatted)
                        .forEach(found::add);
        TopicGeneration commands = TopicGeneration.stored(new OperationsTopic(config))
                .get(config.topicNames().commands());
        if (commands != null && commands.number() >= MAX_GENERATION) {
            found.add("The commands topic was replaced too often to keep commands in order. Use a new namespace");
        }
        for (TailraceConfig source : config.eachSource()) {
            inventory
                    .currentSubscriptions()
                    .forEach(name -> unfinished(source, name).ifPresent(found::add));
            unreceived(source).forEach(found::add);
            VerifyRecords.State verified = new VerifyRecords(source).read();
            verified.alarm()
                    .map(VerifyRecords.Alarm::since)
                    .or(() -> verified.backlog().map(TimeWindow::since))
                    .ifPresent(since -> found.add(("Source %s has wrong or unverified rows, and the move would leave"
                                    + " the evidence behind. Mend or accept them first: tailrace verify --since %s")
                            .formatted(source.source().name(), since)));
        }
        return found;
    }

    private Stream<String> unreceived(TailraceConfig source) {
        return new InboundTopics(source, new OperatorDatabase(source.source()))
                .read(admin, Duration.ZERO, Clock.systemUTC()).stream()
                        .filter(topic ->
                                topic.lag().filter(lag -> lag.offsets() > 0).isPresent())
                        .map(topic ->
                                ("Inbound %s has not received all of topic %s. Stop its senders, and run all parts"
                                                + " until 'tailrace status' shows no lag for it")
                                        .formatted(topic.inbound(), topic.topic()));
    }

    private Optional<String> unfinished(TailraceConfig source, String name) {
        Enrollments enrollments = new Enrollments(source);
        Enrollment enrollment = enrollments.read(name).orElse(null);
        Optional<String> state;
        if (enrollment == null) {
            state = Optional.of("has not begun to read the subscriptions' stream")
                    .filter(_ ->
                            new SubscriptionRecords(source, name).hasBegun(admin) && !enrollments.isForgotten(name));
        } else if (enrollment.catchUp().isPresent()) {
            state = Optional.of("is catching up with earlier events");
        } else {
            state = firstUnread(source, UnreadEvents.of(admin, source, name, enrollment))
                    .map(unread ->
                            "has not finished %s from offset %d on".formatted(unread.partition(), unread.offset()));
        }
        return state.map(each -> ("Subscription %1$s %2$s, and its unread events do not move. Keep the engines stopped,"
                        + " and run the routers and its executors of this release until 'tailrace status' shows no"
                        + " backlog. If it was removed, run tailrace subscriptions forget %1$s")
                .formatted(name, each));
    }

    /** Only the stream counts, because the unread records of the redelivery topic move. */
    private static Optional<GroupProgress.Unread> firstUnread(TailraceConfig source, UnreadEvents events) {
        Map<TopicPartition, OffsetMetadata> finished = new HashMap<>();
        events.progress()
                .only(partition -> partition.topic().equals(source.topicNames().subscriptionStream()))
                .finishedUpTo()
                .forEach((partition, offset) -> finished.put(partition, OffsetMetadata.offsetOnly(offset)));
        try (TopicScanner scanner = new TopicScanner(source.kafka(), Map.of())) {
            return new GroupProgress(finished)
                    .firstUnread(
                            scanner,
                            scanner.endOffsets(finished.keySet()),
                            ScanLimit.idle(RecordMover.READ_TIMEOUT),
                            events::takes);
        }
    }
}
