package io.tailrace.executor.webhook;

import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.function.LongSupplier;

/**
 * Decides whether an answer to one webhook is its row's fault and uses an attempt, or is an outage. Uses only the answers
 * seen by this process; a row evicted from the history just waits longer. Thread-safe.
 */
final class WebhookFailureTracker {

    static final Duration GRACE_PERIOD = Duration.ofDays(1);

    /** So many rows do not fail each for its own reason, while the webhook accepts none. */
    static final int ROWS_OF_AN_OUTAGE = 3;

    private static final int MAX_TRACKED_ROWS = 10_000;

    /** The counts are those of accepted requests at the row's latest failure. */
    private record FailureHistory(Instant since, long acceptedByWebhook, long acceptedByEndpoint) {}

    /** Least recently failed first. */
    private final Map<UUID, FailureHistory> failures = new LinkedHashMap<>();

    /** Holds at most {@link #ROWS_OF_AN_OUTAGE} rows. */
    private final Set<UUID> failedSinceAccepted = new HashSet<>();

    private final LongSupplier acceptedByEndpoint;
    private long accepted;

    /** @param acceptedByEndpoint counts the accepted requests of all webhooks with this scheme, host and port */
    WebhookFailureTracker(LongSupplier acceptedByEndpoint) {
        this.acceptedByEndpoint = acceptedByEndpoint;
    }

    synchronized void accepted(UUID id) {
        accepted++;
        failures.remove(id);
        failedSinceAccepted.clear();
    }

    /** Records an answer that was not accepted, and returns whether it counts as an attempt. */
    synchronized boolean usesAttempt(UUID id, HttpStatusKind kind, Instant now) {
        FailureHistory current = new FailureHistory(now, accepted, acceptedByEndpoint.getAsLong());
        FailureHistory previous = Objects.requireNonNullElse(failures.remove(id), current);
        failures.put(id, new FailureHistory(previous.since(), accepted, current.acceptedByEndpoint()));
        if (failures.size() > MAX_TRACKED_ROWS) {
            failures.remove(failures.keySet().iterator().next());
        }
        if (failedSinceAccepted.size() < ROWS_OF_AN_OUTAGE) {
            failedSinceAccepted.add(id);
        }
        boolean webhookWorks = accepted > previous.acceptedByWebhook();
        // One ingress may serve several applications, of which only this webhook's is down.
        boolean serverIsUp = current.acceptedByEndpoint() > previous.acceptedByEndpoint();
        boolean manyFail = failedSinceAccepted.size() == ROWS_OF_AN_OUTAGE;
        boolean graceExpired = !now.isBefore(previous.since().plus(GRACE_PERIOD));
        return switch (kind) {
            case BUSY -> webhookWorks && graceExpired;
            case SERVER_ERROR -> webhookWorks || (serverIsUp && !manyFail) || graceExpired;
            case MISDIRECTED -> webhookWorks || (graceExpired && !manyFail);
            case ACCEPTED, RETRIABLE, REJECTED -> true;
        };
    }
}
