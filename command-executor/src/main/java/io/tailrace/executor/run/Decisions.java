package io.tailrace.executor.run;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.RowName;
import io.tailrace.contract.record.Reason;
import io.tailrace.contract.redact.Veil;
import io.tailrace.contract.retry.ErrorTrail;
import io.tailrace.contract.retry.RetryPolicy;
import io.tailrace.executor.claim.AttemptUse;
import io.tailrace.executor.claim.CommandRow;
import io.tailrace.executor.claim.Until;
import io.tailrace.executor.handler.CommandRejected;
import io.tailrace.executor.handler.PayloadUnreadable;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.metric.ExecutorMetrics.Outcome;
import io.tailrace.executor.metric.ExecutorMetrics.StepBack;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Decides whether a row that did not succeed is retried, paused or made a dead letter. All methods are pure. */
final class Decisions {

    /** Error class of a failure that the handler returned. */
    static final String RETURNED = "Failure";

    /** The error of a row that crashed its process. Stored format: executors of every release compare the whole text. */
    static final ErrorTrail WORKER_DIED =
            ErrorTrail.of("WorkerDied", "worker died: its process ended while it ran this");

    private static final String MISSING = "HandlerMissing";

    private Decisions() {}

    /**
     * The inputs of a decision.
     *
     * @param row the row's state when it was claimed
     * @param timeout the handler timeout
     * @param veil hides the row's secrets in error messages
     * @param conflicts the row's consecutive conflicts before this run
     * @param now the time on the executor's clock
     * @param chance a random value in [0, 1)
     */
    record Facts(
            CommandRow row,
            RetryPolicy policy,
            Duration timeout,
            Veil veil,
            int conflicts,
            Instant now,
            double chance) {

        int maxAttempts() {
            return row.progress().maxAttempts().orElse(policy.maxAttempts());
        }
    }

    /**
     * Decides after an unsuccessful run.
     *
     * @param unusable the error of the rollback to the savepoint, or null if that succeeded
     */
    static Decision after(Ending ending, @Nullable SQLException unusable, Facts facts) {
        if (ending.ended() == RunGuard.Ended.STOP || ending.ended() == RunGuard.Ended.FENCED) {
            return new Decision.Repeat(StepBack.LOST);
        }
        if (ending.ended() == RunGuard.Ended.TIMEOUT) {
            return failure(timeout(facts, ending.thrown()), facts);
        }
        AttemptUse thrown = ending.thrown() == null ? AttemptUse.ATTEMPT : AttemptUse.of(ending.thrown());
        if (unusable != null) {
            AttemptUse lost = AttemptUse.of(unusable);
            // The handler's error may show why the session ended. The rollback error usually shows only that it ended.
            if (thrown == AttemptUse.TIMEOUT || lost == AttemptUse.TIMEOUT) {
                return failure(timeout(facts, ending.thrown() != null ? ending.thrown() : unusable), facts);
            }
            if (lost == AttemptUse.LOST) {
                return new Decision.Repeat(StepBack.LOST);
            }
        }
        if (thrown == AttemptUse.CONFLICT && facts.conflicts() < AttemptUse.MOST_CONFLICTS) {
            return new Decision.Repeat(StepBack.CONFLICT);
        }
        if (ending.thrown() != null) {
            return thrown(ending.thrown(), facts);
        }
        Result result = Objects.requireNonNull(ending.result(), "a run ends with a result or an exception");
        return result.match(
                success -> failure(transactionGone(unusable, facts), facts),
                failure -> returned(failure, facts),
                unavailable -> new Decision.Wait(
                        0,
                        Until.after(unavailable.retryAfter()),
                        facts.veil().trailOf("Unavailable", unavailable.dependency() + " is unavailable"),
                        Outcome.UNAVAILABLE),
                snooze -> snoozed(snooze.until(), facts));
    }

    /**
     * Returns whether the error may indicate a database outage, which uses no attempt. The caller must confirm that on
     * another connection. Otherwise the row is at fault, or the handler uses another database and should itself report
     * it as unavailable.
     */
    static boolean mayBeOutage(@Nullable Throwable error, Facts facts) {
        return error != null
                && AttemptUse.of(error) == AttemptUse.OUTAGE
                && facts.conflicts() < AttemptUse.MOST_CONFLICTS;
    }

    /** Decides after the completion stamp or the COMMIT failed. The transaction is no longer usable. */
    static Decision afterCompletion(SQLException error, Facts facts) {
        return switch (AttemptUse.of(error)) {
            // The commit may have succeeded; the next claim finds out.
            case LOST -> new Decision.Repeat(StepBack.LOST);
            case CONFLICT ->
                facts.conflicts() < AttemptUse.MOST_CONFLICTS
                        ? new Decision.Repeat(StepBack.CONFLICT)
                        : failure(facts.veil().trailOf(error), facts);
            case TIMEOUT -> failure(timeout(facts, error), facts);
            case ATTEMPT, OUTAGE -> thrown(error, facts);
        };
    }

    /**
     * Returns the provisional failure for a row that may crash this process. The row is never stamped dead, which would
     * free its {@code dedup_key} during the run. After the last attempt it is due immediately, and the next claim
     * applies {@link #diedOfIt}.
     */
    static Decision.Wait workerDied(Facts facts) {
        return failure(WORKER_DIED, facts) instanceof Decision.Wait wait
                ? wait
                : new Decision.Wait(1, Until.after(Duration.ZERO), WORKER_DIED, Outcome.FAILED);
    }

    static Decision diedOfIt() {
        return new Decision.Die(0, Reason.RETRIES_EXHAUSTED, WORKER_DIED);
    }

