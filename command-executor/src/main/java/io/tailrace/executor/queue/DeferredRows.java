package io.tailrace.executor.queue;

import io.tailrace.kafka.offsets.FlowProgress;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;

/**
 * The rows of one partition that stay in the topic while reading continues, because their key had no room in
 * {@link QueuedRows}. Guarded by its {@link OffsetTracker}.
 *
 * <p>When the key has room, the consumer seeks back to the first deferred row; a second consumer would add a second
 * position to track. Until then all newer rows of the key are deferred too, which keeps their order.
 */
final class DeferredRows {

    /** Deferred rows are reread when their key's queue has shrunk to this size. */
    static final int KEY_REFILL_THRESHOLD = 100;

    /** A reread also serves the keys with at most this many rows, so that keys of the same speed share their rereads. */
    private static final int KEY_JOIN_THRESHOLD = 150;

    private final Map<Object, Range> byKey = new HashMap<>();

    /** The {@link FlowProgress} buckets in which rows may be deferred. */
    private final BitSet buckets = new BitSet();

    private boolean rereading;

    /** Where the deferred rows of one key are. */
    private static final class Range {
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

        private Range(long row, long last, boolean overflowed) {
            this.last = last;
            this.row = row;
            this.from = row;
            this.overflowed = overflowed;
        }
    }

    /** @param rereading whether reading begins below what the previous owner has read */
    DeferredRows(boolean rereading) {
        this.rereading = rereading;
    }

    /** Takes over a key that the previous owner left unfinished between these offsets. The current reread serves it. */
    void inherit(Object key, long first, long last) {
        byKey.putIfAbsent(key, new Range(first, last, false));
    }

    /** Whether the row is the next of its key to be queued. If not, it is queued, settled or behind a deferred row. */
    boolean isNext(long offset, Object key, boolean isFirstRead) {
        Range range = byKey.get(key);
        return range == null ? isFirstRead : rereading && !range.overflowed && offset >= range.from;
    }

    /** Defers a row behind the deferred rows of its key. */
    void deferBehind(long offset, Object key, Flow flow) {
        Range range = byKey.get(key);
        if (range != null) {
            range.last = Math.max(range.last, offset);
            flow.forEachBucket(buckets::set);
        }
    }

    /** Defers a row that did not fit, and with it all later rows of its key. */
    void deferFrom(long offset, Object key, Flow flow) {
        Range range = byKey.get(key);
        byKey.put(key, new Range(offset, range == null ? offset : Math.max(range.last, offset), true));
        flow.forEachBucket(buckets::set);
    }

    void onQueued(long offset, Object key) {
        Range range = byKey.get(key);
        if (range != null) {
            range.row = offset;
            range.from = offset + 1;
        }
    }

    boolean isRereading() {
        return rereading;
    }

    /** Whether the reread can queue no more rows from this position on. */
    boolean isExhaustedAt(long position) {
        return byKey.values().stream().allMatch(range -> range.overflowed || range.last < position);
    }

    void endReread() {
        rereading = false;
        byKey.values().removeIf(range -> !range.overflowed);
        if (byKey.isEmpty()) {
            buckets.clear();
        }
    }

    /** Starts a reread if a key has enough room again, and returns its first offset. */
    OptionalLong startReread(QueuedRows queued) {
        if (byKey.keySet().stream().noneMatch(key -> queued.hasShrunkTo(key, KEY_REFILL_THRESHOLD))) {
            return OptionalLong.empty();
        }
        // Only keys with room: a full key may be far behind, and rereading from there would delay all keys needlessly.
        List<Range> ready = byKey.entrySet().stream()
                .filter(entry -> queued.hasShrunkTo(entry.getKey(), KEY_JOIN_THRESHOLD))
                .map(Map.Entry::getValue)
                .toList();
        rereading = true;
        ready.forEach(range -> range.overflowed = false);
        return ready.stream().mapToLong(range -> range.from).min();
    }

    /** Visits each key with the offset that identifies it to the next owner. */
    void forEachKey(BiConsumer<Object, Long> action) {
        byKey.forEach((key, range) -> action.accept(key, range.row));
    }

    /** {@link Long#MAX_VALUE} if no row is deferred. */
    long firstOffset() {
        long first = Long.MAX_VALUE;
        for (Range range : byKey.values()) {
            first = Math.min(first, range.row);
        }
        return first;
    }

    /** Empty if no row is deferred. */
    IntStream buckets() {
        return buckets.stream();
    }
}
