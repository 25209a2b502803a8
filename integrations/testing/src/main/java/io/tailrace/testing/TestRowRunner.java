package io.tailrace.testing;

import io.tailrace.contract.config.ExecutorConfig;
import io.tailrace.contract.config.RedactConfig;
import io.tailrace.contract.config.Secret;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.record.OutboxMode;
import io.tailrace.contract.record.Place;
import io.tailrace.executor.claim.Claim.Verdict;
import io.tailrace.executor.claim.ClaimRequest;
import io.tailrace.executor.claim.CommandTable;
import io.tailrace.executor.claim.EventContent;
import io.tailrace.executor.claim.InboxTable;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.metrics.ExecutorMetrics;
import io.tailrace.executor.run.Channel;
import io.tailrace.executor.run.ChannelHandlers;
import io.tailrace.executor.run.HandlerInvoker;
import io.tailrace.executor.run.HandlerWatchdog;
import io.tailrace.executor.run.KnownSecrets;
import io.tailrace.executor.run.SingleRowRunner;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Runs commands and events sequentially in the test's transaction, at the time of the test clock.
 *
 * <p>The schema's functions have no clock setting, because one could corrupt production data. Instead, the row's due
 * times are shifted by the test clock's offset before the claim, and shifted back after the stamp. This also shifts the
 * retry time that the stamp computes. Other transactions never see the shift.
 */
final class TestRowRunner {

    /** Covers a whole test, because all its claims share one transaction. */
    private static final Duration TRANSACTION_TIMEOUT = Duration.ofHours(1);

    /** The midpoint of the random range, which yields no jitter. */
    private static final double NO_JITTER = 0.5;

    private final Connection connection;
    private final Rows rows;
    private final Handlers handlers;
    private final TableNames tables;
    private final ExecutorConfig executor;
    private final TestSubscriptions subscriptions;
    private final TestClock clock;

    /** Places assigned to rows that have none in the table, in the order in which the rows were found due. */
    private final Map<Map.Entry<String, UUID>, Place> places = new HashMap<>();

    /** The last place assigned, by whether it was a command's. */
    private final Map<Boolean, Place> lastPlaces = new HashMap<>();

    /** The rows whose place this runner stored. If the test committed, they may still block their keys. */
    private final Set<UUID> placed = new HashSet<>();

    private Verdict lastVerdict = Verdict.RUN;

    TestRowRunner(
            Connection connection,
            Rows rows,
            Handlers handlers,
            TableNames tables,
            ExecutorConfig executor,
            TestSubscriptions subscriptions,
            TestClock clock) {
        this.connection = connection;
        this.rows = rows;
        this.handlers = handlers;
        this.tables = tables;
        this.executor = executor;
        this.subscriptions = subscriptions;
        this.clock = clock;
    }

    void reset() {
        places.clear();
        lastPlaces.clear();
    }

    /** Returns the number of ignored rows. */
    int ignoreExistingRows() throws SQLException {
        if (!placed.isEmpty()) {
            rows.removePlaces(connection, placed);
            placed.clear();
        }
        return rows.ignoreExisting(connection);
    }

    Verdict lastVerdict() {
        return lastVerdict;
    }

