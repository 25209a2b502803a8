package io.tailrace.router.lane;

import io.tailrace.broker.store.LaneKey;
import io.tailrace.broker.store.UnusableState;
import io.tailrace.contract.record.Place;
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
public final class Change {

    private final LaneStore store;
    private final LaneKey key;
    private final long now;
    private final @Nullable Lane before;

    /** The time of the lane's entry in {@link Wakes}; {@link Lane#NEVER} if it has none. */
    private final long wake;

    /** Buffered row writes. An empty value is a deletion. */
    private final NavigableMap<Place, Optional<LaneRow>> rows = new TreeMap<>();

    private Heard heard = Heard.NOTHING_TO_DO;
    private @Nullable Lane lane;

    /** Cached, because the next read usually asks for the same row. */
    private @Nullable LaneRow read;

    private Change(LaneStore store, LaneKey key, long now, @Nullable Lane before, long wake) {
        this.store = store;
        this.key = key;
        this.now = now;
        this.before = before;
        this.wake = wake;
        this.lane = before;
    }

    /** Starts a change of a lane whose timer has not fired. The lane need not exist. */
    static Change of(LaneStore store, LaneKey key, long now) {
        Lane before = store.lane(key);
        return new Change(store, key, now, before, before == null ? Lane.NEVER : before.wakeAt());
    }

    /** Starts a change of a lane whose timer was just removed from {@link Wakes}. Returns null if the timer is outdated. */
    static @Nullable Change woken(LaneStore store, LaneKey key, long at, long now) {
        Lane before = store.lane(key);
        return before == null || before.wakeAt() != at ? null : new Change(store, key, now, before, Lane.NEVER);
    }

    /** The event's effect on the lane. The caller must ignore a {@link Heard#STALE} event entirely. */
    public Heard heard() {
        return heard;
    }

    LaneKey key() {
        return key;
    }

    void heardAs(Heard what) {
        heard = what;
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
    Lane existing() {
        if (lane == null) {
            throw broken("does not exist, but still has a row");
        }
        return lane;
    }

    void become(@Nullable Lane next) {
        lane = next;
    }

    /** Returns the row at a place, or null. Does not read the store if the lane is not stored. */
    @Nullable
    LaneRow row(Place place) {
        Optional<LaneRow> changed = rows.get(place);
        if (changed != null) {
            return changed.orElse(null);
        }
        if (before != null && (read == null || !read.place().equals(place))) {
            read = store.row(key, place);
        }
        return before == null ? null : read;
    }

    /** The row with the smallest place. */
    LaneRow head() {
        LaneRow head = row(existing().head());
        if (head == null) {
            throw broken("has no row at its head");
        }
        return head;
    }

    /** Returns the first matching row at or after {@code from}, or null. */
    @Nullable
    LaneRow first(Place from, Predicate<LaneRow> wanted) {
        LaneRow changed = null;
        for (Optional<LaneRow> each : rows.tailMap(from, true).values()) {
            if (each.filter(wanted).isPresent()) {
                changed = each.get();
                break;
            }
        }
        LaneRow stored = before == null
                ? null
                : store.first(key, from, row -> !rows.containsKey(row.place()) && wanted.test(row));
        if (changed != null && (stored == null || changed.place().compareTo(stored.place()) < 0)) {
            return changed;
        }
        read = stored;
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
        store.moveWake(key, wake, lane == null ? Lane.NEVER : lane.wakeAt());
        store.replace(key, before, lane, now);
    }

    /** Changes are committed atomically, so an inconsistency means that the stores were damaged externally. */
    UnusableState broken(String how) {
        return new UnusableState(
                "lane %s %s: the state stores are inconsistent; delete this instance's state directory to rebuild it from Kafka"
                        .formatted(key, how));
    }
}
