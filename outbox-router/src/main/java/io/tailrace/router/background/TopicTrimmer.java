package io.tailrace.router.background;

import io.tailrace.contract.BackgroundLoop;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Namespace;
import io.tailrace.contract.name.Topics;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.BackgroundTasks;
import io.tailrace.kafka.client.KafkaErrors;
import io.tailrace.kafka.offsets.GroupProgress;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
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
 * for a partition, that partition is not trimmed. A scrub group holds back only its {@link UnreadScrubRequests}.
 */
public final class TopicTrimmer implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(TopicTrimmer.class);

    private static final Duration TRIM_INTERVAL = Duration.ofMinutes(10);

    /** Consumed records are kept this long, so that operators can see in the retry topic which rows waited and why. */
    public static final Duration MIN_RECORD_AGE = Duration.ofDays(1);

    /** The broker's result when no record has the requested timestamp or a later one. */
    private static final long NO_OFFSET = -1;

    private final Admin admin;
    private final Supplier<Map<String, ReaderGroups>> topics;
    private final Function<String, Set<String>> registeredGroups;
    private final Duration minAge;
    private final InstantSource clock;
    /** Groups already logged as having no offsets. Accessed only by the trimming thread. */
    private final Set<String> loggedGroups = new HashSet<>();

    /** The last reported failure of each topic. */
    private final Map<String, String> loggedFailures = new HashMap<>();

    private @Nullable BackgroundLoop task;

    /**
     * The consumer groups that read a topic.
     *
     * @param known groups that must have committed offsets
     * @param prefixes name prefixes of further groups, for sources that other processes serve
     * @param scrubRequests present if the topic can have such requests
     */
    public record ReaderGroups(Set<String> known, Set<String> prefixes, Optional<UnreadScrubRequests> scrubRequests) {
        public ReaderGroups {
            known = Set.copyOf(known);
            prefixes = Set.copyOf(prefixes);
        }

        public ReaderGroups(Set<String> known, Set<String> prefixes) {
            this(known, prefixes, Optional.empty());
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
     * @param registeredGroups returns all groups that have started to read a topic. The cluster's listing omits expired groups and
     *     those that this user may not describe.
     * @param minAge younger records are never deleted
     */
    public TopicTrimmer(
            Admin admin,
            Map<String, ReaderGroups> topics,
            Function<String, Set<String>> registeredGroups,
            Duration minAge,
            InstantSource clock) {
        this(admin, () -> topics, registeredGroups, minAge, clock);
    }

    /** @param topics called for each pass, because subscriptions come and go */
    public TopicTrimmer(
            Admin admin,
            Supplier<Map<String, ReaderGroups>> topics,
            Function<String, Set<String>> registeredGroups,
            Duration minAge,
            InstantSource clock) {
        this.admin = admin;
        this.registeredGroups = registeredGroups;
        this.topics = topics;
        this.minAge = minAge;
        this.clock = clock;
    }

    /** Returns the topics with unlimited retention and the consumer groups that read them. */
    public static Map<String, ReaderGroups> topicsToTrim(TailraceConfig config) {
        return topicsToTrim(config, config.subscriptionNames());
    }

    /** @param subscriptions used instead of the configured ones */
    public static Map<String, ReaderGroups> topicsToTrim(TailraceConfig config, List<String> subscriptions) {
        Topics topics = config.topicNames();
        Namespace namespace = config.namespace();
        ReaderGroups router = new ReaderGroups(Set.of(namespace.routerApplicationId()), Set.of());
        Map<String, ReaderGroups> readers = new HashMap<>();
        Stream.concat(Stream.of(Topics.COMMANDS), subscriptions.stream()).forEach(channel -> {
            readers.put(topics.retry(channel), router);
            readers.put(
                    topics.redelivery(channel),
                    readersPerSource(config, source -> namespace.executorGroup(channel, source)));
        });
        Optional<UnreadScrubRequests> requests = Optional.of(new UnreadScrubRequests(config));
        topics.doneNotes().forEach(topic -> readers.put(topic, new ReaderGroups(router.known(), Set.of(), requests)));
        return Map.copyOf(readers);
    }

    /** Includes the group name prefix, which matches the groups of sources that other processes serve. */
    private static ReaderGroups readersPerSource(TailraceConfig config, UnaryOperator<String> group) {
        return new ReaderGroups(
                config.sources().stream()
                        .map(source -> group.apply(source.name()))
                        .collect(Collectors.toSet()),
                Set.of(group.apply("")));
    }

    /** Starts periodic trimming. */
    public TopicTrimmer start() {
        task = BackgroundTasks.start("trimmer", TRIM_INTERVAL, TRIM_INTERVAL, this::trim);
        return this;
    }

    /** Trims once. A topic that fails does not stop the others. */
    public void trim() {
        topics.get().forEach((topic, readers) -> {
            try {
                trim(topic, readers);
                loggedFailures.remove(topic);
            } catch (InterruptException e) {
                throw e;
            } catch (KafkaException failed) {
                String reason = failed.getMessage() + KafkaErrors.advice(failed);
                if (!reason.equals(loggedFailures.put(topic, reason))) {
                    LOG.warn(
                            "Topic {} keeps growing because its processed records cannot be deleted: {}",
                            topic,
                            reason);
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

    private void trim(String topic, ReaderGroups readers) {
        List<Map<TopicPartition, Long>> readerOffsets = readerOffsets(topic, readers);
        List<TopicPartition> partitions = AdminCalls.listPartitions(admin, List.of(topic));
        Map<TopicPartition, Long> logStart = AdminCalls.listOffsets(admin, partitions, OffsetSpec.earliest());
        Map<TopicPartition, Long> recent =
                AdminCalls.listOffsets(admin, partitions, OffsetSpec.forTimestamp(clock.millis() - minAge.toMillis()));
        Map<TopicPartition, RecordsToDelete> toDelete = new HashMap<>();
        for (TopicPartition partition : partitions) {
            List<OptionalLong> committed = readerOffsets.stream()
                    .map(group -> group.get(partition))
                    .map(each -> each == null ? OptionalLong.empty() : OptionalLong.of(each))
                    .toList();
            long trimOffset = trimOffset(committed, recent.getOrDefault(partition, NO_OFFSET));
            long start = logStart.getOrDefault(partition, 0L);
            if (trimOffset > start && readers.scrubRequests().isPresent()) {
                trimOffset = readers.scrubRequests()
                        .get()
                        .first(partition, start, trimOffset, clock.millis(), this::committed);
            }
            if (trimOffset > start) {
                toDelete.put(partition, RecordsToDelete.beforeOffset(trimOffset));
            }
        }
        if (!toDelete.isEmpty()) {
            try {
                AdminCalls.await(admin.deleteRecords(toDelete).all());
            } catch (TopicAuthorizationException _) {
                throw new KafkaException("this user may not delete its records. "
                        + KafkaErrors.grantAdvice("<broker>", "Delete", "--topic " + topic));
            }
        }
    }

    /**
     * Returns the offset below which records may be deleted; 0 if none may.
     *
     * @param committed the offset of each group that reads the partition
     * @param firstRecent the offset of the first record that is too recent to delete; negative if there is none
     */
    static long trimOffset(List<OptionalLong> committed, long firstRecent) {
        long minCommitted =
                committed.stream().mapToLong(each -> each.orElse(0)).min().orElse(0);
        return firstRecent < 0 ? minCommitted : Math.min(minCommitted, firstRecent);
    }

    private List<Map<TopicPartition, Long>> readerOffsets(String topic, ReaderGroups readers) {
        Set<String> groups = Stream.concat(
                        AdminCalls.await(admin.listGroups().all()).stream().map(GroupListing::groupId),
                        registeredGroups.apply(topic).stream())
                .filter(readers::mayInclude)
                .collect(Collectors.toSet());
        groups.addAll(readers.known());
        List<Map<TopicPartition, Long>> all = new ArrayList<>();
        for (String group : groups) {
            Map<TopicPartition, Long> committed = committed(group);
            if (committed.isEmpty() && !readers.known().contains(group) && loggedGroups.add(group)) {
                LOG.warn(
                        "A topic keeps growing: its processed records are not deleted while a consumer group that reads it has no offsets: topic={} group={}. Start"
                                + " the executors of the group's source. If the source was removed, write a tombstone with the key begun/{}/{} to the operations topic",
                        topic,
                        group,
                        group,
                        topic);
            }
            all.add(committed);
        }
        return all;
    }

    private Map<TopicPartition, Long> committed(String group) {
        try {
            return GroupProgress.read(admin, group).finishedUpTo();
        } catch (GroupAuthorizationException _) {
            throw new KafkaException("this user may not describe a consumer group that reads the topic. "
                    + KafkaErrors.grantAdvice("<broker>", "Describe", "--group " + group));
        }
    }
}
