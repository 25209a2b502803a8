package io.tailrace.executor.run;

import io.tailrace.client.DeferredRow;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Reason;
import io.tailrace.executor.claim.Claim;
import io.tailrace.executor.claim.ClaimRequest;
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
import io.tailrace.executor.connection.RowTransaction;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.Transactions;
import io.tailrace.executor.metrics.ExecutorMetrics.Outcome;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Claims and runs one row on the caller's connection, without Kafka. The fast path and the testing module use it, and
 * it follows the rules of {@link RowWorker}. The caller starts the transaction, and ends it unless the {@link CommitAction} does.
 * Thread-safe if each thread uses its own connection.
 */
public record SingleRowRunner(Channel channel, HandlerInvoker invoker, CommitAction commitAction) {

    /** Called after the handler succeeded and the row was stamped as completed. If it throws, both are rolled back. */
    @FunctionalInterface
    public interface CommitAction {

        /** Commits, or checks that a commit would succeed. */
        void accept(Connection connection) throws SQLException;
    }

    /**
     * The result of one claim and run.
     *
     * @param decision {@link RowDecision.Report} if the row did not run
     */
    public record RunResult(Claim claim, RowDecision decision) {

        /** Whether the row ran and was not completed. */
        public boolean isUnsuccessful() {
            return claim.verdict() == Claim.Verdict.RUN && !isCompleted(decision);
        }

        /** Returns the outcome, which may not be stamped yet. Empty if the row did not run or the connection was lost. */
        public Optional<Outcome> outcome() {
            if (claim.verdict() != Claim.Verdict.RUN) {
                return Optional.empty();
            }
            return switch (decision) {
                case ClaimAgain _ -> Optional.empty();
                case RunHandler _, Complete _, Report _, Forward _, Wait _, Pause _, MarkDead _, Readmit _ ->
                    Optional.of(decision.outcome());
            };
        }

        /** Returns the error of a failed run, with the row's secrets masked. */
        public Optional<String> error() {
            return Optional.ofNullable(decision.errorDetails())
                    .map(error -> error.errorClass() + ": " + error.message());
        }

        /** Returns the dead-letter reason, or empty if the row was not given up. */
        public Optional<Reason> reason() {
            return switch (decision) {
                case MarkDead dead -> Optional.of(dead.reason());
                case RunHandler _, Complete _, Report _, Forward _, Wait _, Pause _, Readmit _, ClaimAgain _ ->
                    Optional.empty();
            };
        }
    }

    /**
     * Claims a row and runs its handler if the claim succeeds. On failure the handler's writes are rolled back, and
     * nothing is stamped yet.
     *
     * @throws SQLException if the claim fails
     */
    public RunResult run(Connection connection, ClaimRequest request) throws SQLException {
        return run(RowTransaction.on(connection), request);
    }

    private RunResult run(RowTransaction transaction, ClaimRequest request) throws SQLException {
        transaction.applySettings();
        Claim claim = channel.table().claim(transaction.connection(), request);
        return new RunResult(
                claim, claim.verdict() == Claim.Verdict.RUN ? runHandler(transaction, claim) : RunChain.SKIPPED);
    }

    /**
     * Runs the first attempt of an event in a new transaction of the application, which begins inside the run interceptors.
     *
     * @param request its headers must be well-formed, and it must have a handler
     * @throws SQLException if an interceptor, the beginning of the transaction or the claim fails
     */
    public RunResult runManaged(Transactions manager, DataSource pool, ClaimRequest request) throws SQLException {
        AtomicReference<RunResult> result = new AtomicReference<>();
        AtomicReference<SQLException> failure = new AtomicReference<>();
        new RunChain(channel).around(RunDetails.expectedFrom(channel, request).orElseThrow(), refusal -> {
            try (RowTransaction transaction = begin(manager, pool, refusal)) {
                RunResult run = run(transaction, request);
                result.set(run);
                return run.decision();
            } catch (SQLException e) {
                failure.set(e);
                return RunChain.SKIPPED;
            }
        });
        return Optional.ofNullable(result.get()).orElseThrow(() -> Objects.requireNonNull(failure.get()));
    }

    private static RowTransaction begin(Transactions manager, DataSource pool, @Nullable HandlerOutcome refusal)
            throws SQLException {
        if (refusal == null) {
            return RowTransaction.begin(manager, pool, false);
        }
        if (refusal.interruptedExternally()) {
            Thread.currentThread().interrupt();
        }
        // The exception's message may contain secrets.
        throw new SQLException("a RunInterceptor threw "
                + Objects.requireNonNull(refusal.thrown()).getClass().getName());
    }

