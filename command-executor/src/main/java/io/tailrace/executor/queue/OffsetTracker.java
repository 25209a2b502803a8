package io.tailrace.executor.queue;

import io.tailrace.kafka.offsets.FlowProgress;
import io.tailrace.kafka.offsets.OffsetMetadata;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.stream.Stream;

/**
 * Tracks the unfinished records of one partition to decide which to queue, where to read next and which offset to
 * commit.
 *
 * <p>A record is settled once it never needs to be read again. The committed offset is that of the first unsettled
 * record. Thread-safe.
 *
 * <table>
 * <caption>Crash points</caption>
 * <tr><th>crash</th><th>the next owner</th></tr>
 * <tr><td>before the claim</td><td>runs the row</td></tr>
 * <tr><td>between claim and database commit</td><td>runs the row, which was rolled back</td></tr>
 * <tr><td>after a direct row completed</td><td>finds it completed and skips it</td></tr>
 * <tr><td>after a row from a lane completed</td><td>finds it completed and replies {@code done}</td></tr>
 * <tr><td>between a waiting or dead stamp and its reply</td><td>finds a higher revision and rebuilds the reply from the
 * row</td></tr>
 * <tr><td>between reply and offset commit</td><td>replies again; the lane drops the duplicate revision</td></tr>
 * <tr><td>after the offset, or metadata that omits the record, was committed</td><td>skips the record</td></tr>
 * </table>
 *
 * <p>An unsettled record is in one of three places: {@link QueuedRows}, {@link DeferredRows} if its key had no room, or
 * {@link InheritedProgress} until a new owner has reread it.
 */
public final class OffsetTracker {

    /** Fewer keys fit into the offset metadata, unless the broker limits that severely. */
    private static final int MIN_KEYS_FOR_FLOWS = 100;

    /** The progress by flow takes a pass over all queued rows, so several commits carry the same. */
    private static final int COMMITS_PER_FLOW_PASS = 5;

    private final QueuedRows queued;
    private final DeferredRows deferred;
    private final InheritedProgress inherited;

    /** All records below this offset have been read, and are settled unless tracked above. */
    private long end;

    /** The consumer's position. */
    private long next;

    private FlowProgress flows;
    private int commitsUntilFlowPass;

    /** Resumes from a committed offset and its metadata. */
    public OffsetTracker(OffsetMetadata committed, QueueMemoryBudget budget) {
        this.inherited = new InheritedProgress(committed);
        this.next = committed.offset();
        this.end = inherited.end();
        this.queued = new QueuedRows(budget);
        this.deferred = new DeferredRows(end > next);
        this.flows = committed.beyond();
    }

    /**
     * Registers a polled row.
     *
     * @param key see {@link QueuedRecord#queueKey}
     * @param size estimated heap size in bytes
     * @return true to queue the row now; false if it is deferred, already queued or settled
     */
    public synchronized boolean offer(long offset, Object key, Flow flow, long size) {
        if (inherited.isFinished(offset, flow)) {
            skip(offset);
            return false;
        }
        distrustInheritedBelow(offset);
        boolean firstRead = advance(offset);
        if (inherited.take(offset)) {
            deferred.inherit(key, offset, end - 1);
        }
        if (!deferred.isNext(offset, key, firstRead)) {
            if (firstRead) {
                deferred.deferBehind(offset, key, flow);
            }
            return false;
        }
        if (!queued.tryAdd(offset, key, flow, size)) {
            deferred.deferFrom(offset, key, flow);
            return false;
        }
        deferred.onQueued(offset, key);
        return true;
    }

    /** Whether neither this owner nor the previous one has read the offset. */
    public synchronized boolean isUnread(long offset) {
        return offset >= end;
    }

    /** Returns the first offset that neither this owner nor the previous one has read. */
    public synchronized long firstUnread() {
        return end;
    }

    /** Corrects the size of a row that {@link #offer} has just accepted, and its flow to an equal one. */
    public synchronized void replace(QueuedRecord resized) {
        queued.replace(resized);
    }

    /** Registers a record that needs no processing. Returns false if it was read before. */
    public synchronized boolean skip(long offset) {
        distrustInheritedBelow(offset + 1);
        return advance(offset);
    }

    /**
     * Advances past offsets that poll does not return, such as transaction markers. All earlier records must have been
     * offered.
     */
    public synchronized void advanceTo(long position) {
        distrustInheritedBelow(position);
        next = Math.max(next, position);
        end = Math.max(end, next);
    }

    private void distrustInheritedBelow(long position) {
        end = inherited.dropIfMissedBelow(position).orElse(end);
    }

    private boolean advance(long offset) {
        if (offset < next) {
            throw new IllegalStateException(
                    "bug in the executor: its consumer went back to offset " + offset + " from " + next);
        }
        next = offset + 1;
        boolean firstRead = offset >= end;
        end = Math.max(end, next);
        return firstRead;
    }

    /** Allows the committed offset to advance past a record. Idempotent. */
    synchronized void settle(long offset) {
        queued.remove(offset);
    }

    /**
     * Starts or ends a reread, and returns the offset to which the consumer must seek, if any. Call after offering all
     * polled records.
     */
    public synchronized OptionalLong nextSeek() {
        if (deferred.isRereading()) {
            boolean caughtUp = next >= end;
            if (!caughtUp && (inherited.hasListed() || !deferred.isExhaustedAt(next))) {
                return OptionalLong.empty();
            }
            deferred.endReread();
            if (!caughtUp) {
                next = end;
                return OptionalLong.of(end);
            }
        }
        OptionalLong start = deferred.startReread(queued);
        next = start.orElse(next);
        return start;
    }

    /** Returns the offset and metadata to commit. The offset never decreases. */
    public synchronized OffsetMetadata commitMetadata() {
        QueuedRows.Heads heads = queued.heads(end);
        Map<Object, Long> firstByKey = heads.byKey();
        deferred.forEachKey((key, offset) -> firstByKey.merge(key, offset, Math::min));
        List<Long> firstOffsets = Stream.concat(firstByKey.values().stream(), inherited.listed())
                .filter(offset -> offset < heads.upTo())
                .sorted()
                .toList();
        return new OffsetMetadata(true, commitOffset(), heads.upTo(), firstOffsets, flowProgress());
    }

    private FlowProgress flowProgress() {
        boolean isNeeded = queued.keyCount() >= MIN_KEYS_FOR_FLOWS && inherited.isOvertakenAt(end);
        if (isNeeded && --commitsUntilFlowPass < 0) {
            commitsUntilFlowPass = COMMITS_PER_FLOW_PASS;
            Map<Integer, Long> first = new HashMap<>();
            queued.forEach((offset, flow) -> flow.forEachBucket(bucket -> first.putIfAbsent(bucket, offset)));
            long firstDeferred = deferred.firstOffset();
            deferred.buckets().forEach(bucket -> first.merge(bucket, firstDeferred, Math::min));
            flows = new FlowProgress(inherited.end(), end, first);
        }
        return flows;
    }

    /** Returns the offset of the first unsettled record, or the next unread offset if all are settled. */
    synchronized long commitOffset() {
        return Math.min(Math.min(end, queued.firstOffset()), Math.min(deferred.firstOffset(), inherited.firstOffset()));
    }

    synchronized QueueMemoryBudget.Usage usage() {
        return queued.usage();
    }

    public synchronized int unsettledCount() {
        return queued.size();
    }
}
