package io.tailrace.proof.child;

import io.tailrace.embedded.harness.Sql;
import io.tailrace.embedded.harness.Wait;
import io.tailrace.executor.handler.CommandContext;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.PayloadUnreadable;
import io.tailrace.executor.handler.Result;
import io.tailrace.proof.child.Job.End;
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
public final class Worker implements CommandHandler {

    /** The name of all commands. */
    public static final String COMMAND = "prove";

    /** Creates the tables for effects, for notes on runs that use no attempt, and for {@link #MEND}. */
    public static final String TABLES = """
            CREATE TABLE proof_effect (
                n bigint GENERATED ALWAYS AS IDENTITY, command_id uuid NOT NULL, executor text NOT NULL,
                at timestamptz NOT NULL DEFAULT clock_timestamp());
            CREATE TABLE proof_note (command_id uuid NOT NULL, what text NOT NULL);
            CREATE INDEX ON proof_note (command_id);
            CREATE TABLE proof_mended (at timestamptz NOT NULL DEFAULT clock_timestamp())""";

    /** After this statement, rejected and exhausted jobs succeed. */
    public static final String MEND = "INSERT INTO proof_mended DEFAULT VALUES";

    private static final Duration PUT_OFF = Duration.ofMillis(300);
    private static final int LONGEST_WORK_MS = 10;

    /** Followed by a command id: reports a run that may have exceeded the handler timeout. */
    public static final String SLOW_RUN = "slow ";

    private static final Duration SLOW = ExecutorSite.TIMEOUT.multipliedBy(3).dividedBy(4);

    private final ExecutorSite site;
    private final Parent parent;
    private final Clock clock;
    private final String jdbcUrl;

    Worker(ExecutorSite site, Parent parent, Clock clock) {
        this.site = site;
        this.parent = parent;
        this.clock = clock;
        this.jdbcUrl = site.config().source().jdbcUrl() + "&user=postgres&connectTimeout=2&socketTimeout=4";
    }

    @Override
    public Set<String> names() {
        return Set.of(COMMAND);
    }

    @Override
    public Result handle(CommandContext command) throws SQLException, PayloadUnreadable {
        long began = System.nanoTime();
        try {
            return handled(command);
        } finally {
            if (System.nanoTime() - began > SLOW.toNanos()) {
                Parent.tell(SLOW_RUN + command.id());
            }
        }
    }

    private Result handled(CommandContext command) throws SQLException, PayloadUnreadable {
        Job job = command.payloadAs(Job.class);
        if (!site.beside()) {
            effect(command.connection(), command, site.name());
        }
        Result result = result(command, job);
        if (site.beside() && result instanceof Result.Success && !writtenBeside(command)) {
            result = notes();
        }
        Wait.millis(ThreadLocalRandom.current().nextInt(LONGEST_WORK_MS));
        parent.passes(Halts.Step.IN_HANDLER);
        return result;
    }

    private Result result(CommandContext command, Job job) throws SQLException {
        if (job.snooze() + job.unavailable() > 0) {
            try (Connection beside = DriverManager.getConnection(jdbcUrl)) {
                if (noted(beside, command, "snooze", job.snooze())) {
                    return Result.snooze(clock.instant().plus(PUT_OFF));
                }
                if (noted(beside, command, "unavailable", job.unavailable())) {
                    return Result.unavailable("proof", PUT_OFF);
                }
            } catch (SQLException away) {
                return notes();
            }
        }
        return outcome(command, job);
    }

    private static Result outcome(CommandContext command, Job job) throws SQLException {
        if (command.attempt() <= job.fail()) {
            return Result.failure("as it was told");
        }
        boolean isWell = job.end() == End.WELL || (job.end() != End.NEVER && isMended(command.connection()));
        if (isWell) {
            return Result.success();
        }
        return job.end() == End.EXHAUSTED ? Result.failure("not yet") : Result.rejected("not yet");
    }

    /** Reports a failure of the separate connection as an outage, so that it costs no attempt. */
    private static Result notes() {
        return Result.unavailable("the connection beside the command's", PUT_OFF);
    }

    /** Records one more run of this kind and returns true, unless {@code times} runs are already recorded. */
    private static boolean noted(Connection beside, CommandContext command, String what, int times)
            throws SQLException {
        String sql = "INSERT INTO proof_note SELECT ?, ?"
                + " WHERE (SELECT count(*) FROM proof_note WHERE command_id = ? AND what = ?) < ?";
        return times > 0 && Sql.execute(beside, sql, command.id(), what, command.id(), what, times) == 1;
    }

    private static boolean isMended(Connection connection) throws SQLException {
        return !Sql.list(connection, "SELECT FROM proof_mended", row -> true).isEmpty();
    }

    private boolean writtenBeside(CommandContext command) {
        try (Connection beside = DriverManager.getConnection(jdbcUrl)) {
            effect(beside, command, site.name());
            return true;
        } catch (SQLException away) {
            return false;
        }
    }

    private static void effect(Connection connection, CommandContext command, String executor) throws SQLException {
        Sql.execute(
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
            effect(command.connection(), command, "executor");
            return outcome(command, command.payloadAs(Job.class));
        }
    }
}