    /** Stamps the run in the same transaction, if it was unsuccessful. */
    public void stamp(Connection connection, RunResult result) throws SQLException {
        Claim claim = result.claim();
        RowDecision decision = switch (result.decision) {
            case Wait wait ->
                new Wait(wait.attemptsUsed(), toDelay(wait.retryTime()), wait.errorDetails(), wait.outcome());
            case RunHandler _, Complete _, Report _, Forward _, Pause _, MarkDead _, Readmit _, ClaimAgain _ ->
                result.decision;
        };
        if (result.isUnsuccessful()) {
            channel.table().stamp(connection, claim, decision, channel.stopsKey(claim));
        }
    }

    private RowDecision runHandler(RowTransaction transaction, Claim claim) throws SQLException {
        Optional<RowDecision> malformed = FailurePolicy.ifMalformed(claim.requireRow());
        if (malformed.isPresent()) {
            return malformed.get();
        }
        Optional<CommandHandler> handler = channel.handlers().findHandler(claim);
        if (handler.isEmpty()) {
            return claim.request().event() == null
                    ? policy(claim).handlerMissing(false, "no handler is registered for " + claim.name())
                    : policy(claim).eventHandlerMissing();
        }
        RunChain chain = new RunChain(channel);
        RunChain.Attempt attempt = refusal -> attempt(transaction, claim, handler.get(), refusal);
        // A managed transaction has begun inside the interceptors.
        return transaction.isManaged()
                ? attempt.run(null)
                : chain.around(chain.describe(claim, handler.get()), attempt);
    }

    private RowDecision attempt(
            RowTransaction transaction, Claim claim, CommandHandler handler, @Nullable HandlerOutcome refusal) {
        HandlerOutcome outcome = refusal != null
                ? refusal
                : invoker.call(handler, transaction, claim, channel.config().handlerTimeout(), () -> {});
        try {
            if (!outcome.isSuccess()) {
                return policy(claim).afterRun(outcome, invoker.undo(transaction, outcome));
            }
            RowDecision decision = complete(transaction, claim, outcome.answer());
            if (!isCompleted(decision) && !transaction.isManaged()) {
                invoker.undo(transaction, outcome);
            }
            return decision;
        } finally {
            if (outcome.interruptedExternally()) {
                // Restore the interrupt for the caller, who owns the thread.
                Thread.currentThread().interrupt();
            }
        }
    }

    private RowDecision complete(RowTransaction transaction, Claim claim, List<DeferredRow> answer) {
        try {
            if (!channel.table().complete(transaction.connection(), claim)) {
                return policy(claim).claimLost(null);
            }
            AnswerRows.insert(transaction.connection(), answer);
            if (transaction.isManaged()) {
                transaction.commit(claim.xid());
            } else {
                commitAction.accept(transaction.connection());
            }
            return new Complete();
        } catch (SQLException e) {
            if (!answer.isEmpty()) {
                return policy(claim).afterRefusedAnswer(e);
            }
            return HandlerErrorKind.lacksOwnGrant(e)
                    ? policy(claim).roleLeft()
                    : policy(claim).afterCommitFailure(e);
        }
    }

    private static boolean isCompleted(RowDecision decision) {
        return switch (decision) {
            case Complete _ -> true;
            case RunHandler _, Report _, Forward _, Wait _, Pause _, MarkDead _, Readmit _, ClaimAgain _ -> false;
        };
    }

    /** Converts an instant to a delay, because the local clock may differ from the database clock. */
    private RetryTime toDelay(RetryTime retryTime) {
        if (retryTime.epochMillis().isEmpty()) {
            return retryTime;
        }
        Duration delay = Duration.between(
                channel.clock().instant(),
                Instant.ofEpochMilli(retryTime.epochMillis().getAsLong()));
        // Round up to whole milliseconds, so that the row is never due early.
        return RetryTime.after(delay.isNegative() ? Duration.ZERO : delay.plusNanos(999_999));
    }

    /** Conflicts are not retried here, so they count as ordinary failures. */
    private FailurePolicy policy(Claim claim) {
        return channel.policy(
                claim,
                Headers.builder().build(),
                HandlerErrorKind.MAX_CONFLICTS,
                channel.config().handlerTimeout());
    }
}
