package io.tailrace.router.topology;

import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Set;
import org.apache.kafka.streams.processor.api.ProcessingContext;

/**
 * Lets a stream thread's input and its overdue work take turns. Not thread-safe.
 *
 * <p>Kafka Streams fires the timers of all tasks after as little as one record of each, and polls only when it has
 * processed all records. So a burst of due commands would leave the input one record for each round of ticks. A task whose
 * tick has left due work therefore gets its next tick only after the next poll.
 */
final class TickTurns {

    private static final long MAX_TICK_MILLIS = 15;

    /** The tasks that are behind share this time between two polls, however many they are. */
    private static final long ROUND_MILLIS = 60;

    /** The tasks whose tick has left due work since the last poll. */
    private final Set<ProcessingContext> behind = Collections.newSetFromMap(new IdentityHashMap<>());

    private int behindBeforePoll;

    boolean mayTick(ProcessingContext task) {
        return !behind.contains(task);
    }

    /** How long the next tick may last. */
    long tickMillis() {
        int tasks = Math.max(behindBeforePoll, behind.size() + 1);
        return Math.max(1, Math.min(MAX_TICK_MILLIS, ROUND_MILLIS / tasks));
    }

    /** Reports that a task's tick has left due work. */
    void onBehind(ProcessingContext task) {
        behind.add(task);
    }

    boolean isAnyBehind() {
        return !behind.isEmpty();
    }

    void onPoll() {
        behindBeforePoll = behind.size();
        behind.clear();
    }
}
