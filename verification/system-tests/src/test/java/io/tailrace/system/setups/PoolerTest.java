package io.tailrace.system.setups;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.executor.FastPath;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.localservers.LocalPorts;
import io.tailrace.postgres.Sql;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.ds.PGSimpleDataSource;

/** Tests that Tailrace works through PgBouncer without changing the sessions that other clients share. */
@RealParts
@SuppressWarnings("NullAway.Init") // set in @BeforeEach
class PoolerTest {

    private static final String MIGRATE = "db migrate --only tables";

    private final PGSimpleDataSource pooled = new PGSimpleDataSource();

    private Stack stack;
    private ExternalPrograms programs;
    private TestPipeline pipeline;

    @BeforeEach
    void migrate(Stack given, @TempDir Path directory) {
        stack = given;
        programs = new ExternalPrograms(directory);
        pipeline = TestPipeline.migrated(stack, settings -> settings.subscription("billing", "sales.*"));
    }

    @AfterEach
    void stop() {
        programs.close();
        pipeline.close();
    }

    @ParameterizedTest
    @Tag("long")
    @ValueSource(strings = {"session", "transaction"})
    void migrationIndexesALargeTable(String mode) throws Exception {
        setDefault("statement_timeout = '10min'");
        setDefault("lock_timeout = '2s'");
        // One row fills a page.
        stack.execute("""
                DROP INDEX tailrace.tailrace_command_dedup_key;
                DELETE FROM tailrace.schema_version WHERE description = 'command_indexes';
                ALTER TABLE tailrace.internal_command SET (fillfactor = 10);
                SET statement_timeout = 0;
                INSERT INTO tailrace.internal_command (command_name, status, last_error)
                    SELECT 'a', 'COMPLETED', repeat('x', 800) FROM generate_series(1, 33000)""");
        startPooler(mode);

        try (Connection open = stack.connect();
                Connection other = stack.connect()) {
            Sql.run(open, "BEGIN; LOCK tailrace.internal_command IN ROW EXCLUSIVE MODE");
            assertThat(pipeline.runFailing(MIGRATE))
                    .contains("lock timeout", "direct connection")
                    .doesNotContain("tenant_key");

            Sql.run(other, "SET lock_timeout = 0");
            FutureTask<Boolean> build = new FutureTask<>(() -> {
                Sql.run(other, "CREATE INDEX CONCURRENTLY other ON tailrace.internal_command (id) WHERE false");
                return true;
            });
            Thread.startVirtualThread(build);
            await().atMost(ExternalPrograms.TIMEOUT)
                    .until(() -> TestApplication.attach(stack)
                                    .queryLong("SELECT count(*) FROM pg_class WHERE relname = 'other'")
                            == 1);
            assertThat(pipeline.runFailing(MIGRATE)).contains("another migration is building");
            Sql.run(open, "COMMIT");
            build.get();
            Sql.run(other, "DROP INDEX tailrace.other");
        }

        assertThat(pipeline.run(MIGRATE))
                .contains("built index tailrace_command_dedup_key", "applied V025 command_indexes")
                .doesNotContain("tenant_key");
        for (int session = 0; session < 5; session++) {
            try (Connection client = pooled.getConnection()) {
                assertThat(settings(client, "statement_timeout", "lock_timeout"))
                        .isEqualTo("10min, 2s");
            }
        }
    }

    @Test
    void fastPathChoosesTheIsolationOfItsTransactionAlone() throws Exception {
        UUID id = TestApplication.create(stack).insertEvent("sales.placed", null, 1);
        setDefault("default_transaction_isolation = serializable");
        startPooler("transaction");
        List<String> seen = new ArrayList<>();
        Handlers handlers = Handlers.builder()
                .add(EventHandler.of("billing", "sales.*", Object.class, (_, event) -> {
                    seen.add(settings(event.connection(), "transaction_isolation", "default_transaction_isolation"));
                    return Result.success();
                }))
                .build();

        try (FastPath fast = new FastPath(
                        pipeline.config(), "billing", handlers, new SimpleMeterRegistry(), Clock.systemUTC());
                Connection inTransaction = pooled.getConnection()) {
            inTransaction.setAutoCommit(false);
            Sql.run(inTransaction, "SET TRANSACTION ISOLATION LEVEL READ COMMITTED; SELECT 1");
            PGSimpleDataSource lending = new PGSimpleDataSource() {
                private static final long serialVersionUID = 1L;

                @Override
                public Connection getConnection() {
                    return inTransaction;
                }
            };
            assertThat(fast.dispatch(lending, List.of(id)).getFirst().error())
                    .as("on a connection that is in its caller's transaction")
                    .hasValueSatisfying(error -> assertThat(error).startsWith("SQLSTATE 25001"));

            fast.dispatch(pooled, List.of(id));
        }

        assertThat(seen).containsExactly("read committed, serializable");
    }

    private void setDefault(String setting) throws SQLException {
        stack.execute("ALTER DATABASE \"%s\" SET %s".formatted(stack.database(), setting));
    }

    private void startPooler(String mode) throws IOException {
        String password = stack.postgres().password();
        try {
            int port = LocalPorts.findFree();
            PgBouncer.start(programs, port, stack.postgres().port(), mode, List.of("postgres"), password);
            pipeline.configure(settings ->
                    settings.with("source.port", Integer.toString(port)).with("source.password", password));
            pooled.setUrl("jdbc:postgresql://127.0.0.1:%d/%s?user=postgres&prepareThreshold=0"
                    .formatted(port, stack.database()));
            pooled.setPassword(password);
        } catch (ExternalPrograms.MissingProgramException e) {
            Assumptions.abort(String.valueOf(e.getMessage()));
        }
    }

    private static String settings(Connection connection, String first, String second) throws SQLException {
        return Sql.one(
                connection,
                "SELECT current_setting(?) || ', ' || current_setting(?)",
                row -> row.getString(1),
                first,
                second);
    }
}
