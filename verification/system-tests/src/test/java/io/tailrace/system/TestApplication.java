package io.tailrace.system;

import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A test application that inserts events and commands with plain SQL and reads the rows that handlers wrote.
 * Thread-safe.
 */
final class TestApplication {

    static final String EVENTS = "tailrace.outbox";
    static final String COMMANDS = "tailrace.internal_command";

    /**
     * The application's tables. {@code app.effect} has no unique constraint, so that duplicates are visible. Its column
     * {@code seq} orders the effects of a key, and {@code xid} identifies the writing transaction.
     */
    static final String TABLES = """
            CREATE SCHEMA app;
            CREATE TABLE app.effect (
                seq bigint GENERATED ALWAYS AS IDENTITY, command_id uuid, key text, n int, attempt int, tenant_id text,
                at timestamptz DEFAULT clock_timestamp(),
                xid bigint DEFAULT pg_current_xact_id()::text::bigint & 4294967295);
            CREATE TABLE app.switch (name text PRIMARY KEY);
            """;

    private final Stack stack;

    private TestApplication(Stack stack) {
        this.stack = stack;
    }

    /** Creates the application's tables. */
    static TestApplication create(Stack stack) throws SQLException {
        stack.execute(TABLES);
        return new TestApplication(stack);
    }

    /** Uses tables that already exist. */
    static TestApplication attach(Stack stack) {
        return new TestApplication(stack);
    }

    interface TransactionBody<T> {
        T run(Connection connection) throws SQLException;
    }

    <T> T inTransaction(TransactionBody<T> work) throws SQLException {
        try (Connection connection = stack.connect()) {
            connection.setAutoCommit(false);
            T result = work.run(connection);
            connection.commit();
            return result;
        }
    }

    /** Turns on a named switch. Handlers whose payload names the switch stop failing. */
    void switchOn(String name) throws SQLException {
        stack.execute("INSERT INTO app.switch VALUES ('" + name + "')");
    }

    /** Commits one event. */
    UUID insertEvent(String name, @Nullable String key, int n) throws SQLException {
        return inTransaction(connection -> insertEvent(connection, name, key, n));
    }

    /** Commits events numbered from {@code first}, in one transaction. */
    List<UUID> insertEvents(String name, @Nullable String key, int first, int count) throws SQLException {
        return inTransaction(connection -> {
            List<UUID> ids = new ArrayList<>();
            for (int n = first; n < first + count; n++) {
                ids.add(insertEvent(connection, name, key, n));
            }
            return ids;
        });
    }

    /** Commits one command for {@link EffectHandler}. */
    UUID insertCommand(@Nullable String key, String payload) throws SQLException {
        return inTransaction(connection -> insertCommand(connection, EffectHandler.NAME, key, payload));
    }

    static UUID insertEvent(Connection connection, String name, @Nullable String key, int n) throws SQLException {
        return insert(connection, EVENTS, "event_name", name, key, "{\"n\":" + n + "}");
    }

    static UUID insertCommand(Connection connection, String name, @Nullable String key, String payload)
            throws SQLException {
        return insert(connection, COMMANDS, "command_name", name, key, payload);
    }

    static void scheduleCommand(Connection connection, String key, String payload, int delayMs) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(
                "INSERT INTO " + COMMANDS
                        + " (command_name, ordering_key, payload, run_at) VALUES (?, ?, ?::json, now() + ? * interval '1 ms')")) {
            statement.setString(1, EffectHandler.NAME);
            statement.setString(2, key);
            statement.setString(3, payload);
            statement.setInt(4, delayMs);
            statement.executeUpdate();
        }
    }

    private static UUID insert(
            Connection connection, String table, String nameColumn, String name, @Nullable String key, String payload)
            throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement("INSERT INTO " + table + " (" + nameColumn
                + ", ordering_key, payload, tenant_id) VALUES (?, ?, ?::json, 'tenant-1') RETURNING id")) {
            statement.setString(1, name);
            statement.setString(2, key);
            statement.setString(3, payload);
            try (ResultSet rows = statement.executeQuery()) {
                rows.next();
                return rows.getObject(1, UUID.class);
            }
        }
    }

    /** A row that a handler committed to {@code app.effect}. */
    record Effect(long seq, String commandId, @Nullable String key, int n, int attempt) {}

    /** Returns all effects in insertion order. */
    List<Effect> effects() throws SQLException {
        List<Effect> effects = new ArrayList<>();
        try (Connection connection = stack.connect();
                Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(
                        "SELECT seq, command_id, key, n, attempt FROM app.effect ORDER BY seq")) {
            while (rows.next()) {
                effects.add(new Effect(
                        rows.getLong(1), rows.getString(2), rows.getString(3), rows.getInt(4), rows.getInt(5)));
            }
        }
        return effects;
    }

    /** Returns the payload numbers of a key's effects, in insertion order. */
    List<Integer> effectsOf(String key) throws SQLException {
        return effects().stream()
                .filter(effect -> key.equals(effect.key()))
                .map(Effect::n)
                .toList();
    }

    long queryLong(String query) throws SQLException {
        return Long.parseLong(queryString(query));
    }

    /** Returns the first value of the result. SQL NULL becomes the string "null". */
    String queryString(String query) throws SQLException {
        try (Connection connection = stack.connect();
                Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(query)) {
            rows.next();
            return String.valueOf(rows.getString(1));
        }
    }

    String commandColumn(UUID id, String column) throws SQLException {
        return queryString("SELECT " + column + " FROM " + COMMANDS + " WHERE id = '" + id + "'");
    }
}
