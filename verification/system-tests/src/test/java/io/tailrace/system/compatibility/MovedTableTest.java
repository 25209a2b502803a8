package io.tailrace.system.compatibility;

import static io.tailrace.system.compatibility.DebeziumWorker.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.engine.CdcEngine;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Clock;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the running engine and the verbs on a table after its move from Debezium. */
@RealParts
class MovedTableTest {

    @TempDir
    Path directory;

    @Test
    @Tag("long")
    void triggerDisabledForMomentIsNamedEverywhereUntilTableIsAttached(Stack stack) throws Exception {
        SimpleMeterRegistry registry = new SimpleMeterRegistry();
        String topic = stack.createTopic("orders", 1);
        try (TestPipeline pipeline = TestPipeline.migrated(stack, settings -> settings);
                CdcEngine engine = new CdcEngine(pipeline.config(), registry, Clock.systemUTC())) {
            DebeziumWorker.stopped(stack, directory).moveByAdvancingSlot(pipeline);
            engine.start();
            pipeline.start(PipelineStage.ROUTER);
            await().atMost(TIMEOUT).until(() -> engine.health().isReady());

            stack.execute("""
                    ALTER TABLE events DISABLE TRIGGER ALL;
                    INSERT INTO events VALUES (1, 'orders', 'k');
                    ALTER TABLE events ENABLE ALWAYS TRIGGER tailrace_move_in""");
            for (String verb : List.of("db check", "engine check", "status", "status --output json")) {
                assertThat(pipeline.runFailing(verb)).as(verb).contains("tailrace db attach public.events");
            }
            await().atMost(TIMEOUT).until(() -> engine.health().detail().contains("tailrace db attach public.events"));
            assertThat(engine.health().isAvailable()).isFalse();
            assertThat(brokenTables(registry)).isOne();
            // Capture goes on meanwhile.
            stack.execute("INSERT INTO events VALUES (2, 'orders', 'k')");
            stack.reader().awaitCount(1, TIMEOUT, topic);

            assertThat(pipeline.run("db attach events")).contains("may be missing");
            await().atMost(TIMEOUT).until(() -> engine.health().isReady());
            assertThat(brokenTables(registry)).isZero();
            pipeline.run("db check");
            stack.execute("""
                    WITH missed AS (DELETE FROM events WHERE id = 1 RETURNING *)
                    INSERT INTO events OVERRIDING SYSTEM VALUE SELECT * FROM missed ORDER BY id""");
            stack.execute("SET LOCAL session_replication_role = replica; INSERT INTO events VALUES (3, 'orders', 'k')");
            stack.execute("ALTER TABLE events ALTER id TYPE int; ALTER TABLE events RENAME TO renamed");
            pipeline.run("db attach renamed");
            stack.execute("INSERT INTO renamed VALUES (4, 'orders', 'k')");

            assertThat(stack.reader().awaitCount(4, TIMEOUT, topic))
                    .map(record -> String.valueOf(TopicReader.header(record, "id")))
                    .containsExactly("2", "1", "3", "4");
        }
    }

    @Test
    @Tag("long")
    void interruptedMoveStopsCaptureOnlyUntilConnectorHasConfirmed(Stack stack) throws Exception {
        try (TestPipeline pipeline = TestPipeline.migrated(stack, settings -> settings)) {
            DebeziumWorker debezium = DebeziumWorker.stopped(stack, directory);
            debezium.moveByAdvancingSlot(pipeline);
            // The mark that an interrupted move leaves.
            stack.execute("UPDATE tailrace.moved_table SET awaited_lsn = pg_logical_emit_message(true, 'test', '')");
            pipeline.start(PipelineStage.ENGINE);
            stack.execute("INSERT INTO events VALUES (1, 'orders', 'k')");
            await().atMost(TIMEOUT)
                    .until(() -> pipeline.health(PipelineStage.ENGINE).detail().contains("db move-in"));

            debezium.advanceSlot();

            stack.reader().awaitCount(1, TIMEOUT, pipeline.topics().rawEvents());
            assertThat(pipeline.run("db check")).contains("pg_drop_replication_slot", "DROP PUBLICATION events");
            String cleanUp =
                    pipeline.run(debezium.moveIn("events")).replaceFirst("(?s).*only then run: ([^\n]*).*", "$1");
            assertThat(cleanUp).contains("pg_drop_replication_slot", "DROP PUBLICATION events");

            pipeline.stop(PipelineStage.ENGINE);
            stack.execute("INSERT INTO events VALUES (2, 'orders', 'k')", cleanUp);
            stack.execute("INSERT INTO events VALUES (3, 'orders', 'k')");
            String topic = stack.createTopic("orders", 1);
            pipeline.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            assertThat(stack.reader().awaitCount(3, TIMEOUT, topic))
                    .map(record -> String.valueOf(TopicReader.header(record, "id")))
                    .containsExactly("1", "2", "3");
            assertThat(pipeline.run("db check")).doesNotContain("DROP PUBLICATION");
        }
    }

    @Test
    @Tag("long")
    void rowThatConnectorWouldDeliverArrivesOrMoveIsRefused(Stack stack) throws Exception {
        DebeziumWorker debezium = DebeziumWorker.stopped(stack, directory);
        Files.writeString(
                directory.resolve("events.properties"),
                "producer.override.max.request.size=5242880\nerrors.tolerance=all",
                StandardOpenOption.APPEND);
        String topic = stack.createTopic("orders", 1, Map.of("max.message.bytes", "5242880"));
        try (TestPipeline pipeline = TestPipeline.migrated(stack, settings -> settings)) {
            String dryRun = debezium.moveIn("events") + " --dry-run";
            assertThatThrownBy(() -> pipeline.run(dryRun))
                    .hasMessageContainingAll("producer.override.max.request.size", "Set it to 6MiB");
            assertThat(pipeline.run(dryRun + " --set producer.override.max.request.size="))
                    .contains("note: errors.tolerance");
            // Debezium's default, when the file names no plugin.
            assertThatThrownBy(() -> pipeline.run(dryRun + " --set plugin.name= --set slot.name=other"))
                    .hasMessageContainingAll("decoderbufs", "plugin.name=pgoutput");
            pipeline.configure(settings -> settings.with("topics.max-message-bytes", "6MiB"));
            stack.execute("UPDATE tailrace.source SET max_record_bytes = 1048576");
            assertThatThrownBy(() -> pipeline.run(dryRun)).hasMessageContaining("restart engines");

            pipeline.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            debezium.moveByAdvancingSlot(pipeline);
            stack.execute("INSERT INTO events VALUES (1, 'orders', 'k', repeat('x', 5000000))");

            assertThat(stack.reader().awaitCount(1, TIMEOUT, topic).get(0).value().length)
                    .isGreaterThan(5_000_000);
        }
    }

    private static double brokenTables(SimpleMeterRegistry registry) {
        return registry.get("tailrace.engine.moved.tables.broken").gauge().value();
    }
}
