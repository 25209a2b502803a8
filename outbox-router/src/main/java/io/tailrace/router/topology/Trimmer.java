package io.tailrace.router.topology;

import io.tailrace.broker.Ask;
import io.tailrace.broker.KafkaErrors;
import io.tailrace.broker.PeriodicTask;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.GroupAuthorizationException;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Periodically deletes old, fully consumed records from the retry and redelivery topics, which have unlimited
 * retention.
 *
 * <p>Records are deleted only below the committed offsets of all groups that read the topic. If a group has no offset
 * for a partition, that partition is not trimmed.
 */
public final class Trimmer implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Trimmer.class);

    private static final Duration EVERY = Duration.ofMinutes(10);

    /** Consumed records are kept this long, so that operators can see in the retry topic which rows waited and why. */
    public static final Duration KEPT = Duration.ofDays(1);

    /** The broker's result when no record has the requested timestamp or a later one. */
    private static final long NONE = -1;

    private final Admin admin;
    private final Map<String, Readers> topics;
    private final Function<String, Set<String>> begun;
    private final Duration kept;
    private final InstantSource clock;
    /** Groups already logged as having no offsets. Accessed only by the trimming thread. */
    private final Set<String> lost = new HashSet<>();

    /** The last reported failure of each topic. */
    private final Map<String, String> failing = new HashMap<>();

    private @Nullable PeriodicTask task;

    /**
     * The consumer groups that read a topic.
     *
     * @param known groups that must have committed offsets
     * @param prefixes name prefixes of further groups, for sources that other processes serve
     */
    public record Readers(Set<String> known, Set<String> prefixes) {
        public Readers {
            known = Set.copyOf(known);
            prefixes = Set.copyOf(prefixes);
        }

        Readers and(Readers others) {
            return new Readers(both(known, others.known), both(prefixes, others.prefixes));
        }

        private static Set<String> both(Set<String> one, Set<String> other) {
            return Stream.concat(one.stream(), other.stream()).collect(Collectors.toSet());
        }

        boolean mayInclude(String group) {
            return known.contains(group) || prefixes.stream().anyMatch(group::startsWith);
        }
    }

    /**
     * Creates a trimmer that is idle until {@link #start()}.
     *
     * @param admin closed by the caller, after this trimmer
     * @param topics the readers of each topic to trim
     * @param begun returns all groups that have started to read a topic. The cluster's listing omits expired groups and
     *     those that this user may not describe.
     * @param kept younger records are never deleted
     */
    public Trimmer(
            Admin admin,
            Map<String, Readers> topics,
            Function<String, Set<String>> begun,
            Duration kept,
            InstantSource clock) {
        this.admin = admin;
        this.begun = begun;
        this.topics = Map.copyOf(topics);
        this.kept = kept;
        this.clock = clock;
    }

    /** Starts periodic trimming. */
    public Trimmer start() {
        task = new PeriodicTask("trimmer", EVERY, EVERY, this::trim);
        return this;
    }

    /** Trims once. A topic that fails does not stop the others. */
    public void trim() {
        topics.forEach((topic, readers) -> {
            try {
                trim(topic, readers);
                failing.remove(topic);
            } catch (InterruptException stopping) {
                throw stopping;
            } catch (KafkaException failed) {
                String why = failed.getMessage() + KafkaErrors.advice(failed);
                if (!why.equals(failing.put(topic, why))) {
                    LOG.warn("Topic {} is not trimmed and grows: {}", topic, why);
                }
            }
        });
    }

    @Override
    public void close() {
        if (task != null) {
            task.close();
        }
    }

    private void trim(String topic, Readers readers) {
        List<Map<TopicPartition, OffsetAndMetadata>> passed = passed(topic, readers);
        List<TopicPartition> partitions = Ask.partitions(admin, List.of(topic));
        Map<TopicPartition, Long> first = Ask.offsets(admin, partitions, OffsetSpec.earliest());
        Map<TopicPartition, Long> young =
                Ask.offsets(admin, partitions, OffsetSpec.forTimestamp(clock.millis() - kept.toMillis()));
        Map<TopicPartition, RecordsToDelete> deleted = new HashMap<>();
        for (TopicPartition partition : partitions) {
            List<OptionalLong> committed = passed.stream()
                    .map(group -> group.get(partition))
                    .map(each -> each == null ? OptionalLong.empty() : OptionalLong.of(each.offset()))
                    .toList();
            long end = end(committed, young.getOrDefault(partition, NONE));
            if (end > first.getOrDefault(partition, 0L)) {
                deleted.put(partition, RecordsToDelete.beforeOffset(end));
            }
        }
        if (!deleted.isEmpty()) {
            try {
                Ask.await(admin.deleteRecords(deleted).all());
            } catch (TopicAuthorizationException denied) {
                throw new TopicAuthorizationException("this user may not delete its records. "
                        + KafkaErrors.grant("<broker>", "Delete", "--topic " + topic));
            }
        }
    }

    /**
     * Returns the offset below which records may be deleted; 0 if none may.
     *
     * @param committed the offset of each group that reads the partition
     * @param firstYoung the offset of the first record that is too recent to delete; negative if there is none
     */
    static long end(List<OptionalLong> committed, long firstYoung) {
        long passedByAll =
                committed.stream().mapToLong(each -> each.orElse(0)).min().orElse(0);
        return firstYoung < 0 ? passedByAll : Math.min(passedByAll, firstYoung);
    }

    private List<Map<TopicPartition, OffsetAndMetadata>> passed(String topic, Readers readers) {
        Set<String> groups = Stream.concat(
                        Ask.await(admin.listGroups().all()).stream().map(GroupListing::groupId),
                        begun.apply(topic).stream())
                .filter(readers::mayInclude)
                .collect(Collectors.toSet());
        groups.addAll(readers.known());
        List<Map<TopicPartition, OffsetAndMetadata>> all = new ArrayList<>();
        for (String group : groups) {
            Map<TopicPartition, OffsetAndMetadata> committed = committed(group);
            if (committed.isEmpty() && !readers.known().contains(group) && lost.add(group)) {
                LOG.warn(
                        "Topic is not trimmed, a group that reads it has no offsets: topic={} group={}. Start the executors of "
                                + "the group's source. If the source was removed, write a tombstone with the key begun/{}/{} to the "
                                + "operations topic",
                        topic,
                        group,
                        group,
                        topic);
            }
            all.add(committed);
        }
        return all;
    }

    private Map<TopicPartition, OffsetAndMetadata> committed(String group) {
        try {
            return Ask.committed(admin, group);
        } catch (GroupAuthorizationException denied) {
            throw new GroupAuthorizationException("this user may not describe a consumer group that reads the topic. "
                    + KafkaErrors.grant("<broker>", "Describe", "--group " + group));
        }
    }
}
