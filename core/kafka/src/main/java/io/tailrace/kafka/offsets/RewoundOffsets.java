package io.tailrace.kafka.offsets;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.client.AdminCalls;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.ListOffsetsResult;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InterruptException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the offsets of the router's group that Kafka has set back to an earlier commit. A coordinator that has loaded
 * only a part of its log does that, and so does an unclean election. The router would deliver the rows since then again.
 *
 * <p>The true offset is the last one in the {@link OffsetJournal} since the {@link OffsetCheckpoint}, or else that of
 * the checkpoint. The checkpoint knows the topics' ids, so a recreated topic gets no offset of its predecessor.
 *
 * <p>An operator may set offsets back on purpose. Such a commit has no metadata, whereas each commit of Kafka Streams
 * has some. The next start makes it part of the checkpoint. Stateless.
 */
public record RewoundOffsets(TailraceConfig config) {

    private static final Logger LOG = LoggerFactory.getLogger(RewoundOffsets.class);

    /** Short, because this lookup of the partitions' ends only saves work. */
    private static final int END_TIMEOUT_MS = 2_000;

    /**
     * Returns the true offsets where the group's are behind them, and warns of those.
     *
     * @param committed what Kafka has answered for partitions that nobody reads at present
     * @param mayBeReset whether a commit without metadata may be newer than the checkpoint, and so must stay
     * @throws KafkaException if the checkpoint or the journal cannot be read at present
     */
    public Map<TopicPartition, OffsetAndMetadata> findForReader(
            Admin admin, Map<TopicPartition, OffsetAndMetadata> committed, Predicate<TopicPartition> mayBeReset) {
        Map<TopicPartition, OffsetAndMetadata> rewound = find(admin, committed, mayBeReset);
        if (!rewound.isEmpty()) {
            LOG.warn(
                    "Kafka has forgotten commits of the router's group, so look for errors of the group coordinator in"
                            + " the brokers' logs. The router continues from its backup of the offsets: {}",
                    committed.entrySet().stream()
                            .filter(each -> rewound.containsKey(each.getKey()))
                            .map(each -> "%s has %d instead of %d"
                                    .formatted(
                                            each.getKey(),
                                            each.getValue().offset(),
                                            rewound.getOrDefault(each.getKey(), each.getValue())
                                                    .offset()))
                            .sorted()
                            .toList());
        }
        return rewound;
    }

    /** Commits the true offsets of a group without members, so that the verbs that copy unread records have them too. */
    void correctIdleGroup(Admin admin) {
        String group = config.namespace().routerApplicationId();
        var rewound = findForReader(admin, AdminCalls.committedOffsets(admin, group), _ -> true);
        if (!rewound.isEmpty()) {
            AdminCalls.await(admin.alterConsumerGroupOffsets(group, rewound).all());
        }
    }

    /** Does not warn, because for a partition that a router reads, the result may just be a newer commit. */
    Map<TopicPartition, OffsetAndMetadata> find(Admin admin, Map<TopicPartition, OffsetAndMetadata> committed) {
        return find(admin, committed, _ -> true);
    }

    private Map<TopicPartition, OffsetAndMetadata> find(
            Admin admin, Map<TopicPartition, OffsetAndMetadata> committed, Predicate<TopicPartition> mayBeReset) {
        Map<TopicPartition, OffsetAndMetadata> suspects = new HashMap<>(committed);
        suspects.entrySet().removeIf(each -> each.getValue().metadata().isEmpty() && mayBeReset.test(each.getKey()));
        suspects.keySet().retainAll(withUnreadRecords(admin, suspects));
        if (suspects.isEmpty()) {
            return Map.of();
        }
        OffsetJournal journal = new OffsetJournal(config);
        Map<TopicPartition, OffsetAndMetadata> saved =
                new OffsetCheckpoint(config, config.namespace().routerApplicationId()).saved(admin);
        OffsetAndMetadata position = saved.get(journal.partition());
        if (position == null) {
            return Map.of();
        }
        suspects.keySet().retainAll(saved.keySet());
        long stable = journal.lastStableOffset(admin).orElse(position).offset();
        if (behind(suspects, saved, journal.lastEntries(suspects.keySet(), position.offset(), stable))
                .isEmpty()) {
            return Map.of();
        }
        // Only now is it worth waiting for open transactions, behind which there can be later commits.
        long end = AdminCalls.listOffsets(admin, List.of(journal.partition()), OffsetSpec.latest())
                .getOrDefault(journal.partition(), stable);
        return withinLogs(
                admin, behind(suspects, saved, journal.lastEntries(suspects.keySet(), position.offset(), end)));
    }

    private static Map<TopicPartition, OffsetAndMetadata> behind(
            Map<TopicPartition, OffsetAndMetadata> committed,
            Map<TopicPartition, OffsetAndMetadata> saved,
            Map<TopicPartition, Long> journaled) {
        Map<TopicPartition, OffsetAndMetadata> corrections = new HashMap<>();
        committed.forEach((partition, answered) -> {
            long offset = journaled.getOrDefault(
                    partition, saved.getOrDefault(partition, answered).offset());
            if (answered.offset() < offset) {
                corrections.put(partition, new OffsetAndMetadata(offset, answered.metadata()));
            }
        });
        return corrections;
    }

    /** If the input has lost its end too, new records get the lost offsets, and the router must not skip those. */
    private static Map<TopicPartition, OffsetAndMetadata> withinLogs(
            Admin admin, Map<TopicPartition, OffsetAndMetadata> corrections) {
        AdminCalls.listOffsets(admin, corrections.keySet(), OffsetSpec.latest()).forEach((partition, end) -> {
            OffsetAndMetadata correction = corrections.get(partition);
            if (correction != null && correction.offset() > end) {
                corrections.remove(partition);
                LOG.error(
                        "Kafka has lost both commits of the router and the end of {}: the router had reached offset {},"
                                + " but the partition ends at {}. Rows may be missing or doubled; run tailrace verify",
                        partition,
                        correction.offset(),
                        end);
            }
        });
        return corrections;
    }

    /** An offset at its partition's end repeats nothing. The journal's last entry for such an idle input is far back. */
    private static Set<TopicPartition> withUnreadRecords(
            Admin admin, Map<TopicPartition, OffsetAndMetadata> committed) {
        ListOffsetsResult ends = admin.listOffsets(
                committed.keySet().stream().collect(Collectors.toMap(each -> each, _ -> OffsetSpec.latest())),
                new ListOffsetsOptions().timeoutMs(END_TIMEOUT_MS));
        return committed.entrySet().stream()
                .filter(each -> each.getValue().offset() < endOf(each.getKey(), ends))
                .map(Map.Entry::getKey)
                .collect(Collectors.toSet());
    }

    private static long endOf(TopicPartition partition, ListOffsetsResult ends) {
        try {
            return AdminCalls.await(ends.partitionResult(partition)).offset();
        } catch (InterruptException e) {
            throw e;
        } catch (KafkaException unknown) {
            return Long.MAX_VALUE;
        }
    }
}
