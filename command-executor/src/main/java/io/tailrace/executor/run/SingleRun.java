package io.tailrace.executor.run;

import io.tailrace.contract.record.Reason;
import io.tailrace.contract.retry.ErrorTrail;
import io.tailrace.executor.claim.AttemptUse;
import io.tailrace.executor.claim.Claim;
import io.tailrace.executor.claim.ClaimRequest;
import io.tailrace.executor.claim.CommandRow;
import io.tailrace.executor.claim.RowTable;
import io.tailrace.executor.claim.Stamp;
import io.tailrace.executor.claim.Until;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.metric.ExecutorMetrics.Outcome;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Claims and runs one row on the caller's connection, without Kafka. The fast path and the testing module use it, and
 * it follows the rules of {@link Worker}. The caller starts the transaction, and ends it unless the {@link End} does.
 * Thread-safe if each thread uses its own connection.
 */
public final class SingleRun {

    private static final Logger LOG = LoggerFactory.getLogger(SingleRun.class);

    private final RowTable table;
    private final Handling handling;
    private final HandlerRun invoker;
    private final RunRules rules;
    private final End end;

    /** Called after the handler succeeded and the row was stamped as completed. If it throws, both are rolled back. */
    @FunctionalInterface
    public interface End {

        /** Commits, or checks that a commit would succeed. */
        void accept(Connection connection) throws SQLException;
    }

    public SingleRun(RowTable table, Handling handling, HandlerRun invoker, RunRules rules, End end) {
        this.table = table;
        this.handling = handling;
        this.invoker = invoker;
        this.rules = rules;
        this.end = end;
    }

    /**
     * The result of one claim and run.
     *
     * @param decision null if the handler succeeded or did not run
     */
    public record Ran(Claim claim, @Nullable Decision decision) {

        /** Returns whether the handler succeeded and the row is completed. */
        public boolean isDone() {
            return claim.verdict() == Claim.Verdict.RUN && decision == null;
        }

        /** Returns the outcome, which may not be stamped yet. Empty if the row did not run or the connection was lost. */
        public Optional<Outcome> outcome() {
            if (claim.verdict() != Claim.Verdict.RUN || decision instanceof Decision.Repeat) {
                return Optional.empty();
            }
            return Optional.of(decision == null ? Outcome.COMPLETED : decision.outcome());
        }

        /** Returns the error of a failed run, with the row's secrets masked. */
        public Optional<ErrorTrail> trail() {
            return Optional.ofNullable(decision).map(Decision::trail);
        }

        /** Returns the dead-letter reason, or empty if the row was not given up. */
        public Optional<Reason> reason() {
            return decision instanceof Decision.Die die ? Optional.of(die.reason()) : Optional.empty();
        }
    }

    /**
     * Claims a row and runs its handler if the claim succeeds. On failure the handler's writes are rolled back, and
     * nothing is stamped yet.
     *
     * @throws SQLException if the claim fails
     */
    public Ran run(Connection connection, ClaimRequest request) throws SQLException {
        Claim claim = table.claim(connection, request);
        return new Ran(claim, claim.verdict() == Claim.Verdict.RUN ? ran(connection, claim) : null);
    }

    /**
     * Stamps an unsuccessful run in the same transaction.
     *
     * @return empty if there is nothing to stamp
     */
    public Optional<Stamp> stamp(Connection connection, Ran result) throws SQLException {
        Claim claim = result.claim();
        if (result.decision instanceof Decision.Wait wait) {
            return table.waiting(connection, claim, wait.used(), fromNow(wait.until()), wait.lastError());
        }
        return result.decision instanceof Decision.Die die
                ? table.dead(
                        connection,
                        claim,
                        die.used(),
                        die.reason(),
                        die.lastError(),
                        rules.config().haltsKey(claim.theRow().name()))
                : Optional.empty();
    }

    private @Nullable Decision ran(Connection connection, Claim claim) throws SQLException {
        Optional<CommandHandler> handler = handling.handlerOf(claim);
        if (handler.isEmpty()) {
            return missing(claim);
        }
        Ending ending = invoker.call(handler.get(), connection, claim);
        try {
            return ending.isSuccess()
                    ? completed(connection, claim, ending)
                    : Decisions.after(ending, takeBack(connection, ending), facts(claim));
        } finally {
            if (ending.interruptedByOthers()) {
                // Restore the interrupt for the caller, who owns the thread.
                Thread.currentThread().interrupt();
            }
        }
    }

    private Decision missing(Claim claim) {
        CommandRow row = claim.theRow();
        return claim.request().event() == null
                ? Decisions.missing(row, false, "no handler is registered for " + row.name())
                : Decisions.missingForEvent(facts(claim));
    }

    private @Nullable Decision completed(Connection connection, Claim claim, Ending ending) {
        Decision refused;
        try {
            if (table.complete(connection, claim)) {
                end.accept(connection);
                return null;
            }
            refused = Decisions.claimLost(facts(claim));
        } catch (SQLException e) {
            refused = Decisions.afterCompletion(e, facts(claim));
        }
        takeBack(connection, ending);
        return refused;
    }

    private @Nullable SQLException takeBack(Connection connection, Ending ending) {
        if (!ending.begun()) {
            return null;
        }
        try {
            table.takeBack(connection);
            return null;
        } catch (SQLException unusable) {
            LOG.debug("Rollback to the savepoint failed; the transaction is unusable", unusable);
            return unusable;
        }
    }

    /** Converts an instant to a delay, because the local clock may differ from the database clock. */
    private Until fromNow(Until until) {
        if (until.epochMillis().isEmpty()) {
            return until;
        }
        Duration ahead = Duration.between(
                rules.clock().instant(),
                Instant.ofEpochMilli(until.epochMillis().getAsLong()));
        // Round up to whole milliseconds, so that the row is never due early.
        return Until.after(ahead.isNegative() ? Duration.ZERO : ahead.plusNanos(999_999));
    }

    /** Conflicts are not retried here, so they count as ordinary failures. */
    private Decisions.Facts facts(Claim claim) {
        return rules.facts(claim, AttemptUse.MOST_CONFLICTS);
    }
}
