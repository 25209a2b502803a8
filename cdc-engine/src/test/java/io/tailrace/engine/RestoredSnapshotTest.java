package io.tailrace.engine;

import static io.tailrace.engine.ServerRefusalTest.DATABASE;
import static io.tailrace.engine.ServerRefusalTest.capture;
import static io.tailrace.engine.ServerRefusalTest.config;
import static io.tailrace.engine.ServerRefusalTest.copy;
import static io.tailrace.engine.ServerRefusalTest.execute;
import static io.tailrace.engine.ServerRefusalTest.migrate;
import static io.tailrace.engine.ServerRefusalTest.startServer;
import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.TableNames;
import io.tailrace.engine.position.WalPosition;
import io.tailrace.engine.publish.BatchListener;
import io.tailrace.engine.publish.EngineTopics;
import io.tailrace.engine.recovery.RecoveryRequest.RecoveryMode;
import io.tailrace.localservers.EmbeddedPostgres;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.sql.SQLException;
import java.time.Clock;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that the engine tells a copy of the data directory, whose WAL has grown past the position, from a crash. */
@RealParts
@Tag("long")
class RestoredSnapshotTest {

    private static final int ROWS = 20;

    @TempDir
    Path directory;

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void refusesTheCopyAndAcceptsTheCrashedOriginal(boolean insideTransaction, Stack stack) throws Exception {
        Path data = directory.resolve("data");
        Path snapshot = directory.resolve("snapshot");
        try (EmbeddedPostgres server = startServer(data, "logical")) {
            server.createDatabase(DATABASE);
            migrate(server.jdbcUrl(DATABASE), stack);
            capture(stack, server, 1, 1);
            server.stop();
            copy(data, snapshot);
            server.start();
            captureAndStop(stack, server, insideTransaction);
            server.stopImmediate();
            // A crash takes the slot back to the state that was saved last. This makes sure that it is an old one.
            Path slot = Path.of("pg_replslot", config(stack, server).slot(), "state");
            Files.copy(snapshot.resolve(slot), data.resolve(slot), StandardCopyOption.REPLACE_EXISTING);
        }

        try (EmbeddedPostgres original = startServer(data, "logical");
                EmbeddedPostgres restored = startServer(snapshot, "logical")) {
            // The same rows as in the lost history, then more transactions and more WAL than that had.
            execute(restored.jdbcUrl(DATABASE), insert(), """
                    DO $$ BEGIN
                        SET synchronous_commit = off;
                        FOR i IN 1..1000 LOOP PERFORM pg_current_xact_id(); COMMIT; END LOOP;
                    END $$""", "SELECT pg_switch_wal()", "CHECKPOINT");
            TailraceConfig config = config(stack, restored);
            assertThat(new EngineOperations(config).refusals())
                    .singleElement()
                    .asString()
                    .contains("restored from a snapshot");
            assertThat(new EngineOperations(config).refusalsWithoutDecoding()).isEmpty();
            RefusalTest.assertRefused(stack, config, "restored from a snapshot", "recover --from-table");
            assertThat(new EngineOperations(config).refusalsWithoutDecoding())
                    .anyMatch(refusal -> refusal.contains("restored from a snapshot"));

            assertThat(new EngineOperations(config(stack, original)).refusals()).isEmpty();
            capture(stack, original, 1, ROWS + 2);

            assertThat(GapTest.recover(config, RecoveryMode.FROM_TABLE).publishedEvents())
                    .isEqualTo(ROWS);
            // The crash may also undo how the recovery has advanced the slot.
            restored.stopImmediate();
            restored.start();
            capture(stack, restored, 1, 2 * ROWS + 3);
            assertThat(stack.reader().read(config.topicNames().rawEvents()))
                    .extracting(record -> EngineFixture.header(record, "ce_id"))
                    .hasSize(2 * ROWS + 3)
                    .doesNotHaveDuplicates();
        }
    }

    /** Leaves the position after the first batch of a transaction, or at a commit after it. */
    private static void captureAndStop(Stack stack, EmbeddedPostgres server, boolean insideTransaction)
            throws SQLException {
        TailraceConfig config = EngineFixture.config(
                stack.namespace(), DATABASE, server.port(), stack.bootstrapServers(), TableNames.DEFAULT, ROWS / 2);
        AtomicInteger batches = new AtomicInteger();
        EngineTopics topics = new EngineTopics(config);
        try (CdcEngine engine = new CdcEngine(config, new SimpleMeterRegistry(), Clock.systemUTC(), (step, _) -> {
            if (insideTransaction && step == BatchListener.PublishStep.BEFORE_SEND && batches.incrementAndGet() > 1) {
                throw new IllegalStateException("the rest of the transaction is not published");
            }
        })) {
            // The message of another tool lies between the previous commit and the transaction.
            execute(server.jdbcUrl(DATABASE), "SELECT pg_logical_emit_message(false, 'other', 'x')", insert());
            engine.start();
            stack.reader()
                    .await(
                            "the first batch",
                            records -> records.size() > 1,
                            EngineFixture.TIMEOUT,
                            config.topicNames().rawEvents());
            Awaitility.await()
                    .atMost(EngineFixture.TIMEOUT)
                    .until(() -> insideTransaction
                            || topics.lastPosition(topics.ids()).orElseThrow().txId() == WalPosition.NO_TRANSACTION);
        }
    }

    private static String insert() {
        return "INSERT INTO tailrace.outbox (event_name) SELECT 'a.b' FROM generate_series(1, " + ROWS + ")";
    }
}
