package io.tailrace.system;

import io.tailrace.executor.handler.CommandContext;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.Result;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A test command handler that inserts a row into {@code app.effect}, then sleeps, fails or succeeds as the payload
 * specifies.
 *
 * <p>Failures happen after the insert, so that a missing rollback is visible. ServiceLoader finds the handler in this
 * JVM and in child JVMs.
 */
public final class EffectHandler implements CommandHandler {

    static final String NAME = "shop.work";

    /**
     * The command payload.
     *
     * @param n sequence number within the key
     * @param sleepMs minimum duration of the run
     * @param fail number of initial attempts that throw
     * @param unless the handler throws until this switch is on
     * @param rejectUnless the handler rejects the command until this switch is on
     * @param lock the handler waits for this advisory lock
     */
    record Job(
            Integer n,
            Integer sleepMs,
            Integer fail,
            @Nullable String unless,
            @Nullable String rejectUnless,
            @Nullable Integer lock) {

        Job {
            n = Objects.requireNonNullElse(n, 0);
            sleepMs = Objects.requireNonNullElse(sleepMs, 0);
            fail = Objects.requireNonNullElse(fail, 0);
        }
    }

    @Override
    public Set<String> names() {
        return Set.of(NAME);
    }

    @Override
    public Result handle(CommandContext command) throws Exception {
        Job job = command.payloadAs(Job.class);
        Connection connection = command.connection();
        insertEffect(command, job);
        if (job.sleepMs() > 0) {
            execute(connection, "SELECT pg_sleep(" + job.sleepMs() / 1000.0 + ")");
        }
        if (job.lock() != null) {
            execute(connection, "SELECT pg_advisory_xact_lock(" + job.lock() + ")");
        }
        if (command.attempt() <= job.fail()) {
            throw new IllegalStateException("attempt " + command.attempt() + " fails as the payload requests");
        }
        if (job.unless() != null && !isOn(connection, job.unless())) {
            throw new IllegalStateException("switch " + job.unless() + " is off");
        }
        if (job.rejectUnless() != null && !isOn(connection, job.rejectUnless())) {
            return Result.rejected("switch " + job.rejectUnless() + " is off");
        }
        return Result.success();
    }

    private static void insertEffect(CommandContext command, Job job) throws SQLException {
        try (PreparedStatement statement = command.connection()
                .prepareStatement(
                        "INSERT INTO app.effect (command_id, key, n, attempt, tenant_id) VALUES (?, ?, ?, ?, ?)")) {
            statement.setObject(1, command.id());
            statement.setString(2, command.orderingKey().orElse(null));
            statement.setInt(3, job.n());
            statement.setInt(4, command.attempt());
            statement.setString(5, command.origin().tenantId());
            statement.executeUpdate();
        }
    }

    private static boolean isOn(Connection connection, String name) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement("SELECT FROM app.switch WHERE name = ?")) {
            statement.setString(1, name);
            try (ResultSet rows = statement.executeQuery()) {
                return rows.next();
            }
        }
    }

    private static void execute(Connection connection, String query) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(query)) {
            statement.execute();
        }
    }
}
