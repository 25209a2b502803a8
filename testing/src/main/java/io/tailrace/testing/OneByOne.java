package io.tailrace.testing;

import io.tailrace.contract.config.ExecutorConfig;
import io.tailrace.contract.config.Secret;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.record.OutboxMode;
import io.tailrace.contract.record.Place;
import io.tailrace.executor.claim.Claim.Verdict;
import io.tailrace.executor.claim.ClaimRequest;
import io.tailrace.executor.claim.CommandTable;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.metric.ExecutorMetrics;
import io.tailrace.executor.run.CommandHandling;
import io.tailrace.executor.run.HandlerRun;
import io.tailrace.executor.run.RowSecrets;
import io.tailrace.executor.run.RunGuard;
import io.tailrace.executor.run.RunRules;
import io.tailrace.executor.run.SingleRun;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Runs commands sequentially in the test's transaction, at the time of the test clock.
 *
 * <p>The schema's functions have no clock setting, because one could corrupt production data. Instead, the row's due
 * times are shifted by the test clock's offset before the claim, and shifted back after the stamp. This also shifts the
 * retry time that the stamp computes. Other transactions never see the shift.
 */
final class OneByOne {

    /** Covers a whole test, because all its claims share one transaction. */
    private static final Duration LIMIT = Duration.ofHours(1);

    /** The midpoint of the random range, which yields no jitter. */
    private static final double CHANCE = 0.5;

    private final Connection connection;
    private final Rows rows;
    private final Handlers handlers;
    private final TableNames tables;
    private final ExecutorConfig executor;
    private final TestClock clock;

    /** Places assigned to rows that have none in the table, in the order in which the rows were found due. */
    private final Map<UUID, Place> places = new HashMap<>();

    private Verdict verdict = Verdict.RUN;
    private @Nullable Place last;

    OneByOne(
            Connection connection,
            Rows rows,
            Handlers handlers,
            TableNames tables,
            ExecutorConfig executor,
            TestClock clock) {
        this.connection = connection;
        this.rows = rows;
        this.handlers = handlers;
        this.tables = tables;
        this.executor = executor;
        this.clock = clock;
    }

    Verdict verdict() {
        return verdict;
    }

    /** Returns empty if the claim was refused, for example because the command is finished or its key is blocked. */
    Optional<Run> run(Rows.Due row, RunGuard guard) throws SQLException {
        if (row.at().equals(Instant.MAX)) {
            throw new IllegalStateException(
                    "command " + row.id() + " (" + row.name() + ") is never due; reschedule it");
        }
        Instant now = rows.now(connection);
        Instant setting = clock.setting();
        Instant at = setting == null ? now : setting;
        Duration ahead = Duration.between(now, row.at().isAfter(at) ? row.at() : at);
        Savepoint whole = connection.setSavepoint();
        rows.move(connection, row.id(), ahead.negated());
        SingleRun single = single(guard);
        SingleRun.Ran ran = claimed(single, request(row), setting == null ? null : Duration.between(now, setting));
        single.stamp(connection, ran);
        rows.move(connection, row.id(), ahead);
        // The test's transaction continues after the run, and may cancel or schedule the command.
        Rows.set(connection, "tailrace.running_command", "");
        // Also releases the nested savepoints of the claim and the handler, which would otherwise accumulate.
        connection.releaseSavepoint(whole);
        verdict = ran.claim().verdict();
        return verdict == Verdict.RUN ? Optional.of(result(row, ran)) : Optional.empty();
    }

    private SingleRun.Ran claimed(SingleRun single, ClaimRequest request, @Nullable Duration sqlAhead)
            throws SQLException {
        return sqlAhead == null
                ? single.run(connection, request)
                : SqlClock.during(connection, sqlAhead, () -> single.run(connection, request));
    }

    private SingleRun single(RunGuard guard) throws SQLException {
        String database = Objects.requireNonNullElse(connection.getCatalog(), "test");
        // Only the database and table names are used; no connection is opened.
        SourceConfig source = new SourceConfig("localhost", 5432, database, "test", Secret.of(""), "disable", tables);
        return new SingleRun(
                new CommandTable(tables, LIMIT),
                new CommandHandling(handlers),
                new HandlerRun(
                        guard,
                        source,
                        OutboxMode.TABLE,
                        executor.handlerTimeout(),
                        new CommandHandling(handlers),
                        (name, time) -> {}),
                new RunRules(executor, RowSecrets.none(tables), clock, () -> CHANCE),
                Constraints::check);
    }

    private ClaimRequest request(Rows.Due row) throws SQLException {
        return new ClaimRequest(row.id(), "testing", row.key(), place(row), row.turn(), OptionalLong.empty(), false);
    }

    private Place place(Rows.Due row) throws SQLException {
        Place own = row.place() != null ? row.place() : places.get(row.id());
        if (own != null) {
            return own;
        }
        // No router assigns places during a test, so one query is enough.
        Place next = last == null ? rows.nextPlace(connection) : Place.unpacked(last.packed() + 1);
        last = next;
        places.put(row.id(), next);
        return next;
    }

    private Run result(Rows.Due row, SingleRun.Ran ran) throws SQLException {
        ExecutorMetrics.Outcome outcome = ran.outcome()
                .orElseThrow(() -> new SQLException(
                        "the connection was lost while command %s (%s) ran".formatted(row.id(), row.name()), "08006"));
        return new Run(
                row.id(),
                row.name(),
                Optional.ofNullable(row.key()),
                row.attempts() + 1,
                of(outcome),
                ran.trail().map(trail -> trail.errorClass() + ": " + trail.message()),
                ran.reason(),
                outcome == ExecutorMetrics.Outcome.COMPLETED ? Optional.empty() : rows.again(connection, row.id()));
    }

    private static Run.Outcome of(ExecutorMetrics.Outcome outcome) {
        return switch (outcome) {
            case COMPLETED -> Run.Outcome.COMPLETED;
            case FAILED -> Run.Outcome.FAILED;
            case DEAD -> Run.Outcome.DEAD;
            case SNOOZED -> Run.Outcome.SNOOZED;
            case UNAVAILABLE -> Run.Outcome.UNAVAILABLE;
            case HELD, BEHIND, EARLY, SETTLED, REPEATED, ROW_GONE ->
                throw new IllegalStateException("unexpected outcome of a handler run: " + outcome);
        };
    }
}
