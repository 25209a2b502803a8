package io.tailrace.system.simulation;

import io.tailrace.contract.name.TableNames;
import io.tailrace.schema.Ownership;
import io.tailrace.schema.Schema;
import io.tailrace.schema.Scope;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A session on a real PostgreSQL database with Tailrace's schema, a simulated clock and a simulated WAL. The WAL is a
 * table, so it contains only committed entries, in order.
 */
final class SimulatedDatabase {

    /**
     * Creates the schema {@code sim}, whose functions shadow PostgreSQL's in the search path of every Tailrace
     * function.
     */
    private static final String[] SIMULATION_DDL = {
        "CREATE SCHEMA sim",
        clockFunction("clock_timestamp", "VOLATILE"),
        clockFunction("now", "STABLE"),
        clockFunction("statement_timestamp", "STABLE"),
        clockFunction("transaction_timestamp", "STABLE"),
        "CREATE SEQUENCE sim.ids",
        "CREATE OR REPLACE FUNCTION tailrace.new_id() RETURNS uuid LANGUAGE sql VOLATILE RETURN md5(nextval('sim.ids')::text)::uuid",
        "CREATE UNLOGGED TABLE sim.log (seq bigserial, xid bigint DEFAULT txid_current(), kind text, content json)",
        """
        CREATE FUNCTION sim.pg_logical_emit_message(boolean, text, bytea) RETURNS pg_lsn LANGUAGE plpgsql VOLATILE AS $$
        BEGIN
            INSERT INTO sim.log (kind, content) VALUES ('control', convert_from($3, 'UTF8')::json);
            RETURN '0/0';
        END $$
        """,
        // Signatures, which the simulation does not need.
        "CREATE FUNCTION sim.pg_logical_emit_message(boolean, text, text) RETURNS pg_lsn RETURN '0/0'::pg_lsn",
        // The simulation has one thread, so a sleep only advances the clock.
        """
        CREATE FUNCTION sim.pg_sleep(seconds double precision) RETURNS text LANGUAGE sql VOLATILE AS $$
            SELECT set_config('sim.now', (sim.clock_timestamp() + seconds * interval '1 second')::text, false) $$
        """,
        """
        CREATE FUNCTION sim.pg_advisory_xact_lock(key bigint) RETURNS void LANGUAGE plpgsql VOLATILE AS $$
        BEGIN
            IF NOT pg_try_advisory_xact_lock(key) THEN
                RAISE lock_not_available;
            END IF;
        END $$
        """,
        """
        CREATE FUNCTION sim.inserted() RETURNS trigger LANGUAGE plpgsql AS $$
        BEGIN
            INSERT INTO sim.log (kind, content) VALUES ('command', json_build_object('id', NEW.id, 'name', NEW.command_name,
                'key', NEW.ordering_key, 'payload', NEW.payload, 'runAt', tailrace.millis(NEW.run_at)));
            RETURN NULL;
        END $$
        """,
        """
        DO $$
        DECLARE
            d record;
        BEGIN
            FOR d IN SELECT a.attrelid::regclass AS owner, a.attname FROM pg_attrdef f
                    JOIN pg_attribute a ON a.attrelid = f.adrelid AND a.attnum = f.adnum JOIN pg_class c ON c.oid = f.adrelid
                    WHERE c.relnamespace = 'tailrace'::regnamespace
                        AND pg_get_expr(f.adbin, f.adrelid) IN ('clock_timestamp()', 'now()') LOOP
                EXECUTE format('ALTER TABLE %s ALTER %I SET DEFAULT sim.clock_timestamp()', d.owner, d.attname);
            END LOOP;
        END $$
        """,
        "CREATE TRIGGER inserted AFTER INSERT ON tailrace.internal_command FOR EACH ROW EXECUTE FUNCTION sim.inserted()",
        """
        DO $$
        DECLARE
            f regprocedure;
        BEGIN
            FOR f IN SELECT p.oid::regprocedure FROM pg_proc p
                    WHERE p.pronamespace = 'tailrace'::regnamespace AND array_to_string(p.proconfig, ' ') LIKE '%search_path%' LOOP
                EXECUTE 'ALTER FUNCTION ' || f || ' SET search_path = sim, pg_catalog, pg_temp';
            END LOOP;
        END $$
        """
    };

    private static final String DRAIN_WAL = """
            WITH read AS (DELETE FROM sim.log RETURNING *)
            SELECT * FROM read ORDER BY seq; COMMIT""";

    private static final String CLEAR = """
            DELETE FROM tailrace.internal_command; DELETE FROM tailrace.delivery; DELETE FROM tailrace.pause; DELETE FROM sim.log;
            DELETE FROM tailrace.deleted_command; DELETE FROM tailrace.cancel_request;
            SELECT tailrace.forget_limits(subscription) FROM tailrace.limit_rule;
            SELECT setval('sim.ids', 1)""";

