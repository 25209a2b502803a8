package io.tailrace.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.TableNames;
import io.tailrace.operations.command.Commands;
import io.tailrace.operations.upkeep.Rhythm;
import io.tailrace.operations.upkeep.Upkeep;
import io.tailrace.postgres.Purpose;
import io.tailrace.postgres.Sessions;
import io.tailrace.schema.Ownership;
import io.tailrace.schema.Schema;
import io.tailrace.schema.Scope;
import io.tailrace.testkit.ChildJvm;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the pipeline on a database with unusual session defaults, both directly and through PgBouncer in transaction
 * mode.
 */
@RealParts
class ServerSettingsTest {

    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final Path PGBOUNCER = Path.of("/usr/sbin/pgbouncer");

    private static final String HOSTILE = """
            array_nulls = off; backslash_quote = off; bytea_output = escape; check_function_bodies = off; client_encoding = LATIN1;
            client_min_messages = debug1; DateStyle = 'German, DMY'; default_transaction_deferrable = on;
            default_transaction_isolation = serializable; enable_indexscan = off; enable_tidscan = off; exit_on_error = on;
            extra_float_digits = -15; idle_in_transaction_session_timeout = 2000; idle_session_timeout = 5000;
            IntervalStyle = sql_standard; lock_timeout = 1; log_parameter_max_length_on_error = -1;
            plan_cache_mode = force_generic_plan; quote_all_identifiers = on; row_security = off;
            search_path = app, tailrace, pg_catalog; standard_conforming_strings = off; statement_timeout = 1000;
            synchronous_commit = off; TimeZone = 'Asia/Kathmandu'; transaction_timeout = 2000; transform_null_equals = on;
            work_mem = 64""";

    @Test
    void pipelineWorksWithUnusualDefaults(Stack stack) throws Exception {
        try (Pipeline pipeline = hostile(stack)) {
            migrate(pipeline.config());
            pipeline.start(Stage.EXECUTOR, Stage.ROUTER, Stage.ENGINE);
            mainJob(stack, pipeline);
        }
    }

    @Test
    @Tag("ci")
    void migrationAndEngineWorkWithReadOnlyDefault(Stack stack) throws Exception {
        try (Pipeline pipeline = hostile(stack)) {
            stack.execute("ALTER ROLE " + stack.namespace() + " SET default_transaction_read_only = on");
            migrate(pipeline.config());
            assertThat(pipeline.start(Stage.ENGINE).health(Stage.ENGINE).isReady())
                    .isTrue();
        }
    }

    @Test
    @Tag("ci")
    void everythingExceptEngineWorksThroughPooler(Stack stack, @TempDir Path directory) throws Exception {
        Assumptions.assumeTrue(Files.isExecutable(PGBOUNCER), "needs the package pgbouncer");
        int port = freePort();
        Process pooler = pgBouncer(stack, directory, port);
        try (Pipeline pipeline = hostile(stack)) {
            stack.execute("ALTER ROLE " + stack.namespace() + " RESET idle_session_timeout");
            TailraceConfig pooled = at(pipeline, port).config();
            await().atMost(PATIENCE).ignoreExceptions().untilAsserted(() -> assertNothingLeaked(pooled));
            migrate(pooled);
            assertThatThrownBy(() -> pipeline.start(Stage.ENGINE)).hasMessageContainingAll("pooler", "source.port");
            at(pipeline.stop(Stage.ENGINE), stack.postgres().port()).start(Stage.ROUTER, Stage.ENGINE);
            mainJob(stack, at(pipeline, port).start(Stage.EXECUTOR));
            try (ChildJvm check = pipeline.cli("db", "check")) {
                assertThat(check.awaitExit(PATIENCE)).as("%s", check.output()).isZero();
            }
            pipeline.stop(Stage.ENGINE);
            await().atMost(PATIENCE)
                    .until(() -> App.attach(stack)
                                    .number(
                                            "SELECT count(*) FROM pg_locks l JOIN pg_database d ON d.oid = l.database WHERE locktype = 'advisory' AND datname = current_database()")
                            == 0);
            for (int i = 0; i < 10; i++) {
                assertNothingLeaked(pooled);
            }
        } finally {
            pooler.destroyForcibly();
        }
    }

    private static void assertNothingLeaked(TailraceConfig pooled) throws SQLException {
        try (Connection other = DriverManager.getConnection(
                        pooled.source().jdbcUrl(), pooled.source().user(), "");
                ResultSet row = other.createStatement()
                        .executeQuery(
                                "SELECT string_agg(name, ' ') FROM pg_settings WHERE source = 'session'"
                                        + " AND name NOT IN ('application_name', 'client_encoding', 'DateStyle', 'TimeZone', 'transaction_isolation', 'transaction_read_only')")) {
            row.next();
            assertThat(row.getString(1)).isNull();
        }
    }

