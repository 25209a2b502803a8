package io.tailrace.router.state;

import io.tailrace.router.lane.ByteStore;

/**
 * Detects that the clock has moved backwards, by storing the latest time that a task has seen. This happens when the
 * clock is adjusted or the task moves to another machine, and would make stored timers fire late.
 *
 * <p>A steady clock causes at most one write a minute. For use by one stream thread at a time.
 */
public final class LatestInstant {

    private static final long WRITTEN_EVERY_MILLIS = 60_000;

    /** Exceeds the usual clock skew between machines. */
    private static final long STEP_MILLIS = 10_000;

    private final Notes notes;
    private long latest;
    private long written;

    public LatestInstant(ByteStore store) {
        this.notes = new Notes(store, Notes.Section.LATEST_INSTANT);
        written = notes.instant();
        latest = written;
    }

    /**
     * Records the current time.
     *
     * @param now epoch milliseconds
     * @return the milliseconds by which the clock moved backwards; 0 if within the tolerance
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
