package io.tailrace.executor.pause;

import io.tailrace.executor.pause.PauseTable.PauseEntry;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Decides when the events of a name that is paused for a missing handler are set aside.
 *
 * <p>An executor that would set them aside counts the time in which it runs and the pause keeps its mark. Every other
 * executor changes that mark every few seconds. So neither an outage nor the time in which any executor has a handler
 * counts, and no executor needs to know the others. Not thread-safe.
 */
final class SetAsideTimer {

    /** Outlasts the restart of the only executor that has the handler. */
    static final Duration WAIT = Duration.ofMinutes(2);

    private static final Duration PROLONG_INTERVAL = Duration.ofSeconds(10);

    /** A longer time between two looks is an outage of this executor or of the database. */
    private static final Duration MAX_STEP = Duration.ofSeconds(5);

    private record Count(@Nullable UUID mark, long lookedAtNanos, long waitedNanos) {}

    private final Map<String, Count> counts = new HashMap<>();
    private final Map<String, Long> prolongedAtNanos = new HashMap<>();

    /**
     * Counts the time since the last call, and returns whether the name has waited long enough.
     *
     * @param isRunning whether this executor receives events
     */
    boolean hasWaited(String name, PauseEntry pause, boolean isRunning, long nowNanos) {
        Count before = counts.get(name);
        long waited = before == null || !Objects.equals(before.mark(), pause.probe())
                ? 0
                : before.waitedNanos()
                        + (isRunning ? Math.min(nowNanos - before.lookedAtNanos(), MAX_STEP.toNanos()) : 0);
        counts.put(name, new Count(pause.probe(), nowNanos, waited));
        return waited >= WAIT.toNanos();
    }

    /** Returns whether it is time to change the pause's mark, and assumes that the caller then does. */
    boolean isTimeToProlong(String name, long nowNanos) {
        Long last = prolongedAtNanos.get(name);
        if (last != null && nowNanos - last < PROLONG_INTERVAL.toNanos()) {
            return false;
        }
        prolongedAtNanos.put(name, nowNanos);
        return true;
    }

    /** Forgets the names that are no longer paused. */
    void retain(Set<String> paused) {
        counts.keySet().retainAll(paused);
        prolongedAtNanos.keySet().retainAll(paused);
    }
}
