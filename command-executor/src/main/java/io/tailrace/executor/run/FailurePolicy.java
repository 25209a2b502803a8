package io.tailrace.executor.run;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.RowName;
import io.tailrace.contract.record.Reason;
import io.tailrace.contract.redact.SecretMask;
import io.tailrace.contract.retry.ErrorDetails;
import io.tailrace.contract.retry.RetryPolicy;
import io.tailrace.executor.claim.ClaimedRow;
import io.tailrace.executor.claim.HandlerErrorKind;
import io.tailrace.executor.claim.RetryTime;
import io.tailrace.executor.handler.CommandRejected;
import io.tailrace.executor.handler.PayloadUnreadable;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.metrics.ExecutorMetrics.BackoffReason;
import io.tailrace.executor.metrics.ExecutorMetrics.Outcome;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Decides whether a row that did not succeed is retried, paused or made a dead letter. All methods are pure. */
final class FailurePolicy {

    /** Error class of a failure that the handler returned. */
    static final String RETURNED_FAILURE_CLASS = "Failure";

    /** The error of a row that crashed its process. Stored format: executors of every release compare the whole text. */
    static final ErrorDetails WORKER_DIED =
            ErrorDetails.of("WorkerDied", "worker died: its process ended while it ran this");

    private static final String HANDLER_MISSING_CLASS = "HandlerMissing";

    private FailurePolicy() {}

    /**
     * The inputs of a decision.
     *
     * @param row the row's state when it was claimed
     * @param timeout the handler timeout
     * @param mask hides the row's secrets in error messages
     * @param conflicts the row's consecutive conflicts before this run
     * @param now the time on the executor's clock
     * @param jitter a random value in [0, 1)
     */
    record Inputs(
            ClaimedRow row,
            RetryPolicy policy,
            Duration timeout,
            SecretMask mask,
            int conflicts,
            Instant now,
            double jitter) {

        int maxAttempts() {
            return row.progress().maxAttempts().orElse(policy.maxAttempts());
        }
    }

    /**
     * Decides after an unsuccessful run.
     *
     * @param rollbackError the error of the rollback to the savepoint, or null if that succeeded
     */
    static RowDecision afterRun(HandlerOutcome run, @Nullable SQLException rollbackError, Inputs inputs) {
        if (run.abortReason() == HandlerWatchdog.AbortReason.STOP
                || run.abortReason() == HandlerWatchdog.AbortReason.FENCED) {
            return new RowDecision.ClaimAgain(BackoffReason.LOST);
        }
        if (run.abortReason() == HandlerWatchdog.AbortReason.TIMEOUT) {
            return retryOrGiveUp(timeout(inputs, run.thrown()), inputs);
        }
        HandlerErrorKind thrown = run.thrown() == null ? HandlerErrorKind.FAILURE : HandlerErrorKind.of(run.thrown());
        if (rollbackError != null) {
            HandlerErrorKind rollbackKind = HandlerErrorKind.of(rollbackError);
            // The handler's error may show why the session ended. The rollback error usually shows only that it ended.
            if (thrown == HandlerErrorKind.TIMEOUT || rollbackKind == HandlerErrorKind.TIMEOUT) {
                return retryOrGiveUp(timeout(inputs, run.thrown() != null ? run.thrown() : rollbackError), inputs);
            }
            // A transaction manager's connection is closed after this error of the handler.
            boolean ownError = run.thrown() != null && HandlerErrorKind.requiresNewConnection(run.thrown());
            if (rollbackKind == HandlerErrorKind.CONNECTION_LOST && !ownError) {
                return new RowDecision.ClaimAgain(BackoffReason.LOST);
            }
        }
        if (thrown == HandlerErrorKind.CONFLICT && inputs.conflicts() < HandlerErrorKind.MAX_CONFLICTS) {
            return new RowDecision.ClaimAgain(BackoffReason.CONFLICT);
        }
        if (run.thrown() != null) {
            return afterException(run.thrown(), inputs);
        }
        Result result = Objects.requireNonNull(run.result(), "a run ends with a result or an exception");
        return result.match(
                success -> retryOrGiveUp(transactionGoneError(rollbackError, inputs), inputs),
                failure -> afterReturnedFailure(failure, inputs),
                unavailable -> new RowDecision.Wait(
                        0,
                        RetryTime.after(unavailable.retryAfter()),
                        inputs.mask().detailsOf("Unavailable", unavailable.dependency() + " is unavailable"),
                        Outcome.UNAVAILABLE),
                snooze -> afterSnooze(snooze.until(), inputs));
    }

