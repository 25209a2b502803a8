package io.tailrace.proof.child;

import io.tailrace.executor.handler.CommandContext;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.PayloadUnreadable;
import io.tailrace.executor.handler.Result;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.localservers.harness.Wait;
import io.tailrace.proof.child.HandlerScript.FinalOutcome;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;

/**
 * The command handler of the crash tests: inserts an effect row, then returns the result that the payload scripts.
 * Writing first exposes a missing rollback. Runs that use no attempt are counted over a separate connection, because
 * their transaction is rolled back. Thread-safe.
 */
public final class ScriptedHandler implements CommandHandler {

    /** The name of the commands that run alone. */
    public static final String COMMAND = "prove";

    /** The name of the commands that run alone, and whose dead letters let their keys continue. */
    public static final String CONTINUING_COMMAND = "prove-continuing";

    /** The name of the commands that may share a transaction. */
    public static final String SHARING_COMMAND = "prove-sharing";

    /** The SQL condition that leaves out the commands of schedules and limits, which are checked separately. */
    public static final String IS_SCRIPTED =
            "command_name <> '" + OccurrenceHandler.COMMAND + "' AND NOT starts_with(command_name, '"
                    + LimitedHandlers.PREFIX + "') AND command_name <> '" + LimitedHandlers.ANSWER + "'";

    /** Creates the tables for effects, for notes on runs that use no attempt, and for {@link #REPAIR_SQL}. */
    public static final String CREATE_TABLES = """
            CREATE TABLE proof_effect (
                n bigint GENERATED ALWAYS AS IDENTITY, command_id uuid NOT NULL, executor text NOT NULL,
                at timestamptz NOT NULL DEFAULT clock_timestamp(), xid xid8 NOT NULL DEFAULT pg_current_xact_id());
            CREATE TABLE proof_note (command_id uuid NOT NULL, what text NOT NULL);
            CREATE INDEX ON proof_note (command_id);
            CREATE TABLE proof_mended (at timestamptz NOT NULL DEFAULT clock_timestamp())""";

    /** After this statement, rejected and exhausted jobs succeed. */
    public static final String REPAIR_SQL = "INSERT INTO proof_mended DEFAULT VALUES";

    private static final Duration SNOOZE_DELAY = Duration.ofMillis(300);
    private static final int MAX_WORK_MS = 10;

    /** Followed by a command id: reports a run that may have exceeded the handler timeout. */
    public static final String SLOW_RUN = "slow ";

    private static final Duration SLOW_THRESHOLD =
            ExecutorChildSettings.HANDLER_TIMEOUT.multipliedBy(3).dividedBy(4);

    private static final ThreadLocal<String> LAST_TRANSACTION = ThreadLocal.withInitial(() -> "");

    private final ExecutorChildSettings settings;
    private final ParentChannel parent;
    private final Clock clock;
    private final String jdbcUrl;
    private final boolean sharing;

    ScriptedHandler(ExecutorChildSettings settings, ParentChannel parent, Clock clock, boolean sharing) {
        this.sharing = sharing;
        this.settings = settings;
        this.parent = parent;
        this.clock = clock;
        this.jdbcUrl = settings.config().source().jdbcUrl() + "&user=postgres&connectTimeout=2&socketTimeout=4";
    }

    @Override
    public Set<String> names() {
        return sharing ? Set.of(SHARING_COMMAND) : Set.of(COMMAND, CONTINUING_COMMAND);
    }

    @Override
    public boolean sharesTransaction() {
        return sharing;
    }

    @Override
    public Result handle(CommandContext command) throws SQLException, PayloadUnreadable {
        long startNanos = System.nanoTime();
        try {
            return runScript(command);
        } finally {
            if (System.nanoTime() - startNanos > SLOW_THRESHOLD.toNanos()) {
                ParentChannel.report(SLOW_RUN + command.id());
            }
        }
    }

