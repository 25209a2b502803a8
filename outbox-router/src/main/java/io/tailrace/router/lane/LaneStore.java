package io.tailrace.router.lane;

import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Place;
import io.tailrace.kafka.store.ByteReader;
import io.tailrace.kafka.store.LaneKey;
import io.tailrace.router.decode.InputLimits;
import io.tailrace.router.metrics.TaskLaneMetrics;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes one stream task's lanes (per-key queues of waiting rows), their rows and their timers. For use by
 * one stream thread.
 */
public final class LaneStore {

    private static final int SCAN_BATCH_SIZE = 1_000;
    private static final Place LAST = Place.unpacked(Long.MAX_VALUE);

    private final ByteStore lanes;
    private final ByteStore rows;
    private final LaneTimers timers;
    private final InputLimits inputLimits;
    private final TaskLaneMetrics metrics;
    private final KeyFilter keys = new KeyFilter();
    private int stoppedCount;

    /**
     * @param inputLimits drops the payload of rows that were stored under a higher size limit, since they will be written
     *     again
     */
    public LaneStore(
            ByteStore lanes, ByteStore rows, LaneTimers timers, InputLimits inputLimits, TaskLaneMetrics metrics) {
        this.lanes = lanes;
        this.rows = rows;
        this.timers = timers;
        this.inputLimits = inputLimits;
        this.metrics = metrics;
        lanes.forEach(ByteStore.START, null, entry -> {
            Lane lane = LaneCodec.lane(entry.value());
            keys.add(entry.key());
            metrics.onKeyBlocked(lane.blockedSince());
            metrics.rows(lane.rows(), lane.bytes());
            addStoppedKeys(stoppedKeys(lane));
        });
    }

    boolean contains(LaneKey key) {
        return read(key) != null;
    }

    @Nullable
    Lane lane(LaneKey key) {
        Bytes value = read(key);
        return value == null ? null : LaneCodec.lane(value);
    }

    /** Called for every event, and most keys have no lane. */
    private @Nullable Bytes read(LaneKey key) {
        if (keys.isEmpty()) {
            return null;
        }
        Bytes encoded = key.bytes();
        return keys.mayContain(encoded) ? lanes.get(encoded) : null;
    }

    @Nullable
    LaneRow row(LaneKey key, Place place) {
        Bytes value = rows.get(key.rowKey(place));
        return value == null ? null : decodeRow(value);
    }

    /** @param from the first place that can hold a row, so that deleted rows are not scanned again */
    @Nullable
    LaneRow first(LaneKey key, Place from, Predicate<LaneRow> filter) {
        return rows.find(key.rowKey(from), key.rowKey(LAST), entry -> {
            LaneRow row = decodeRow(entry.value());
            return filter.test(row) ? row : null;
        });
    }

    private LaneRow decodeRow(Bytes value) {
        LaneRow row = LaneCodec.row(value);
        return row.with(inputLimits.admit(row.record()));
    }

    /** Visits lanes until the visitor returns false; returns whether it never did. The visitor may change the lane that it is given. */
    boolean visit(BiPredicate<LaneKey, Lane> visitor) {
        return visit(ByteStore.START, visitor);
    }

    /** Like {@link #visit(BiPredicate)}, from the lane with these key bytes or the next one. */
    boolean visit(Bytes first, BiPredicate<LaneKey, Lane> visitor) {
        Bytes from = first;
        for (var chunk = lanes.scanFrom(from, SCAN_BATCH_SIZE);
                !chunk.isEmpty();
                chunk = lanes.scanFrom(from, SCAN_BATCH_SIZE)) {
            for (ByteStore.Entry entry : chunk) {
                if (!visitor.test(keyOf(entry), LaneCodec.lane(entry.value()))) {
                    return false;
                }
                from = ByteStore.after(entry.key());
            }
        }
        return true;
    }

    void put(LaneKey key, LaneRow row) {
        rows.put(key.rowKey(row.place()), LaneCodec.row(row));
    }

    void delete(LaneKey key, Place place) {
        rows.delete(key.rowKey(place));
    }

    /** Replaces the timer of a lane. {@link Lane#NEVER} means no timer. */
    void moveTimer(LaneKey key, long from, long to) {
        if (from != to && from != Lane.NEVER) {
            timers.remove(key, from);
        }
        if (from != to && to != Lane.NEVER) {
            timers.add(key, to);
        }
    }

    /** Replaces a lane. Null means that the lane does not exist. */
    void replace(LaneKey key, @Nullable Lane before, @Nullable Lane after, long now) {
        addStoppedKeys(stoppedKeys(after) - stoppedKeys(before));
        if (after == null) {
            if (before != null) {
                lanes.delete(key.bytes());
                keys.remove(key.bytes());
                metrics.onKeyUnblocked(before.blockedSince(), now);
                metrics.rows(-before.rows(), -before.bytes());
            }
        } else if (before == null) {
            keys.add(key.bytes());
            lanes.put(key.bytes(), LaneCodec.lane(after));
            metrics.onKeyBlocked(after.blockedSince());
            metrics.rows(after.rows(), after.bytes());
        } else if (!after.equals(before)) {
            lanes.put(key.bytes(), LaneCodec.lane(after));
            metrics.moveBlockedAt(before.blockedSince(), after.blockedSince());
            metrics.rows(after.rows() - before.rows(), after.bytes() - before.bytes());
        }
    }

    boolean hasStoppedKeys() {
        return stoppedCount > 0;
    }

    private void addStoppedKeys(int change) {
        stoppedCount += change;
        metrics.addStoppedKeys(change);
    }

    private static int stoppedKeys(@Nullable Lane lane) {
        return lane != null && lane.isStopped() ? 1 : 0;
    }

    private static LaneKey keyOf(ByteStore.Entry entry) {
        return LaneKey.read(new ByteReader(entry.key()));
    }
}
