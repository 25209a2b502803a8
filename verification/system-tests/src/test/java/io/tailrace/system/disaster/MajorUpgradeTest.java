package io.tailrace.system.disaster;

import static io.tailrace.system.disaster.Databases.sql;
import static io.tailrace.system.disaster.DisasterInstallation.awaitUntil;
import static io.tailrace.system.fixture.PipelineStage.ENGINE;
import static io.tailrace.system.fixture.PipelineStage.EXECUTOR;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.tailrace.localservers.EmbeddedPostgres;
import io.tailrace.localservers.harness.JavaProcess;
import io.tailrace.system.fixture.SteeredHandlers.Behaviour;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import io.tailrace.testkit.guarantees.CommitHistory.Findings;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows both upgrades of docs/run/changes.md under load, with a stopped key, a retry, a scheduled command and a moved
 * table. The embedded server lacks the programs, so this upgrades from the oldest to the newest version that it finds as
 * {@code <major>/bin} in {@code POSTGRES_VERSIONS}, or else where Debian installs them.
 */
@RealParts
@Tag("long")
class MajorUpgradeTest {

    private static final String PAGE = "docs/run/changes.md";

    private static final Path VERSIONS =
            Path.of(Objects.requireNonNullElse(System.getenv("POSTGRES_VERSIONS"), "/usr/lib/postgresql"));

    private static final String MOVED_ROWS = "SELECT count(*) FROM tailrace.outbox WHERE payload_binary IS NOT NULL";

    private static final String COPY_SEQUENCES = """
            SELECT format('SELECT setval(''%I.%I'', %s)', schemaname, sequencename, last_value) FROM pg_sequences
            WHERE schemaname <> 'tailrace' AND last_value IS NOT NULL""";

    private static int oldMajor;
    private static int newMajor;

    @TempDir
    Path directory;

    @BeforeAll
    static void findVersions() {
        List<Integer> majors = Stream.of(15, 16, 17, 18, 19)
                .filter(major -> Files.exists(programs(major).resolve("pg_upgrade")))
                .toList();
        assumeFalse(majors.isEmpty(), "needs pg_upgrade in POSTGRES_VERSIONS/<major>/bin");
        oldMajor = majors.get(0);
        newMajor = majors.get(majors.size() - 1);
    }

    @Test
    void withPgUpgrade(Stack stack) throws Exception {
        try (Databases databases = new Databases(directory, () -> server(oldMajor));
                DisasterInstallation installation = install(stack, databases)) {
            begin(installation, databases);

            Procedure page = new Procedure(PAGE, "With `pg_upgrade`");
            stopAndDrain(installation, page);
            page.step();
            sql(databases.primary).execute(page.command());
            page.step();
            databases.primary.stop();
            Path data = directory.resolve("upgraded");
            server(newMajor).dataDirectory(data).start().close();
            if (oldMajor < 18 && newMajor >= 18) {
                shell("pg_checksums --disable " + data, Map.of());
            }
            shell(
                    "pg_upgrade --no-sync -U postgres -s /tmp -p %s -P %1$s -b %s -d %s -D %s"
                            .formatted(
                                    databases.primary.port(),
                                    programs(oldMajor),
                                    databases.primary.dataDirectory(),
                                    data),
                    Map.of());
            try (EmbeddedPostgres upgraded =
                    server(newMajor).dataDirectory(data).start()) {
                databases.pointTo(upgraded);
                page.step();
                installation.run(page.command());
                installation.run(page.command());
                finish(installation, page, "pg_upgrade");
            }
        }
    }

