package io.tailrace.cli.demo;

import io.tailrace.contract.config.SourceConfig;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/** Creates the demo shop's tables, and queries them and Tailrace's tables with plain JDBC. */
record ShopDatabase(SourceConfig source) {

    private static final String TABLES = """
            CREATE SCHEMA shop;
            CREATE TABLE shop.orders (id text PRIMARY KEY, customer text NOT NULL);
            -- What handlers did, in the order in which they did it. Nothing is unique but that order: a command that ran twice shows.
            CREATE TABLE shop.effects (done bigserial PRIMARY KEY, command_id uuid NOT NULL, name text NOT NULL,
                customer text NOT NULL, n integer NOT NULL);
            CREATE TABLE shop.switches (name text PRIMARY KEY, is_on boolean NOT NULL);
            INSERT INTO shop.switches VALUES ('carrier', false);
            """;

    /** The row that a handler inserts when it runs a command. */
    record Effect(UUID commandId, String name, String customer, int sequence) {}

    Connection connect() throws SQLException {
        return DriverManager.getConnection(source.jdbcUrl(), source.user(), "");
    }

    void create() throws SQLException {
        execute(TABLES);
    }

    void switchOn(String name) throws SQLException {
        execute("UPDATE shop.switches SET is_on = true WHERE name = '" + name + "'");
    }

    Set<UUID> eventIds() throws SQLException {
        return queryIds("SELECT id FROM tailrace.outbox");
    }

    Set<UUID> commandIds() throws SQLException {
        return queryIds("SELECT id FROM tailrace.internal_command");
    }

    long countOrders() throws SQLException {
        return queryLong("SELECT count(*) FROM shop.orders");
    }

    long countPendingCommands() throws SQLException {
        return queryLong("SELECT count(*) FROM tailrace.internal_command WHERE status = 'PENDING'");
    }

    /** Returns the effects in insertion order. */
    List<Effect> effects() throws SQLException {
        return query(
                "SELECT command_id, name, customer, n FROM shop.effects ORDER BY done",
                row -> new Effect(row.getObject(1, UUID.class), row.getString(2), row.getString(3), row.getInt(4)));
    }

    /** Describes pending and dead commands for diagnostics, one per line. */
    List<String> describeUnfinishedCommands(int limit) throws SQLException {
        String sql = """
                SELECT format('command %s %s key=%s %s turn=%s attempts=%s place=%s not_before=%s run_at=%s last_error=%s',
                              id, command_name, ordering_key, status, turn, attempts, place, not_before, run_at,
                              split_part(last_error, chr(10), 1))
                FROM tailrace.internal_command WHERE status IN ('PENDING', 'DEAD') ORDER BY run_at
                """;
        return query(sql + "LIMIT " + limit, row -> row.getString(1));
    }

    private Set<UUID> queryIds(String sql) throws SQLException {
        return new HashSet<>(query(sql, row -> row.getObject(1, UUID.class)));
    }

    private long queryLong(String sql) throws SQLException {
        return query(sql, row -> row.getLong(1)).get(0);
    }

    private interface RowReader<T> {
        T read(ResultSet row) throws SQLException;
    }

    private <T> List<T> query(String sql, RowReader<T> reader) throws SQLException {
        List<T> all = new ArrayList<>();
        try (Connection connection = connect();
                Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(sql)) {
            while (rows.next()) {
                all.add(reader.read(rows));
            }
        }
        return all;
    }

    private void execute(String sql) throws SQLException {
        try (Connection connection = connect();
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }
}
