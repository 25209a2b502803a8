package io.tailrace.system.disaster;

import static io.tailrace.system.fixture.PipelineStage.ENGINE;
import static io.tailrace.system.fixture.PipelineStage.EXECUTOR;
import static io.tailrace.system.fixture.PipelineStage.ROUTER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.Health;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.name.Topics;
import io.tailrace.engine.EngineOperations;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.kafka.read.NewestPosition;
import io.tailrace.kafka.topic.RecordedDestinations;
import io.tailrace.localservers.EmbeddedPostgres;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.system.fixture.PipelineSettings;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs parts and verbs on copies of a database, beside the original and on its Kafka cluster. */
@RealParts
@Tag("long")
class CopiesTest {

    private static final String ADOPT = "db migrate --adopt-copy";

    private static final int REFUSED = 3;

    @TempDir
    Path directory;

    private final List<String> handled = new CopyOnWriteArrayList<>();

    @Test
    void copyOnTheSameServerIsAdoptedAndRefreshed(Stack stack) throws Exception {
        String name = stack.namespace() + "_copy";
        String staging = stack.namespace() + "-staging";
        SqlRunner server = new SqlRunner(stack.postgres().jdbcUrl());
        SqlRunner rows = new SqlRunner(stack.postgres().jdbcUrl(name));
        try (TestPipeline original = TestPipeline.migrated(stack, each -> each);
                TestPipeline copy = pipeline(stack, stack.postgres(), name)) {
            insert(new SqlRunner(stack.jdbcUrl()), "copied");
            stack.execute(
                    "INSERT INTO tailrace.outbox (event_name) VALUES ('a.b')",
                    "INSERT INTO tailrace.delivery (subscription, event_id) VALUES ('billing', gen_random_uuid())",
                    "INSERT INTO tailrace.inbound_position VALUES ('leads', 0, 'crm', 'id', 17)",
                    "SELECT tailrace.declare_schedule('report', 'work', every => '1 second')");
            original.start(ENGINE);
            assertThat(original.run(ADOPT)).contains("nothing to adopt");
            assertThat(original.run(each -> each.with("namespace", staging), ADOPT, REFUSED))
                    .contains("is no copy");
            original.stop(ENGINE);
            assertThat(original.run(each -> each.with("namespace", staging), ADOPT, REFUSED))
                    .contains("may be the original");
            String create = "CREATE DATABASE %s TEMPLATE %s".formatted(name, stack.database());
            server.execute(create);

            assertKeptOut(copy);
            assertKeptOut(copy.configure(each -> each.with("source.name", stack.database())));
            assertThat(copy.run("db migrate", REFUSED)).contains(ADOPT).doesNotContain("pg_drop");

            copy.configure(each -> each.with("namespace", staging));
            assertThat(copy.run("db migrate", REFUSED)).contains(ADOPT);
            new RecordedDestinations(original.config())
                    .write(Map.of("orders.eu", new RecordedDestinations.Destination("id", 1, 1)));
            assertThat(copy.run(each -> each.route("a.*", Map.of("topic", "orders.{context}")), ADOPT, REFUSED))
                    .contains("topics of the original: orders.eu");
            for (String key : List.of("first", "refreshed")) {
                startExecutor(copy);
                assertThat(copy.run(ADOPT)).contains("adopted the copy", "subscriptions seek");
                assertThat(rows.texts("SELECT refusal || turn FROM tailrace.inbound_position"))
                        .containsExactly("copied1");
                insert(rows, key);
                copy.start(ENGINE, ROUTER).run(ADOPT);
                awaitThat(() -> handled.contains(key));
                assertThat(rows.texts("SELECT status FROM tailrace.internal_command ORDER BY created_at"))
                        .hasSize(2)
                        .startsWith("CANCELLED");
                assertThat(rows.texts("SELECT status FROM tailrace.delivery")).containsExactly("CANCELLED");
                String signing = "SELECT key FROM tailrace.message_key";
                assertThat(rows.texts(signing)).isNotEqualTo(new SqlRunner(stack.jdbcUrl()).texts(signing));
                copy.run("db check");
                copy.run("verify --since 1h");
                copy.stop(ENGINE).stop(ROUTER).stop(EXECUTOR);
                awaitThat(() -> rows.number(
                                "SELECT count(*) FROM pg_replication_slots WHERE active AND database = current_database()")
                        == 0);
                server.execute("DROP DATABASE " + name + " WITH (FORCE)", create);
            }
            assertThat(handled).containsExactly("first", "refreshed");
            original.run("engine check");
        }
    }

