package io.tailrace.operations.verify;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.UUID;
import org.apache.kafka.common.TopicPartition;

/**
 * Cuts a window of any size into slices of ids, each with a bounded number of facts, and knows at which offsets the
 * records of a slice are. It learns both from one reading of the window.
 *
 * <p>Ids are ordered by time, and rows travel in about that order, also after an outage. So all slices together read a
 * topic about once more. Other ids cost more reading, but are judged the same. Single use; not thread-safe.
 */
final class Survey {

    /** The ids whose first 48 bits, the millisecond of a time-ordered id, are at least {@code from} and below {@code until}. */
    record Slice(long from, long until) {

        static final Slice ALL = new Slice(0, 1L << 48);

        static Slice of(UUID id) {
            long time = id.getMostSignificantBits() >>> 16;
            return new Slice(time, time + 1);
        }

        boolean overlaps(Slice other) {
            return from < other.until && other.from < until;
        }

        private Slice plus(Slice other) {
            return new Slice(Math.min(from, other.from), Math.max(until, other.until));
        }
    }

    private static final int SAMPLES_PER_SLICE = 1_000;

    private final long sliceSize;

    /** The facts for which a sample stands, and the offsets of a block. */
    private final long step;

    private final List<Long> samples = new ArrayList<>();

    /** The slice that covers the ids of a block, by the block's first offset. */
    private final Map<TopicPartition, NavigableMap<Long, Slice>> blocks = new HashMap<>();

    private long facts;

    /** @param sliceSize in facts */
    Survey(long sliceSize) {
        this.sliceSize = sliceSize;
        this.step = Math.max(1, sliceSize / SAMPLES_PER_SLICE);
    }

    void count(UUID id) {
        if (facts++ % step == 0) {
            samples.add(Slice.of(id).from());
        }
    }

    void locate(UUID id, TopicPartition partition, long offset) {
        blocks.computeIfAbsent(partition, _ -> new TreeMap<>()).merge(offset / step * step, Slice.of(id), Slice::plus);
    }

    /** Together they contain every id, also those that the survey has not met. */
    List<Slice> slices() {
        Collections.sort(samples);
        List<Slice> slices = new ArrayList<>();
        long from = 0;
        for (long next = sliceSize / step; next < samples.size(); next += sliceSize / step) {
            long until = samples.get((int) next);
            if (until > from) {
                slices.add(new Slice(from, until));
                from = until;
            }
        }
        slices.add(new Slice(from, Slice.ALL.until()));
        return slices;
    }

    /**
     * Returns the first offset, from the given one, that may hold a record of the slice; {@link Long#MAX_VALUE} if none.
     * Records that came after the survey do not count, or each slice would have more to read than the one before.
     */
    long next(Slice slice, TopicPartition partition, long offset) {
        NavigableMap<Long, Slice> all = blocks.getOrDefault(partition, Collections.emptyNavigableMap());
        for (Map.Entry<Long, Slice> block :
                all.tailMap(offset / step * step, true).entrySet()) {
            if (block.getValue().overlaps(slice)) {
                return Math.max(offset, block.getKey());
            }
        }
        return Long.MAX_VALUE;
    }
}
