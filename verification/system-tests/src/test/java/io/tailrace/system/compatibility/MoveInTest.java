package io.tailrace.system.compatibility;

import static io.tailrace.system.compatibility.DebeziumWorker.COLUMNS;
import static io.tailrace.system.compatibility.DebeziumWorker.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tailrace.cli.movein.ChangeOver;
import io.tailrace.cli.movein.ConnectorConfig;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.record.Bytes;
import io.tailrace.engine.source.MovedTables;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.postgres.Sql;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.ChildJvm;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitions;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the change-over from Debezium, and its guards. */
@RealParts
class MoveInTest {

    private static final String INSERT = "INSERT INTO events VALUES (DEFAULT, 'orders', ?, ?)";

    private final AtomicInteger written = new AtomicInteger();
    private volatile boolean stopped;

    @TempDir
    Path directory;

    @Test
    @Tag("long")
    void interruptedMoveUnderLoadKeepsEachRowOnceAndInOrder(Stack stack) throws Exception {
        DebeziumWorker debezium = new DebeziumWorker(stack, directory);
        debezium.add("events", COLUMNS, """
                publication.autocreate.mode=filtered
                message.prefix.exclude.list=tailrace.*
                heartbeat.interval.ms=100
                key.converter=org.apache.kafka.connect.storage.StringConverter
                value.converter=org.apache.kafka.connect.storage.StringConverter
                """);
        String topic = stack.createTopic("orders", 5);
        stack.execute("CREATE TABLE business (n int)");
        ExecutorService threads = Executors.newCachedThreadPool();
        try (TestPipeline pipeline = TestPipeline.migrated(stack, settings -> settings);
                ChildJvm worker = debezium.start();
                Connection spanning = stack.connect()) {
            pipeline.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            debezium.awaitCaughtUp(worker);
            Map<String, Future<List<String>>> writers = new HashMap<>();
            List.of("a", "b", "c").forEach(key -> writers.put(key, threads.submit(() -> write(stack, key))));
            Sql.run(spanning, "BEGIN ISOLATION LEVEL REPEATABLE READ; INSERT INTO business VALUES (1)");

            interruptMoveWithBacklog(pipeline, debezium, worker);
            Sql.run(spanning, INSERT + "; COMMIT", "spanning", "0");
            await().atMost(TIMEOUT)
                    .until(() ->
                            pipeline.health(PipelineStage.ENGINE).toString().contains("db move-in"));
            assertThatThrownBy(() -> pipeline.run(debezium.moveIn("events") + " --wait-seconds 0"))
                    .hasMessageContaining("has not confirmed");
            worker.resume();
            assertThat(pipeline.run(debezium.moveIn("events"))).contains("pg_drop_replication_slot");
            pipeline.run(debezium.moveIn("events"));
            // A connector that restarts sets the tables of its publication again.
            Sql.run(
                    spanning,
                    "SELECT pg_terminate_backend(active_pid) FROM pg_replication_slots WHERE slot_name = ?",
                    debezium.slot("events"));
            debezium.awaitCaughtUp(worker);
            awaitMoreRows();
            stopped = true;

            Map<String, List<String>> expected = new HashMap<>(Map.of("spanning", List.of("0")));
            for (var writer : writers.entrySet()) {
                expected.put(writer.getKey(), writer.getValue().get());
            }
            debezium.awaitCaughtUp(worker);
            stack.reader().awaitCount(written.get() + 1, TIMEOUT, topic);
            Map<String, List<String>> actual = new HashMap<>();
            stack.reader()
                    .read(topic)
                    .forEach(record -> actual.computeIfAbsent(
                                    Bytes.of(record.key()).utf8(), _ -> new ArrayList<>())
                            .add(Bytes.of(record.value()).utf8()));
            assertThat(actual).isEqualTo(expected);
        } finally {
            stopped = true;
            threads.shutdown();
        }
    }

