package io.tailrace.kafka.offsets;

import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.read.ScanLimit;
import io.tailrace.kafka.read.ScanResult;
import io.tailrace.kafka.read.TopicScanner;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;

/**
 * How far a consumer group has read, according to its committed offsets. Immutable.
 *
 * <p>Comparing those offsets with the ends of the partitions does not show whether the group has work left. Transaction
 * markers and aborted records take offsets too, and an idle group need not commit past them. So {@link #firstUnread}
 * and {@link #backlog} read from the group's offsets on, and count only committed records that Kafka still has.
 *
 * @param partitions only an executor stores progress beyond its committed offset
 */
public record GroupProgress(Map<TopicPartition, OffsetMetadata> partitions) {

    /** An offset that the group has yet to read. */
    public record Unread(TopicPartition partition, long offset) {}

    private record Sample(long firstOffset, long firstTimestamp, int size) {

        Sample plus(Sample later) {
            return new Sample(firstOffset, firstTimestamp, size + later.size);
        }
    }

    public GroupProgress {
        partitions = Map.copyOf(partitions);
    }

    /** Has no partitions if the group has never committed. */
    public static GroupProgress read(Admin admin, String group) {
        return of(AdminCalls.committedOffsets(admin, group));
    }

    static GroupProgress of(Map<TopicPartition, OffsetAndMetadata> offsets) {
        Map<TopicPartition, OffsetMetadata> partitions = new HashMap<>();
        offsets.forEach((partition, committed) ->
                partitions.put(partition, OffsetMetadata.parse(committed.offset(), committed.metadata())));
        return new GroupProgress(partitions);
    }

    public GroupProgress only(Predicate<TopicPartition> isWanted) {
        Map<TopicPartition, OffsetMetadata> kept = new HashMap<>(partitions);
        kept.keySet().removeIf(isWanted.negate());
        return new GroupProgress(kept);
    }

    /** Adds the inputs for which the group has no offset, as unread from their start. */
    public GroupProgress including(Collection<TopicPartition> inputs) {
        Map<TopicPartition, OffsetMetadata> all = new HashMap<>(partitions);
        inputs.forEach(partition -> all.putIfAbsent(partition, OffsetMetadata.offsetOnly(0)));
        return new GroupProgress(all);
    }

    /** Returns the committed offsets, below which all records are finished. */
    public Map<TopicPartition, Long> finishedUpTo() {
        return offsets(OffsetMetadata::offset);
    }

    /** Returns the offsets below which all records were read. An executor may still be working on some of them. */
    public Map<TopicPartition, Long> readUpTo() {
        return offsets(OffsetMetadata::readUpTo);
    }

    /**
     * Whether an executor has read past a backlog with more keys than its offsets can list. Its successor would check some
     * finished rows again, so they must stay in their table.
     */
    public boolean hasUnlistedRows(Admin admin) {
        Map<TopicPartition, Long> ends = offsets(OffsetMetadata::knownUpTo);
        ends.entrySet().removeAll(readUpTo().entrySet());
        // The offset of a topic that the group no longer reads never advances, but its records expire.
        return !ends.isEmpty()
                && AdminCalls.listOffsets(admin, ends.keySet(), OffsetSpec.earliest()).entrySet().stream()
                        .anyMatch(start -> start.getValue() < ends.getOrDefault(start.getKey(), 0L));
    }

    private Map<TopicPartition, Long> offsets(ToLongFunction<OffsetMetadata> offset) {
        Map<TopicPartition, Long> offsets = new HashMap<>();
        partitions.forEach((partition, progress) -> offsets.put(partition, offset.applyAsLong(progress)));
        return offsets;
    }

    /**
     * Finds the first wanted record that the group has not read, in any one partition. If the limit expires, returns
     * where the search stopped, so an empty result always proves that there is none.
     *
     * @param ends the partitions to search, each up to this offset; one without progress is searched from its start
     */
    public Optional<Unread> firstUnread(
            TopicScanner scanner,
            Map<TopicPartition, Long> ends,
            ScanLimit limit,
            Predicate<ConsumerRecord<byte[], byte[]>> isWanted) {
        Map<TopicPartition, Long> from =
                only(ends::containsKey).including(ends.keySet()).readUpTo();
        List<Unread> found = new ArrayList<>(1);
        ScanResult result = scanner.scan(from, ends, limit, _ -> !found.isEmpty(), record -> {
            if (found.isEmpty() && isWanted.test(record)) {
                found.add(new Unread(TopicScanner.partitionOf(record), record.offset()));
            }
        });
        result.stoppedAt().forEach((partition, offset) -> found.add(new Unread(partition, offset)));
        return found.stream().findFirst();
    }

    /**
     * Measures each partition's backlog up to the last stable offset, so it waits for no open transaction.
     *
     * @throws TimeoutException if the limit expires
     */
    public Map<TopicPartition, PartitionBacklog> backlog(TopicScanner scanner, ScanLimit limit) {
        return backlog(scanner, limit, 1, _ -> {});
    }

    /**
     * Like the other {@code backlog}, and passes the first records of each partition's backlog to the sampler.
     *
     * @param sampleSize for each partition; the last poll may exceed it
     */
    public Map<TopicPartition, PartitionBacklog> backlog(
            TopicScanner scanner, ScanLimit limit, int sampleSize, Consumer<ConsumerRecord<byte[], byte[]>> sampler) {
        Map<TopicPartition, Long> ends = scanner.endOffsets(partitions.keySet());
        Map<TopicPartition, Sample> samples = new HashMap<>();
        Predicate<TopicPartition> isSampled = partition ->
                samples.containsKey(partition) && samples.get(partition).size() >= sampleSize;
        ScanResult result = scanner.scan(finishedUpTo(), ends, limit, isSampled, record -> {
            Sample one = new Sample(record.offset(), record.timestamp(), 1);
            samples.merge(TopicScanner.partitionOf(record), one, Sample::plus);
            sampler.accept(record);
        });
        result.throwIfTimedOut();
        Map<TopicPartition, PartitionBacklog> backlogs = new HashMap<>();
        partitions.forEach((partition, progress) -> {
            long end = ends.getOrDefault(partition, 0L);
            Sample sample = samples.get(partition);
            backlogs.put(
                    partition,
                    new PartitionBacklog(
                            progress,
                            sample == null ? Math.max(end, progress.offset()) : sample.firstOffset(),
                            sample == null ? OptionalLong.empty() : OptionalLong.of(sample.firstTimestamp()),
                            result.stoppedAt().getOrDefault(partition, end),
                            end));
        });
        return backlogs;
    }
}
