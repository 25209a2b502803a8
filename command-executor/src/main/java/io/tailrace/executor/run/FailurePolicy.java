package io.tailrace.executor.run;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.RowName;
import io.tailrace.contract.record.Reason;
import io.tailrace.contract.redact.SecretMask;
import io.tailrace.contract.retry.ErrorDetails;
import io.tailrace.contract.retry.RetryPolicy;
import io.tailrace.executor.claim.ClaimedRow;
import io.tailrace.executor.claim.RetryTime;
import io.tailrace.executor.claim.RowDecision;
import io.tailrace.executor.claim.RowDecision.ClaimAgain;
import io.tailrace.executor.claim.RowDecision.Complete;
import io.tailrace.executor.claim.RowDecision.Forward;
import io.tailrace.executor.claim.RowDecision.MarkDead;
import io.tailrace.executor.claim.RowDecision.Pause;
import io.tailrace.executor.claim.RowDecision.Readmit;
import io.tailrace.executor.claim.RowDecision.Report;
import io.tailrace.executor.claim.RowDecision.RunHandler;
import io.tailrace.executor.claim.RowDecision.Wait;
import io.tailrace.executor.connection.HandlerErrorKind;
import io.tailrace.executor.handler.CommandRejected;
import io.tailrace.executor.handler.PayloadUnreadable;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.metrics.ExecutorMetrics.BackoffReason;
import io.tailrace.executor.metrics.ExecutorMetrics.Outcome;
import io.tailrace.postgres.format.HeadersColumn;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a row that did not succeed is retried, paused or made a dead letter. All methods are pure.
 *
 * @param row the row's state when it was claimed
 * @param timeout the handler timeout
 * @param mask hides the row's secrets in error messages
 * @param conflicts the row's consecutive conflicts before this run
 * @param now the time on the executor's clock
 * @param jitter a random value in [0, 1)
 * @param handlerWait how long a row waits for a handler that can read it
 */