    private static void mainJob(Stack stack, Pipeline pipeline) throws Exception {
        App app = App.attach(stack);
        stack.execute(
                "INSERT INTO tailrace.outbox (event_name, ordering_key, payload_binary) VALUES ('a.b', 'k', 'Hello!'), ('a.b', 'k', 'Hello')");
        app.command("k", "{\"n\":0,\"fail\":1,\"sleepMs\":0}");
        for (int n = 1; n < 10; n++) {
            app.command("k", "{\"n\":%d,\"fail\":0,\"sleepMs\":0}".formatted(n));
        }
        await().atMost(PATIENCE)
                .ignoreExceptions()
                .untilAsserted(() -> assertThat(stack.reader().read(pipeline.destination("a")))
                        .extracting(record -> new String(record.value(), StandardCharsets.UTF_8))
                        .containsExactly("Hello!", "Hello"));
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(app.effectsOf("k")).hasSize(10).isSorted());
        assertThat(app.text("SELECT string_agg(DISTINCT seen, ' | ') FROM app.effect"))
                .isEqualTo("read committed/local/1-2/app, tailrace, pg_catalog");
        Commands commands = new Commands(pipeline.config().source());
        assertThat(commands.count(Optional.of("shop.*"))).containsValue(10L);

        stack.execute("UPDATE tailrace.internal_command SET completed_at = '2000-01-01', run_at = '2000-01-01'");
        Rhythm now = new Rhythm(Duration.ZERO, PATIENCE, PATIENCE, Duration.ZERO, Duration.ofMillis(200));
        SimpleMeterRegistry one = new SimpleMeterRegistry();
        SimpleMeterRegistry two = new SimpleMeterRegistry();
        try (Upkeep first = new Upkeep(pipeline.config(), now, one, Clock.systemUTC());
                Upkeep second = new Upkeep(pipeline.config(), now, two, Clock.systemUTC())) {
            first.start();
            second.start();
            await().atMost(PATIENCE).until(() -> app.number("SELECT count(*) FROM tailrace.internal_command") == 0);
            assertThat(List.of(one, two))
                    .extracting(meters ->
                            meters.get("tailrace.upkeep.on.duty").gauge().value())
                    .containsExactlyInAnyOrder(0.0, 1.0);
            await("the upkeep lock does not hold back vacuum")
                    .atMost(PATIENCE)
                    .until(() -> app.number("SELECT count(backend_xmin) FROM pg_stat_activity JOIN pg_locks USING (pid)"
                                    + " WHERE locktype = 'advisory' AND datname = current_database()")
                            == 0);
        }
    }

    private static Pipeline hostile(Stack stack) throws SQLException {
        App.on(stack);
        String role = stack.namespace();
        stack.execute(
                "CREATE ROLE " + role + " LOGIN SUPERUSER",
                "CREATE FUNCTION app.pg_is_in_recovery() RETURNS boolean RETURN true",
                "ALTER TABLE app.effect ADD seen text DEFAULT concat_ws('/', current_setting('transaction_isolation'),"
                        + " current_setting('synchronous_commit'), interval '14 months', replace(current_setting('search_path'), '\"', ''))");
        stack.execute(Stream.of(HOSTILE.split(";"))
                .map(setting -> "ALTER ROLE " + role + " SET " + setting)
                .toArray(String[]::new));
        return Pipeline.unmigrated(
                stack, settings -> settings.with("source.user", role).route("a.*"));
    }

    private static void migrate(TailraceConfig config) throws SQLException {
        try (Connection session = Sessions.of(config.source(), Purpose.SCHEMA).open()) {
            Schema.migrate(
                    session,
                    TableNames.DEFAULT,
                    Scope.ALL,
                    Ownership.of(config.namespace(), config.source().name()));
            assertThat(Schema.differences(session, TableNames.DEFAULT)).isEmpty();
        }
    }

    private static Pipeline at(Pipeline pipeline, int port) {
        return pipeline.change(settings -> settings.with("source.port", Integer.toString(port)));
    }

    private static int freePort() throws IOException {
        try (ServerSocket socket = new ServerSocket(0)) {
            return socket.getLocalPort();
        }
    }

    private static Process pgBouncer(Stack stack, Path directory, int port) throws IOException {
        Path file = Files.writeString(directory.resolve("pgbouncer.ini"), """
                [databases]
                * = host=127.0.0.1 port=%s user=%s
                [pgbouncer]
                listen_addr = 127.0.0.1
                listen_port = %s
                unix_socket_dir =
                auth_type = any
                pool_mode = transaction
                default_pool_size = 3
                server_round_robin = 1
                %s
                """.formatted(
                        stack.postgres().port(),
                        stack.namespace(),
                        port,
                        "root".equals(System.getProperty("user.name")) ? "user = nobody" : ""));
        return new ProcessBuilder(PGBOUNCER.toString(), "-q", file.toString())
                .inheritIO()
                .start();
    }
}