    /**
     * Returns whether the error may indicate a database outage, which uses no attempt. The caller must confirm that on
     * another connection. Otherwise the row is at fault, or the handler uses another database and should itself report
     * it as unavailable.
     */
    static boolean mayBeOutage(@Nullable Throwable error, Inputs inputs) {
        return error != null
                && HandlerErrorKind.of(error) == HandlerErrorKind.OUTAGE
                && inputs.conflicts() < HandlerErrorKind.MAX_CONFLICTS;
    }

    /** Decides after the completion stamp or the COMMIT failed. The transaction is no longer usable. */
    static RowDecision afterCommitFailure(SQLException error, Inputs inputs) {
        return switch (HandlerErrorKind.of(error)) {
            // The commit may have succeeded; the next claim finds out.
            case CONNECTION_LOST -> new RowDecision.ClaimAgain(BackoffReason.LOST);
            case CONFLICT ->
                inputs.conflicts() < HandlerErrorKind.MAX_CONFLICTS
                        ? new RowDecision.ClaimAgain(BackoffReason.CONFLICT)
                        : retryOrGiveUp(inputs.mask().detailsOf(error), inputs);
            case TIMEOUT -> retryOrGiveUp(timeout(inputs, error), inputs);
            case FAILURE, OUTAGE -> afterException(error, inputs);
        };
    }

    /**
     * Returns the provisional failure for a row that may crash this process. The row is never stamped dead, which would
     * free its {@code dedup_key} during the run. After the last attempt it is due immediately, and the next claim
     * applies {@link #crashedInLastAttempt}.
     */
    static RowDecision.Wait provisionalFailure(Inputs inputs) {
        return retryOrGiveUp(WORKER_DIED, inputs) instanceof RowDecision.Wait wait
                ? wait
                : new RowDecision.Wait(1, RetryTime.after(Duration.ZERO), WORKER_DIED, Outcome.FAILED);
    }

    static RowDecision crashedInLastAttempt() {
        return new RowDecision.MarkDead(0, Reason.RETRIES_EXHAUSTED, WORKER_DIED);
    }

    /** Decides after the completion stamp found that this transaction no longer holds the claim. */
    static RowDecision claimLost(Inputs inputs) {
        return retryOrGiveUp(transactionGoneError(null, inputs), inputs);
    }

    /**
     * Decides for a row without a handler. A row with an invalid name, replayed after the router rejected it, can never
     * have one and does not wait.
     *
     * @param wait whether the row waits for an executor that has the handler
     */
    static RowDecision handlerMissing(ClaimedRow row, boolean wait, String message) {
        Optional<String> problem = RowName.command(row.name()).match(name -> Optional.empty(), Optional::of);
        if (problem.isPresent()) {
            return new RowDecision.MarkDead(1, Reason.NAME_INVALID, ErrorDetails.of("NameInvalid", problem.get()));
        }
        return wait
                ? new RowDecision.Pause(row.name(), ErrorDetails.of(HANDLER_MISSING_CLASS, message + "; the row waits"))
                : new RowDecision.MarkDead(1, Reason.HANDLER_MISSING, ErrorDetails.of(HANDLER_MISSING_CLASS, message));
    }

    /** Retries an event without a handler once, in case another executor has one. Then it becomes a dead letter. */
    static RowDecision eventHandlerMissing(Inputs inputs) {
        ErrorDetails errorDetails = ErrorDetails.of(
                HANDLER_MISSING_CLASS,
                "no handler is registered for " + inputs.row().name());
        int attempts = inputs.row().progress().attempts() + 1;
        return attempts > 1 || inputs.maxAttempts() == 1
                ? new RowDecision.MarkDead(1, Reason.HANDLER_MISSING, errorDetails)
                : new RowDecision.Wait(
                        1,
                        RetryTime.after(inputs.policy().waitAfter(attempts, inputs.jitter())),
                        errorDetails,
                        Outcome.FAILED);
    }

    /** Treats the expired lease of an external handler as an ordinary failure. */
    static RowDecision leaseExpired(Inputs inputs) {
        return retryOrGiveUp(
                ErrorDetails.of(
                        "ClaimExpired",
                        "the worker did not renew its lease; whether the handler's effect has happened is not known"),
                inputs);
    }

