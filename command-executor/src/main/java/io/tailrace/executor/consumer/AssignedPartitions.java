package io.tailrace.executor.consumer;

import io.tailrace.contract.Deadline;
import io.tailrace.executor.metrics.ExecutorMetrics;
import io.tailrace.executor.queue.KeyedWorkerPool;
import io.tailrace.executor.queue.OffsetTracker;
import io.tailrace.executor.queue.PartitionAssignment;
import io.tailrace.executor.queue.QueueMemoryBudget;
import io.tailrace.kafka.offsets.OffsetMetadata;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InvalidCommitOffsetSizeException;
import org.apache.kafka.common.errors.OffsetMetadataTooLarge;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.RetriableException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the partitions assigned to this consumer, commits their offsets, and detects a crash of their previous owner.
 *
 * <p>Before reading a partition, the consumer commits offset metadata that marks it as owned. A clean release clears
 * the mark. A mark found on assignment therefore means that the previous owner crashed or was expelled from the group.
 *
 * <p>Consumer thread only.
 */
final class AssignedPartitions implements ConsumerRebalanceListener {

    private static final Logger LOG = LoggerFactory.getLogger(AssignedPartitions.class);

    private static final Duration REBALANCE_POLL_TIMEOUT = Duration.ofMillis(100);

    /** Between checks of partitions that may not be read yet. */
    private static final Duration RECHECK_INTERVAL = Duration.ofSeconds(1);

    /** Divides the metadata limit each time the broker rejects the size. */
    private static final int METADATA_SHRINK_FACTOR = 4;

    /** A backlog's metadata is costly to list, so each of this many queued rows skips one commit. */
    private static final int ROWS_PER_SKIPPED_COMMIT = 10_000;

    private static final int MAX_SKIPPED_COMMITS = 9;

    private final KeyedWorkerPool queues;
    private final ExecutorMetrics metrics;
    private final KafkaConsumer<?, ?> consumer;
    private final Runnable onAssigned;
    private final StartOffsets startOffsets;
    private long nextCheckNanos = System.nanoTime();

    /** Assigned, but paused until the ownership mark is committed. */
    private final Set<TopicPartition> pending = new HashSet<>();

    private final Map<TopicPartition, PartitionAssignment> active = new HashMap<>();
    private final Map<TopicPartition, OffsetAndMetadata> committed = new HashMap<>();
    private int maxMetadataChars = OffsetMetadata.MAX_CHARS;
    private int skippedCommits;

    AssignedPartitions(
            KafkaConsumer<?, ?> consumer,
            KeyedWorkerPool queues,
            ExecutorMetrics metrics,
            StartOffsets startOffsets,
            Runnable onAssigned) {
        this.consumer = consumer;
        this.startOffsets = startOffsets;
        this.queues = queues;
        this.metrics = metrics;
        this.onAssigned = onAssigned;
    }

    Collection<PartitionAssignment> activeAssignments() {
        return active.values();
    }

    PartitionAssignment get(TopicPartition partition) {
        return Objects.requireNonNull(active.get(partition), () -> "bug: read inactive Kafka partition " + partition);
    }

    /** Records the consumer's positions. All polled records must have been offered to the watermarks. */
    void advanceTo(Map<TopicPartition, Long> positions) {
        positions.forEach((partition, position) ->
                findActive(partition).ifPresent(each -> each.offsetTracker().advanceTo(position)));
    }

