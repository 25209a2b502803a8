package io.tailrace.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.Health;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that the slot releases retained WAL, regardless of which tables are written. The server advances {@code
 * restart_lsn} once the engine confirms a running-transactions record. It writes one every 15 s and at each checkpoint,
 * so the tests force checkpoints.
 */
@RealParts
@Tag("long")
class WalRetentionTest {

    private static final long MIB = 1L << 20;

    /** Allows for heartbeats between two running-transactions records, and for the writes of other tests. */
    private static final long MAX_IDLE_BYTES = 2 * MIB;

    /** A million rows behave the same but take minutes. */
    private static final int PURGED_ROWS = Integer.getInteger("tailrace.cleaned", 50_000);

    @Test
    void releasesWalWithIdleOutboxAndAfterRestart(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        String other = stack.anotherDatabase("other");
        try (EngineFixture fixture = new EngineFixture(stack).started()) {
            fixture.awaitState(Health.State.READY);
            stack.execute("CREATE TABLE other (filler text)");
            try (Connection connection =
                    DriverManager.getConnection(stack.postgres().jdbcUrl(other))) {
                execute(connection, "CREATE TABLE elsewhere (filler text)");
                insertFiller(connection, "elsewhere", 20_000);
            }
            try (Connection connection = stack.connect()) {
                insertFiller(connection, "other", 10_000);
                connection.setAutoCommit(false);
                execute(
                        connection,
                        "INSERT INTO tailrace.outbox (event_name, payload)"
                                + " SELECT 'rolled.back', to_json(repeat('x', 1000)) FROM generate_series(1, 10000)");
                connection.rollback();
            }
            awaitRelease(stack, fixture);
            assertThat(fixture.registry
                            .get(EngineMetrics.PREFIX + "rows")
                            .counter()
                            .count())
                    .as("published rows")
                    .isZero();
        }
        try (Connection connection =
                DriverManager.getConnection(stack.postgres().jdbcUrl(other))) {
            insertFiller(connection, "elsewhere", 20_000);
        }
        assertThat(retainedBytes(stack)).as("WAL retained while no engine runs").isGreaterThan(10 * MIB);
        try (EngineFixture fixture = new EngineFixture(stack).started()) {
            awaitRelease(stack, fixture);
        }
    }

    @Test
    void largePurgeNeitherRetainsWalNorBlocksWriters(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        insertRowsToPurge(stack);
        Latencies withoutEngine = measureInsertsDuringPurge(stack);
        // The inserts of the purged rows are still in the WAL, so the engine publishes them.
        try (EngineFixture fixture = new EngineFixture(stack).started()) {
            awaitRows(fixture, PURGED_ROWS + withoutEngine.count());
            insertRowsToPurge(stack);
            awaitRows(fixture, 2L * PURGED_ROWS + withoutEngine.count());
            Latencies withEngine = measureInsertsDuringPurge(stack);
            System.out.printf(
                    "Insert and commit latency in microseconds during a purge of %d rows: without the engine %s, with it %s%n",
                    PURGED_ROWS, withoutEngine, withEngine);
            awaitRelease(stack, fixture);
            awaitRows(fixture, 2L * PURGED_ROWS + withoutEngine.count() + withEngine.count());
            assertThat(fixture.engine.health().state()).isEqualTo(Health.State.READY);
        }
    }

    private static void insertRowsToPurge(Stack stack) throws SQLException {
        stack.execute(
                "INSERT INTO tailrace.outbox (event_name, payload) SELECT 'to.clean', '{}' FROM generate_series(1, "
                        + PURGED_ROWS + ")");
    }

    private static void awaitRows(EngineFixture fixture, long rows) {
        await().atMost(Duration.ofSeconds(60 + PURGED_ROWS / 1000))
                .until(() -> fixture.registry
                                .get(EngineMetrics.PREFIX + "rows")
                                .counter()
                                .count()
                        == rows);
    }

    /** Measures single-row inserts while a purge deletes a few thousand rows at a time, with short pauses. */
    private static Latencies measureInsertsDuringPurge(Stack stack) throws SQLException {
        CompletableFuture<Void> purge = CompletableFuture.runAsync(() -> {
            try {
                stack.execute("""
                        DO $$
                        DECLARE
                          pages bigint := pg_relation_size('tailrace.outbox') / current_setting('block_size')::bigint;
                        BEGIN
                          FOR page IN 0..pages BY 20 LOOP
                            DELETE FROM tailrace.outbox WHERE event_name = 'to.clean'
                              AND ctid >= format('(%s,0)', page)::tid AND ctid < format('(%s,0)', page + 20)::tid;
                            COMMIT;
                            PERFORM pg_sleep(0.01);
                          END LOOP;
                        END $$""");
            } catch (SQLException e) {
                throw new IllegalStateException(e);
            }
        });
        List<Long> durations = new ArrayList<>();
        try (Connection connection = stack.connect();
                PreparedStatement insert = connection.prepareStatement(
                        "INSERT INTO tailrace.outbox (event_name, payload) VALUES ('beside.it', '{}')")) {
            do {
                long startNanos = System.nanoTime();
                insert.executeUpdate();
                durations.add(System.nanoTime() - startNanos);
            } while (!purge.isDone());
        }
        purge.join();
        return Latencies.of(durations);
    }

    private record Latencies(int count, long p50, long p99) {

        static Latencies of(List<Long> nanos) {
            List<Long> sorted = nanos.stream().sorted().toList();
            return new Latencies(
                    sorted.size(), sorted.get(sorted.size() / 2) / 1000, sorted.get(sorted.size() * 99 / 100) / 1000);
        }
    }

    private static void awaitRelease(Stack stack, EngineFixture fixture) throws SQLException {
        String end = EngineFixture.query(stack, "SELECT pg_current_wal_lsn()::text");
        await().alias("everything is confirmed")
                .atMost(EngineFixture.TIMEOUT)
                .until(() -> EngineFixture.query(
                                stack,
                                "SELECT confirmed_flush_lsn >= '%s' FROM pg_replication_slots WHERE database = '%s'"
                                        .formatted(end, stack.database()))
                        .equals("t"));
        await().alias("the WAL is released")
                .pollInterval(Duration.ofMillis(500))
                .atMost(EngineFixture.TIMEOUT)
                .until(() -> {
                    stack.execute("CHECKPOINT");
                    return retainedBytes(stack) < MAX_IDLE_BYTES;
                });
        // The gauges follow at the next poll.
        await().atMost(EngineFixture.TIMEOUT)
                .until(() -> fixture.gauge("slot.retained") < MAX_IDLE_BYTES
                        && fixture.gauge("slot.unconfirmed") < MAX_IDLE_BYTES
                        && fixture.gauge("position.lag") < MAX_IDLE_BYTES);
    }

    private static long retainedBytes(Stack stack) throws SQLException {
        return Long.parseLong(EngineFixture.query(
                stack,
                "SELECT pg_wal_lsn_diff(pg_current_wal_lsn(), restart_lsn)::bigint FROM pg_replication_slots WHERE database = '"
                        + stack.database() + "'"));
    }

    private static void insertFiller(Connection connection, String table, int rows) throws SQLException {
        execute(connection, "INSERT INTO " + table + " SELECT repeat('x', 1000) FROM generate_series(1, " + rows + ")");
    }

    private static void execute(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }
}
