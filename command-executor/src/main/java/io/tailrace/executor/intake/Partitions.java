package io.tailrace.executor.intake;

import io.tailrace.broker.CommitNote;
import io.tailrace.executor.metric.ExecutorMetrics;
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
 * Tracks the partitions assigned to this consumer and commits their offsets.
 *
 * <p>Before reading a partition, the consumer commits offset metadata that marks it as owned. A clean release clears
 * the mark. A mark found on assignment therefore means that the previous owner crashed or was expelled from the group.
 *
 * <p>Consumer thread only.
 */
final class Partitions {

    private static final Logger LOG = LoggerFactory.getLogger(Partitions.class);

    private static final Duration BETWEEN_TRIES = Duration.ofMillis(100);

    /** Between checks of partitions that may not be read yet. */
    private static final Duration RECHECK = Duration.ofSeconds(1);

    /** Divides the metadata limit each time the broker rejects the size. */
    private static final int SHORTER = 4;

    private final KeyQueues queues;
    private final ExecutorMetrics metrics;
    private final Duration patience;
    private final StartOffsets starts;
    private long nextTry = System.nanoTime();

    /** Assigned, but paused until the ownership mark is committed. */
    private final Set<TopicPartition> awaited = new HashSet<>();

    private final Map<TopicPartition, Assignment> begun = new HashMap<>();
    private final Map<TopicPartition, OffsetAndMetadata> committed = new HashMap<>();
    private int noteChars = CommitNote.MOST_CHARS;

    /** @param patience timeout of synchronous commits */
    Partitions(KeyQueues queues, ExecutorMetrics metrics, Duration patience, StartOffsets starts) {
        this.starts = starts;
        this.queues = queues;
        this.metrics = metrics;
        this.patience = patience;
    }

    Collection<Assignment> all() {
        return begun.values();
    }

    Assignment get(TopicPartition partition) {
        return Objects.requireNonNull(begun.get(partition), () -> partition + " was read before it was activated");
    }

    /** Records the consumer's positions. All polled records must have been offered to the watermarks. */
    void readTo(Map<TopicPartition, Long> positions) {
        positions.forEach((partition, position) ->
                begunAs(partition).ifPresent(each -> each.watermark().readTo(position)));
    }

    /** Pauses newly assigned partitions until they are activated. */
    void await(KafkaConsumer<?, ?> consumer, Collection<TopicPartition> partitions) {
        awaited.addAll(partitions);
        consumer.pause(partitions);
        // A placeholder position: without one, poll fails for a partition that has no committed offset yet.
        partitions.forEach(partition -> consumer.seek(partition, 0));
        nextTry = System.nanoTime();
    }

    /** Marks readable pending partitions as owned and resumes them. During a rebalance this is left to a later call. */
    void begin(KafkaConsumer<?, ?> consumer) {
        if (awaited.isEmpty() || System.nanoTime() - nextTry < 0) {
            return;
        }
        Map<TopicPartition, CommitNote> notes = new HashMap<>();
        Map<TopicPartition, OffsetAndMetadata> ours = new HashMap<>();
        try {
            starts.readable(consumer, Set.copyOf(awaited)).forEach((partition, found) -> {
                CommitNote note = CommitNote.parse(found.offset(), found.metadata());
                notes.put(partition, note);
                ours.put(partition, committable(partition, note.owned(true)));
            });
            consumer.commitSync(ours, patience);
        } catch (RetriableException | RebalanceInProgressException | CommitFailedException later) {
            LOG.debug("Could not activate partitions {}; retrying", awaited, later);
            return;
        } catch (OffsetMetadataTooLarge | InvalidCommitOffsetSizeException tooLarge) {
            shortNotes();
            return;
        }
        notes.forEach((partition, note) -> begin(consumer, partition, note));
        committed.putAll(ours);
        nextTry = System.nanoTime() + RECHECK.toNanos();
        metrics.assigned(begun.size());
    }

    private void begin(KafkaConsumer<?, ?> consumer, TopicPartition partition, CommitNote note) {
        Assignment assignment = new Assignment(partition, new Watermark(note, HeapShare.OF_PROCESS::each));
        if (begun.put(partition, assignment) == null) {
            HeapShare.OF_PROCESS.add(1);
        }
        awaited.remove(partition);
        if (note.owned()) {
            LOG.warn(
                    "The last owner of {} did not stop cleanly, the first rows after offset {} run one at a time",
                    partition,
                    note.offset());
            queues.suspect(assignment);
        }
        consumer.seek(partition, note.offset());
        consumer.resume(List.of(partition));
    }

