package io.tailrace.system.deployment;

import static io.tailrace.system.deployment.ConnectCluster.CONNECTOR;
import static io.tailrace.system.deployment.ConnectCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tailrace.localservers.harness.JavaProcess;
import io.tailrace.system.fixture.BackgroundWriters;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.system.fixture.TopicCollector;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import io.tailrace.testkit.guarantees.CommitHistory;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.stream.StreamSupport;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.extension.TestExecutionExceptionHandler;
import org.junit.jupiter.api.io.TempDir;

/** Tests capture on two Kafka Connect workers, under load and with the router running. */
@RealParts
class ConnectTest {

    private static final long SEED = 20_261_201L;
    /** More than the writers may be ahead of the router, so that some of these rows are newer than the last fault. */
    private static final int ROWS_BETWEEN_FAULTS = 1_000;

    /** The headers that differ between any two rows. */
    private static final Set<String> ROW_HEADERS = Set.of("ce_id", "ce_time", "tailrace-xid", "tailrace-seq");

    @TempDir
    Path directory;

    private Stack stack;
    private TestApplication app;
    private TestPipeline pipeline;
    private ConnectCluster cluster;
    private TopicCollector routed;
    private BackgroundWriters writers;

    @RegisterExtension
    final TestExecutionExceptionHandler printWorkerLogs = (_, failure) -> {
        cluster.output().forEach(System.out::println);
        throw failure;
    };

    @BeforeEach
    void prepare(Stack given) throws SQLException, IOException {
        stack = given;
        cluster = new ConnectCluster(stack, directory);
        cluster.addWorker();
        cluster.addWorker();
        app = TestApplication.create(stack);
        // The connector states no count, and must adopt this one.
        pipeline = TestPipeline.migrated(
                stack, settings -> settings.route("shop.*").route("sample.*").with("topics.partitions", "2"));
        // Without the trigger the rows of a COPY share an LSN, as in the WAL of release 0.1.0.
        stack.execute("ALTER TABLE " + TestApplication.EVENTS + " DISABLE TRIGGER fill_event");
        routed = TopicCollector.of(
                stack, pipeline.destination("shop"), pipeline.topics().commands());
        writers = new BackgroundWriters(stack, routed::count, SEED);
        pipeline.start(PipelineStage.ROUTER);
    }

    @AfterEach
    void stop() {
        writers.close();
        routed.close();
        cluster.close();
        pipeline.close();
    }

    @Test
    @Tag("long")
    void movesFromEngineAndBackThroughPauseChangeAndKill() throws Exception {
        pipeline.start(PipelineStage.ENGINE);
        List<String> fromEngine = captureSamples();
        ObjectNode connector = cluster.connector("tailrace-capture.json");
        cluster.call("POST", "/connectors", connector.toString());
        awaitWorkerLine("-> STANDBY");
        writers.start();
        awaitMore();
        pipeline.stop(PipelineStage.ENGINE);
        awaitMore();
        assertThat(captureSamples()).containsExactlyElementsOf(fromEngine);
        assertThat(cluster.send("GET", CONNECTOR + "/topics", "").body())
                .contains(pipeline.topics().rawEvents());
        assertThat(cluster.metrics()).containsPattern("tailrace_engine_lease_held\\S+ 1");

        cluster.call("PUT", CONNECTOR + "/pause", "");
        cluster.awaitTask("PAUSED");
        cluster.call("PUT", CONNECTOR + "/resume", "");
        awaitMore();
        cluster.call("POST", CONNECTOR + "/tasks/0/restart", "");
        awaitMore();
        configure(cluster.connector("tailrace-capture-messages.json"));
        awaitWorkerLine("although outbox.mode is message");
        cluster.detachWorkerOfTask().kill();
        cluster.awaitTask("RUNNING");
        awaitMore();

        cluster.call("PUT", CONNECTOR + "/stop", "");
        pipeline.start(PipelineStage.ENGINE);
        awaitMore();
        assertEachOnceAndInOrder("1 kill");
    }

