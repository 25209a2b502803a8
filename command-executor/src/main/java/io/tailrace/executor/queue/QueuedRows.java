package io.tailrace.executor.queue;

import io.tailrace.kafka.offsets.OffsetMetadata;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BiConsumer;

/**
 * The rows of one partition that are queued and not yet settled, and the room that each key has left. A slow key must not
 * fill the heap budget, so it may queue only {@link #MAX_ROWS_PER_KEY} rows, and the bytes that the
 * {@link QueueMemoryBudget} allows. Guarded by its {@link OffsetTracker}.
 */
final class QueuedRows {

    static final int MAX_ROWS_PER_KEY = 200;

    private final TreeMap<Long, Row> byOffset = new TreeMap<>();
    private final Map<Object, KeyUsage> usageByKey = new HashMap<>();
    private final QueueMemoryBudget budget;
    private long bytes;
    private long borrowedBytes;

    /** @param isBorrowed whether the key had used up its guaranteed bytes when the row was queued */
    private record Row(Object key, Flow flow, long bytes, boolean isBorrowed) {}

    private record KeyUsage(int rows, long bytes) {

        private static final KeyUsage EMPTY = new KeyUsage(0, 0);

        KeyUsage plus(int moreRows, long moreBytes) {
            return new KeyUsage(rows + moreRows, bytes + moreBytes);
        }
    }

    /** The offset of each key's first row, for the keys that have a row below {@code upTo}. */
    record Heads(Map<Object, Long> byKey, long upTo) {}

    QueuedRows(QueueMemoryBudget budget) {
        this.budget = budget;
    }

    /** Returns false, and adds nothing, if the key has no room. */
    boolean tryAdd(long offset, Object key, Flow flow, long size) {
        KeyUsage usage = usageByKey.getOrDefault(key, KeyUsage.EMPTY);
        if (usage.rows() >= MAX_ROWS_PER_KEY || usage.bytes() >= budget.maxBytesPerKey()) {
            return false;
        }
        Row row = new Row(key, flow, size, usage.bytes() >= budget.guaranteedBytesPerKey());
        byOffset.put(offset, row);
        usageByKey.put(key, usage.plus(1, size));
        count(row, size);
        return true;
    }

    void replace(QueuedRecord resized) {
        Row before = Objects.requireNonNull(byOffset.get(resized.offset()));
        Row row = new Row(resized.queueKey(), resized.flow(), resized.heapBytes(), before.isBorrowed());
        byOffset.put(resized.offset(), row);
        long change = row.bytes() - before.bytes();
        usageByKey.computeIfPresent(row.key(), (_, usage) -> usage.plus(0, change));
        count(row, change);
    }

    void remove(long offset) {
        Row row = byOffset.remove(offset);
        if (row != null) {
            count(row, -row.bytes());
            usageByKey.computeIfPresent(
                    row.key(), (_, usage) -> usage.rows() == 1 ? null : usage.plus(-1, -row.bytes()));
        }
    }

    private void count(Row row, long change) {
        bytes += change;
        borrowedBytes += row.isBorrowed() ? change : 0;
    }

    /** Whether a key has at most this many rows, and at most the same fraction of its bytes. */
    boolean hasShrunkTo(Object key, int rows) {
        KeyUsage usage = usageByKey.getOrDefault(key, KeyUsage.EMPTY);
        double maxKeyBytes = (double) budget.maxBytesPerKey();
        return usage.rows() <= rows && (double) usage.bytes() <= maxKeyBytes * rows / MAX_ROWS_PER_KEY;
    }

    /** Lists the keys up to {@code end}, or up to the offset at which the offset metadata is full. */
    Heads heads(long end) {
        Map<Object, Long> byKey = new HashMap<>();
        for (Map.Entry<Long, Row> row : byOffset.entrySet()) {
            if (byKey.size() == usageByKey.size()) {
                break;
            }
            if (byKey.size() == OffsetMetadata.MAX_LISTED) {
                return new Heads(byKey, row.getKey());
            }
            byKey.putIfAbsent(row.getValue().key(), row.getKey());
        }
        return new Heads(byKey, end);
    }

    /** Visits the rows in the order of their offsets. */
    void forEach(BiConsumer<Long, Flow> action) {
        byOffset.forEach((offset, row) -> action.accept(offset, row.flow()));
    }

    /** {@link Long#MAX_VALUE} if no row is queued. */
    long firstOffset() {
        return byOffset.isEmpty() ? Long.MAX_VALUE : byOffset.firstKey();
    }

    int size() {
        return byOffset.size();
    }

    int keyCount() {
        return usageByKey.size();
    }

    QueueMemoryBudget.Usage usage() {
        return new QueueMemoryBudget.Usage(bytes, borrowedBytes);
    }
}