    /** Returns empty if the claim was refused, for example because the row is finished or its key is blocked. */
    Optional<Run> run(Rows.Due row, HandlerWatchdog guard) throws SQLException {
        if (row.at().equals(Instant.MAX)) {
            throw new IllegalStateException(
                    "command " + row.id() + " (" + row.name() + ") is never due; reschedule it");
        }
        Instant now = rows.now(connection);
        Instant fixedTime = clock.fixedTime();
        Instant testTime = fixedTime == null ? now : fixedTime;
        Duration clockOffset = Duration.between(now, row.at().isAfter(testTime) ? row.at() : testTime);
        Savepoint savepoint = connection.setSavepoint();
        rows.shiftDueTimes(connection, row, clockOffset.negated());
        SingleRowRunner single = newSingleRun(row, guard);
        SingleRowRunner.RunResult result =
                claimAndRun(single, claimRequest(row), fixedTime == null ? null : Duration.between(now, fixedTime));
        single.stamp(connection, result);
        if (result.isUnsuccessful() && row.place() == null) {
            placed.add(row.id());
        }
        rows.shiftDueTimes(connection, row, clockOffset);
        if (fixedTime != null && row.isCommand() && result.reason().isPresent()) {
            rows.redateOnDead(connection, row.id(), now, fixedTime);
        }
        // The test's transaction continues after the run, and may cancel or schedule the command.
        Rows.setLocal(connection, row.isCommand() ? "tailrace.running_command" : "tailrace.running_delivery", "");
        // Also releases the nested savepoints of the claim and the handler, which would otherwise accumulate.
        connection.releaseSavepoint(savepoint);
        lastVerdict = result.claim().verdict();
        return lastVerdict == Verdict.RUN ? Optional.of(toRun(row, result)) : Optional.empty();
    }

    private SingleRowRunner.RunResult claimAndRun(
            SingleRowRunner single, ClaimRequest request, @Nullable Duration sqlClockOffset) throws SQLException {
        return sqlClockOffset == null
                ? single.run(connection, request)
                : SqlClock.withOffset(connection, sqlClockOffset, () -> single.run(connection, request));
    }

    private SingleRowRunner newSingleRun(Rows.Due row, HandlerWatchdog guard) throws SQLException {
        String database = Objects.requireNonNullElse(connection.getCatalog(), "test");
        // Only the database and table names are used; no connection is opened.
        SourceConfig source = new SourceConfig("localhost", 5432, database, "test", Secret.of(""), "disable", tables);
        Channel channel = new Channel(
                row.isCommand()
                        ? new CommandTable(tables, TRANSACTION_TIMEOUT)
                        : new InboxTable(row.channel(), tables, TRANSACTION_TIMEOUT),
                new ChannelHandlers(row.channel(), handlers),
                Optional.empty(),
                subscriptions.settingsOf(row.channel(), executor),
                source,
                OutboxMode.TABLE,
                new KnownSecrets(RedactConfig.NONE, tables),
                clock,
                () -> NO_JITTER);
        return new SingleRowRunner(
                channel, new HandlerInvoker(channel, guard, (_, _) -> {}), DeferredConstraints::check);
    }

    private ClaimRequest claimRequest(Rows.Due row) throws SQLException {
        EventContent event = row.isCommand() ? null : EventContent.readFirst(connection, tables, row.id());
        return new ClaimRequest(
                row.id(), "testing", row.key(), assignPlace(row), row.turn(), OptionalLong.empty(), false, event);
    }

    private Place assignPlace(Rows.Due row) throws SQLException {
        Place existing = row.place() != null ? row.place() : places.get(Map.entry(row.channel(), row.id()));
        if (existing != null) {
            return existing;
        }
        // No router assigns places during a test, so one query is enough.
        Place lastPlace = lastPlaces.get(row.isCommand());
        Place next = lastPlace == null ? rows.nextPlace(connection, row) : Place.unpacked(lastPlace.packed() + 1);
        lastPlaces.put(row.isCommand(), next);
        places.put(Map.entry(row.channel(), row.id()), next);
        return next;
    }

    private Run toRun(Rows.Due row, SingleRowRunner.RunResult result) throws SQLException {
        ExecutorMetrics.Outcome outcome = result.outcome()
                .orElseThrow(() -> new SQLException(
                        "the connection was lost while row %s (%s) ran".formatted(row.id(), row.name()), "08006"));
        return new Run(
                row.id(),
                row.name(),
                Optional.ofNullable(row.key()),
                row.attempts() + 1,
                toRunOutcome(outcome),
                result.error(),
                result.reason(),
                outcome == ExecutorMetrics.Outcome.COMPLETED ? Optional.empty() : rows.retryTime(connection, row),
                row.isCommand() ? Optional.empty() : Optional.of(row.channel()));
    }

    private static Run.Outcome toRunOutcome(ExecutorMetrics.Outcome outcome) {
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
