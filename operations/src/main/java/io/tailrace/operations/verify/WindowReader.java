package io.tailrace.operations.verify;

import io.tailrace.contract.Deadline;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.operations.verify.VerifyReport.Gap;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.ToLongBiFunction;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/**
 * Reads the committed records of a topic from a point in time to its present end, and says from when on the topic is
 * known to be complete. It joins no group and commits nothing. Not thread-safe.
 *
 * <p>It polls by itself, because recovery and {@code reconcile} read with {@code TopicScanner}, and a verification must
 * not repeat their mistakes.
 */
final class WindowReader implements AutoCloseable {

    private static final Duration POLL_TIMEOUT = Duration.ofMillis(100);

    /** An open transaction of a healthy part ends well within this time. */
    private static final Duration MIN_PATIENCE = Duration.ofSeconds(15);

    private static final Duration TRANSACTION_POLL_INTERVAL = Duration.ofMillis(20);

    /**
     * How far the absence of a record from a topic is evidence.
     *
     * @param since epoch milliseconds; a record written at this time or later would have been read
     * @param gap why an earlier one might not
     */
    record Coverage(boolean exists, long since, Gap gap) {

        private static final Gap NONE = new Gap("", true);
        static final Coverage COMPLETE = new Coverage(true, Long.MIN_VALUE, NONE);
        static final Coverage NO_TOPIC = new Coverage(false, Long.MIN_VALUE, NONE);

        static Coverage none(String cause, boolean isLasting) {
            return new Coverage(true, Long.MAX_VALUE, new Gap(cause, isLasting));
        }

        Optional<Gap> gapAt(long time) {
            return time < since ? Optional.of(gap) : Optional.empty();
        }
    }

    /**
     * The part of a topic to read.
     *
     * @param from epoch milliseconds
     * @param finished offsets below which nothing is of interest
     * @param keepsRows whether finished rows stay in the topic, so that its retention and compaction matter
     * @param nextOffset gives the first offset of interest, from a given one
     */
    record Range(
            String topic,
            long from,
            Map<TopicPartition, Long> finished,
            boolean keepsRows,
            ToLongBiFunction<TopicPartition, Long> nextOffset) {

        Range(String topic, long from, Map<TopicPartition, Long> finished, boolean keepsRows) {
            this(topic, from, finished, keepsRows, (_, offset) -> offset);
        }
    }

    private final Admin admin;
    private final KafkaConsumer<byte[], byte[]> consumer;
    private final Duration patience;
    private final InstantSource clock;
    private final Progress progress;
    private final Map<String, Map<TopicPartition, Long>> pinnedEnds = new HashMap<>();
    private long recordsRead;

    WindowReader(KafkaConfig kafka, Duration patience, InstantSource clock, Progress progress) {
        Map<String, Object> settings = ClientSettings.consumer(kafka);
        // Each change of topic waits for the pending fetch.
        settings.put(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, 20);
        settings.put(ConsumerConfig.FETCH_MAX_BYTES_CONFIG, 4 << 20);
        settings.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest");
        this.patience = patience.compareTo(MIN_PATIENCE) < 0 ? MIN_PATIENCE : patience;
        this.clock = clock;
        this.progress = progress;
        this.admin = KafkaClients.admin(kafka);
        try {
            this.consumer = KafkaClients.consumer(settings);
        } catch (RuntimeException e) {
            admin.close(Duration.ZERO);
            throw e;
        }
    }

    long recordsRead() {
        return recordsRead;
    }

    /** Returns the offsets below which a group has finished. Those of an open transaction do not count yet. */
    Map<TopicPartition, Long> finishedBy(String group) {
        Map<TopicPartition, Long> offsets = new HashMap<>();
        AdminCalls.committedOffsets(admin, group).forEach((partition, at) -> offsets.put(partition, at.offset()));
        return offsets;
    }

    /** Returns how many offsets were written to the topics since a time; 0 if they may not be read. */
    long countSince(List<String> topics, long from) {
        try {
            List<TopicPartition> partitions = AdminCalls.listPartitions(
                    admin, AdminCalls.describeExisting(admin, topics).keySet());
            Map<TopicPartition, Long> ends = AdminCalls.listOffsets(admin, partitions, OffsetSpec.latest());
            return distance(starts(ends, from), ends);
        } catch (AuthorizationException _) {
            // Reading them reports that.
            return 0;
        }
    }

    /** Returns the first retained offset of each partition. */
    Map<TopicPartition, Long> logStarts(String topic) {
        return AdminCalls.listOffsets(admin, AdminCalls.listPartitions(admin, List.of(topic)), OffsetSpec.earliest());
    }