    @Test
    void withLogicalReplication(Stack stack) throws Exception {
        try (Databases databases = new Databases(directory, () -> server(oldMajor));
                EmbeddedPostgres copy = server(newMajor).start();
                DisasterInstallation installation = install(stack, databases)) {
            begin(installation, databases);
            DisasterWorkload workload = installation.workload;
            Map<String, String> servers = Map.of("OLD", address(databases.primary), "NEW", address(copy));

            Procedure page = new Procedure(PAGE, "With logical replication");
            page.step();
            shell("pg_dumpall --roles-only -d \"$OLD\" | psql -h 127.0.0.1 -U postgres -p " + copy.port(), servers);
            copy.createDatabase(Databases.NAME);
            shell(page.quoted("pg_dump ") + " -v ON_ERROR_STOP=1", servers);
            page.step();
            sql(copy).execute(page.command());
            page.step();
            sql(databases.primary).execute(page.quoted("CREATE PUBLICATION"));
            sql(copy).execute(page.quoted("CREATE SUBSCRIPTION").replace("…", address(databases.primary)));
            String copying = "SELECT count(*) FROM pg_subscription_rel WHERE srsubstate <> 'r'";
            // The purge comes while tables are still being copied, and again afterwards.
            purge(workload);
            await().atMost(Duration.ofMinutes(4)).until(() -> sql(copy).number(copying) == 0);
            purge(workload);
            workload.database.execute("INSERT INTO outbox (aggregatetype, aggregateid) VALUES ('moved', 'k')");

            stopAndDrain(installation, page);
            page.step();
            String end = workload.database.texts("SELECT pg_current_wal_lsn()").get(0);
            awaitConfirmed(workload, "slot_name = 'upgrade'", end);
            sql(copy).execute(workload.database.texts(COPY_SEQUENCES).toArray(String[]::new));
            sql(copy).execute(page.quoted("DROP SUBSCRIPTION"));
            String rows = "SELECT id || ' ' || occurred_at FROM tailrace.outbox ORDER BY 1";
            assertThat(sql(copy).texts(rows)).isEqualTo(workload.database.texts(rows));
            page.step();
            databases.primary.stop();
            databases.pointTo(copy);
            page.step();
            installation.run(page.command());
            installation.run(page.command());
            page.step();
            assertThat(installation.run(page.command())).contains("dropped the primary key");
            finish(installation, page, "Logical replication");
        }
    }

    private DisasterInstallation install(Stack stack, Databases databases) throws Exception {
        return new DisasterInstallation(directory, databases, stack.namespace(), stack.bootstrapServers());
    }

    private void begin(DisasterInstallation installation, Databases databases) throws Exception {
        DisasterWorkload workload = installation.workload;
        installation.start();
        moveIn(installation, databases);
        workload.database.execute("INSERT INTO outbox (aggregatetype, aggregateid) VALUES ('moved', 'k')");
        workload.startLoad();
        workload.handlers.set("stopped", Behaviour.REJECT);
        workload.handlers.set("retrying", Behaviour.FAIL);
        for (String key : List.of("stopped", "retrying")) {
            workload.write(key, 1, 2);
            workload.awaitRows(key, 2, "place IS NOT NULL");
        }
        workload.schedule("scheduled", 20);
        workload.awaitLoadHandled();
    }

    /** Moves in the table of a connector that does not run, and confirms positions in its place. */
    private void moveIn(DisasterInstallation installation, Databases databases) throws Exception {
        installation.workload.database.execute(
                "CREATE TABLE outbox (id bigserial PRIMARY KEY, aggregatetype text, aggregateid text, payload text)",
                "CREATE PUBLICATION dbz_publication FOR TABLE outbox",
                "SELECT pg_create_logical_replication_slot('debezium', 'pgoutput')");
        Path connector = Files.writeString(directory.resolve("connector.properties"), """
                connector.class=io.debezium.connector.postgresql.PostgresConnector
                database.hostname=127.0.0.1
                database.port=%s
                database.dbname=%s
                plugin.name=pgoutput
                table.include.list=public.outbox
                topic.prefix=%3$s.db
                key.converter=org.apache.kafka.connect.json.JsonConverter
                value.converter=org.apache.kafka.connect.json.JsonConverter
                transforms=outbox
                transforms.outbox.type=io.debezium.transforms.outbox.EventRouter
                transforms.outbox.route.topic.replacement=%3$s.${routedByValue}
                """.formatted(
                        databases.port(), Databases.NAME, installation.namespace));
        Future<String> move = CompletableFuture.supplyAsync(() -> installation.run("tailrace db move-in " + connector));
        awaitUntil("the table is moved in", () -> {
            installation.workload.database.execute(
                    "SELECT pg_replication_slot_advance('debezium', pg_current_wal_lsn())");
            return move.isDone();
        });
        move.get();
    }

