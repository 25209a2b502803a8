package io.tailrace.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.Health;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Namespace;
import io.tailrace.contract.name.TableNames;
import io.tailrace.engine.recovery.RecoveryRequest;
import io.tailrace.localservers.EmbeddedPostgres;
import io.tailrace.postgres.format.Lsn;
import io.tailrace.schema.Ownership;
import io.tailrace.schema.Schema;
import io.tailrace.schema.Scope;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the refusals that need a dedicated PostgreSQL server: restores, promotions and invalidated slots. */
@RealParts
class ServerRefusalTest {

    static final String DATABASE = "shop";

    @TempDir
    Path directory;

    @Test
    @Tag("long")
    void refusesRestoredReplacedOrMisconfiguredServer(Stack stack) throws Exception {
        Path data = directory.resolve("data");
        Path backup = directory.resolve("backup");
        Path standby = directory.resolve("standby");
        String slot = new Namespace(stack.namespace()).slot(DATABASE);
        try (EmbeddedPostgres server = startServer(data, "logical")) {
            server.createDatabase(DATABASE);
            migrate(server.jdbcUrl(DATABASE), stack);
            capture(stack, server, 1, 1);
            server.stop();
            copy(data, backup);
            copy(data, standby);
            server.start();
            runWithoutTheSynchronousStandby(stack, server);
            // Writes more WAL than a server start does.
            capture(stack, server, 2_000, 2_001);
        }
        try (EmbeddedPostgres server = startServer(backup, "logical")) {
            RefusalTest.assertRefused(
                    stack,
                    config(stack, server),
                    "it was restored from a backup",
                    "New rows would be skipped as already published",
                    "Gap: from 0/");
            // Once the WAL grows past the position, only the stored refusal reveals the restore.
            execute(
                    server.jdbcUrl(),
                    "SELECT pg_switch_wal()",
                    "CREATE TABLE later ()",
                    "SELECT pg_switch_wal()",
                    "CHECKPOINT");
            RefusalTest.assertRefused(
                    stack, config(stack, server), "no recovery was run since", "it was restored from a backup");
        }
        Files.createFile(standby.resolve("standby.signal"));
        try (EmbeddedPostgres server = startServer(standby, "logical")) {
            execute(server.jdbcUrl(), "SELECT pg_promote()");
            RefusalTest.assertRefused(
                    stack,
                    config(stack, server),
                    "The database left timeline 1 at 0/",
                    "although this database has lost them");
        }
        stack.postgres().createDatabase(DATABASE);
        try {
            migrate(stack.postgres().jdbcUrl(DATABASE), stack);
            RefusalTest.assertRefused(
                    stack,
                    config(stack, stack.postgres()),
                    "This is another database cluster: its system id is",
                    "or connect to the cluster you meant");
        } finally {
            execute(stack.postgres().jdbcUrl(), EngineFixture.dropSlotSql(slot), "DROP DATABASE shop");
        }
        try (EmbeddedPostgres server = startServer(data, "logical")) {
            assertThat(new EngineOperations(config(stack, server)).refusals())
                    .as("refusals of the copies do not apply to the original server")
                    .isEmpty();
            invalidateSlot(server);
            RefusalTest.assertRefused(
                    stack,
                    config(stack, server),
                    "Slot " + slot + " is invalidated (wal_status lost",
                    "Gap: from 0/",
                    "raise max_slot_wal_keep_size",
                    "engine recover --from-table");
            // A server with a logical slot does not start with a lower wal_level.
            execute(server.jdbcUrl(), EngineFixture.dropSlotSql(slot));
        }
        try (EmbeddedPostgres server = startServer(data, "replica")) {
            RefusalTest.assertRefused(
                    stack, config(stack, server), "wal_level is replica. Set wal_level = logical in postgresql.conf");
        }
    }

