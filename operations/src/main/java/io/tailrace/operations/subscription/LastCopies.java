package io.tailrace.operations.subscription;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.kafka.offsets.GroupProgress;
import io.tailrace.kafka.read.CompactedTopicReader;
import io.tailrace.kafka.read.LaneView;
import io.tailrace.kafka.read.TopicScanner;
import io.tailrace.kafka.store.RowState;
import io.tailrace.kafka.store.StoredRow;
import io.tailrace.kafka.store.StoredRowPrefix;
import io.tailrace.operations.StoredValues;
import io.tailrace.operations.deadletter.DeadLetterReader;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a repair from replacing the last copy of a subscription's event. An event that {@link InboxEventLoader} does not
 * find may still wait in the router, or be in a dead letter. Reads Kafka once, and only if a row lacks its event. Use
 * one instance for one pass. Not thread-safe.
 */
public final class LastCopies {

    private final TailraceConfig config;
    private final String subscription;
    private @Nullable Set<String> heldIds;
    private @Nullable Set<String> knownIds;

    public LastCopies(TailraceConfig config, String subscription) {
        this.config = config;
        this.subscription = subscription;
    }

    /**
     * Whether a row may be sent without its event. A pending row would die of that. A dead row gets a dead letter without
     * a payload, which an operator can discard, but which would replace any other.
     */
    public boolean maySendWithoutEvent(InboxRow row) {
        if (!row.isDead()) {
            return false;
        }
        if (heldIds == null) {
            // The lane's entry for a row that stops its key has no payload.
            heldIds = readHeldIds(stored -> stored.prefix().state() != RowState.STOPPED);
        }
        return !heldIds.contains(row.id().toString());
    }

    /** Whether neither the router, nor a dead letter, nor an unread redelivery has anything of the row. */
    public boolean hasNoTrace(InboxRow row) {
        if (knownIds == null) {
            try (Admin admin = KafkaClients.admin(config.kafka())) {
                // Redeliveries come from the router and return to it, so they too are read last, from earlier offsets.
                GroupProgress executors = GroupProgress.read(
                        admin,
                        config.namespace()
                                .executorGroup(subscription, config.source().name()));
                Set<String> ids = readHeldIds(_ -> true);
                addUnread(admin, executors, config.topicNames().redelivery(subscription), ids);
                knownIds = ids;
            }
        }
        return !knownIds.contains(row.id().toString());
    }

    /**
     * An event enters and leaves the dead letters and the lanes only with a record of the retry topic. So one that moves
     * meanwhile is met beyond the router's offsets, provided that those are read first and that topic last.
     */
    private Set<String> readHeldIds(Predicate<StoredRow> counts) {
        Set<String> ids = new HashSet<>();
        String deadLetters = config.topicNames().deadLetters(subscription);
        String changelog = StoredRowPrefix.changelog(config.namespace());
        try (Admin admin = KafkaClients.admin(config.kafka())) {
            GroupProgress router = GroupProgress.read(admin, config.namespace().routerApplicationId());
            Set<String> existing = AdminCalls.describeExisting(admin, List.of(deadLetters, changelog))
                    .keySet();
            if (existing.contains(deadLetters)) {
                ids.addAll(new DeadLetterReader(config, subscription).rowIds());
            }
            if (existing.contains(changelog)) {
                addWaiting(changelog, counts, ids);
            }
            addUnread(admin, router, config.topicNames().retry(subscription), ids);
        }
        return ids;
    }

    private void addWaiting(String changelog, Predicate<StoredRow> counts, Set<String> ids) {
        LaneView<Optional<String>> lanes = new LaneView<>(
                StoredValues::changelogKey,
                (lane, _) -> lane.channel().equals(subscription),
                record -> Optional.of(StoredValues.changelogValue(record, StoredRow::read))
                        .filter(counts)
                        .flatMap(row -> row.record().headers().text(HeaderName.CE_ID)),
                Integer.MAX_VALUE);
        new CompactedTopicReader(config.kafka(), changelog).scan(_ -> true, TopicScanner.READ_TIMEOUT, lanes::apply);
        lanes.lanes().values().forEach(lane -> lane.values().forEach(id -> id.ifPresent(ids::add)));
    }

    /** Reads up to the high watermarks, because a replay's tombstone can become visible before the replay. */
    private void addUnread(Admin admin, GroupProgress reader, String topic, Set<String> ids) {
        try (TopicScanner scanner = new TopicScanner(config.kafka(), Map.of())) {
            List<TopicPartition> partitions = scanner.partitionsIfAny(topic);
            if (!partitions.isEmpty()) {
                scanner.read(
                        reader.only(partitions::contains).including(partitions).finishedUpTo(),
                        AdminCalls.listOffsets(admin, partitions, OffsetSpec.latest()),
                        TopicScanner.READ_TIMEOUT,
                        record -> KafkaHeaders.fromKafka(record.headers())
                                .text(HeaderName.CE_ID)
                                .ifPresent(ids::add));
            }
        }
    }
}
