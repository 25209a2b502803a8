package io.tailrace.router.topology;

import java.util.IdentityHashMap;
import org.apache.kafka.streams.processor.api.ProcessingContext;

/**
 * Knows when the timers of a stream thread's tasks are due. Kafka Streams fires timers only between polls, and does not
 * shorten a poll for them. Not thread-safe.
 */
final class TaskTimers {

    /** @param atNanos when the timer is due, or when it was first seen to be overdue */
    private record Timer(long atNanos, boolean hasHadTurn) {}

    private final IdentityHashMap<ProcessingContext, Timer> timers = new IdentityHashMap<>();

    /** Replaces the task's timer. */
    void set(ProcessingContext task, long atNanos) {
        timers.put(task, new Timer(atNanos, false));
    }

    void remove(ProcessingContext task) {
        timers.remove(task);
    }

    /**
     * How long the next poll may last. An overdue timer ends it at once. If it is still there afterwards, it was
     * cancelled or its task is paused, and the wait for it doubles with each poll.
     */
    long nanosUntilNext(long nowNanos) {
        timers.replaceAll(
                (_, timer) -> timer.hasHadTurn() || timer.atNanos() - nowNanos > 0 ? timer : new Timer(nowNanos, true));
        long least = Long.MAX_VALUE;
        for (Timer timer : timers.values()) {
            least = Math.min(least, Math.abs(timer.atNanos() - nowNanos));
        }
        return least;
    }
}