    private static void purge(DisasterWorkload workload) throws Exception {
        workload.writeStockEvent("old");
        workload.database.execute("DELETE FROM ONLY tailrace.outbox WHERE ordering_key = 'old'");
    }

    private static void stopAndDrain(DisasterInstallation installation, Procedure page) throws Exception {
        DisasterWorkload workload = installation.workload;
        page.step();
        workload.stopLoad();
        installation.stop(EXECUTOR);
        String end = workload.database.texts("SELECT pg_current_wal_lsn()").get(0);
        awaitConfirmed(workload, "starts_with(slot_name, 'tailrace')", end);
        installation.stop(ENGINE);
        // The connector's slot has served, now that the engine has passed the move.
        workload.database.execute("SELECT pg_drop_replication_slot('debezium')");
        page.step();
        assertThat(installation.run(page.command()))
                .contains(page.quoted("0 rows without"), page.quoted("0 pending rows without"));
        installation.run(page.command());
    }

    private static void awaitConfirmed(DisasterWorkload workload, String slot, String lsn) {
        String query = "SELECT count(*) FROM pg_replication_slots WHERE %s AND confirmed_flush_lsn >= '%s'";
        awaitUntil(slot + " has caught up", () -> workload.database.number(query.formatted(slot, lsn)) == 1);
    }

    private static void finish(DisasterInstallation installation, Procedure page, String title) throws Exception {
        DisasterWorkload workload = installation.workload;
        page.step();
        page.end();
        installation.run("tailrace db check");
        installation.start();
        workload.startLoad();
        List.of("stopped", "retrying").forEach(key -> workload.handlers.set(key, Behaviour.SUCCEED));
        long moved = workload.database.number(MOVED_ROWS);
        assertThat(workload.database.number("SELECT count(*) FROM outbox")).isEqualTo(moved);
        workload.write("stopped", 3);
        workload.awaitLoadHandled();
        workload.stopLoad();
        workload.awaitRows("stopped", 3, "status <> 'COMPLETED' AND place IS NOT NULL");
        installation.replay("stopped");
        // The outcome knows only the shop's own events.
        assertThat(TopicReader.on(installation.bootstrapServers).read(installation.namespace + ".moved"))
                .hasSize((int) moved);
        workload.database.execute("DELETE FROM tailrace.outbox WHERE payload_binary IS NOT NULL");

        Outcome outcome = Outcome.await("%s from %s to %s".formatted(title, oldMajor, newMajor), installation, "sales");
        List.of(outcome.destinations(), outcome.subscription(), outcome.commands())
                .forEach(Findings::assertClean);
        assertThat(outcome.openCommands()).isZero();
        assertThat(outcome.lostRows()).isEmpty();
        // It cannot follow the rows of a moved table to the end.
        assertThat(installation.run("tailrace verify --since 1h --accept missing", 3))
                .contains("no wrong row was found", "moved in from Debezium");
        // Before the new server closes.
        installation.stop(ENGINE, EXECUTOR);
    }

    private static Path programs(int major) {
        return VERSIONS.resolve(major + "/bin");
    }

    private static EmbeddedPostgres.Builder server(int major) {
        return EmbeddedPostgres.builder().version(major + ".0", programs(major));
    }

    private static String address(EmbeddedPostgres server) {
        return "postgresql://postgres@127.0.0.1:" + server.port() + "/" + Databases.NAME;
    }

    /** Runs a line with the new version's programs. {@code pg_upgrade} refuses root, as the servers do. */
    private void shell(String line, Map<String, String> variables) throws IOException, InterruptedException {
        ProcessBuilder shell = JavaProcess.passPassword(new ProcessBuilder("bash", "-o", "pipefail", "-c", line))
                .directory(directory.toFile())
                .redirectErrorStream(true);
        if ("root".equals(System.getProperty("user.name"))) {
            shell.command().addAll(0, List.of("unshare", "-U"));
        }
        shell.environment().putAll(variables);
        shell.environment().put("PATH", programs(newMajor) + ":" + System.getenv("PATH"));
        Process process = shell.start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as("%s%n%s", line, output).isZero();
    }
}
