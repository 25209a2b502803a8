package io.tailrace.cli.demo;

import io.tailrace.contract.config.SourceConfig;
import io.tailrace.localservers.harness.SqlRunner;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/** Creates the demo shop's tables, and queries them and Tailrace's tables. */
record ShopDatabase(SqlRunner runner) {

    private static final String TABLES = """
            CREATE SCHEMA shop;
            CREATE TABLE shop.orders (id text PRIMARY KEY, customer text NOT NULL);
            -- What handlers did, in the order in which they did it. Nothing is unique but that order: a command that ran twice shows.
            CREATE TABLE shop.effects (done bigserial PRIMARY KEY, command_id uuid NOT NULL, name text NOT NULL,
                customer text NOT NULL, n integer NOT NULL,
                claimed_at timestamptz NOT NULL DEFAULT now(), written_at timestamptz NOT NULL DEFAULT clock_timestamp());
            CREATE TABLE shop.switches (name text PRIMARY KEY, is_on boolean NOT NULL);
            INSERT INTO shop.switches VALUES ('carrier', false);
            """;

    /** The row that a handler inserts when it runs a command. */
    record Effect(UUID commandId, String name, String customer, int sequence) {}

    ShopDatabase(SourceConfig source) {
        this(new SqlRunner(source.jdbcUrl() + "&user=" + source.user() + "&password="
                + source.password().reveal()));
    }

    Connection connect() throws SQLException {
        return runner.connect();
    }

    void create() throws SQLException {
        runner.execute(TABLES);
    }

    void setSwitch(String name, boolean isOn) throws SQLException {
        runner.execute("UPDATE shop.switches SET is_on = " + isOn + " WHERE name = '" + name + "'");
    }

    Set<UUID> eventIds() throws SQLException {
        return queryIds("SELECT id FROM tailrace.outbox");
    }

    Set<UUID> commandIds() throws SQLException {
        return queryIds("SELECT id FROM tailrace.internal_command");
    }

    long countOrders() throws SQLException {
        return runner.number("SELECT count(*) FROM shop.orders");
    }

    long countPendingCommands() throws SQLException {
        return runner.number("SELECT count(*) FROM tailrace.internal_command WHERE status = 'PENDING'");
    }

    long countPendingCommandsExcept(String key) throws SQLException {
        return runner.number(
                "SELECT count(*) FROM tailrace.internal_command WHERE status = 'PENDING' AND ordering_key IS DISTINCT FROM '%s'"
                        .formatted(key));
    }

    long countEventsExcept(String key) throws SQLException {
        return runner.number("SELECT count(*) FROM tailrace.outbox WHERE ordering_key <> '%s'".formatted(key));
    }

    /** Returns the effects in insertion order. */
    List<Effect> effects() throws SQLException {
        return runner.list(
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
        return runner.list(sql + "LIMIT " + limit, row -> row.getString(1));
    }

    private Set<UUID> queryIds(String sql) throws SQLException {
        return new HashSet<>(runner.list(sql, row -> row.getObject(1, UUID.class)));
    }
}
