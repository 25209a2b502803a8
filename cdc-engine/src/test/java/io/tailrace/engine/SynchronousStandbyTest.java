package io.tailrace.engine;

import static io.tailrace.engine.ServerRefusalTest.DATABASE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.Health;
import io.tailrace.localservers.EmbeddedPostgres;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that the server never takes the engine for a synchronous standby, and that capture goes on meanwhile. */
@RealParts
@Tag("long")
class SynchronousStandbyTest {

    private static final String INSERT = "INSERT INTO tailrace.outbox (event_name) VALUES ('a.b')";

    @Test
    void engineDoesNotAcknowledgeCommitsForAWildcard(Stack stack, @TempDir Path directory) throws Exception {
        try (EmbeddedPostgres server = ServerRefusalTest.startServer(directory.resolve("data"), "logical")) {
            server.createDatabase(DATABASE);
            ServerRefusalTest.migrate(server.jdbcUrl(DATABASE), stack);
            SqlRunner sql = new SqlRunner(server.jdbcUrl(DATABASE));
            try (EngineFixture fixture = new EngineFixture(stack, ServerRefusalTest.config(stack, server)).started()) {
                fixture.awaitState(Health.State.READY);
                assertThat(
                                sql.texts(
                                        "SELECT application_name FROM pg_stat_activity"
                                                + " WHERE datname = current_database() AND application_name NOT LIKE 'PostgreSQL JDBC%'"))
                        .allMatch(name -> name.startsWith("tailrace"));

                int first = (int) sql.number("SELECT pid FROM pg_stat_replication WHERE state = 'streaming'");
                sql.execute("ALTER SYSTEM SET synchronous_standby_names = '*'", "SELECT pg_reload_conf()");
                awaitRow(sql, "FROM pg_stat_replication WHERE state = 'streaming' AND pid <> " + first);

                FutureTask<Integer> commit = new FutureTask<>(() -> insert(sql));
                new Thread(commit).start();
                stack.reader().awaitCount(1, EngineFixture.TIMEOUT, fixture.topics.rawEvents());
                String end = sql.texts("SELECT pg_current_wal_flush_lsn()").get(0);
                awaitRow(sql, "FROM pg_replication_slots WHERE confirmed_flush_lsn >= '" + end + "'");
                assertThat(sql.number("SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep'"))
                        .as("the commit still waits for a standby, although the slot has passed it")
                        .isOne();

                sql.execute("ALTER SYSTEM RESET synchronous_standby_names", "SELECT pg_reload_conf()");
                assertThat(commit.get()).isOne();
                awaitRow(sql, "FROM pg_stat_replication WHERE flush_lsn IS NOT NULL");
                assertThat(stack.reader().read(fixture.topics.rawEvents())).hasSize(1);
                assertThat(fixture.registry
                                .get(EngineMetrics.PREFIX + "restarts")
                                .counter()
                                .count())
                        .isZero();
            }
        }
    }

    private static int insert(SqlRunner sql) throws SQLException {
        try (Connection connection = sql.connect()) {
            return SqlRunner.execute(connection, INSERT);
        }
    }

    private static void awaitRow(SqlRunner sql, String from) {
        await().atMost(EngineFixture.TIMEOUT.multipliedBy(3)).until(() -> sql.number("SELECT count(*) " + from) > 0);
    }
}