    @Test
    void copiesOnOtherServersLeaveTheOriginalAloneUntilOneReplacesIt(Stack stack) throws Exception {
        try (Databases databases = new Databases(directory, EmbeddedPostgres::builder);
                TestPipeline original = pipeline(stack, databases.primary, Databases.NAME);
                TestPipeline dump = pipeline(stack, stack.postgres(), stack.database())) {
            original.run("db migrate");
            // The embedded server has no pg_dump. A restored dump has everything but the slot.
            dump.configure(each -> each.with("source.name", Databases.NAME)).run("db migrate");
            String dropSlot = "SELECT pg_drop_replication_slot('%s')"
                    .formatted(dump.config().slot());
            stack.execute(dropSlot);
            original.start(ENGINE).stop(ENGINE);
            Path files = snapshot(databases.primary);
            EmbeddedPostgres promoted = databases.startStandby("");
            Databases.sql(promoted).execute("SELECT pg_promote()");
            try (EmbeddedPostgres clone =
                            EmbeddedPostgres.builder().dataDirectory(files).start();
                    TestPipeline snapshot = pipeline(stack, clone, Databases.NAME);
                    TestPipeline backup = pipeline(stack, promoted, Databases.NAME)) {
                original.start(ENGINE);
                for (TestPipeline copy : List.of(dump, backup, snapshot)) {
                    assertThat(copy.run("engine recover --from-table", REFUSED)).contains("engine of another database");
                    assertKeptOut(copy);
                    assertThat(copy.run("engine check", 1)).contains(ADOPT);
                }
                assertThat(new EngineOperations(dump.config()).isSourceUnfit())
                        .as("the engine starts before the router")
                        .isTrue();
                assertThat(original.health(ENGINE).isReady()).isTrue();

                // It looks like a promoted standby whose former primary is not down yet.
                clone.stop();
                snapshot.launch(ENGINE, ENGINE.create(snapshot.config()));
                clone.start();
                assertThat(await().atMost(Duration.ofSeconds(60))
                                .until(
                                        () -> snapshot.health(ENGINE),
                                        health -> health.detail().contains("engine of another database"))
                                .state())
                        .isEqualTo(Health.State.WAITING);
                snapshot.stop(ENGINE);

                snapshot.configure(each -> each.with("namespace", stack.namespace() + "-staging"));
                assertThat(snapshot.run(ADOPT, REFUSED)).contains(dropSlot);
                Databases.sql(clone).execute(dropSlot);
                snapshot.run(ADOPT);
                snapshot.run("engine check");
            }

            original.stop(ENGINE);
            insert(new SqlRunner(stack.jdbcUrl()), "moved");
            startExecutor(dump);
            dump.run("engine recover --from-table");
            dump.start(ENGINE, ROUTER);
            awaitThat(() -> handled.contains("moved"));
        }
    }

    @Test
    void databaseThatMayBeTheLastOfItsNamespaceKeepsItsWork(Stack stack) throws Exception {
        try (TestPipeline successor =
                TestPipeline.migrated(stack, each -> each.with("engine.heartbeat-interval", "1s"))) {
            successor.start(ENGINE).stop(ENGINE);
            dropSlot(stack, successor);
            insert(new SqlRunner(stack.jdbcUrl()), "pending");

            assertThat(successor.run(each -> each.with("namespace", stack.namespace() + "-staging"), ADOPT, REFUSED))
                    .contains("may be its successor");

            assertThat(new SqlRunner(stack.jdbcUrl()).texts("SELECT status FROM tailrace.internal_command"))
                    .containsExactly("PENDING");
        }
    }

    @Test
    void newDatabaseDoesNotTakeThePositionOfItsNamespace(Stack stack) throws Exception {
        try (TestPipeline pipeline = TestPipeline.migrated(stack, each -> each)) {
            pipeline.start(ENGINE).stop(ENGINE);
            dropSlot(stack, pipeline);
            stack.execute(
                    "DROP SCHEMA tailrace CASCADE",
                    "DROP PUBLICATION " + pipeline.config().publication());
            pipeline.run("db migrate");
            Optional<String> position = NewestPosition.jsonIfReadable(pipeline.config());

            pipeline.run(ADOPT);

            assertThat(NewestPosition.jsonIfReadable(pipeline.config())).isEqualTo(position);
        }
    }

    @Test
    void executorRunsAlthoughItsRoleMayNotSeeSlots(Stack stack) throws Exception {
        String role = stack.namespace() + "_executor";
        try (TestPipeline pipeline = TestPipeline.migrated(stack, each -> each)) {
            stack.execute(
                    "CREATE ROLE " + role + " LOGIN",
                    "GRANT USAGE ON SCHEMA tailrace TO " + role,
                    "GRANT ALL ON ALL TABLES IN SCHEMA tailrace TO " + role,
                    "GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA tailrace TO " + role,
                    "REVOKE SELECT ON pg_replication_slots, pg_stat_replication FROM PUBLIC");
            pipeline.start(ENGINE);

            startExecutor(pipeline.configure(each -> each.with("source.user", role)));

            awaitThat(() -> pipeline.health(EXECUTOR).isReady()
                    || pipeline.health(EXECUTOR).detail().contains("permission denied"));
            assertThat(pipeline.health(EXECUTOR)).isEqualTo(Health.ready());
        }
    }

