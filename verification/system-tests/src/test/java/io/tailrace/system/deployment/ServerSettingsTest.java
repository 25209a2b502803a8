package io.tailrace.system.deployment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.TableNames;
import io.tailrace.localservers.LocalPorts;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.operations.upkeep.Rhythm;
import io.tailrace.operations.upkeep.Upkeep;
import io.tailrace.operations.work.CommandAdmin;
import io.tailrace.postgres.SessionPurpose;
import io.tailrace.postgres.Sessions;
import io.tailrace.postgres.Sql;
import io.tailrace.schema.Ownership;
import io.tailrace.schema.Schema;
import io.tailrace.schema.Scope;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.io.IOException;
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
import java.util.Map;
import java.util.Optional;
import java.util.SimpleTimeZone;
import java.util.TimeZone;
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

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Path PGBOUNCER = Path.of("/usr/sbin/pgbouncer");

    private static final String UNUSUAL_DEFAULTS = """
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
    @Tag("long")
    void pipelineWorksWithUnusualDefaults(Stack stack) throws Exception {
        try (TestPipeline pipeline = pipelineWithUnusualDefaults(stack)) {
            migrate(pipeline.config());
            pipeline.start(PipelineStage.EXECUTOR, PipelineStage.ROUTER, PipelineStage.ENGINE);
            runWorkload(stack, pipeline);
        }
    }

    @Test
    @Tag("long")
    void migrationAndEngineWorkWithReadOnlyDefault(Stack stack) throws Exception {
        try (TestPipeline pipeline = pipelineWithUnusualDefaults(stack)) {
            stack.execute("ALTER ROLE " + stack.namespace() + " SET default_transaction_read_only = on");
            migrate(pipeline.config());
            assertThat(pipeline.start(PipelineStage.ENGINE)
                            .health(PipelineStage.ENGINE)
                            .isReady())
                    .isTrue();
        }
    }

    @Test
    @Tag("long")
    void everythingExceptEngineWorksThroughPooler(Stack stack, @TempDir Path directory) throws Exception {
        Assumptions.assumeTrue(Files.isExecutable(PGBOUNCER), "needs the package pgbouncer");
        int port = LocalPorts.findFree();
        Process pooler = startPgBouncer(stack, directory, port);
        try (TestPipeline pipeline = pipelineWithUnusualDefaults(stack)) {
            stack.execute("ALTER ROLE " + stack.namespace() + " RESET idle_session_timeout");
            TailraceConfig pooled = withPort(pipeline, port).config();
            await().atMost(TIMEOUT).ignoreExceptions().untilAsserted(() -> assertNoSessionSettingsLeaked(pooled));
            migrate(pooled);
            assertThatThrownBy(() -> pipeline.start(PipelineStage.ENGINE))
                    .hasMessageContainingAll("pooler", "source.port");
            withPort(pipeline.stop(PipelineStage.ENGINE), stack.postgres().port())
                    .start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            runWorkload(stack, withPort(pipeline, port).start(PipelineStage.EXECUTOR));
            pipeline.run("db check");
            pipeline.stop(PipelineStage.ENGINE);
            await().atMost(TIMEOUT)
                    .until(() -> TestApplication.attach(stack)
                                    .queryLong(
                                            "SELECT count(*) FROM pg_locks l JOIN pg_database d ON d.oid = l.database WHERE locktype = 'advisory' AND datname = current_database()")
                            == 0);
            for (int i = 0; i < 10; i++) {
                assertNoSessionSettingsLeaked(pooled);
            }
        } finally {
            pooler.destroyForcibly();
        }
    }

    @Test
    @Tag("long")
    void limitsWorkThroughPooler(Stack stack, @TempDir Path directory) throws Exception {
        Assumptions.assumeTrue(Files.isExecutable(PGBOUNCER), "needs the package pgbouncer");
        int port = LocalPorts.findFree();
        Process pooler = startPgBouncer(stack, directory, port);
        try (TestPipeline pipeline = pipelineWithUnusualDefaults(stack)) {
            stack.execute("ALTER ROLE " + stack.namespace() + " RESET idle_session_timeout");
            migrate(pipeline.config());
            pipeline.start(PipelineStage.ROUTER, PipelineStage.ENGINE)
                    .configure(settings -> settings.section(
                            "limits.all", Map.of("commands", List.of("*"), "max-running", 1, "rate", "5/s")));

            runWorkload(stack, withPort(pipeline, port).start(PipelineStage.EXECUTOR));
            assertNoSessionSettingsLeaked(pipeline.config());
        } finally {
            pooler.destroyForcibly();
        }
    }

    @Test
    @Tag("long")
    @SuppressWarnings("ThreeLetterTimeZoneID")
    void connectsThroughPoolerWithZoneThatTheServerDoesNotKnow(Stack stack, @TempDir Path directory) throws Exception {
        Assumptions.assumeTrue(Files.isExecutable(PGBOUNCER), "needs the package pgbouncer");
        int port = LocalPorts.findFree();
        Process pooler = startPgBouncer(stack, directory, port);
        try (TestPipeline pipeline = pipelineWithUnusualDefaults(stack)) {
            TailraceConfig pooled = withPort(pipeline, port).config();
            await().atMost(TIMEOUT).ignoreExceptions().untilAsserted(() -> assertNoSessionSettingsLeaked(pooled));

            assertThat(sessionTime(pooled, TimeZone.getTimeZone("IST"))).isEqualTo("05:30");
            assertThat(sessionTime(pooled, new SimpleTimeZone(-77 * 60_000, "Nowhere/Known")))
                    .isEqualTo("22:43");
        } finally {
            pooler.destroyForcibly();
        }
    }

    private static String sessionTime(TailraceConfig config, TimeZone zone) throws SQLException {
        TimeZone before = TimeZone.getDefault();
        TimeZone.setDefault(zone);
        try (Connection session =
                Sessions.of(config.source(), SessionPurpose.WORKER).open()) {
            return Sql.one(session, "SELECT to_char(timestamptz '2020-07-01Z', 'HH24:MI')", row -> row.getString(1));
        } finally {
            TimeZone.setDefault(before);
        }
    }

    private static void assertNoSessionSettingsLeaked(TailraceConfig pooled) throws SQLException {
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

    private static void runWorkload(Stack stack, TestPipeline pipeline) throws Exception {
        TestApplication app = TestApplication.attach(stack);
        stack.execute(
                "INSERT INTO tailrace.outbox (event_name, ordering_key, payload_binary) VALUES ('a.b', 'k', 'Hello!'), ('a.b', 'k', 'Hello')");
        app.insertCommand("k", "{\"n\":0,\"fail\":1,\"sleepMs\":0}");
        for (int n = 1; n < 10; n++) {
            app.insertCommand("k", "{\"n\":%d,\"fail\":0,\"sleepMs\":0}".formatted(n));
        }
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(app.effectsOf("k")).hasSize(10).isSorted());
        await().atMost(TIMEOUT)
                .ignoreExceptions()
                .untilAsserted(() -> assertThat(stack.reader().read(pipeline.destination("a")))
                        .extracting(record -> new String(record.value(), StandardCharsets.UTF_8))
                        .containsExactly("Hello!", "Hello"));
        assertThat(app.queryString("SELECT string_agg(DISTINCT seen, ' | ') FROM app.effect"))
                .isEqualTo("read committed/local/1-2/app, tailrace, pg_catalog");
        CommandAdmin commands = new CommandAdmin(pipeline.config().source());
        assertThat(commands.count(Optional.of("shop.*")).byState()).containsValue(10L);

        stack.execute("UPDATE tailrace.internal_command SET completed_at = '2000-01-01', run_at = '2000-01-01'");
        Rhythm schedule = new Rhythm(Duration.ZERO, TIMEOUT, TIMEOUT, Duration.ZERO, Duration.ofMillis(200));
        SimpleMeterRegistry firstMeters = new SimpleMeterRegistry();
        SimpleMeterRegistry secondMeters = new SimpleMeterRegistry();
        try (Upkeep first = new Upkeep(pipeline.config(), schedule, firstMeters, Clock.systemUTC());
                Upkeep second = new Upkeep(pipeline.config(), schedule, secondMeters, Clock.systemUTC())) {
            first.start();
            second.start();
            await().atMost(TIMEOUT).until(() -> app.queryLong("SELECT count(*) FROM tailrace.internal_command") == 0);
            assertThat(List.of(firstMeters, secondMeters))
                    .extracting(meters ->
                            meters.get("tailrace.upkeep.active").gauge().value())
                    .containsExactlyInAnyOrder(0.0, 1.0);
            await("the upkeep lock does not hold back vacuum")
                    .atMost(TIMEOUT)
                    .until(() ->
                            app.queryLong("SELECT count(backend_xmin) FROM pg_stat_activity JOIN pg_locks USING (pid)"
                                            + " WHERE locktype = 'advisory' AND datname = current_database()")
                                    == 0);
        }
    }

    private static TestPipeline pipelineWithUnusualDefaults(Stack stack) throws SQLException {
        TestApplication.create(new SqlRunner(stack.jdbcUrl()));
        String role = stack.namespace();
        stack.execute(
                "CREATE ROLE " + role + " LOGIN SUPERUSER",
                "CREATE FUNCTION app.pg_is_in_recovery() RETURNS boolean RETURN true",
                "ALTER TABLE app.effect ADD seen text DEFAULT concat_ws('/', current_setting('transaction_isolation'),"
                        + " current_setting('synchronous_commit'), interval '14 months', replace(current_setting('search_path'), '\"', ''))");
        stack.execute(Stream.of(UNUSUAL_DEFAULTS.split(";"))
                .map(setting -> "ALTER ROLE " + role + " SET " + setting)
                .toArray(String[]::new));
        return TestPipeline.unmigrated(
                stack, settings -> settings.with("source.user", role).route("a.*"));
    }

    private static void migrate(TailraceConfig config) throws SQLException {
        try (Connection session =
                Sessions.of(config.source(), SessionPurpose.SCHEMA).open()) {
            Schema.migrate(
                    session,
                    TableNames.DEFAULT,
                    Scope.ALL,
                    Ownership.of(config.namespace(), config.source().name()));
            assertThat(Schema.differences(session, TableNames.DEFAULT)).isEmpty();
        }
    }

    private static TestPipeline withPort(TestPipeline pipeline, int port) {
        return pipeline.configure(settings -> settings.with("source.port", Integer.toString(port)));
    }

    private static Process startPgBouncer(Stack stack, Path directory, int port) throws IOException {
        Path file = Files.writeString(directory.resolve("pgbouncer.ini"), """
                [databases]
                * = host=127.0.0.1 port=%s user=%s password=%s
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
                        stack.postgres().password(),
                        port,
                        "root".equals(System.getProperty("user.name")) ? "user = nobody" : ""));
        return new ProcessBuilder(PGBOUNCER.toString(), "-q", file.toString())
                .inheritIO()
                .start();
    }
}
