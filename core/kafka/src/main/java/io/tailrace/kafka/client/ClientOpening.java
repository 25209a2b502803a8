package io.tailrace.kafka.client;

import io.tailrace.contract.Daemons;
import io.tailrace.contract.Deadline;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.common.errors.InterruptException;
import org.jspecify.annotations.Nullable;

/**
 * Creates a Kafka client on a thread of its own, for all callers that need it. A client's constructor waits for DNS and for
 * the login server, and ignores interrupts. Callers that each tried in turn would hold up a start or a stop for minutes.
 * Thread-safe.
 */
final class ClientOpening {

    /** Longer than the 10 s for which Kafka retries a token endpoint, so that the caller learns the cause. */
    private static final Duration FIRST_WAIT = Duration.ofSeconds(15);

    /** After this wait for a later attempt, callers get the failure of the previous one. */
    private static final Duration LATER_WAIT = Duration.ofSeconds(1);

    /** The least time from the start of one attempt to the next, because Kafka logs each. */
    private static final Duration INTERVAL = Duration.ofSeconds(2);

    /** @param ifLate what a caller gets if the attempt has not ended by the end of the wait */
    private record Attempt(CompletableFuture<Void> result, Deadline waitEnd, Deadline intervalEnd, Throwable ifLate) {}

    private final Runnable create;

    // Guarded by this.
    private @Nullable Attempt latest;

    /** @param create not called again once it has succeeded */
    ClientOpening(Runnable create) {
        this.create = create;
    }

    /** Returns once the client exists, or throws why it does not exist yet. */
    void await() {
        Attempt attempt = currentAttempt();
        Throwable failure;
        try {
            attempt.result().get(attempt.waitEnd().remainingNanos(), TimeUnit.NANOSECONDS);
            return;
        } catch (ExecutionException e) {
            failure = e.getCause();
        } catch (TimeoutException _) {
            failure = attempt.ifLate();
        } catch (InterruptedException e) {
            throw new InterruptException(e);
        }
        if (failure instanceof Error error) {
            throw error;
        }
        throw failure instanceof RuntimeException exception ? exception : new IllegalStateException(failure);
    }

    private synchronized Attempt currentAttempt() {
        if (latest == null) {
            latest = begin(FIRST_WAIT, KafkaErrors.creationTimeout(FIRST_WAIT));
        } else if (latest.result().isCompletedExceptionally()
                && latest.intervalEnd().isExpired()) {
            latest = begin(
                    LATER_WAIT,
                    latest.result().handle((_, failure) -> failure.getCause()).join());
        }
        return latest;
    }

    private Attempt begin(Duration wait, Throwable ifLate) {
        return new Attempt(
                CompletableFuture.runAsync(create, task -> Daemons.start("tailrace-client-open", task)),
                Deadline.after(wait),
                Deadline.after(INTERVAL),
                ifLate);
    }
}