record FailurePolicy(
        ClaimedRow row,
        RetryPolicy retry,
        Duration timeout,
        SecretMask mask,
        int conflicts,
        Instant now,
        double jitter,
        Duration handlerWait) {

    /** Error class of a failure that the handler returned. */
    static final String RETURNED_FAILURE_CLASS = "Failure";

    /** The error of a row that crashed its process. Stored format: executors compare the whole text. */
    static final ErrorDetails WORKER_DIED =
            ErrorDetails.of("WorkerDied", "worker died: its process ended while it ran this");

    /** For a row whose last attempt crashed its process. The provisional failure has counted that attempt. */
    static final RowDecision CRASHED_IN_LAST_ATTEMPT = new MarkDead(0, Reason.RETRIES_EXHAUSTED, WORKER_DIED);

    private static final String TIMEOUT_CLASS = "Timeout";

    private static final String UNAVAILABLE_CLASS = "Unavailable";

    private static final String HANDLER_MISSING_CLASS = "HandlerMissing";

    /** Error class of a handler that lacks a database privilege. */
    static final String MISSING_PRIVILEGE_CLASS = "MissingPrivilege";

    static final Duration MISSING_PRIVILEGE_WAIT = Duration.ofSeconds(10);

    private static final RetryTime MISSING_PRIVILEGE_RETRY = RetryTime.after(MISSING_PRIVILEGE_WAIT);

    /** Long, because the handler itself may fill the disk at every run. */
    private static final RetryTime DISK_FULL_RETRY = RetryTime.after(Duration.ofMinutes(1));

    private static final Duration SHORTEST_HANDLER_RETRY = Duration.ofSeconds(10);
    private static final Duration LONGEST_HANDLER_RETRY = Duration.ofMinutes(5);

    /**
     * Decides after an unsuccessful run.
     *
     * @param rollbackError the error of the rollback to the savepoint, or null if that succeeded
     */
    RowDecision afterRun(HandlerOutcome run, @Nullable SQLException rollbackError) {
        if (run.abortReason() == HandlerWatchdog.AbortReason.STOP
                || run.abortReason() == HandlerWatchdog.AbortReason.FENCED) {
            return new ClaimAgain(BackoffReason.LOST);
        }
        if (run.abortReason() == HandlerWatchdog.AbortReason.TIMEOUT) {
            return timedOut(run.thrown());
        }
        HandlerErrorKind thrown = run.thrown() == null ? HandlerErrorKind.FAILURE : HandlerErrorKind.of(run.thrown());
        if (rollbackError != null) {
            HandlerErrorKind rollbackKind = HandlerErrorKind.of(rollbackError);
            // The handler's error may show why the session ended. The rollback error usually shows only that it ended.
            if (thrown == HandlerErrorKind.TIMEOUT || rollbackKind == HandlerErrorKind.TIMEOUT) {
                return timedOut(run.thrown() != null ? run.thrown() : rollbackError);
            }
            // A transaction manager's connection is closed after this error of the handler.
            boolean ownError = run.thrown() != null && HandlerErrorKind.requiresNewConnection(run.thrown());
            if (rollbackKind == HandlerErrorKind.CONNECTION_LOST && !ownError) {
                return new ClaimAgain(BackoffReason.LOST);
            }
        }
        if (thrown == HandlerErrorKind.CONFLICT && conflicts < HandlerErrorKind.MAX_CONFLICTS) {
            return new ClaimAgain(BackoffReason.CONFLICT);
        }
        if (run.thrown() != null) {
            return afterException(run.thrown());
        }
        Result result = Objects.requireNonNull(run.result(), "bug: a handler run has neither result nor exception");
        return switch (result) {
            case Result.Success _ -> claimLost(rollbackError);
            case Result.Failure failure -> afterReturnedFailure(failure);
            case Result.Unavailable(String dependency, Duration wait) -> awaitDependency(dependency, "", wait);
            case Result.Snooze(Instant until) -> afterSnooze(until);
        };
    }

    /**
     * Returns whether the error may indicate a database outage, which uses no attempt. The caller must confirm that on
     * another connection. Otherwise the row is at fault, or the handler uses another database and should itself report
     * it as unavailable.
     */
    boolean mayBeOutage(@Nullable Throwable error) {
        return error != null
                && HandlerErrorKind.of(error) == HandlerErrorKind.OUTAGE
                && conflicts < HandlerErrorKind.MAX_CONFLICTS;
    }

    /** Decides after the completion stamp or the COMMIT failed. The transaction is no longer usable. */
    RowDecision afterCommitFailure(SQLException error) {
        return switch (HandlerErrorKind.of(error)) {
            // The commit may have succeeded; the next claim finds out.
            case CONNECTION_LOST -> new ClaimAgain(BackoffReason.LOST);
            case CONFLICT ->
                conflicts < HandlerErrorKind.MAX_CONFLICTS
                        ? new ClaimAgain(BackoffReason.CONFLICT)
                        : retryOrGiveUp(mask.detailsOf(error));
            case TIMEOUT -> timedOut(error);
            case FAILURE, OUTAGE -> afterException(error);
        };
    }

    /** Decides for a handler that has returned under a role which cannot complete its row. */
    RowDecision roleLeft() {
        return retryOrGiveUp(
                ErrorDetails.of(
                        "RoleNotRestored",
                        "the handler returned success while its SET LOCAL ROLE was in force, and that role cannot complete the row;"
                                + " restore the role before returning, with SET LOCAL ROLE NONE or the role that the pool has set"));
    }

    /**
     * Decides after the database has refused the answer of an external handler that succeeded. A retry would repeat the call,
     * and its answer would be refused again. So the answer waits for a cause that is not its own, or the command dies.
     */
    RowDecision afterRefusedAnswer(SQLException error) {
        // The row's mask does not know the answer's secrets. A data exception or a trigger's own message may quote
        // those, and so may
        // the further lines of any message.
        String cause = String.valueOf(error.getSQLState()).matches("(22|P0)...")
                ? "SQLSTATE %s, whose message is in the server's log".formatted(error.getSQLState())
                : mask.apply(
                        String.valueOf(error.getMessage()).lines().findFirst().orElse(""));
        boolean lacksGrant = HandlerErrorKind.missingGrant(error).isPresent();
        if (lacksGrant || HandlerErrorKind.of(error) != HandlerErrorKind.FAILURE) {
            String message = "the call succeeded, and its answer waits to be inserted: " + cause;
            ErrorDetails waiting = lacksGrant
                    ? ErrorDetails.of(
                            MISSING_PRIVILEGE_CLASS, message + "; GRANT that privilege to the executor's role")
                    : ErrorDetails.of(UNAVAILABLE_CLASS, message);
            return new Wait(0, MISSING_PRIVILEGE_RETRY, waiting, Outcome.UNAVAILABLE);
        }
        String message = "the call succeeded, but the database refused its answer: " + cause;
        return new MarkDead(1, Reason.ANSWER_REFUSED, ErrorDetails.of("AnswerRefused", message));
    }

    /**
     * Returns the provisional failure for a row that may crash this process. The row is never stamped dead, which would
     * free its {@code dedup_key} during the run. After the last attempt it is due immediately, and the next claim
     * applies {@link #CRASHED_IN_LAST_ATTEMPT}.
     */
    Wait provisionalFailure() {
        return switch (retryOrGiveUp(WORKER_DIED)) {
            case Wait wait -> wait;
            case RunHandler _, Complete _, Report _, Forward _, Pause _, MarkDead _, Readmit _, ClaimAgain _ ->
                new Wait(1, RetryTime.after(Duration.ZERO), WORKER_DIED, Outcome.FAILED);
        };
    }

    /** Decides after a handler's success, if the transaction no longer holds the claim. */
    RowDecision claimLost(@Nullable SQLException rollbackError) {
        String message =
                "the handler returned success but its transaction cannot commit: the handler ended the transaction, "
                        + "changed the command's own row, or ignored a failed statement";
        return retryOrGiveUp(new ErrorDetails("TransactionGone", message, stackOf(rollbackError)));
    }

    /**
     * Decides for a row without a handler. A row with an invalid name, replayed after the router rejected it, can never
     * have one and does not wait.
     *
     * @param wait whether the row waits for an executor that has the handler
     */
    RowDecision handlerMissing(boolean wait, String message) {
        Optional<String> problem = RowName.command(row.name()).match(_ -> Optional.empty(), Optional::of);
        if (problem.isPresent()) {
            return new MarkDead(1, Reason.NAME_INVALID, ErrorDetails.of("NameInvalid", problem.get()));
        }
        return wait
                ? new Pause(row.name(), ErrorDetails.of(HANDLER_MISSING_CLASS, message + "; the row waits"))
                : new MarkDead(1, Reason.HANDLER_MISSING, ErrorDetails.of(HANDLER_MISSING_CLASS, message));
    }

    /** Retries an event without a handler once, in case another executor has one. Then it becomes a dead letter. */
    RowDecision eventHandlerMissing() {
        ErrorDetails errorDetails =
                ErrorDetails.of(HANDLER_MISSING_CLASS, "no handler is registered for " + row.name());
        return row.progress().attempts() > 0 || maxAttempts() == 1
                ? new MarkDead(1, Reason.HANDLER_MISSING, errorDetails)
                : new Wait(1, backoff(1), errorDetails, Outcome.FAILED);
    }

    /** Treats the expired lease of an external handler as an ordinary failure. */
    RowDecision leaseExpired() {
        return retryOrGiveUp(ErrorDetails.of(
                "ClaimExpired",
                "the worker did not renew its lease; whether the handler's effect has happened is not known"));
    }

    /** Applies the engine's check to a row that has reached its claim without passing the engine. */
    static Optional<RowDecision> ifMalformed(ClaimedRow row) {
        return HeadersColumn.parse(row.headersJson()).problems().stream()
                .findFirst()
                .map(problem -> new MarkDead(0, Reason.MALFORMED, ErrorDetails.of("Malformed", problem)));
    }

    /** For a row that the router could not route. The router's error text may quote the row's secrets. */
    RowDecision rejectedByRouter(Headers headers) {
        Reason reason = headers.reason().orElse(Reason.MALFORMED);
        ErrorDetails errorDetails = new ErrorDetails(
                headers.text(HeaderName.ERROR_CLASS).orElse("Buried"),
                headers.text(HeaderName.ERROR_MESSAGE).map(mask::apply).orElse(reason.text()),
                headers.text(HeaderName.ERROR_STACK).map(mask::apply).orElse(""));
        return new MarkDead(0, reason, errorDetails);
    }

    /** Decides for an event whose payload is neither in the raw topic nor whole in the outbox. */
    RowDecision payloadGone() {
        ErrorDetails errorDetails = ErrorDetails.of(
                "PayloadGone",
                "the payload is no longer in the raw topic, and the outbox has no row that is whole and valid; or its correction was scrubbed");
        return new MarkDead(0, Reason.ROW_GONE, errorDetails);
    }

    RowDecision payloadUnreachable() {
        String message = "the payload cannot be loaded because the raw topic is unreachable";
        return new Wait(0, backoff(1), ErrorDetails.of("PayloadOutOfReach", message), Outcome.UNAVAILABLE);
    }

    private RowDecision afterException(Throwable thrown) {
        if (thrown instanceof RequestFailed request) {
            if (!request.usesAttempt()) {
                return awaitDependency(String.valueOf(request.getMessage()), request.excerpt(), request.leastWait());
            }
            String errorClass = request.isTimeout() ? TIMEOUT_CLASS : RETURNED_FAILURE_CLASS;
            return retryOrGiveUp(mask.detailsOf(errorClass, String.valueOf(thrown.getMessage())), request.leastWait());
        }
        ErrorDetails errorDetails = mask.detailsOf(thrown);
        if (thrown instanceof PayloadUnreadable unreadable) {
            return unreadable.mayBeNewer()
                    ? awaitNewerHandler(errorDetails)
                    : new MarkDead(1, Reason.PAYLOAD_UNREADABLE, errorDetails);
        }
        if (thrown instanceof CommandRejected) {
            return new MarkDead(1, Reason.REJECTED, errorDetails);
        }
        if (HandlerErrorKind.isDiskFull(thrown)) {
            return new Wait(0, DISK_FULL_RETRY, errorDetails, Outcome.UNAVAILABLE);
        }
        return HandlerErrorKind.missingGrant(thrown).map(this::awaitGrant).orElseGet(() -> retryOrGiveUp(errorDetails));
    }

    /**
     * Delays only this row's key, because the handler can read the other rows of the name. The first failure uses an
     * attempt, which records when the wait began.
     */
    private RowDecision awaitNewerHandler(ErrorDetails errorDetails) {
        Long since = row.progress().attempts() == 0 ? null : row.progress().firstFailedMillis();
        Duration waited = Duration.ofMillis(since == null ? 0 : Math.max(0, now.toEpochMilli() - since));
        if (waited.compareTo(handlerWait) >= 0) {
            return new MarkDead(1, Reason.PAYLOAD_UNREADABLE, errorDetails);
        }
        Duration delay =
                Collections.min(List.of(SHORTEST_HANDLER_RETRY.plus(waited.dividedBy(4)), LONGEST_HANDLER_RETRY));
        return new Wait(since == null ? 1 : 0, RetryTime.after(delay), errorDetails, Outcome.FAILED);
    }

    /**
     * The message is logged, and becomes the note of a circuit breaker's pause. An endpoint's text may quote the payload, so
     * it goes into the stack instead, which becomes the row's {@code last_error}.
     */
    private RowDecision awaitDependency(String dependency, String excerpt, Duration wait) {
        String message = mask.apply(dependency + " is unavailable");
        String stack = excerpt.isEmpty() ? "" : "%s: %s: %s".formatted(UNAVAILABLE_CLASS, message, excerpt);
        ErrorDetails errorDetails = new ErrorDetails(UNAVAILABLE_CLASS, message, stack);
        return new Wait(0, RetryTime.after(wait), errorDetails, Outcome.UNAVAILABLE);
    }

    private RowDecision awaitGrant(SQLException refusal) {
        String message =
                mask.apply(String.valueOf(refusal.getMessage())) + "; GRANT that privilege to the handler's role";
        ErrorDetails errorDetails = ErrorDetails.of(MISSING_PRIVILEGE_CLASS, message);
        return new Wait(0, MISSING_PRIVILEGE_RETRY, errorDetails, Outcome.UNAVAILABLE);
    }

    private RowDecision afterReturnedFailure(Result.Failure failure) {
        ErrorDetails errorDetails = mask.detailsOf(RETURNED_FAILURE_CLASS, failure.reason());
        return failure.retryable() ? retryOrGiveUp(errorDetails) : new MarkDead(1, Reason.REJECTED, errorDetails);
    }

    private RowDecision afterSnooze(Instant until) {
        // A past instant may be outside the range of timestamptz.
        Instant dueAt = until.isBefore(now) ? now : Collections.min(List.of(until, now.plus(Result.LONGEST_SNOOZE)));
        return new Wait(0, RetryTime.at(dueAt.toEpochMilli()), null, Outcome.SNOOZED);
    }

    private RowDecision retryOrGiveUp(ErrorDetails errorDetails) {
        return retryOrGiveUp(errorDetails, Duration.ZERO);
    }

    private RowDecision retryOrGiveUp(ErrorDetails errorDetails, Duration leastWait) {
        int attempts = row.progress().attempts() + 1;
        if (attempts >= maxAttempts()) {
            return new MarkDead(1, Reason.RETRIES_EXHAUSTED, errorDetails);
        }
        Duration wait = Collections.max(List.of(retry.waitAfter(attempts, jitter), leastWait));
        return new Wait(1, RetryTime.after(wait), errorDetails, Outcome.FAILED);
    }

    private RetryTime backoff(int attempts) {
        return RetryTime.after(retry.waitAfter(attempts, jitter));
    }

    private int maxAttempts() {
        return maxAttempts(row, retry);
    }

    static int maxAttempts(ClaimedRow row, RetryPolicy retry) {
        return row.progress().maxAttempts().orElse(retry.maxAttempts());
    }

    private RowDecision timedOut(@Nullable Throwable thrown) {
        return retryOrGiveUp(
                new ErrorDetails(TIMEOUT_CLASS, "the handler took longer than " + timeout, stackOf(thrown)));
    }

    private String stackOf(@Nullable Throwable thrown) {
        return thrown == null ? "" : mask.detailsOf(thrown).stack();
    }
}
