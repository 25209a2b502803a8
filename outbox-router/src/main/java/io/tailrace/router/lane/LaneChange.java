package io.tailrace.router.lane;

import io.tailrace.contract.record.Place;
import io.tailrace.kafka.store.LaneKey;
import io.tailrace.kafka.store.UnusableStateException;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Buffers the updates to one lane (the queue of a blocked key) in memory until {@link #write} stores them together.
 * Reads see the buffered updates. An exception before the write leaves the stored lane unchanged.
 *
 * <p>An instance covers one event or timer, so the work budget bounds its size. For use by one stream thread.
 */
public final class LaneChange {

    private final LaneStore store;
    private final LaneKey key;
    private final long now;
    private final @Nullable Lane before;

    /** The time of the lane's entry in {@link LaneTimers}; {@link Lane#NEVER} if it has none. */
    private final long timerAt;

    /** Buffered row writes. An empty value is a deletion. */
    private final NavigableMap<Place, Optional<LaneRow>> rows = new TreeMap<>();

    private LaneEventResult result = LaneEventResult.UNCHANGED;
    private @Nullable Lane lane;

    /** Cached, because the next read usually asks for the same row. */
    private @Nullable LaneRow lastRead;

    private LaneChange(LaneStore store, LaneKey key, long now, @Nullable Lane before, long timerAt) {
        this.store = store;
        this.key = key;
        this.now = now;
        this.before = before;
        this.timerAt = timerAt;
        this.lane = before;
    }

    /** Starts a change of a lane whose timer has not fired. The lane need not exist. */
    static LaneChange of(LaneStore store, LaneKey key, long now) {
        Lane before = store.lane(key);
        return new LaneChange(store, key, now, before, before == null ? Lane.NEVER : before.wakeAt());
    }

    /** Starts a change of a lane whose timer was just removed from {@link LaneTimers}. Returns null if the timer is outdated. */
    static @Nullable LaneChange forFiredTimer(LaneStore store, LaneKey key, long at, long now) {
        Lane before = store.lane(key);
        return before == null || before.wakeAt() != at ? null : new LaneChange(store, key, now, before, Lane.NEVER);
    }

    /** The event's effect on the lane. The caller must ignore a {@link LaneEventResult#STALE} event entirely. */
    public LaneEventResult result() {
        return result;
    }

    LaneKey key() {
        return key;
    }

    void setResult(LaneEventResult value) {
        result = value;
    }

    long now() {
        return now;
    }

    /** The lane with the buffered updates; null if the key is not blocked. */
    @Nullable
    Lane lane() {
        return lane;
    }

    /** The lane before anything was changed. */
    @Nullable
    Lane before() {
        return before;
    }

    /** Like {@link #lane()}, but throws if the lane does not exist. */
    Lane requireLane() {
        if (lane == null) {
            throw inconsistency("does not exist, but still has a row");
        }
        return lane;
    }

    void setLane(@Nullable Lane next) {
        lane = next;
    }

    /** Returns the row at a place, or null. Does not read the store if the lane is not stored. */
    @Nullable
    LaneRow row(Place place) {
        Optional<LaneRow> changed = rows.get(place);
        if (changed != null) {
            return changed.orElse(null);
        }
        if (before != null && (lastRead == null || !lastRead.place().equals(place))) {
            lastRead = store.row(key, place);
        }
        return before == null ? null : lastRead;
    }

    /** The row with the smallest place. */
    LaneRow head() {
        LaneRow head = row(requireLane().head());
        if (head == null) {
            throw inconsistency("has no row at its head");
        }
        return head;
    }

    /** Returns the first matching row at or after {@code from}, or null. */
    @Nullable
    LaneRow first(Place from, Predicate<LaneRow> filter) {
        LaneRow changed = null;
        for (Optional<LaneRow> each : rows.tailMap(from, true).values()) {
            if (each.filter(filter).isPresent()) {
                changed = each.get();
                break;
            }
        }
        LaneRow stored = before == null
                ? null
                : store.first(key, from, row -> !rows.containsKey(row.place()) && filter.test(row));
        if (changed != null && (stored == null || changed.place().compareTo(stored.place()) < 0)) {
            return changed;
        }
        lastRead = stored;
        return stored;
    }

    void put(LaneRow row) {
        rows.put(row.place(), Optional.of(row));
    }

    void remove(Place place) {
        rows.put(place, Optional.empty());
    }

    /** Stores all updates. An exception here aborts the transaction and is not attributed to a row. */
    void write() {
        rows.forEach((place, row) -> row.ifPresentOrElse(each -> store.put(key, each), () -> store.delete(key, place)));
        store.moveTimer(key, timerAt, lane == null ? Lane.NEVER : lane.wakeAt());
        store.replace(key, before, lane, now);
    }

    /** Changes are committed atomically, so an inconsistency means that the stores were damaged externally. */
    UnusableStateException inconsistency(String problem) {
        return new UnusableStateException(
                ("the router's queue of waiting rows for key %s %s: the state stores are inconsistent;"
                                + " delete this instance's state directory to rebuild it from Kafka")
                        .formatted(key, problem));
    }
}