    /**
     * Makes {@link #read} end where these topics end now, so that pauses do not add to its work. Replaces the earlier ends.
     *
     * <p>Like a reading, it takes each end only when the open transactions of the previous topic have ended. Where that
     * fails, this topic and all later ones are read to their ends of that time.
     */
    void pinEnds(List<String> topics) {
        pinnedEnds.clear();
        Deadline deadline = Deadline.after(MIN_PATIENCE);
        try {
            for (String topic : topics) {
                List<TopicPartition> partitions = partitionsIfAny(topic);
                Map<TopicPartition, Long> ends = AdminCalls.listOffsets(admin, partitions, OffsetSpec.latest());
                while (distance(stableOffsets(partitions), ends) > 0) {
                    if (deadline.isExpired()) {
                        return;
                    }
                    progress.tick(() -> "waiting for an open transaction in " + topic);
                    LockSupport.parkNanos(TRANSACTION_POLL_INTERVAL.toNanos());
                }
                pinnedEnds.put(topic, ends);
            }
        } catch (AuthorizationException | UnknownTopicOrPartitionException _) {
            // Reading the topic reports that.
        }
    }

    private Map<TopicPartition, Long> stableOffsets(List<TopicPartition> partitions) {
        return AdminCalls.listOffsets(admin, partitions, OffsetSpec.latest(), IsolationLevel.READ_COMMITTED);
    }

    /** Empty if the topic is missing. */
    private List<TopicPartition> partitionsIfAny(String topic) {
        return AdminCalls.describeExisting(admin, List.of(topic)).values().stream()
                .flatMap(found -> found.partitions().stream())
                .map(each -> new TopicPartition(topic, each.partition()))
                .toList();
    }

    /** Reads up to the pinned ends or else the high watermarks, and so waits for the transactions that are open now. */
    Coverage read(Range range, Consumer<ConsumerRecord<byte[], byte[]>> reader) {
        String topic = range.topic();
        try {
            List<TopicPartition> partitions = partitionsIfAny(topic);
            if (partitions.isEmpty()) {
                return Coverage.NO_TOPIC;
            }
            Map<TopicPartition, Long> ends = AdminCalls.listOffsets(admin, partitions, OffsetSpec.latest());
            Map<TopicPartition, Long> starts = starts(ends, range.from());
            starts.replaceAll(
                    (partition, start) -> Math.max(start, range.finished().getOrDefault(partition, 0L)));
            Map<TopicPartition, Long> pinned = pinnedEnds.get(topic);
            if (pinned != null) {
                ends.replaceAll((partition, end) -> Math.min(end, pinned.getOrDefault(partition, 0L)));
            }
            Map<Integer, Long> firstTimes = new HashMap<>();
            Optional<TopicPartition> stuck = poll(range, starts, ends, record -> {
                firstTimes.putIfAbsent(record.partition(), record.timestamp());
                reader.accept(record);
            });
            if (stuck.isPresent()) {
                return Coverage.none(
                        "%s could not be read to its end within %d s, because a transaction is open or a broker is down. Repeat the verification, and see: tailrace status"
                                .formatted(stuck.get(), patience.toSeconds()),
                        false);
            }
            return range.keepsRows() ? coverage(topic, starts, firstTimes) : Coverage.COMPLETE;
        } catch (AuthorizationException _) {
            return Coverage.none(
                    "topic %s may not be read. Grant Read and DescribeConfigs on it".formatted(topic), true);
        } catch (UnknownTopicOrPartitionException _) {
            return Coverage.none(
                    "topic %s was deleted while it was read. Repeat the verification".formatted(topic), false);
        }
    }

    private Map<TopicPartition, Long> starts(Map<TopicPartition, Long> ends, long from) {
        Map<TopicPartition, Long> starts =
                AdminCalls.listOffsets(admin, ends.keySet(), OffsetSpec.forTimestamp(Math.max(0, from)));
        // Negative if no record is that young.
        starts.replaceAll((partition, start) -> start < 0 ? ends.getOrDefault(partition, 0L) : start);
        return starts;
    }

    private static long distance(Map<TopicPartition, Long> from, Map<TopicPartition, Long> ends) {
        return from.entrySet().stream()
                .mapToLong(each -> Math.max(0, ends.getOrDefault(each.getKey(), 0L) - each.getValue()))
                .sum();
    }

