package io.tailrace.executor.queue;

import io.tailrace.broker.offsets.FlowProgress;
import io.tailrace.broker.offsets.OffsetMetadata;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntConsumer;
import java.util.function.LongSupplier;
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
 * <p>A slow key must not fill the heap budget, so it may queue only {@link #MAX_ROWS_PER_KEY} rows and a share of the bytes. Its
 * further rows are deferred: they stay in the topic while reading continues. When the key has room, the consumer seeks
 * back to the first deferred row; a second consumer would add a second position to track. Until then all newer rows of
 * the key are deferred too, which keeps their order. A new owner starts with such a reread for the keys listed in the
 * offset metadata.
 */
public final class OffsetTracker {

    static final int MAX_ROWS_PER_KEY = 200;

    /** Deferred rows are reread when their key's queue has shrunk to this size. */
    static final int KEY_REFILL_THRESHOLD = 100;

    /** A reread also serves the keys with at most this many rows, so that keys of the same speed share their rereads. */
    private static final int KEY_JOIN_THRESHOLD = 150;

    /** A key may use the partition's byte budget divided by this. */
    private static final int KEY_BUDGET_DIVISOR = 5;

    /** Fewer keys fit into the offset metadata, unless the broker limits that severely. */
    private static final int MIN_KEYS_FOR_FLOWS = 100;

    /** The progress by flow takes a pass over all queued rows, so several commits carry the same. */
    private static final int COMMITS_PER_FLOW_PASS = 5;

    private final TreeMap<Long, QueuedRow> unsettled = new TreeMap<>();
    private final Map<Object, KeyUsage> queued = new HashMap<>();
    private final LongSupplier maxBytes;
    private long bytes;
    private final Map<Object, DeferredRows> deferredByKey = new HashMap<>();

    /**
     * Each key's first unfinished offset, from the previous owner's metadata. The key is unknown until that record is
     * read.
     */
    private final TreeSet<Long> inheritedOffsets;

    /** The previous owner's {@link OffsetMetadata#readUpTo}. This owner sees every record from here on. */
    private final long inheritedEnd;

    private final FlowProgress inheritedFlows;
    private FlowProgress flows;
    private int commitsUntilFlowPass;

    /** The {@link FlowProgress} buckets in which rows may be deferred. */
    private final BitSet deferredBuckets = new BitSet();

    /** All records below this offset have been read, and are settled unless tracked above. */
    private long end;

    /** The consumer's position. */
    private long next;

    private boolean rereading;

    private record QueuedRow(Object key, Flow flow, long bytes) {}

    private record KeyUsage(int rows, long bytes) {

        private static final KeyUsage EMPTY = new KeyUsage(0, 0);

        KeyUsage plus(int moreRows, long moreBytes) {
            return new KeyUsage(rows + moreRows, bytes + moreBytes);
        }
    }

    /** The rows of one key that were left in the topic for a later reread. */
    private static final class DeferredRows {
        /**
         * The key's rows before this offset are queued or settled. The offset metadata lists it to identify the key to
         * the next owner.
         */
        private long row;

        /** The lowest offset to queue: {@link #row}, or the next offset once that row is queued. */
        private long from;

        /** Set when a row did not fit in this pass, so the key's later rows must be deferred too. */
        private boolean overflowed;

        /** No row of the key is deferred after this offset, so a reread can end here. */
        private long last;

        private DeferredRows(long row, long last, boolean overflowed) {
            this.last = last;
            this.row = row;
            this.from = row;
            this.overflowed = overflowed;
        }

        private void markQueued(long offset) {
            row = offset;
            from = offset + 1;
        }
    }

    /**
     * Resumes from a committed offset and its metadata.
     *
     * @param maxBytes the partition's current share of the heap budget
     */
    public OffsetTracker(OffsetMetadata committed, LongSupplier maxBytes) {
        this.maxBytes = maxBytes;
        this.next = committed.offset();
        this.end = Math.max(committed.offset(), committed.readUpTo());
        this.inheritedOffsets = new TreeSet<>(committed.unfinished());
        this.inheritedEnd = end;
        this.inheritedFlows = committed.beyond();
        this.flows = inheritedFlows;
        this.rereading = end > committed.offset();
    }

    /**
     * Registers a polled row.
     *
     * @param key see {@link QueuedRecord#queueKey}
     * @param size estimated heap size in bytes
     * @return true to queue the row now; false if it is deferred, already queued or settled
     */
    public synchronized boolean offer(long offset, Object key, Flow flow, long size) {
        if (offset >= inheritedEnd && inheritedFlows.isFinished(offset, flow.name(), flow.tenant())) {
            skip(offset);
            return false;
        }
        distrustInheritedBelow(offset);
        boolean firstRead = advance(offset);
        boolean inherited = inheritedOffsets.remove(offset);
        DeferredRows deferred = deferredByKey.get(key);
        if (deferred == null && inherited) {
            deferred = new DeferredRows(offset, end - 1, false);
            deferredByKey.put(key, deferred);
        }
        boolean expected = deferred == null ? firstRead : rereading && !deferred.overflowed && offset >= deferred.from;
        if (!expected) {
            if (deferred != null && firstRead) {
                deferred.last = Math.max(deferred.last, offset);
                forEachBucket(flow, deferredBuckets::set);
            }
            return false;
        }
        KeyUsage usage = queued.getOrDefault(key, KeyUsage.EMPTY);
        if (usage.rows() >= MAX_ROWS_PER_KEY || usage.bytes() >= maxBytes.getAsLong() / KEY_BUDGET_DIVISOR) {
            long last = deferred == null ? offset : Math.max(deferred.last, offset);
            deferredByKey.put(key, new DeferredRows(offset, last, true));
            forEachBucket(flow, deferredBuckets::set);
            return false;
        }
        if (deferred != null) {
            deferred.markQueued(offset);
        }
        unsettled.put(offset, new QueuedRow(key, flow, size));
        queued.put(key, usage.plus(1, size));
        bytes += size;
        return true;
    }

    /** Whether neither this owner nor the previous one has read the offset. */
    public synchronized boolean isUnread(long offset) {
        return offset >= end;
    }

    /** Corrects the size of a row that {@link #offer} has just accepted, and its flow to an equal one. */
    public synchronized void replace(QueuedRecord resized) {
        QueuedRow row = new QueuedRow(resized.queueKey(), resized.flow(), resized.heapBytes());
        long change = row.bytes()
                - Objects.requireNonNull(unsettled.put(resized.offset(), row)).bytes();
        queued.computeIfPresent(row.key(), (key, usage) -> usage.plus(0, change));
        bytes += change;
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

    /**
     * A listed record that compaction has removed, or that this executor does not accept, cannot name its key. Any later
     * row may belong to that key, so all of them count as unread.
     */
    private void distrustInheritedBelow(long position) {
        if (!inheritedOffsets.isEmpty() && inheritedOffsets.first() < position) {
            end = inheritedOffsets.first();
            inheritedOffsets.clear();
        }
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
        QueuedRow row = unsettled.remove(offset);
        if (row != null) {
            bytes -= row.bytes();
            queued.computeIfPresent(row.key(), (key, usage) -> usage.rows() == 1 ? null : usage.plus(-1, -row.bytes()));
        }
    }

    /**
     * Starts or ends a reread, and returns the offset to which the consumer must seek, if any. Call after offering all
     * polled records.
     */
    public synchronized OptionalLong nextSeek() {
        if (rereading) {
            boolean caughtUp = next >= end;
            if (!caughtUp
                    && !(inheritedOffsets.isEmpty()
                            && deferredByKey.values().stream().allMatch(key -> key.overflowed || key.last < next))) {
                return OptionalLong.empty();
            }
            rereading = false;
            deferredByKey.values().removeIf(key -> !key.overflowed);
            if (deferredByKey.isEmpty()) {
                deferredBuckets.clear();
            }
            if (!caughtUp) {
                next = end;
                return OptionalLong.of(end);
            }
        }
        if (deferredByKey.keySet().stream().noneMatch(key -> hasShrunkTo(key, KEY_REFILL_THRESHOLD))) {
            return OptionalLong.empty();
        }
        // Only keys with room: a full key may be far behind, and rereading from there would delay all keys needlessly.
        List<DeferredRows> ready = deferredByKey.entrySet().stream()
                .filter(key -> hasShrunkTo(key.getKey(), KEY_JOIN_THRESHOLD))
                .map(Map.Entry::getValue)
                .toList();
        rereading = true;
        ready.forEach(key -> key.overflowed = false);
        next = ready.stream().mapToLong(key -> key.from).min().orElseThrow();
        return OptionalLong.of(next);
    }

    /** Whether a key has at most this many rows, and at most the same fraction of its bytes. */
    private boolean hasShrunkTo(Object key, int rows) {
        KeyUsage usage = queued.getOrDefault(key, KeyUsage.EMPTY);
        double maxKeyBytes = (double) maxBytes.getAsLong() / KEY_BUDGET_DIVISOR;
        return usage.rows() <= rows && (double) usage.bytes() <= maxKeyBytes * rows / MAX_ROWS_PER_KEY;
    }

    /** Returns the offset and metadata to commit. The offset never decreases. */
    public synchronized OffsetMetadata commitMetadata() {
        Map<Object, Long> firstByKey = new HashMap<>();
        long listedUpTo = end;
        for (Map.Entry<Long, QueuedRow> row : unsettled.entrySet()) {
            if (firstByKey.size() == queued.size()) {
                break;
            }
            if (firstByKey.size() == OffsetMetadata.MAX_LISTED) {
                listedUpTo = row.getKey();
                break;
            }
            firstByKey.putIfAbsent(row.getValue().key(), row.getKey());
        }
        deferredByKey.forEach((key, deferred) -> firstByKey.merge(key, deferred.row, Math::min));
        long readUpTo = listedUpTo;
        List<Long> firstOffsets = Stream.concat(firstByKey.values().stream(), inheritedOffsets.stream())
                .filter(offset -> offset < readUpTo)
                .sorted()
                .toList();
        return new OffsetMetadata(true, commitOffset(), readUpTo, firstOffsets, flowProgress());
    }

    private FlowProgress flowProgress() {
        boolean isNeeded = queued.size() >= MIN_KEYS_FOR_FLOWS && end > inheritedEnd && end >= inheritedFlows.end();
        if (isNeeded && --commitsUntilFlowPass < 0) {
            commitsUntilFlowPass = COMMITS_PER_FLOW_PASS;
            Map<Integer, Long> first = new HashMap<>();
            unsettled.forEach((offset, row) -> forEachBucket(row.flow(), bucket -> first.putIfAbsent(bucket, offset)));
            deferredByKey.values().stream()
                    .mapToLong(deferred -> deferred.row)
                    .min()
                    .ifPresent(offset ->
                            deferredBuckets.stream().forEach(bucket -> first.merge(bucket, offset, Math::min)));
            flows = new FlowProgress(inheritedEnd, end, first);
        }
        return flows;
    }

    private static void forEachBucket(Flow flow, IntConsumer action) {
        action.accept(FlowProgress.nameBucket(flow.name()));
        action.accept(FlowProgress.flowBucket(flow.name(), flow.tenant()));
    }

    /** Returns the offset of the first unsettled record, or the next unread offset if all are settled. */
    synchronized long commitOffset() {
        long first = end;
        if (!unsettled.isEmpty()) {
            first = Math.min(first, unsettled.firstKey());
        }
        if (!inheritedOffsets.isEmpty()) {
            first = Math.min(first, inheritedOffsets.first());
        }
        for (DeferredRows deferred : deferredByKey.values()) {
            first = Math.min(first, deferred.row);
        }
        return first;
    }

    synchronized long queuedBytes() {
        return bytes;
    }

    public synchronized int unsettledCount() {
        return unsettled.size();
    }
}
