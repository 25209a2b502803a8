package io.tailrace.operations.upkeep;

/**
 * The number and maximum delay of overdue rows.
 *
 * @param pending rows that should have run
 * @param dead rows whose dead letter may not have been written
 * @param oldestSeconds the time since the oldest pending row fell due; 0 if there is none
 */
public record Seen(long pending, long dead, double oldestSeconds) {

    public static final Seen NONE = new Seen(0, 0, 0);

    public long rows() {
        return pending + dead;
    }

    public Seen plus(Seen more) {
        return new Seen(pending + more.pending, dead + more.dead, Math.max(oldestSeconds, more.oldestSeconds));
    }
}
