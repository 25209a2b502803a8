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
final class WebhookFailureTracker {

    static final Duration GRACE_PERIOD = Duration.ofDays(1);

    private static final int MAX_TRACKED_COMMANDS = 10_000;

    /** @param accepted the count of accepted requests at the command's latest failure */
    private record FailureHistory(Instant since, long accepted) {}

    /** Least recently failed first. */
    private final Map<UUID, FailureHistory> failures = new LinkedHashMap<>();

    private long accepted;

    synchronized void accepted(UUID id) {
        accepted++;
        failures.remove(id);
    }

    /** Records a busy or server error response, and returns whether it counts as an attempt. */
    synchronized boolean usesAttempt(UUID id, HttpStatusKind kind, Instant now) {
        FailureHistory previous = Objects.requireNonNullElse(failures.remove(id), new FailureHistory(now, accepted));
        failures.put(id, new FailureHistory(previous.since(), accepted));
        if (failures.size() > MAX_TRACKED_COMMANDS) {
            failures.remove(failures.keySet().iterator().next());
        }
        boolean othersSucceed = accepted > previous.accepted();
        boolean graceExpired = !now.isBefore(previous.since().plus(GRACE_PERIOD));
        return kind == HttpStatusKind.BUSY ? othersSucceed && graceExpired : othersSucceed || graceExpired;
    }
}