    /** Commits the offsets and metadata that have changed. */
    void commit(KafkaConsumer<?, ?> consumer) {
        Map<TopicPartition, OffsetAndMetadata> changed = changed(begun.keySet(), true);
        if (changed.isEmpty()) {
            return;
        }
        committed.putAll(changed);
        consumer.commitAsync(changed, (offsets, failure) -> {
            if (failure != null) {
                // The next commit retries. A crash before then only causes more records to be reread.
                offsets.keySet().forEach(committed::remove);
                if (failure instanceof OffsetMetadataTooLarge || failure instanceof InvalidCommitOffsetSizeException) {
                    shortNotes();
                }
                LOG.debug("Offset commit failed; retrying with the next commit", failure);
            }
        });
    }

    /** Releases all partitions with a final commit. May poll, so it must not be called from a consumer callback. */
    void leave(KafkaConsumer<?, ?> consumer) {
        Map<TopicPartition, OffsetAndMetadata> last = forget(Set.copyOf(begun.keySet()));
        long until = System.nanoTime() + patience.toNanos();
        while (!last.isEmpty() && !isLastWord(consumer, last, System.nanoTime() - until < 0)) {
            // After a rebalance, commit only the partitions that are still assigned.
            last.keySet().retainAll(consumer.assignment());
        }
    }

    /**
     * Returns false if a rebalance prevented the commit and the caller should retry. Polls once to advance that
     * rebalance.
     */
    private boolean isLastWord(
            KafkaConsumer<?, ?> consumer, Map<TopicPartition, OffsetAndMetadata> last, boolean mayTryAgain) {
        try {
            try {
                consumer.commitSync(last, patience);
                return true;
            } catch (RebalanceInProgressException rearranged) {
                if (!mayTryAgain) {
                    throw rearranged;
                }
                consumer.pause(consumer.assignment());
                consumer.poll(BETWEEN_TRIES);
                return false;
            }
        } catch (KafkaException notCommitted) {
            warn(last, notCommitted);
            return true;
        }
    }

    /**
     * Releases revoked or lost partitions.
     *
     * @param stillOurs false if another member may own them already; nothing is committed then
     */
    void giveUp(KafkaConsumer<?, ?> consumer, Collection<TopicPartition> partitions, boolean stillOurs) {
        Map<TopicPartition, OffsetAndMetadata> last = forget(partitions);
        if (stillOurs && !last.isEmpty()) {
            try {
                consumer.commitSync(last, patience);
            } catch (KafkaException notCommitted) {
                warn(last, notCommitted);
            }
        }
    }

    private static void warn(Map<TopicPartition, OffsetAndMetadata> last, KafkaException notCommitted) {
        LOG.warn(
                "Final offset commit failed for {}; the next owner rereads rows and runs the first ones one at a time",
                last.keySet(),
                notCommitted);
    }

    /** Drops the queued rows of these partitions and returns their final offsets. */
    private Map<TopicPartition, OffsetAndMetadata> forget(Collection<TopicPartition> partitions) {
        queues.revoke(
                partitions.stream().flatMap(each -> begunAs(each).stream()).toList());
        Map<TopicPartition, OffsetAndMetadata> changed = changed(partitions, false);
        awaited.removeAll(partitions);
        int before = begun.size();
        begun.keySet().removeAll(partitions);
        HeapShare.OF_PROCESS.add(begun.size() - before);
        committed.keySet().removeAll(partitions);
        metrics.assigned(begun.size());
        return changed;
    }

    private Map<TopicPartition, OffsetAndMetadata> changed(Collection<TopicPartition> partitions, boolean owned) {
        Map<TopicPartition, OffsetAndMetadata> changed = new HashMap<>();
        for (TopicPartition partition : partitions) {
            begunAs(partition)
                    .map(assignment -> assignment.watermark().note())
                    .map(note -> committable(partition, note.owned(owned)))
                    .filter(now -> !now.equals(committed.get(partition)))
                    .ifPresent(now -> changed.put(partition, now));
        }
        return changed;
    }

    private Optional<Assignment> begunAs(TopicPartition partition) {
        return Optional.ofNullable(begun.get(partition));
    }

    private OffsetAndMetadata committable(TopicPartition partition, CommitNote note) {
        int each = CommitNote.charsEach(begun.size() + awaited.size());
        return new OffsetAndMetadata(note.offset(), note.text(Math.min(noteChars, each)) + starts.tag(partition));
    }

    /** Adapts to a broker with low size limits: later commits list fewer unfinished rows, eventually none. */
    private void shortNotes() {
        if (noteChars == CommitNote.MOST_CHARS) {
            LOG.warn(
                    "The broker refuses the size of the offset metadata; less is stored, so more rows are read again after a restart: raise"
                            + " offset.metadata.max.bytes or message.max.bytes of the broker");
        }
        noteChars /= SHORTER;
    }
}