    @Test
    void dryRunChangesNothingAndNamesObstacles(Stack stack) throws Exception {
        try (TestPipeline pipeline = TestPipeline.migrated(stack, settings -> settings);
                Connection connection = stack.connect()) {
            DebeziumWorker debezium = DebeziumWorker.stopped(stack, directory);
            ConnectorConfig connector = debezium.connector("events");
            assertThat(pipeline.run(debezium.moveIn("events") + " --dry-run")).contains("would add trigger");
            assertThatThrownBy(() -> pipeline.run(debezium.moveIn("events") + " --wait-seconds 0"))
                    .hasMessageContaining("Nothing was changed");
            assertThat(
                            Sql.isTrue(
                                    connection,
                                    "SELECT bool_and(pubinsert) AND to_regclass('tailrace.moved_table') IS NULL FROM pg_publication"))
                    .isTrue();

            connection.setAutoCommit(false);
            for (String line : """
                    ALTER TABLE events DROP aggregateid | aggregateid
                    ALTER TABLE events ALTER aggregateid TYPE numeric USING 1 | unsupported type numeric
                    ALTER TABLE events ALTER payload SET DEFAULT '' | default of column payload
                    ALTER TABLE events ALTER aggregatetype SET DEFAULT '' | NULL in column aggregatetype
                    ALTER PUBLICATION events SET TABLE events WHERE (id > 1) | row filter
                    DROP PUBLICATION events | publication.name
                    ALTER TABLE tailrace.outbox DISABLE TRIGGER fill_event | db migrate
                    SET ROLE pg_read_all_data | must own
                    SELECT pg_create_logical_replication_slot('s' || pg_backend_pid(), 'pgoutput', true) | --unrelated-slots s""".lines().toList()) {
                String[] changeAndMessage = line.split(" \\| ", -1);
                Sql.run(connection, changeAndMessage[0]);
                assertThatThrownBy(() -> new ChangeOver(connection, pipeline.config(), connector, List.of()))
                        .isInstanceOf(StartRefused.class)
                        .hasMessageContaining(changeAndMessage[1]);
                connection.rollback();
            }
        }
    }

    @Test
    void onlyWritersOfMovedTableChooseTopics(Stack stack) throws Exception {
        try (TestPipeline pipeline = TestPipeline.migrated(stack, settings -> settings);
                Connection connection = stack.connect()) {
            DebeziumWorker debezium = DebeziumWorker.stopped(stack, directory);
            debezium.moveByAdvancingSlot(pipeline);
            String role = debezium.slot("role");
            stack.execute("CREATE ROLE %1$s; GRANT INSERT ON events TO %1$s".formatted(role));
            String function = Sql.one(
                    connection,
                    "SELECT tgfoid::regprocedure FROM pg_trigger WHERE tgname = 'tailrace_move_in'",
                    row -> row.getString(1));
            Sql.run(connection, "SET ROLE " + role + "; INSERT INTO events VALUES (1, 'orders')");

            pipeline.run("db migrate --partition-outbox --grant-insert-to " + role);
            Sql.run(connection, "INSERT INTO events VALUES (2, 'orders')");
            for (String outbox : List.of("outbox", "outbox_insert", "outbox_default")) {
                assertThatThrownBy(() -> Sql.run(
                                connection,
                                "INSERT INTO tailrace." + outbox + " (event_name, payload_binary) VALUES (?, '[]')",
                                MovedTables.ROW_NAME))
                        .hasMessageMatching("(?s).*(is reserved|permission denied for table outbox_default).*");
            }
            stack.execute("GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA tailrace TO " + role);
            Sql.run(
                    connection,
                    "CREATE TEMP TABLE events (%s); CREATE TRIGGER t AFTER INSERT ON events FOR EACH ROW EXECUTE FUNCTION %s"
                            .formatted(COLUMNS, function));
            assertThatThrownBy(() -> Sql.run(connection, INSERT, "k", "v"))
                    .hasMessageContaining("serves only public.events");
            Sql.run(connection, "RESET ROLE");
            assertThat(Sql.isTrue(connection, "SELECT count(*) = 2 FROM tailrace.outbox"))
                    .isTrue();
        }
    }

