package io.tailrace.router.state;

import io.tailrace.router.lane.ByteStore;

/**
 * Detects that the clock has moved backwards, by storing the latest time that a task has seen. This happens when the
 * clock is adjusted or the task moves to another machine, and would make stored timers fire late.
 *
 * <p>A steady clock causes at most one write a minute. For use by one stream thread at a time.
 */
public final class ClockRollbackDetector {

    private static final long WRITE_INTERVAL_MILLIS = 60_000;

    /** Exceeds the usual clock skew between machines. */
    private static final long TOLERANCE_MILLIS = 10_000;

    private final HistorySection section;
    private long latest;
    private long written;

    public ClockRollbackDetector(ByteStore store) {
        this.section = new HistorySection(store, HistorySection.Section.LATEST_INSTANT);
        written = section.instant();
        latest = written;
    }

    /**
     * Records the current time.
     *
     * @param now epoch milliseconds
     * @return the milliseconds by which the clock moved backwards; 0 if within the tolerance
     */
    public long update(long now) {
        long rollbackMillis = latest - now;
        if (rollbackMillis > TOLERANCE_MILLIS) {
            write(now);
            latest = now;
            return rollbackMillis;
        }
        latest = Math.max(latest, now);
        if (latest - written >= WRITE_INTERVAL_MILLIS) {
            write(latest);
        }
        return 0;
    }

    private void write(long instant) {
        written = instant;
        section.setInstant(instant);
    }
}
