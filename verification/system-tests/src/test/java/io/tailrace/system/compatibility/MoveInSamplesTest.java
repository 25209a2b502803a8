package io.tailrace.system.compatibility;

import static org.awaitility.Awaitility.await;

import io.tailrace.system.fixture.Samples;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compares the samples of the pages on moving in from Debezium. */
@RealParts
@Tag("long")
class MoveInSamplesTest {

    @Test
    void pagesShowWhatTheVerbsPrint(Stack stack, @TempDir Path directory) throws Exception {
        DebeziumWorker debezium = new DebeziumWorker(stack, directory);
        debezium.add("outbox", DebeziumWorker.COLUMNS, "publication.name=dbz_publication");
        Path connector = directory.resolve("outbox.properties");
        // The page's connector leaves new topics to the brokers' defaults.
        Files.writeString(connector, Files.readString(connector).replaceAll("topic\\.creation.*\n", ""));
        String slot = debezium.slot("outbox");
        try (TestPipeline pipeline = TestPipeline.migrated(
                stack, settings -> settings.without("topics.partitions").with("topics.replication", "3"))) {
            stack.execute(
                    "CREATE PUBLICATION dbz_publication FOR TABLE outbox",
                    "SELECT pg_create_logical_replication_slot('%s', 'pgoutput')".formatted(slot));
            UnaryOperator<String> moveIn = arguments -> {
                String withOwnFiles = arguments.replace(
                        "db move-in connector.json --worker worker.properties", debezium.moveIn("outbox"));
                CompletableFuture<String> output = CompletableFuture.supplyAsync(() -> pipeline.run(withOwnFiles));
                // Confirms positions in the connector's place.
                await().atMost(DebeziumWorker.TIMEOUT).until(() -> {
                    stack.execute("SELECT pg_replication_slot_advance('%s', pg_current_wal_lsn())".formatted(slot));
                    return output.isDone();
                });
                return output.join().replace(slot, "debezium");
            };
            Samples.of("docs/run/debezium.md")
                    .compare("db move-in", moveIn)
                    .compare("db move-in", moveIn)
                    .assertNoneLeft();

            stack.execute("ALTER TABLE outbox DISABLE TRIGGER ALL");
            Samples.of("docs/run/moved-tables.md")
                    .compare("engine check", pipeline.asShop(1))
                    .compare("db attach", pipeline.asShop(0))
                    .assertNoneLeft();
        }
    }
}
