package io.tailrace.operations.reconcile;

import io.tailrace.broker.client.AdminCalls;
import io.tailrace.broker.client.KafkaClients;
import io.tailrace.broker.offsets.GroupProgress;
import io.tailrace.broker.read.CompactedTopicReader;
import io.tailrace.broker.store.StoredRowPrefix;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.operations.OperationFailedException;
import io.tailrace.operations.lanes.LaneView;
import io.tailrace.operations.lanes.LaneView.Location;
import io.tailrace.operations.subscription.InboxRow;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;

/**
 * The events that the router has neither published nor refused yet: those that it has not read, and those that wait in
 * its lanes. If it accepts them, they reach the subscriptions without help.
 */
final class UndeliveredEvents {

    /** Longer than a transaction of the router may stay open. */
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(75);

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
        LaneView<Boolean> lanes = LaneView.of((lane, place) -> lane.channel().equals(Topics.EVENTS));
        new CompactedTopicReader(config.kafka(), changelog).scan(partition -> true, READ_TIMEOUT, lanes::apply);
        lanes.lanes().values().forEach(lane -> events.waiting.addAll(lane.keySet()));
        return events;
    }

    /** @throws OperationFailedException if Kafka does not know how far the router has come */
    boolean contains(InboxRow event) {
        Long offset = readUpTo.get(event.rawPartition());
        if (offset == null) {
            throw new OperationFailedException("Cannot tell which events the router has published, because Kafka lacks"
                    + " its offsets or its changelog. Start the router, then repeat the command");
        }
        return event.rawOffset() >= offset || waiting.contains(new Location(event.place(), event.rawPartition()));
    }
}