    /** Dead row versions slow down every statement. */
    private static final int SCENARIOS_PER_VACUUM = 50;

    record WalEntry(long seq, long xid, String kind, String content) {}

    private final Connection connection;
    private @Nullable Instant sessionTime;
    private int cleared;

    /** @param connection for the exclusive use of this object */
    SimulatedDatabase(Connection connection) throws SQLException {
        this.connection = connection;
        execute(
                "SET search_path = sim, pg_catalog, public",
                "SET synchronous_commit = off",
                "SET lock_timeout = '60s'",
                "SET plan_cache_mode = force_generic_plan",
                "SET jit = off");
        connection.setAutoCommit(false);
    }

    /** A verb's own connection has no clock. It needs one only for the state that it would display. */
    private static String clockFunction(String name, String volatility) {
        return "CREATE FUNCTION sim." + name + "() RETURNS timestamptz LANGUAGE sql " + volatility
                + " RETURN coalesce(current_setting('sim.now', true), 'epoch')::timestamptz";
    }

    /** Creates Tailrace's schema and the simulated clock and WAL. */
    static void prepare(Connection connection, Ownership owner) throws SQLException {
        Schema.migrate(connection, TableNames.DEFAULT, Scope.ALL, owner);
        Schema.partitionOutbox(connection, TableNames.DEFAULT, owner);
        try (Statement statement = connection.createStatement()) {
            // No column lists, which is also the state after undoing an alteration.
            statement.execute("ALTER PUBLICATION " + owner.publication()
                    + " SET TABLE tailrace.outbox, tailrace.internal_command");
            for (String sql : SIMULATION_DDL) {
                statement.execute(sql);
            }
        }
    }

    /** Sets the session's clock and returns the connection. The caller ends the transaction. */
    Connection connectionAt(Instant now) throws SQLException {
        if (!now.equals(sessionTime)) {
            // Sets and commits in one round trip. The setting lasts for the session.
            try (PreparedStatement statement =
                    connection.prepareStatement("SELECT set_config('sim.now', ?, false); COMMIT")) {
                statement.setString(1, now.toString());
                statement.execute();
            }
            sessionTime = now;
        }
        return connection;
    }

    /** Returns the connection without setting the clock. */
    Connection connection() {
        return connection;
    }

    /** Forces the next call to set the clock, which a simulated sleep may have advanced. */
    void invalidateClock() {
        sessionTime = null;
    }

    /** Runs a statement, commits, and returns the first value or null. */
    @Nullable
    String queryAndCommit(Instant now, String sql, Object... arguments) throws SQLException {
        return query(now, sql + "; COMMIT", arguments);
    }

    /** Like {@link #queryAndCommit}, for statements that do not depend on the time. */
    @Nullable
    String queryAtAnyTime(String sql) throws SQLException {
        return queryAndCommit(sessionTime == null ? Instant.EPOCH : sessionTime, sql);
    }

    /** Runs a statement without committing, and returns the first value or null. */
    @Nullable
    String query(Instant now, String sql, Object... arguments) throws SQLException {
        try (PreparedStatement statement = connectionAt(now).prepareStatement(sql)) {
            for (int i = 0; i < arguments.length; i++) {
                statement.setObject(i + 1, arguments[i]);
            }
            boolean hasResult = statement.execute();
            try (ResultSet row = statement.getResultSet()) {
                return hasResult && row.next() ? row.getString(1) : null;
            }
        }
    }

    /** Removes and returns the WAL entries committed since the last call, in order. */
    List<WalEntry> drainWal() throws SQLException {
        List<WalEntry> entries = new ArrayList<>();
        try (PreparedStatement statement = connection.prepareStatement(DRAIN_WAL)) {
            statement.execute();
            ResultSet rows = statement.getResultSet();
            while (rows.next()) {
                entries.add(new WalEntry(
                        rows.getLong("seq"), rows.getLong("xid"), rows.getString("kind"), rows.getString("content")));
            }
        }
        return entries;
    }

    void rollback() throws SQLException {
        connection.rollback();
    }

    void clear() throws SQLException {
        queryAtAnyTime(CLEAR);
        if (++cleared % SCENARIOS_PER_VACUUM == 0) {
            connection.setAutoCommit(true);
            execute("VACUUM (TRUNCATE false) tailrace.internal_command, tailrace.delivery, tailrace.pause, sim.log,"
                    + " tailrace.deleted_command, tailrace.limit_rule, tailrace.limit_backlog, tailrace.limit_woken,"
                    + " tailrace.cancel_request");
            connection.setAutoCommit(false);
        }
    }

    private void execute(String... statements) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            for (String sql : statements) {
                statement.execute(sql);
            }
        }
    }
}