    private Result runScript(CommandContext command) throws SQLException, PayloadUnreadable {
        HandlerScript script = command.payloadAs(HandlerScript.class);
        if (!settings.separateConnection()) {
            insertEffect(command.connection(), command, settings.name());
        }
        Result result = result(command, script);
        if (settings.separateConnection() && result instanceof Result.Success && !tryInsertEffectSeparately(command)) {
            result = connectionUnavailable();
        }
        if (!sharing) {
            Wait.millis(ThreadLocalRandom.current().nextInt(MAX_WORK_MS));
            parent.onStep(KillPointInterceptor.ExecutorStep.IN_HANDLER);
        } else if (continuesTransaction(command.connection())) {
            parent.onStep(KillPointInterceptor.ExecutorStep.IN_SHARED_TRANSACTION);
        }
        return result;
    }

    /** Whether this thread's previous row ran in the same transaction. */
    static boolean continuesTransaction(Connection connection) throws SQLException {
        String previous = LAST_TRANSACTION.get();
        String current = SqlRunner.list(connection, "SELECT pg_current_xact_id()", row -> row.getString(1))
                .getFirst();
        LAST_TRANSACTION.set(current);
        return current.equals(previous);
    }

    private Result result(CommandContext command, HandlerScript script) throws SQLException {
        if (script.snooze() + script.unavailable() > 0) {
            try (Connection separate = DriverManager.getConnection(jdbcUrl)) {
                if (tryRecordRun(separate, command, "snooze", script.snooze())) {
                    return Result.snooze(clock.instant().plus(SNOOZE_DELAY));
                }
                if (tryRecordRun(separate, command, "unavailable", script.unavailable())) {
                    return Result.unavailable("proof", SNOOZE_DELAY);
                }
            } catch (SQLException _) {
                return connectionUnavailable();
            }
        }
        return outcome(command, script);
    }

    private static Result outcome(CommandContext command, HandlerScript script) throws SQLException {
        if (command.attempt() <= script.fail()) {
            return Result.failure("as it was told");
        }
        boolean succeeds = script.end() == FinalOutcome.WELL
                || (script.end() != FinalOutcome.NEVER && isRepaired(command.connection()));
        if (succeeds) {
            return Result.success();
        }
        return script.end() == FinalOutcome.EXHAUSTED ? Result.failure("not yet") : Result.rejected("not yet");
    }

    /** Reports a failure of the separate connection as an outage, so that it costs no attempt. */
    private static Result connectionUnavailable() {
        return Result.unavailable("the connection beside the command's", SNOOZE_DELAY);
    }

    /** Records one more run of this kind and returns true, unless {@code times} runs are already recorded. */
    private static boolean tryRecordRun(Connection separate, CommandContext command, String kind, int times)
            throws SQLException {
        String sql = "INSERT INTO proof_note SELECT ?, ?"
                + " WHERE (SELECT count(*) FROM proof_note WHERE command_id = ? AND what = ?) < ?";
        return times > 0 && SqlRunner.execute(separate, sql, command.id(), kind, command.id(), kind, times) == 1;
    }

    private static boolean isRepaired(Connection connection) throws SQLException {
        return !SqlRunner.list(connection, "SELECT FROM proof_mended", _ -> true)
                .isEmpty();
    }

    private boolean tryInsertEffectSeparately(CommandContext command) {
        try (Connection separate = DriverManager.getConnection(jdbcUrl)) {
            insertEffect(separate, command, settings.name());
            return true;
        } catch (SQLException _) {
            return false;
        }
    }

    private static void insertEffect(Connection connection, CommandContext command, String executor)
            throws SQLException {
        SqlRunner.execute(
                connection, "INSERT INTO proof_effect (command_id, executor) VALUES (?, ?)", command.id(), executor);
    }

    /** The handler for an executor that is never killed: it has no kill point and no delay. */
    public static final class Plain implements CommandHandler {

        @Override
        public Set<String> names() {
            return Set.of(COMMAND);
        }

        @Override
        public Result handle(CommandContext command) throws SQLException, PayloadUnreadable {
            insertEffect(command.connection(), command, "executor");
            return outcome(command, command.payloadAs(HandlerScript.class));
        }
    }
}