    @Test
    @Tag("long")
    void recoversMovedRowsAndRejectsOnlyRowWithBadTimestamp(Stack stack) throws Exception {
        try (TestPipeline pipeline = TestPipeline.migrated(stack, settings -> settings)) {
            DebeziumWorker debezium = DebeziumWorker.stopped(stack, directory);
            String topic = stack.createTopic("orders", 1, Map.of("message.timestamp.after.max.ms", "3600000"));
            debezium.moveByAdvancingSlot(pipeline);
            pipeline.start(PipelineStage.ENGINE).stop(PipelineStage.ENGINE);
            await().atMost(TIMEOUT)
                    .ignoreExceptions()
                    .untilAsserted(
                            () -> stack.execute(
                                    "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE database = current_database()"));
            stack.execute("INSERT INTO events VALUES (1, 'orders', 'k')");
            pipeline.run("engine recover --from-table");

            stack.execute("DROP PUBLICATION events; ALTER TABLE events ADD at timestamp");
            Files.writeString(
                    directory.resolve("events.properties"),
                    "transforms.outbox.table.field.event.timestamp=at",
                    StandardOpenOption.APPEND);
            pipeline.run(debezium.moveIn("events"));
            stack.execute(
                    "INSERT INTO events VALUES (2, 'orders', 'k', '', '2200-01-01'), (3, 'orders', 'k', '', NULL)");
            pipeline.start(PipelineStage.ROUTER, PipelineStage.ENGINE);

            assertThat(stack.reader().awaitCount(2, TIMEOUT, topic))
                    .map(record -> String.valueOf(TopicReader.header(record, "id")))
                    .containsExactly("1", "3");
            stack.reader().awaitCount(1, TIMEOUT, pipeline.topics().deadLetters("events"));
        }
    }

    @Test
    @Tag("long")
    void ownerMovesPartitionedTableAndApplicationAddsPartitions(Stack stack) throws Exception {
        DebeziumWorker debezium = DebeziumWorker.stopped(stack, directory);
        String owner = debezium.slot("owner");
        String application = debezium.slot("app");
        String engine = debezium.slot("engine");
        stack.execute("""
                CREATE ROLE %2$s; CREATE ROLE %1$s LOGIN REPLICATION IN ROLE %2$s; CREATE ROLE %3$s LOGIN REPLICATION;
                GRANT CREATE ON DATABASE "%4$s" TO %1$s, %2$s; GRANT CREATE ON SCHEMA public TO %2$s;
                DROP PUBLICATION events; DROP TABLE events; SET LOCAL ROLE %2$s;
                CREATE TABLE events (%5$s) PARTITION BY LIST (id);
                CREATE TABLE events_1 PARTITION OF events FOR VALUES IN (1);
                CREATE PUBLICATION events FOR TABLE events WITH (publish_via_partition_root)
                """.formatted(owner, application, engine, stack.database(), COLUMNS));
        String topic = stack.createTopic("orders", 1);
        try (TestPipeline pipeline = TestPipeline.unmigrated(stack, settings -> settings.with("source.user", owner));
                Connection connection = stack.connect()) {
            pipeline.run("db migrate");
            stack.execute("GRANT USAGE ON SCHEMA tailrace TO %1$s; GRANT SELECT, UPDATE ON tailrace.source TO %1$s"
                    .formatted(engine));
            debezium.moveByAdvancingSlot(pipeline);
            pipeline.run(debezium.moveIn("events"));
            pipeline.run("db migrate");
            pipeline.run("db check");

            Sql.run(connection, "SET ROLE " + application);
            Sql.run(connection, """
                    CREATE TABLE events_2 PARTITION OF events FOR VALUES IN (2);
                    CREATE TABLE events_3 (payload text, aggregateid text, aggregatetype text, id bigint NOT NULL);
                    ALTER TABLE events ATTACH PARTITION events_3 FOR VALUES IN (3);
                    INSERT INTO events_1 VALUES (1, 'orders', 'k');
                    INSERT INTO events VALUES (3, 'orders', 'k'), (2, 'orders', 'k')""");
            pipeline.configure(settings -> settings.with("source.user", engine))
                    .start(PipelineStage.ROUTER, PipelineStage.ENGINE);

            assertThat(stack.reader().awaitCount(3, TIMEOUT, topic))
                    .map(record -> String.valueOf(TopicReader.header(record, "id")))
                    .containsExactly("1", "3", "2");
        }
    }

