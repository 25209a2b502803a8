package io.tailrace.router.state;

import io.tailrace.router.lane.ByteStore;

/**
 * The latest instant that a task has seen on any machine, to within a minute. A clock that shows less was set back, or is another machine's:
 * what waits until an instant of the former clock would wait too long. One value in the store, written once a minute at most. For use by
 * one stream thread at a time.
 */
public final class LatestInstant {

    private static final long WRITTEN_EVERY_MILLIS = 60_000;

    /** Clocks of two machines differ by less, as a rule. */
    private static final long STEP_MILLIS = 10_000;

    private final Notes notes;
    private long latest;
    private long written;

    /** Reads what the store holds. */
    public LatestInstant(ByteStore store) {
        this.notes = new Notes(store, Notes.Section.LATEST_INSTANT);
        written = notes.instant();
        latest = written;
    }

    /**
     * Takes note of the present instant.
     *
     * @param now milliseconds since the epoch
     * @return by how many milliseconds the clock was set back since the last call; 0 if it was not
     */
    public long passed(long now) {
        long back = latest - now;
        if (back > STEP_MILLIS) {
            write(now);
            latest = now;
            return back;
        }
        latest = Math.max(latest, now);
        if (latest - written >= WRITTEN_EVERY_MILLIS) {
            write(latest);
        }
        return 0;
    }

    private void write(long instant) {
        written = instant;
        notes.setInstant(instant);
    }
}