    /** Returns a partition that did not advance in time, if any. */
    private Optional<TopicPartition> poll(
            Range range,
            Map<TopicPartition, Long> starts,
            Map<TopicPartition, Long> ends,
            Consumer<ConsumerRecord<byte[], byte[]>> reader) {
        Map<TopicPartition, Long> next = new HashMap<>(starts);
        next.replaceAll(range.nextOffset()::applyAsLong);
        next.entrySet().removeIf(each -> each.getValue() >= ends.getOrDefault(each.getKey(), 0L));
        long total = distance(next, ends);
        consumer.assign(Set.copyOf(next.keySet()));
        next.forEach(consumer::seek);
        Deadline deadline = Deadline.after(patience);
        while (!next.isEmpty() && !deadline.isExpired()) {
            long left = distance(next, ends);
            progress.tick(() -> "%s: %,d of %,d offsets".formatted(range.topic(), total - left, total));
            ConsumerRecords<byte[], byte[]> records = consumer.poll(POLL_TIMEOUT);
            for (TopicPartition partition : List.copyOf(next.keySet())) {
                long from = next.getOrDefault(partition, 0L);
                long end = ends.getOrDefault(partition, 0L);
                for (ConsumerRecord<byte[], byte[]> record : records.records(partition)) {
                    // After a truncation the consumer starts over, and no record may count twice.
                    if (record.offset() >= from && record.offset() < end) {
                        recordsRead++;
                        reader.accept(record);
                    }
                }
                // The position also passes markers and aborted records.
                long position = Math.max(from, consumer.position(partition));
                long wanted = range.nextOffset().applyAsLong(partition, position);
                next.put(partition, wanted);
                if (wanted >= end) {
                    next.remove(partition);
                    consumer.pause(List.of(partition));
                } else if (wanted > position) {
                    consumer.seek(partition, wanted);
                }
            }
            progress.afterRows(records.count());
            if (distance(next, ends) < left) {
                deadline = Deadline.after(patience);
            }
        }
        consumer.assign(List.of());
        return next.keySet().stream().findFirst();
    }

    /** Retention and compaction excuse a missing record. A deletion by hand does not. */
    private Coverage coverage(String topic, Map<TopicPartition, Long> starts, Map<Integer, Long> firstTimes) {
        ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
        Config settings = Objects.requireNonNull(
                AdminCalls.await(admin.describeConfigs(List.of(resource)).all()).get(resource));
        long now = clock.millis();
        long trimmedUntil = Long.MIN_VALUE;
        // The log starts are taken after the reading, since retention may have overtaken it.
        for (var each : AdminCalls.listOffsets(admin, starts.keySet(), OffsetSpec.earliest())
                .entrySet()) {
            long start = starts.getOrDefault(each.getKey(), 0L);
            if (each.getValue() > 0 && each.getValue() >= start) {
                long first = each.getValue() > start
                        ? now
                        : firstTimes.getOrDefault(each.getKey().partition(), now);
                trimmedUntil = Math.max(trimmedUntil, first + 1);
            }
        }
        if (Long.parseLong(setting(settings, TopicConfig.RETENTION_BYTES_CONFIG, "0")) < 0) {
            long retention = Long.parseLong(setting(settings, TopicConfig.RETENTION_MS_CONFIG, "0"));
            trimmedUntil = Math.min(trimmedUntil, retention < 0 ? Long.MIN_VALUE : now - retention);
        }
        long compactedUntil =
                setting(settings, TopicConfig.CLEANUP_POLICY_CONFIG, "").contains(TopicConfig.CLEANUP_POLICY_COMPACT)
                        ? now - Long.parseLong(setting(settings, TopicConfig.MIN_COMPACTION_LAG_MS_CONFIG, "0"))
                        : Long.MIN_VALUE;
        String cause = compactedUntil > trimmedUntil
                ? "topic %s is compacted, so a record may have been replaced. Verify within its min.compaction.lag.ms"
                : "topic %s no longer retains the whole window. Choose a later --since";
        return new Coverage(true, Math.max(trimmedUntil, compactedUntil), new Gap(cause.formatted(topic), true));
    }

    private static String setting(Config settings, String name, String fallback) {
        return Optional.ofNullable(settings.get(name)).map(ConfigEntry::value).orElse(fallback);
    }

    @Override
    @SuppressWarnings({"deprecation", "removal"}) // kafka-clients 3.9 lacks the replacement.
    public void close() {
        // With the flag set, closing a client would throw.
        boolean wasInterrupted = Thread.interrupted();
        try {
            admin.close(Duration.ZERO);
            consumer.close(Duration.ofSeconds(1));
        } finally {
            if (wasInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
