package io.tailrace.executor;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TcpProxy;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;

/** Injects lock contention, slow commits and broken connections between a worker and its database. */
final class DatabaseFaults {

    static final String COUNT_KEY_LOCK_WAITERS =
            "SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND NOT granted AND database ="
                    + " (SELECT oid FROM pg_database WHERE datname = current_database())";

    static final String COUNT_DELAYED_COMMITS =
            "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep' AND datname = current_database()";

    private DatabaseFaults() {}

    /** Waits for an ordering key's advisory lock and holds it until the transaction ends. */
    static void lockKey(ExecutorFixture shop, Connection connection, String key) {
        try (PreparedStatement lock =
                connection.prepareStatement("SELECT pg_advisory_xact_lock(tailrace.lock_key('commands', ?, ?))")) {
            lock.setString(1, shop.config.namespace().source(shop.stack.database()));
            lock.setString(2, key);
            lock.execute();
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
    }

    static long count(Connection connection, String sql) throws SQLException {
        try (PreparedStatement select = connection.prepareStatement(sql);
                ResultSet row = select.executeQuery()) {
            row.next();
            return row.getLong(1);
        }
    }

    /** Delays by two seconds the commit of any command update that matches the trigger condition. */
    static void delayCommits(Stack stack, String condition) throws SQLException {
        stack.execute(
                "CREATE FUNCTION slowly() RETURNS trigger LANGUAGE plpgsql AS"
                        + " $$ BEGIN PERFORM pg_sleep(2); RETURN NULL; END $$",
                "CREATE CONSTRAINT TRIGGER slowly AFTER UPDATE ON tailrace.internal_command DEFERRABLE INITIALLY"
                        + " DEFERRED FOR EACH ROW WHEN (" + condition + ") EXECUTE FUNCTION slowly()");
    }

    /** Returns the fixture's configuration with database connections routed through the proxy. */
    static TailraceConfig proxiedConfig(TcpProxy proxy, ExecutorFixture shop) {
        return ExecutorTestConfigs.of(
                shop.stack.namespace(),
                proxy.port(),
                shop.stack.database(),
                shop.stack.bootstrapServers(),
                shop.config.executor());
    }
}
