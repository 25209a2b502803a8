package io.tailrace.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.Health;
import io.tailrace.contract.name.Namespace;
import io.tailrace.contract.name.TableNames;
import io.tailrace.localservers.EmbeddedPostgres;
import io.tailrace.schema.Ownership;
import io.tailrace.schema.Schema;
import io.tailrace.schema.Scope;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TcpProxy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that no row is lost or duplicated when the primary crashes and a standby with a synchronized slot is promoted. */
@RealParts
@Tag("long")
class FailoverTest {

    private static final String DATABASE = "app";

    @Test
    void resumesFromPromotedStandby(Stack stack, @TempDir Path directory) throws Exception {
        EmbeddedPostgres primary = EmbeddedPostgres.builder()
                .dataDirectory(directory.resolve("primary"))
                .start();
        try (primary;
                TcpProxy proxy = TcpProxy.to("127.0.0.1", primary.port())) {
            try (Connection connection = DriverManager.getConnection(primary.jdbcUrl())) {
                Assumptions.assumeTrue(
                        Integer.parseInt(EngineFixture.query(connection, "SHOW server_version_num")) >= 170_000,
                        "slot synchronization requires PostgreSQL 17");
                // Names the standby's physical slot, not the engine's slot, so rows reach Kafka only after the standby
                // has them.
                execute(
                        connection,
                        "SELECT pg_create_physical_replication_slot('standby_one', true)",
                        "ALTER SYSTEM SET synchronized_standby_slots = 'standby_one'");
            }
            primary.createDatabase(DATABASE);
            try (EmbeddedPostgres standby = startStandby(primary, directory.resolve("standby"));
                    EngineFixture fixture = new EngineFixture(
                            stack,
                            EngineFixture.config(
                                    stack.namespace(), DATABASE, proxy.port(), stack.bootstrapServers()))) {
                migrate(primary, stack);
                fixture.started().awaitState(Health.State.READY);
                AtomicBoolean stopWriting = new AtomicBoolean();
                CompletableFuture<Void> writer =
                        CompletableFuture.runAsync(() -> writeUntil(stopWriting, primary.jdbcUrl(DATABASE)));
                awaitSlotSynced(standby);
                stack.reader().awaitCount(100, EngineFixture.TIMEOUT, fixture.topics.rawEvents());

                // Crash during the writes. Rows that did not reach the standby are lost, and were not published either.
                primary.stopImmediate();
                stopWriting.set(true);
                writer.join();
                fixture.awaitState(Health.State.WAITING);
                try (Connection connection = DriverManager.getConnection(standby.jdbcUrl())) {
                    assertThat(EngineFixture.query(connection, "SELECT pg_promote(true, 60)"))
                            .isEqualTo("t");
                    execute(connection, "ALTER SYSTEM RESET synchronized_standby_slots", "SELECT pg_reload_conf()");
                }
                proxy.retarget(standby.port());
                proxy.cutAll();
                try (Connection connection = DriverManager.getConnection(standby.jdbcUrl(DATABASE))) {
                    execute(connection, "INSERT INTO tailrace.outbox (event_name) VALUES ('after.promotion')");
                    List<String> committed = ids(connection);
                    List<String> read = stack
                            .reader()
                            .await(
                                    "every row",
                                    records -> records.size() >= committed.size(),
                                    EngineFixture.TIMEOUT,
                                    fixture.topics.rawEvents())
                            .stream()
                            .map(record -> EngineFixture.header(record, "ce_id"))
                            .toList();
                    assertThat(read).containsExactlyInAnyOrderElementsOf(committed);
                    fixture.awaitState(Health.State.READY);
                    assertThat(EngineFixture.query(
                                    connection, "SELECT substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8)"))
                            .as("timeline")
                            .isEqualTo("00000002");
                }
            }
        }
    }

    private static void migrate(EmbeddedPostgres primary, Stack stack) throws SQLException {
        try (Connection connection = DriverManager.getConnection(primary.jdbcUrl(DATABASE))) {
            Schema.migrate(
                    connection,
                    TableNames.DEFAULT,
                    Scope.ALL,
                    Ownership.of(new Namespace(stack.namespace()), DATABASE));
            assertThat(EngineFixture.query(
                            connection, "SELECT failover FROM pg_replication_slots WHERE slot_type = 'logical'"))
                    .as("the migration creates a failover slot")
                    .isEqualTo("t");
        }
    }

    /** Starts a streaming standby from a cold copy of the primary. */
    private static EmbeddedPostgres startStandby(EmbeddedPostgres primary, Path data) throws IOException {
        primary.stop();
        copy(primary.dataDirectory(), data);
        Files.createFile(data.resolve("standby.signal"));
        Files.writeString(
                data.resolve("postgresql.auto.conf"), """
                primary_conninfo = 'host=127.0.0.1 port=%d user=postgres dbname=postgres'
                primary_slot_name = 'standby_one'
                hot_standby_feedback = on
                sync_replication_slots = on
                """.formatted(primary.port()), StandardOpenOption.APPEND);
        primary.start();
        return EmbeddedPostgres.builder().dataDirectory(data).start();
    }

    private static void copy(Path from, Path to) throws IOException {
        List<Path> paths;
        try (Stream<Path> walked = Files.walk(from)) {
            paths = walked.toList();
        }
        for (Path path : paths) {
            Files.copy(path, to.resolve(from.relativize(path).toString()));
        }
        Files.setPosixFilePermissions(to, PosixFilePermissions.fromString("rwx------"));
    }

    private static void awaitSlotSynced(EmbeddedPostgres standby) throws SQLException {
        try (Connection connection = DriverManager.getConnection(standby.jdbcUrl())) {
            await().alias("the slot is synchronized to the standby")
                    .atMost(EngineFixture.TIMEOUT.multipliedBy(2))
                    .until(() -> EngineFixture.query(
                                    connection,
                                    "SELECT coalesce(bool_and(synced AND NOT temporary), false)"
                                            + " FROM pg_replication_slots WHERE slot_type = 'logical'")
                            .equals("t"));
        }
    }

    private static void writeUntil(AtomicBoolean stopWriting, String url) {
        try (Connection connection = DriverManager.getConnection(url)) {
            while (!stopWriting.get()) {
                execute(connection, "INSERT INTO tailrace.outbox (event_name) VALUES ('a.b'), ('c.d')");
                // Throttled, because the standby may be slow and every row must be verified.
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(5));
            }
        } catch (SQLException expected) {
            // Expected when the primary crashes.
        }
    }

    private static List<String> ids(Connection connection) throws SQLException {
        List<String> ids = new ArrayList<>();
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery("SELECT id::text FROM tailrace.outbox")) {
            while (row.next()) {
                ids.add(row.getString(1));
            }
        }
        return ids;
    }

    private static void execute(Connection connection, String... statements) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            for (String sql : statements) {
                statement.execute(sql);
            }
        }
    }
}