    @Test
    @Tag("long")
    void refusesSecondConnectorOfMovedTable(Stack stack) throws Exception {
        try (TestPipeline pipeline = TestPipeline.migrated(stack, settings -> settings)) {
            DebeziumWorker debezium = DebeziumWorker.stopped(stack, directory);
            debezium.moveByAdvancingSlot(pipeline);
            stack.execute("CREATE PUBLICATION second FOR TABLE events");
            Files.writeString(
                    directory.resolve("events.properties"),
                    "slot.name=second\npublication.name=second",
                    StandardOpenOption.APPEND);

            assertThatThrownBy(() -> pipeline.run(debezium.moveIn("events")))
                    .hasMessageContaining("was moved from slot " + debezium.slot("events"));
        }
    }

    @Test
    @Tag("long")
    void movedRowKeepsSecretsFromTraceAndItsBinaryKeyInReplay(Stack stack) throws Exception {
        try (TestPipeline pipeline =
                TestPipeline.migrated(stack, settings -> settings.secret("events", "*", "headers.*"))) {
            DebeziumWorker debezium = DebeziumWorker.stopped(stack, directory);
            stack.execute("ALTER TABLE events ALTER aggregateid TYPE bytea USING NULL, ADD part int, ADD token text");
            Files.writeString(directory.resolve("events.properties"), """
                    transforms.outbox.table.fields.additional.placement=part:partition,token:header
                    key.converter=io.debezium.converters.BinaryDataConverter
                    key.converter.delegate.converter.type=org.apache.kafka.connect.json.JsonConverter
                    """, StandardOpenOption.APPEND);
            String topic = stack.createTopic("orders", 1);
            debezium.moveByAdvancingSlot(pipeline);
            stack.execute("INSERT INTO events VALUES (1, 'orders', '\\xff00', 'v', 1, 's3cret')");
            pipeline.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            var letter = stack.reader()
                    .awaitCount(1, TIMEOUT, pipeline.topics().deadLetters("events"))
                    .get(0);
            String trace = pipeline.run("trace --payload " + TopicReader.header(letter, "ce_id"));

            pipeline.stop(PipelineStage.ROUTER);
            try (Admin admin = stack.admin()) {
                AdminCalls.await(admin.createPartitions(Map.of(topic, NewPartitions.increaseTo(2)))
                        .all());
            }
            pipeline.start(PipelineStage.ROUTER).run("dlq replay --all");

            var replayed = stack.reader().awaitCount(1, TIMEOUT, topic).get(0);
            SoftAssertions.assertSoftly(all -> {
                all.assertThat(trace).contains("dead").doesNotContain("s3cret");
                all.assertThat(replayed.key()).containsExactly(0xff, 0);
                all.assertThat(replayed.partition()).isOne();
                all.assertThat(TopicReader.header(replayed, "token")).isEqualTo("s3cret");
            });
        }
    }

    /** Freezes the connector just before the switch, and ends the move just after it. */
    private void interruptMoveWithBacklog(TestPipeline pipeline, DebeziumWorker debezium, ChildJvm worker)
            throws Exception {
        try (Connection connection = pipeline.stack().connect()) {
            ChangeOver move = new ChangeOver(connection, pipeline.config(), debezium.connector("events"), List.of());
            assertThatThrownBy(() -> move.run(TIMEOUT, step -> {
                        if (step.startsWith("locking")) {
                            worker.pause();
                            awaitMoreRows();
                        } else if (step.startsWith("new rows")) {
                            throw new IllegalStateException("interrupted");
                        }
                    }))
                    .hasMessage("interrupted");
        }
    }

    private void awaitMoreRows() {
        int before = written.get();
        await().atMost(TIMEOUT).until(() -> written.get() > before + 50);
    }

    /** Inserts and deletes each row in one transaction, which stays open for a moment. Returns the payloads. */
    private List<String> write(Stack stack, String key) throws SQLException {
        List<String> payloads = new ArrayList<>();
        try (Connection connection = stack.connect()) {
            while (!stopped) {
                String payload = Integer.toString(payloads.size());
                Sql.run(
                        connection,
                        INSERT + "; DELETE FROM events WHERE aggregateid = ?; SELECT pg_sleep(0.005)",
                        key,
                        payload,
                        key);
                payloads.add(payload);
                written.incrementAndGet();
            }
        }
        return payloads;
    }
}
