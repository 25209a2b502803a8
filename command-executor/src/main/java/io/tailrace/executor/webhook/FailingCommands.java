package io.tailrace.executor.webhook;

import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;

/**
 * Decides whether a webhook's 429 or 5xx response counts as a failed attempt or as an outage of the receiver. Uses only
 * the responses seen by this process; a command evicted from the history just waits longer. Thread-safe.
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

    /** Records a busy or server error response, and returns whether it counts as an attempt. */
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
