package io.tailrace.system.guarantees;

import static org.awaitility.Awaitility.await;

import io.tailrace.system.fixture.BackgroundWriters;
import io.tailrace.system.fixture.ChildPart;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.system.fixture.TopicCollector;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import io.tailrace.testkit.guarantees.CommitHistory;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that consumers see each committed row once and in key order while the engine, the router or a process with
 * all three parts is killed.
 */
@RealParts
class ExactlyOnceThroughKillsTest {

    private static final long SEED = 20_260_101L;
    private static final int ROWS_BETWEEN_KILLS = 400;
    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    private Stack stack;
    private TestApplication app;
    private TestPipeline pipeline;
    private TopicCollector routed;
    private BackgroundWriters writers;

    @BeforeEach
    void prepare(Stack given) throws SQLException {
        stack = given;
        app = TestApplication.create(stack);
        pipeline = TestPipeline.migrated(stack, settings -> settings.route("shop.*"));
        // Without the trigger the rows of a COPY share an LSN, as in the WAL of release 0.1.0.
        stack.execute("ALTER TABLE " + TestApplication.EVENTS + " DISABLE TRIGGER fill_event");
        routed = TopicCollector.of(
                stack, pipeline.destination("shop"), pipeline.topics().commands());
        writers = new BackgroundWriters(stack, routed::count, SEED);
    }

    @AfterEach
    void stop() {
        writers.close();
        routed.close();
        pipeline.close();
    }

    @Test
    @Tag("long")
    void deliversOnceDespiteEngineKills() throws SQLException {
        pipeline.start(PipelineStage.ROUTER);
        killRepeatedlyUnderLoad(PipelineStage.ENGINE);
    }

    @Test
    @Tag("long")
    void deliversOnceDespiteRouterKills() throws SQLException {
        pipeline.start(PipelineStage.ENGINE);
        killRepeatedlyUnderLoad(PipelineStage.ROUTER);
    }

    @Test
    @Tag("smoke")
    void deliversAndRunsOnceDespiteKillOfAllParts() throws SQLException {
        ChildPart child = pipeline.startAllInChild(0);
        child.awaitReady();
        try (Connection holder = stack.connect();
                Statement lock = holder.createStatement()) {
            // This handler has written its effect when it waits for the lock, and the kill must undo that write.
            lock.execute("SELECT pg_advisory_lock(7)");
            app.insertCommand("interrupted", "{\"n\":0,\"lock\":7}");
            await("a handler is running")
                    .atMost(TIMEOUT)
                    .until(() -> app.queryLong("SELECT count(*) FROM pg_locks WHERE objid = 7 AND NOT granted") > 0);
            writers.start();
            awaitMore(ROWS_BETWEEN_KILLS);
            child.kill();
        }
        int committed = writers.finish() + 1;
        pipeline.start(PipelineStage.EXECUTOR, PipelineStage.ROUTER, PipelineStage.ENGINE);

        await("all commands are completed")
                .atMost(TIMEOUT)
                .until(() -> app.queryLong(
                                "SELECT count(*) FROM " + TestApplication.COMMANDS + " WHERE status <> 'COMPLETED'")
                        == 0);
        assertEachOnceAndInOrder(committed);
        app.history(TestApplication.COMMANDS)
                .compare(app.effects(), TestApplication.Effect::commandId)
                .assertClean();
    }

    private void killRepeatedlyUnderLoad(PipelineStage stage) throws SQLException {
        ChildPart child = pipeline.startChild(stage);
        child.awaitReady();
        writers.start();
        // Kill under steady load.
        awaitMore(ROWS_BETWEEN_KILLS);
        child.kill();
        // Kill during start-up, while the part recovers its predecessor's open work.
        child = pipeline.startChild(stage);
        child.awaitStarted();
        child.kill();
        // Kill after the first delivery, while the part catches up.
        child = pipeline.startChild(stage);
        awaitMore(1);
        child.kill();
        child = pipeline.startChild(stage);
        awaitMore(ROWS_BETWEEN_KILLS);
        child.kill();
        pipeline.startChild(stage);
        awaitMore(ROWS_BETWEEN_KILLS);
        assertEachOnceAndInOrder(writers.finish());
    }

    private void assertEachOnceAndInOrder(int committed) throws SQLException {
        await("all " + committed + " rows, seed " + SEED).atMost(TIMEOUT).until(() -> routed.count() >= committed);
        // These marker events cover every partition, so any duplicate arrives before them.
        List<UUID> markers = new ArrayList<>();
        for (int i = 0; i < 12; i++) {
            markers.add(app.insertEvent("shop.last", "last-" + i, 0));
        }
        routed.awaitRows(markers);

        CommitHistory events = app.history(TestApplication.EVENTS);
        CommitHistory commands = app.history(TestApplication.COMMANDS);
        events.compare(
                        routed.records().stream()
                                .filter(each -> each.topic().equals(pipeline.destination("shop")))
                                .toList(),
                        TopicCollector.CollectedRecord::id)
                .assertClean();
        commands.compare(
                        routed.records().stream()
                                .filter(each ->
                                        each.topic().equals(pipeline.topics().commands()))
                                .toList(),
                        TopicCollector.CollectedRecord::id)
                .assertClean();
        events.compare(stack.reader().read(pipeline.topics().rawEvents()), ExactlyOnceThroughKillsTest::id)
                .assertClean();
        commands.compare(stack.reader().read(pipeline.topics().rawCommands()), ExactlyOnceThroughKillsTest::id)
                .assertClean();
        PerKeyOrderTest.assertSeqIncreases(routed.records());
    }

    private static String id(ConsumerRecord<?, ?> record) {
        return String.valueOf(TopicReader.header(record, "ce_id"));
    }

    private void awaitMore(int rows) {
        int target = routed.count() + rows;
        await(rows + " more rows, seed " + SEED)
                .pollInterval(Duration.ofMillis(10))
                .atMost(TIMEOUT)
                .until(() -> routed.count() >= target);
    }
}