    @Test
    void copyKeepsTheNamespaceOnKafkaThatNeverHadTheOriginal(Stack stack) throws Exception {
        try (TestPipeline copy = TestPipeline.migrated(stack, each -> each)) {
            for (int restore = 0; restore < 2; restore++) {
                dropSlot(stack, copy);
                assertThat(copy.run(ADOPT)).contains("adopted the copy");
                copy.start(ENGINE).stop(ENGINE);
            }
        }
    }

    @Test
    void replayRunsPendingCommandThatWasReportedAsGone(Stack stack) throws Exception {
        try (TestPipeline pipeline = TestPipeline.migrated(stack, each -> each)) {
            insert(new SqlRunner(stack.jdbcUrl()), "overlooked");
            stack.execute(
                    "CREATE TABLE hidden AS TABLE tailrace.internal_command",
                    "UPDATE tailrace.internal_command SET id = gen_random_uuid()");
            startExecutor(pipeline.start(ENGINE, ROUTER));
            awaitThat(() -> !pipeline.deadLetters().rowIds(Topics.COMMANDS).isEmpty());
            stack.execute("UPDATE tailrace.internal_command SET id = (SELECT id FROM hidden)");
            String id =
                    pipeline.deadLetters().rowIds(Topics.COMMANDS).iterator().next();

            assertThat(pipeline.run("dlq replay --channel commands " + id))
                    .contains("replayed")
                    .doesNotContain("already-requeued");

            awaitThat(() -> !handled.isEmpty()
                    && pipeline.deadLetters().rowIds(Topics.COMMANDS).isEmpty());
            insert(new SqlRunner(stack.jdbcUrl()), "next");
            awaitThat(() -> handled.contains("next"));
            assertThat(handled).containsExactly("overlooked", "next");
        }
    }

    /** Tries what would harm the original, with the original's namespace. */
    private void assertKeptOut(TestPipeline copy) {
        startExecutor(copy);
        awaitThat(() -> copy.health(EXECUTOR).detail().contains(ADOPT));
        assertThatThrownBy(() -> copy.launch(ENGINE, ENGINE.create(copy.config())))
                .isInstanceOf(StartRefused.class)
                .hasMessageContaining(ADOPT)
                .hasMessageNotContaining("Gap:");
        copy.stop(ENGINE).stop(EXECUTOR);
        assertThat(copy.run("reconcile", REFUSED)).contains(ADOPT);
        assertThat(copy.run("dlq replay --channel commands --id 00000000-0000-0000-0000-000000000001", 1))
                .contains(ADOPT);
        copy.run(ADOPT, REFUSED);
    }

    private TestPipeline pipeline(Stack stack, EmbeddedPostgres server, String database) throws Exception {
        Path own = Files.createTempDirectory(directory, "pipeline");
        return TestPipeline.onOwnServers(
                own,
                PipelineSettings.of(stack, own)
                        .servers(server.port(), database, stack.bootstrapServers())
                        .with("engine.heartbeat-interval", "2s"));
    }

    private void startExecutor(TestPipeline pipeline) {
        pipeline.launch(
                EXECUTOR, pipeline.newExecutor(Handlers.of(CommandHandler.of("work", String.class, (text, _) -> {
                    handled.add(text);
                    return Result.success();
                }))));
    }

    private Path snapshot(EmbeddedPostgres server) throws Exception {
        Path files = directory.resolve("snapshot");
        server.stop();
        try (Stream<Path> tree = Files.walk(server.dataDirectory())) {
            for (Path path : tree.toList()) {
                Files.copy(
                        path,
                        files.resolve(server.dataDirectory().relativize(path)),
                        StandardCopyOption.COPY_ATTRIBUTES);
            }
        }
        server.start();
        return files;
    }

    /** The server frees the slot a moment after its engine has stopped. */
    private static void dropSlot(Stack stack, TestPipeline pipeline) {
        await().ignoreExceptions()
                .atMost(Duration.ofSeconds(60))
                .untilAsserted(() -> stack.execute("SELECT pg_drop_replication_slot('%s')"
                        .formatted(pipeline.config().slot())));
    }

    private static void insert(SqlRunner database, String text) throws SQLException {
        database.execute(
                "INSERT INTO tailrace.internal_command (command_name, ordering_key, payload) VALUES ('work', 'k', '\"%s\"')"
                        .formatted(text));
    }

    private static void awaitThat(Callable<Boolean> condition) {
        await().atMost(Duration.ofSeconds(60)).until(condition);
    }
}