    @Test
    @Tag("long")
    void survivesKillsFreezeAndRebalances() throws Exception {
        ObjectNode connector = cluster.connector("tailrace-capture.json");
        // Small batches end within transactions.
        connector.withObjectProperty("config").put("tailrace.engine.max-batch-size", "7");
        cluster.call("POST", "/connectors", connector.toString());
        writers.start();
        int kills = Integer.getInteger("connect.kills", 4);
        for (int kill = 0; kill < kills; kill++) {
            awaitMore();
            cluster.detachWorkerOfTask().kill();
            cluster.addWorker();
            cluster.awaitTask("RUNNING");
        }
        awaitMore();
        cluster.detachOtherWorker().kill();
        cluster.addWorker();
        awaitMore();
        // The successor waits for the frozen task's lease. The frozen task then wakes up beside it.
        JavaProcess frozen = cluster.detachWorkerOfTask();
        frozen.pause();
        cluster.awaitTask("RUNNING");
        awaitMore();
        frozen.resume();
        awaitMore();
        frozen.kill();
        cluster.addWorker();
        cluster.detachWorkerOfTask().terminate();
        cluster.awaitTask("RUNNING");
        awaitMore();
        stack.execute(
                "SELECT pg_terminate_backend(active_pid) FROM pg_replication_slots WHERE database = current_database()");
        awaitMore();
        assertEachOnceAndInOrder(kills + 2 + " kills and a freeze");
    }

    @Test
    @Tag("long")
    void refusalsAppearInRestInterface() throws Exception {
        ObjectNode connector = cluster.connector("tailrace-capture.json");
        connector.withObjectProperty("config").put("tailrace.source.hots", "x");
        assertThat(cluster.send("POST", "/connectors", connector.toString()).body())
                .contains("tailrace.source.hots");

        connector = cluster.connector("tailrace-capture.json");
        connector.withObjectProperty("config").put("tailrace.topics.max-message-bytes", "4MiB");
        cluster.call("POST", "/connectors", connector.toString());
        awaitFailure("Set producer.override.max.request.size to at least 4194304");

        stack.execute("SELECT pg_drop_replication_slot('" + pipeline.config().slot() + "')");
        configure(cluster.connector("tailrace-capture.json"));
        awaitFailure("tailrace engine recover");
        app.insertEvent("shop.placed", "in-the-gap", 0);
        pipeline.run("engine recover --from-table");
        writers.start();
        cluster.call("POST", CONNECTOR + "/restart?includeTasks=true&onlyFailed=true", "");
        awaitMore();
        assertThat(cluster.send("GET", CONNECTOR + "/offsets", "").body())
                .contains(pipeline.config().slot());
        assertEachOnceAndInOrder("a lost slot");
        assertThat(cluster.output()).noneMatch(line -> line.contains("Failed to discover"));
    }

    @Test
    @Tag("long")
    void rowWithRenamedColumnFailsTheTaskUntilItIsRecovered() throws Exception {
        cluster.call(
                "POST",
                "/connectors",
                cluster.connector("tailrace-capture.json").toString());
        routed.awaitRows(List.of(app.insertEvent("shop.placed", "before", 0)));
        stack.execute("""
                BEGIN;
                ALTER TABLE %1$s DISABLE TRIGGER tailrace_check;
                ALTER TABLE %1$s RENAME payload TO body;
                INSERT INTO %1$s (event_name, ordering_key, body) VALUES ('shop.placed', 'renamed', '{"n": 0}');
                ALTER TABLE %1$s RENAME body TO payload;
                ALTER TABLE %1$s ENABLE ALWAYS TRIGGER tailrace_check;
                COMMIT""".formatted(TestApplication.EVENTS));
        awaitFailure("there is no column payload");

        pipeline.run("engine recover --from-table");
        writers.start();
        cluster.call("POST", CONNECTOR + "/restart?includeTasks=true&onlyFailed=true", "");
        awaitMore();
        assertEachOnceAndInOrder("a renamed column");
    }

    private void configure(ObjectNode connector) {
        cluster.call("PUT", CONNECTOR + "/config", connector.path("config").toString());
    }

