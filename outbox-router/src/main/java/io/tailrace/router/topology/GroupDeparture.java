package io.tailrace.router.topology;

import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Makes a stopping stream thread leave its group right after its last commit. Not thread-safe.
 *
 * <p>Kafka Streams commits, closes all stores, and only then leaves. Each store flushes to disk as it closes, so the
 * thread's keys would wait for seconds although another router could take them.
 *
 * <p>Kafka Streams has no callback for that moment, but it closes the first task directly after the commit. A task that
 * closes during a poll belongs to a rebalance, and more commits may follow it. Leaving too early would still be safe,
 * because Kafka refuses the commit of a thread that is no member.
 */
final class GroupDeparture {

    /** Kafka Streams does not tell processors which consumer they work for. */
    private static final ThreadLocal<GroupDeparture> OF_THREAD = new ThreadLocal<>();

    private enum Phase {
        WORKING,
        POLLING,
        LEFT
    }

    private final BooleanSupplier isStopping;
    private final Runnable leave;
    private Phase phase = Phase.WORKING;

    /** @param leave runs at most once, on the stream thread */
    GroupDeparture(BooleanSupplier isStopping, Runnable leave) {
        this.isStopping = isStopping;
        this.leave = leave;
    }

    /** Reports that the current thread is about to close a task's stores. */
    static void onTaskClosing() {
        GroupDeparture departure = OF_THREAD.get();
        if (departure != null && departure.phase == Phase.WORKING && departure.isStopping.getAsBoolean()) {
            departure.phase = Phase.LEFT;
            departure.leave.run();
        }
    }

    <T> T poll(Supplier<T> poll) {
        OF_THREAD.set(this);
        phase = Phase.POLLING;
        try {
            return poll.get();
        } finally {
            phase = Phase.WORKING;
        }
    }

    /** If true, Kafka Streams is already closing its tasks and must not be told about revoked partitions. */
    boolean hasLeft() {
        return phase == Phase.LEFT;
    }
}