    /** For a row that the router could not route. The router's error text may quote the row's secrets. */
    static RowDecision rejectedByRouter(Headers headers, SecretMask mask) {
        Reason reason = headers.reason().orElse(Reason.MALFORMED);
        ErrorDetails errorDetails = new ErrorDetails(
                headers.text(HeaderName.ERROR_CLASS).orElse("Buried"),
                headers.text(HeaderName.ERROR_MESSAGE).map(mask::apply).orElse(reason.text()),
                headers.text(HeaderName.ERROR_STACK).map(mask::apply).orElse(""));
        return new RowDecision.MarkDead(0, reason, errorDetails);
    }

    /** Decides for an event whose payload could not be loaded from the raw topic. */
    static RowDecision payloadMissing(RawPayloadLoader.LoadFailure missing, Inputs inputs) {
        return switch (missing) {
            case GONE ->
                new RowDecision.MarkDead(
                        0,
                        Reason.ROW_GONE,
                        ErrorDetails.of("PayloadGone", "the payload is no longer in the raw topic"));
            case UNREACHABLE ->
                new RowDecision.Wait(
                        0,
                        RetryTime.after(inputs.policy().waitAfter(1, inputs.jitter())),
                        ErrorDetails.of(
                                "PayloadOutOfReach",
                                "the payload cannot be loaded because the raw topic is unreachable"),
                        Outcome.UNAVAILABLE);
        };
    }

    private static RowDecision afterException(Throwable thrown, Inputs inputs) {
        ErrorDetails errorDetails = inputs.mask().detailsOf(thrown);
        if (thrown instanceof PayloadUnreadable) {
            return new RowDecision.MarkDead(1, Reason.PAYLOAD_UNREADABLE, errorDetails);
        }
        if (thrown instanceof CommandRejected) {
            return new RowDecision.MarkDead(1, Reason.REJECTED, errorDetails);
        }
        return HandlerErrorKind.missingGrant(thrown)
                .map(refusal -> MissingGrants.waitFor(refusal, inputs.mask()))
                .orElseGet(() -> retryOrGiveUp(errorDetails, inputs));
    }

    private static RowDecision afterReturnedFailure(Result.Failure failure, Inputs inputs) {
        ErrorDetails errorDetails = inputs.mask().detailsOf(RETURNED_FAILURE_CLASS, failure.reason());
        return failure.retryable()
                ? retryOrGiveUp(errorDetails, inputs)
                : new RowDecision.MarkDead(1, Reason.REJECTED, errorDetails);
    }

    private static RowDecision afterSnooze(Instant until, Inputs inputs) {
        if (until.isAfter(inputs.now().plus(Result.LONGEST_SNOOZE))) {
            return retryOrGiveUp(
                    ErrorDetails.of(
                            RETURNED_FAILURE_CLASS,
                            "snoozed until " + until + ", more than " + Result.LONGEST_SNOOZE + " ahead"),
                    inputs);
        }
        // A past instant may be outside the range of timestamptz.
        Instant dueAt = until.isBefore(inputs.now()) ? inputs.now() : until;
        return new RowDecision.Wait(0, RetryTime.at(dueAt.toEpochMilli()), null, Outcome.SNOOZED);
    }

    private static RowDecision retryOrGiveUp(ErrorDetails errorDetails, Inputs inputs) {
        int attempts = inputs.row().progress().attempts() + 1;
        if (attempts >= inputs.maxAttempts()) {
            return new RowDecision.MarkDead(1, Reason.RETRIES_EXHAUSTED, errorDetails);
        }
        return new RowDecision.Wait(
                1, RetryTime.after(inputs.policy().waitAfter(attempts, inputs.jitter())), errorDetails, Outcome.FAILED);
    }

    private static ErrorDetails timeout(Inputs inputs, @Nullable Throwable thrown) {
        String message = "the handler took longer than " + inputs.timeout();
        return thrown == null
                ? ErrorDetails.of("Timeout", message)
                : new ErrorDetails(
                        "Timeout", message, inputs.mask().detailsOf(thrown).stack());
    }

    private static ErrorDetails transactionGoneError(@Nullable SQLException rollbackError, Inputs inputs) {
        String message =
                "the handler returned success but its transaction cannot commit: the handler ended the transaction, "
                        + "changed the command's own row, or ignored a failed statement";
        return rollbackError == null
                ? ErrorDetails.of("TransactionGone", message)
                : new ErrorDetails(
                        "TransactionGone",
                        message,
                        inputs.mask().detailsOf(rollbackError).stack());
    }
}