    private void awaitFailure(String text) {
        await().atMost(TIMEOUT)
                .untilAsserted(
                        () -> assertThat(cluster.task().path("trace").asText()).contains(text));
    }

    private void awaitWorkerLine(String text) {
        await(text).atMost(TIMEOUT).until(() -> cluster.output().stream().anyMatch(line -> line.contains(text)));
    }

    /** Writes rows and a message, and describes their raw records without what is unique to a row. */
    private List<String> captureSamples() throws SQLException {
        String insert = "INSERT INTO " + TestApplication.EVENTS
                + " (event_name, ordering_key, %s) VALUES ('sample.row', 'ü', %s) RETURNING id";
        List<String> ids = new ArrayList<>();
        for (String sql : List.of(
                insert.formatted(
                        "payload, tenant_id, headers",
                        "'{\"text\": \"😀\"}', 'north', '{\"empty\": \"\", \"own\": \"é\"}'"),
                insert.formatted("payload_binary", "'\\x00ff'"),
                insert.formatted("payload", "NULL"),
                "SELECT tailrace.emit('sample.message', 'ü', '[1]')")) {
            ids.add(app.queryString(sql));
        }
        return stack
                .reader()
                .await(
                        "the samples",
                        all -> all.stream()
                                        .filter(each -> ids.contains(id(each)))
                                        .count()
                                == ids.size(),
                        TIMEOUT,
                        pipeline.topics().rawEvents())
                .stream()
                .filter(each -> ids.contains(id(each)))
                .map(ConnectTest::describe)
                .toList();
    }

    private static String describe(ConsumerRecord<byte[], byte[]> record) {
        return "%s %s %s %s"
                .formatted(
                        record.partition(),
                        TopicReader.text(record.key()),
                        Arrays.toString(record.value()),
                        StreamSupport.stream(record.headers().spliterator(), false)
                                .map(header -> header.key()
                                        + (ROW_HEADERS.contains(header.key())
                                                ? ""
                                                : "=" + TopicReader.text(header.value())))
                                .toList());
    }

    private void awaitMore() {
        int target = routed.count() + ROWS_BETWEEN_FAULTS;
        await("more rows, seed " + SEED)
                .pollInterval(Duration.ofMillis(10))
                .atMost(TIMEOUT)
                .until(() -> routed.count() >= target);
    }

    private void assertEachOnceAndInOrder(String faults) throws SQLException {
        writers.finish();
        // These marker events cover every partition, so any duplicate arrives before them.
        List<UUID> markers = new ArrayList<>();
        for (int i = 0; i < 12; i++) {
            markers.add(app.insertEvent("shop.last", "last-" + i, 0));
        }
        routed.awaitRows(markers);
        await("all rows").atMost(TIMEOUT).until(() -> routed.count() >= writers.committed() + markers.size());
        String query =
                "SELECT id, ordering_key FROM (SELECT id, ordering_key, payload FROM %s WHERE event_name LIKE 'shop.%%'"
                        + " UNION ALL SELECT id, 'command ' || ordering_key, payload FROM %s) rows ORDER BY (payload->>'n')::int";
        try (Connection connection = stack.connect()) {
            CommitHistory history =
                    CommitHistory.of(connection, query.formatted(TestApplication.EVENTS, TestApplication.COMMANDS));
            CommitHistory.Findings raw = history.compare(
                    stack
                            .reader()
                            .read(
                                    pipeline.topics().rawEvents(),
                                    pipeline.topics().rawCommands())
                            .stream()
                            .filter(each -> !"ü".equals(TopicReader.text(each.key())))
                            .toList(),
                    ConnectTest::id);
            System.out.printf(
                    "Kafka Connect, %s: %s rows, %s missing, %s duplicated, %s out of order%n",
                    faults,
                    routed.count(),
                    raw.missing().size(),
                    raw.duplicated().size(),
                    raw.outOfOrder().size());
            raw.assertClean();
            history.compare(routed.records(), TopicCollector.CollectedRecord::id)
                    .assertClean();
        }
    }

    private static String id(ConsumerRecord<?, ?> record) {
        return String.valueOf(TopicReader.header(record, "ce_id"));
    }
}