    /** Pauses newly assigned partitions until they are activated. */
    @Override
    public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
        onAssigned.run();
        pending.addAll(partitions);
        consumer.pause(partitions);
        // A placeholder position: without one, poll fails for a partition that has no committed offset yet.
        partitions.forEach(partition -> consumer.seek(partition, 0));
        nextCheckNanos = System.nanoTime();
    }

    /** Marks readable pending partitions as owned and resumes them. During a rebalance this is left to a later call. */
    void activate() {
        if (pending.isEmpty() || System.nanoTime() - nextCheckNanos < 0) {
            return;
        }
        Map<TopicPartition, OffsetMetadata> metadataByPartition = new HashMap<>();
        Map<TopicPartition, OffsetAndMetadata> ownedOffsets = new HashMap<>();
        try {
            startOffsets.readableOffsets(consumer, Set.copyOf(pending)).forEach((partition, found) -> {
                OffsetMetadata metadata = OffsetMetadata.parse(found.offset(), found.metadata());
                metadataByPartition.put(partition, metadata);
                ownedOffsets.put(partition, toCommit(partition, metadata.owned(true)));
            });
            consumer.commitSync(ownedOffsets, ExecutorConsumer.KAFKA_CALL_TIMEOUT);
        } catch (RetriableException | RebalanceInProgressException | CommitFailedException e) {
            LOG.debug("Cannot read or commit the offsets of newly assigned partitions {}; retrying", pending, e);
            return;
        } catch (OffsetMetadataTooLarge | InvalidCommitOffsetSizeException tooLarge) {
            shrinkMetadata();
            return;
        }
        metadataByPartition.forEach((partition, metadata) -> activate(partition, metadata));
        committed.putAll(ownedOffsets);
        nextCheckNanos = System.nanoTime() + RECHECK_INTERVAL.toNanos();
        metrics.setAssignedPartitions(active.size());
    }

    private void activate(TopicPartition partition, OffsetMetadata metadata) {
        PartitionAssignment assignment =
                new PartitionAssignment(partition, new OffsetTracker(metadata, QueueMemoryBudget.PROCESS_WIDE));
        Optional.ofNullable(active.put(partition, assignment)).ifPresent(QueueMemoryBudget.PROCESS_WIDE::remove);
        pending.remove(partition);
        if (metadata.owned()) {
            LOG.warn(
                    "The executor that last read partition {} did not stop cleanly; in case"
                            + " a row crashed it, the first rows after offset {} run one at a time",
                    partition,
                    metadata.offset());
            queues.startIsolation(assignment);
        }
        consumer.seek(partition, metadata.offset());
        consumer.resume(List.of(partition));
    }

    /** Commits the offsets and metadata that have changed. */
    void commitAsync() {
        int queuedRows = active.values().stream()
                .mapToInt(each -> each.offsetTracker().unsettledCount())
                .sum();
        if (skippedCommits++ < Math.min(MAX_SKIPPED_COMMITS, queuedRows / ROWS_PER_SKIPPED_COMMIT)) {
            return;
        }
        skippedCommits = 0;
        Map<TopicPartition, OffsetAndMetadata> changed = changedOffsets(active.keySet(), true);
        if (changed.isEmpty()) {
            return;
        }
        committed.putAll(changed);
        consumer.commitAsync(changed, (offsets, failure) -> {
            if (failure != null) {
                // The next commit retries. A crash before then only causes more records to be reread.
                offsets.keySet().forEach(committed::remove);
                if (failure instanceof OffsetMetadataTooLarge || failure instanceof InvalidCommitOffsetSizeException) {
                    shrinkMetadata();
                }
                LOG.debug("Offset commit failed; retrying with the next commit", failure);
            }
        });
    }

    /** Releases all partitions with a final commit. May poll, so it must not be called from a consumer callback. */
    void releaseAll() {
        Map<TopicPartition, OffsetAndMetadata> finalOffsets = deactivate(Set.copyOf(active.keySet()));
        Deadline deadline = Deadline.after(ExecutorConsumer.KAFKA_CALL_TIMEOUT);
        while (!finalOffsets.isEmpty() && !tryFinalCommit(finalOffsets, !deadline.isExpired())) {
            // After a rebalance, commit only the partitions that are still assigned.
            finalOffsets.keySet().retainAll(consumer.assignment());
        }
    }

    /**
     * Returns false if a rebalance prevented the commit and the caller should retry. Polls once to advance that
     * rebalance.
     */
    private boolean tryFinalCommit(Map<TopicPartition, OffsetAndMetadata> finalOffsets, boolean mayRetry) {
        try {
            try {
                consumer.commitSync(finalOffsets, ExecutorConsumer.KAFKA_CALL_TIMEOUT);
                return true;
            } catch (RebalanceInProgressException e) {
                if (!mayRetry) {
                    throw e;
                }
                consumer.pause(consumer.assignment());
                consumer.poll(REBALANCE_POLL_TIMEOUT);
                return false;
            }
        } catch (KafkaException error) {
            LOG.warn(
                    "Final offset commit failed for partitions {}; the executor that takes"
                            + " them over rereads rows and runs the first ones one at a time",
                    finalOffsets.keySet(),
                    error);
            return true;
        }
    }

    @Override
    public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
        Map<TopicPartition, OffsetAndMetadata> finalOffsets = deactivate(partitions);
        if (!finalOffsets.isEmpty()) {
            tryFinalCommit(finalOffsets, false);
        }
    }

    /** Commits nothing, because another member may own the partitions already. */
    @Override
    public void onPartitionsLost(Collection<TopicPartition> partitions) {
        deactivate(partitions);
    }

    /** Drops the queued rows of these partitions and returns their final offsets. */
    private Map<TopicPartition, OffsetAndMetadata> deactivate(Collection<TopicPartition> partitions) {
        List<PartitionAssignment> revoked =
                partitions.stream().flatMap(each -> findActive(each).stream()).toList();
        queues.revoke(revoked);
        revoked.forEach(QueueMemoryBudget.PROCESS_WIDE::remove);
        Map<TopicPartition, OffsetAndMetadata> changed = changedOffsets(partitions, false);
        pending.removeAll(partitions);
        active.keySet().removeAll(partitions);
        committed.keySet().removeAll(partitions);
        metrics.setAssignedPartitions(active.size());
        return changed;
    }

    private Map<TopicPartition, OffsetAndMetadata> changedOffsets(
            Collection<TopicPartition> partitions, boolean owned) {
        Map<TopicPartition, OffsetAndMetadata> changed = new HashMap<>();
        for (TopicPartition partition : partitions) {
            findActive(partition)
                    .map(assignment -> assignment.offsetTracker().commitMetadata())
                    .map(metadata -> toCommit(partition, metadata.owned(owned)))
                    .filter(current -> !current.equals(committed.get(partition)))
                    .ifPresent(current -> changed.put(partition, current));
        }
        return changed;
    }

    private Optional<PartitionAssignment> findActive(TopicPartition partition) {
        return Optional.ofNullable(active.get(partition));
    }

    private OffsetAndMetadata toCommit(TopicPartition partition, OffsetMetadata metadata) {
        int each = OffsetMetadata.maxCharsPerPartition(active.size() + pending.size());
        String suffix = startOffsets.topicIdHash(partition);
        return new OffsetAndMetadata(
                metadata.offset(), metadata.encode(Math.min(maxMetadataChars, each) - suffix.length()) + suffix);
    }

    /** Adapts to a broker with low size limits: later commits list fewer unfinished rows, eventually none. */
    private void shrinkMetadata() {
        if (maxMetadataChars == OffsetMetadata.MAX_CHARS) {
            LOG.warn(
                    "The broker refuses the size of the offset metadata; less is stored, so more rows are read again after a restart: raise"
                            + " offset.metadata.max.bytes or message.max.bytes of the broker");
        }
        maxMetadataChars /= METADATA_SHRINK_FACTOR;
    }
}
