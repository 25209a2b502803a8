package io.tailrace.operations.reconcile;

import io.tailrace.broker.client.AdminCalls;
import io.tailrace.broker.client.KafkaClients;
import io.tailrace.broker.offsets.GroupProgress;
import io.tailrace.broker.read.CompactedTopicReader;
import io.tailrace.broker.store.LaneKey;
import io.tailrace.broker.store.StoredRowPrefix;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Place;
import io.tailrace.operations.OperationFailedException;
import io.tailrace.operations.StoredValues;
import io.tailrace.operations.subscription.InboxRow;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/**
 * The events that the router has neither published nor refused yet: those that it has not read, and those that wait in
 * its lanes. If it accepts them, they reach the subscriptions without help.
 */
final class UndeliveredEvents {

    /** Longer than a transaction of the router may stay open. */
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(75);

    /** The partitions of the lanes' changelog correspond to those of the raw topic. */
    private record Waiting(int partition, LaneKey lane, Place place) {}

    private record Location(int partition, Place place) {}

    /** The router's committed offsets, by partition of the raw topic. */
    private final Map<Integer, Long> readUpTo = new HashMap<>();

    private final Set<Location> waiting = new HashSet<>();

    private UndeliveredEvents() {}

    /** Reads offsets, then lanes; dead letters must be read after both. An event that moves on meanwhile is then met. */
    static UndeliveredEvents read(TailraceConfig config) {
        UndeliveredEvents events = new UndeliveredEvents();
        String changelog = StoredRowPrefix.changelog(config.namespace());
        try (Admin admin = KafkaClients.admin(config.kafka())) {
            if (AdminCalls.describeExisting(admin, List.of(changelog)).isEmpty()) {
                return events;
            }
            GroupProgress.read(admin, config.namespace().routerApplicationId())
                    .only(partition ->
                            partition.topic().equals(config.topicNames().rawEvents()))
                    .finishedUpTo()
                    .forEach((partition, offset) -> events.readUpTo.put(partition.partition(), offset));
        }
        Set<Waiting> rows = new HashSet<>();
        new CompactedTopicReader(config.kafka(), changelog)
                .scan(partition -> true, READ_TIMEOUT, record -> apply(record, rows));
        rows.forEach(row -> events.waiting.add(new Location(row.partition(), row.place())));
        return events;
    }

    private static void apply(ConsumerRecord<byte[], byte[]> record, Set<Waiting> rows) {
        if (record.key() == null) {
            return;
        }
        LaneKey lane = StoredValues.changelogKey(record, LaneKey::read);
        if (lane.channel().equals(Topics.EVENTS)) {
            Waiting row = new Waiting(record.partition(), lane, StoredValues.changelogKey(record, LaneKey::placeOf));
            if (record.value() == null) {
                rows.remove(row);
            } else {
                rows.add(row);
            }
        }
    }

    /** @throws OperationFailedException if Kafka does not know how far the router has come */
    boolean contains(InboxRow event) {
        Long offset = readUpTo.get(event.rawPartition());
        if (offset == null) {
            throw new OperationFailedException("Cannot tell which events the router has published, because Kafka lacks"
                    + " its offsets or its changelog. Start the router, then repeat the command");
        }
        return event.rawOffset() >= offset || waiting.contains(new Location(event.rawPartition(), event.place()));
    }
}