    /** Decides after the completion stamp found that this transaction no longer holds the claim. */
    static Decision claimLost(Facts facts) {
        return failure(transactionGone(null, facts), facts);
    }

    /**
     * Decides for a row without a handler. A row with an invalid name, replayed after the router rejected it, can never
     * have one and does not wait.
     *
     * @param wait whether the row waits for an executor that has the handler
     */
    static Decision missing(CommandRow row, boolean wait, String why) {
        Optional<String> problem = RowName.command(row.name()).match(name -> Optional.empty(), Optional::of);
        if (problem.isPresent()) {
            return new Decision.Die(1, Reason.NAME_INVALID, ErrorTrail.of("NameInvalid", problem.get()));
        }
        return wait
                ? new Decision.Hold(row.name(), ErrorTrail.of(MISSING, why + "; the row waits"))
                : new Decision.Die(1, Reason.HANDLER_MISSING, ErrorTrail.of(MISSING, why));
    }

    /** Retries an event without a handler once, in case another executor has one. Then it becomes a dead letter. */
    static Decision missingForEvent(Facts facts) {
        ErrorTrail trail = ErrorTrail.of(
                MISSING, "no handler is registered for " + facts.row().name());
        int attempts = facts.row().progress().attempts() + 1;
        return attempts > 1 || facts.maxAttempts() == 1
                ? new Decision.Die(1, Reason.HANDLER_MISSING, trail)
                : new Decision.Wait(
                        1, Until.after(facts.policy().waitAfter(attempts, facts.chance())), trail, Outcome.FAILED);
    }

    /** Treats the expired lease of an external handler as an ordinary failure. */
    static Decision expired(Facts facts) {
        return failure(
                ErrorTrail.of(
                        "ClaimExpired",
                        "the worker did not renew its lease; whether the handler's effect has happened is not known"),
                facts);
    }

    /** For a row that the router could not route. The router's error text may quote the row's secrets. */
    static Decision rejectedByRouter(Headers headers, Veil veil) {
        Reason reason = headers.reason().orElse(Reason.MALFORMED);
        ErrorTrail trail = new ErrorTrail(
                headers.text(HeaderName.ERROR_CLASS).orElse("Buried"),
                headers.text(HeaderName.ERROR_MESSAGE).map(veil::over).orElse(reason.text()),
                headers.text(HeaderName.ERROR_STACK).map(veil::over).orElse(""));
        return new Decision.Die(0, reason, trail);
    }

    /** Decides for an event whose payload could not be loaded from the raw topic. */
    static Decision incomplete(Handling.Missing missing, Facts facts) {
        return switch (missing) {
            case GONE ->
                new Decision.Die(
                        0, Reason.ROW_GONE, ErrorTrail.of("PayloadGone", "the payload is no longer in the raw topic"));
            case OUT_OF_REACH ->
                new Decision.Wait(
                        0,
                        Until.after(facts.policy().waitAfter(1, facts.chance())),
                        ErrorTrail.of(
                                "PayloadOutOfReach",
                                "the payload cannot be loaded because the raw topic is unreachable"),
                        Outcome.UNAVAILABLE);
        };
    }

    private static Decision thrown(Throwable thrown, Facts facts) {
        ErrorTrail trail = facts.veil().trailOf(thrown);
        if (thrown instanceof PayloadUnreadable) {
            return new Decision.Die(1, Reason.PAYLOAD_UNREADABLE, trail);
        }
        if (thrown instanceof CommandRejected) {
            return new Decision.Die(1, Reason.REJECTED, trail);
        }
        return AttemptUse.missingGrant(thrown)
                .map(refusal -> MissingGrants.waitFor(refusal, facts.veil()))
                .orElseGet(() -> failure(trail, facts));
    }

    private static Decision returned(Result.Failure failure, Facts facts) {
        ErrorTrail trail = facts.veil().trailOf(RETURNED, failure.reason());
        return failure.retryable() ? failure(trail, facts) : new Decision.Die(1, Reason.REJECTED, trail);
    }

    private static Decision snoozed(Instant until, Facts facts) {
        if (until.isAfter(facts.now().plus(Result.LONGEST_SNOOZE))) {
            return failure(
                    ErrorTrail.of(
                            RETURNED, "snoozed until " + until + ", more than " + Result.LONGEST_SNOOZE + " ahead"),
                    facts);
        }
        // A past instant may be outside the range of timestamptz.
        Instant wake = until.isBefore(facts.now()) ? facts.now() : until;
        return new Decision.Wait(0, Until.at(wake.toEpochMilli()), null, Outcome.SNOOZED);
    }

    private static Decision failure(ErrorTrail trail, Facts facts) {
        int attempts = facts.row().progress().attempts() + 1;
        if (attempts >= facts.maxAttempts()) {
            return new Decision.Die(1, Reason.RETRIES_EXHAUSTED, trail);
        }
        return new Decision.Wait(
                1, Until.after(facts.policy().waitAfter(attempts, facts.chance())), trail, Outcome.FAILED);
    }

    private static ErrorTrail timeout(Facts facts, @Nullable Throwable thrown) {
        String message = "the handler took longer than " + facts.timeout();
        return thrown == null
                ? ErrorTrail.of("Timeout", message)
                : new ErrorTrail(
                        "Timeout", message, facts.veil().trailOf(thrown).stack());
    }

    private static ErrorTrail transactionGone(@Nullable SQLException unusable, Facts facts) {
        String message =
                "the handler returned success but its transaction cannot commit: the handler ended the transaction, "
                        + "changed the command's own row, or ignored a failed statement";
        return unusable == null
                ? ErrorTrail.of("TransactionGone", message)
                : new ErrorTrail(
                        "TransactionGone",
                        message,
                        facts.veil().trailOf(unusable).stack());
    }
}