    /** The promoted server has the row of the position's transaction, and not its commit. */
    @Test
    @Tag("long")
    void refusesPromotedServerThatLostPublishedCommit(Stack stack) throws Exception {
        Path data = directory.resolve("data");
        try (EmbeddedPostgres server = startServer(data, "logical")) {
            server.createDatabase(DATABASE);
            migrate(server.jdbcUrl(DATABASE), stack);
            capture(stack, server, 1, 1);
            try (Connection open = DriverManager.getConnection(server.jdbcUrl(DATABASE))) {
                open.setAutoCommit(false);
                long lsn = Lsn.parse(EngineFixture.query(open, "SELECT pg_current_wal_insert_lsn()"));
                long xid = Long.parseLong(EngineFixture.query(
                        open, "INSERT INTO tailrace.outbox (event_name) VALUES ('a.b') RETURNING xmin"));
                GapTest.rewritePosition(config(stack, server), last -> last.atRow(last.commitLsn(), xid, lsn, 0));
            }
        }
        Files.createFile(data.resolve("standby.signal"));
        try (EmbeddedPostgres server = startServer(data, "logical")) {
            execute(server.jdbcUrl(), "SELECT pg_promote()");
            TailraceConfig config = config(stack, server);
            RefusalTest.assertRefused(stack, config, "has not committed transaction", "recover --from-table");
            assertThat(GapTest.recover(config, RecoveryRequest.RecoveryMode.FROM_TABLE)
                            .publishedEvents())
                    .isZero();
            assertThat(new EngineOperations(config).refusals()).isEmpty();
        }
    }

    /** The engine's commits must not wait for an unavailable synchronous standby, which would leave blocked backends. */
    private static void runWithoutTheSynchronousStandby(Stack stack, EmbeddedPostgres server) throws SQLException {
        execute(server.jdbcUrl(), "ALTER SYSTEM SET synchronous_standby_names = 'away'", "SELECT pg_reload_conf()");
        try (EngineFixture fixture = new EngineFixture(stack, config(stack, server)).started();
                Connection connection = DriverManager.getConnection(server.jdbcUrl())) {
            fixture.awaitState(Health.State.READY);
            assertThat(EngineFixture.query(
                            connection, "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep'"))
                    .isEqualTo("0");
        } finally {
            execute(server.jdbcUrl(), "ALTER SYSTEM RESET synchronous_standby_names", "SELECT pg_reload_conf()");
        }
    }

    /** Exceeds {@code max_slot_wal_keep_size} with few writes, by switching WAL segments. */
    private static void invalidateSlot(EmbeddedPostgres server) throws SQLException {
        execute(server.jdbcUrl(), "ALTER SYSTEM SET max_slot_wal_keep_size = '16MB'", "SELECT pg_reload_conf()");
        for (int segment = 0; segment < 4; segment++) {
            execute(
                    server.jdbcUrl(DATABASE),
                    "INSERT INTO tailrace.outbox (event_name) VALUES ('in.the-gap')",
                    "SELECT pg_switch_wal()",
                    "CHECKPOINT");
        }
    }

    static EmbeddedPostgres startServer(Path data, String walLevel) {
        return EmbeddedPostgres.builder()
                .dataDirectory(data)
                .setting("wal_level", walLevel)
                .setting("max_wal_senders", "5")
                .start();
    }

    static TailraceConfig config(Stack stack, EmbeddedPostgres server) {
        return EngineFixture.config(stack.namespace(), DATABASE, server.port(), stack.bootstrapServers());
    }

    static void migrate(String url, Stack stack) throws SQLException {
        try (Connection connection = DriverManager.getConnection(url)) {
            Schema.migrate(
                    connection,
                    TableNames.DEFAULT,
                    Scope.ALL,
                    Ownership.of(new Namespace(stack.namespace()), DATABASE));
        }
    }

    static void capture(Stack stack, EmbeddedPostgres server, int rows, int total) throws SQLException {
        try (EngineFixture fixture = new EngineFixture(stack, config(stack, server)).started()) {
            execute(
                    server.jdbcUrl(DATABASE),
                    "INSERT INTO tailrace.outbox (event_name) SELECT 'a.b' FROM generate_series(1, " + rows + ")");
            stack.reader().awaitCount(total, EngineFixture.TIMEOUT, fixture.topics.rawEvents());
        }
    }

    static void execute(String url, String... statements) throws SQLException {
        try (Connection connection = DriverManager.getConnection(url);
                Statement statement = connection.createStatement()) {
            for (String sql : statements) {
                statement.execute(sql);
            }
        }
    }

    static void copy(Path from, Path to) throws IOException {
        List<Path> paths;
        try (Stream<Path> tree = Files.walk(from)) {
            paths = tree.toList();
        }
        for (Path path : paths) {
            Files.copy(path, to.resolve(from.relativize(path).toString()), StandardCopyOption.COPY_ATTRIBUTES);
        }
    }
}
