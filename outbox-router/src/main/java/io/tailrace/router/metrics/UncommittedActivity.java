package io.tailrace.router.metrics;

import io.tailrace.kafka.history.Activity;

/**
 * Keeps a stream thread's counts out of the history until it commits. A router whose transactions keep aborting would
 * otherwise seem to deliver the same rows again and again.
 *
 * <p>The state belongs to the calling thread, because Kafka Streams does not tell a producer which tasks it serves.
 */
public final class UncommittedActivity {

    private static final ThreadLocal<UncommittedActivity> OF_THREAD = new ThreadLocal<>();

    private final Activity pending = new Activity();
    private final Activity committed;

    private UncommittedActivity(Activity committed) {
        this.committed = committed;
    }

    /** Returns where the current thread counts for its router. */
    static Activity before(Activity committed) {
        UncommittedActivity current = OF_THREAD.get();
        if (current == null) {
            current = new UncommittedActivity(committed);
            OF_THREAD.set(current);
        }
        return current.pending;
    }

    public static void commit() {
        UncommittedActivity current = OF_THREAD.get();
        if (current != null) {
            current.pending.moveTo(current.committed);
        }
    }

    public static void discard() {
        OF_THREAD.remove();
    }
}
