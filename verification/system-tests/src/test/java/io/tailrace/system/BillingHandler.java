package io.tailrace.system;

import io.tailrace.executor.handler.EventContext;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.Result;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A test event handler that inserts a row into {@code app.effect}, then sleeps, fails or succeeds as the payload
 * specifies.
 *
 * <p>Child JVMs find it through the directory from {@link #writeServiceFile}. It is not registered globally, because most tests
 * do not configure its subscription.
 */
public final class BillingHandler implements EventHandler {

    static final String BILLING = "billing";

    /**
     * The event payload.
     *
     * @param n sequence number within the key
     * @param sleepMs minimum duration of the run
     * @param fail number of initial attempts that throw
     * @param unless the handler fails until this switch is on
     * @param needs the handler reports an unavailable dependency until this switch is on
     */
    record Job(
            Integer n,
            Integer sleepMs,
            Integer fail,
            @Nullable String unless,
            @Nullable String needs) {

        Job {
            n = Objects.requireNonNullElse(n, 0);
            sleepMs = Objects.requireNonNullElse(sleepMs, 0);
            fail = Objects.requireNonNullElse(fail, 0);
        }
    }

    @Override
    public String subscription() {
        return BILLING;
    }

    @Override
    public Result handle(EventContext event) throws Exception {
        Job job = event.payloadAs(Job.class);
        try (PreparedStatement insert = event.connection()
                .prepareStatement("INSERT INTO app.effect (command_id, key, n, attempt) VALUES (?, ?, ?, ?)")) {
            insert.setObject(1, event.id());
            insert.setString(2, event.orderingKey().orElse(null));
            insert.setInt(3, job.n());
            insert.setInt(4, event.attempt());
            insert.executeUpdate();
        }
        if (job.sleepMs() > 0) {
            try (PreparedStatement sleep = event.connection().prepareStatement("SELECT pg_sleep(? / 1000.0)")) {
                sleep.setInt(1, job.sleepMs());
                sleep.execute();
            }
        }
        if (event.attempt() <= job.fail()) {
            throw new IllegalStateException("attempt " + event.attempt() + " fails as the payload requests");
        }
        if (job.unless() != null && !isOn(event.connection(), job.unless())) {
            return Result.failure("switch " + job.unless() + " is off");
        }
        return job.needs() != null && !isOn(event.connection(), job.needs())
                ? Result.unavailable(job.needs(), Duration.ofSeconds(1))
                : Result.success();
    }

    private static boolean isOn(Connection connection, String name) throws SQLException {
        try (PreparedStatement select = connection.prepareStatement("SELECT FROM app.switch WHERE name = ?")) {
            select.setString(1, name);
            try (ResultSet rows = select.executeQuery()) {
                return rows.next();
            }
        }
    }

    /** Registers this handler for ServiceLoader in the directory, and returns the directory as a class path entry. */
    static Path writeServiceFile(Path directory) throws IOException {
        Path services = Files.createDirectories(directory.resolve("META-INF/services"));
        Files.writeString(services.resolve(EventHandler.class.getName()), BillingHandler.class.getName());
        return directory;
    }
}
