package io.tailrace.executor.webhook;

import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;

/**
 * Tells a receiver's outage, which uses no attempt, from a command that the receiver never accepts. Knows only the answers that this
 * process has received; a command that it has forgotten waits longer. Thread-safe.
 */
final class FailingCommands {

    static final Duration PATIENCE = Duration.ofDays(1);

    private static final int MOST = 10_000;

    /** @param accepted the count of accepted requests at the command's latest failure */
    private record Failing(Instant since, long accepted) {}

    /** Least recently failed first. */
    private final Map<UUID, Failing> failing = new LinkedHashMap<>();

    private long accepted;

    synchronized void accepted(UUID id) {
        accepted++;
        failing.remove(id);
    }

    /** Records a busy answer or a server error, and returns whether it counts against the command. */
    synchronized boolean usesAttempt(UUID id, StatusKind kind, Instant now) {
        Failing before = Objects.requireNonNullElse(failing.remove(id), new Failing(now, accepted));
        failing.put(id, new Failing(before.since(), accepted));
        if (failing.size() > MOST) {
            failing.remove(failing.keySet().iterator().next());
        }
        boolean othersSucceed = accepted > before.accepted();
        boolean isOld = !now.isBefore(before.since().plus(PATIENCE));
        return kind == StatusKind.BUSY ? othersSucceed && isOld : othersSucceed || isOld;
    }
}
