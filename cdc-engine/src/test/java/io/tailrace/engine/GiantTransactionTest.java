package io.tailrace.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.Health;
import io.tailrace.localservers.harness.TopicScan;
import io.tailrace.testkit.ChildJvm;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that a PostgreSQL transaction spanning many Kafka transactions is captured exactly once despite a kill. The
 * server spills it to disk, the engine buffers no more than its queue, and the position names the last published row.
 */
@RealParts
class GiantTransactionTest {

    private static final int KEYS = 50;

    @Test
    @Tag("long")
    void capturesMultiBatchTransactionOnceDespiteKill(Stack stack) throws Exception {
        assertCapturedOnce(stack, 30_000, 500, "128m", Duration.ofMinutes(2));
    }

    @Tag("long")
    @Test
    void capturesHalfMillionRowTransactionIn512MbHeap(Stack stack) throws Exception {
        assertCapturedOnce(stack, 500_000, EngineFixture.MAX_BATCH_SIZE, "512m", Duration.ofMinutes(10));
    }

    /** A second stream could not start while the server decodes a large transaction for the first. */
    @Test
    void opensOneReplicationStreamPerRun(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        for (int run = 1; run <= 2; run++) {
            try (EngineFixture fixture = new EngineFixture(stack).started()) {
                fixture.awaitState(Health.State.READY);
                assertThat(EngineFixture.query(
                                stack,
                                "SELECT count(*) FROM regexp_matches(pg_read_file('server.log'),"
                                        + " 'starting logical decoding for slot \"tailrace_" + stack.namespace()
                                        + "_','g')"))
                        .as("streams after run " + run)
                        .isEqualTo(Integer.toString(run));
            }
        }
    }

    /** The server decodes such a transaction for many seconds, during which it sends nothing and releases no connection. */
    @Tag("long")
    @Test
    void resumesBeforeBulkTransactionOnOtherTable(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        stack.execute("CREATE TABLE bulk (n int)");
        try (Connection job = stack.connect();
                Statement statement = job.createStatement()) {
            job.setAutoCommit(false);
            statement.execute("INSERT INTO bulk SELECT generate_series(1, "
                    + Integer.getInteger("tailrace.bulk", 3_000_000) + ")");
            // The last published row commits just before the job, so Debezium's resume search would stop at that
            // commit.
            try (EngineFixture first = new EngineFixture(stack).started()) {
                stack.execute("INSERT INTO tailrace.outbox (event_name) VALUES ('before.it')");
                stack.reader().awaitCount(1, EngineFixture.TIMEOUT, first.topics.rawEvents());
            }
            job.commit();
        }
        stack.execute("INSERT INTO tailrace.outbox (event_name) VALUES ('behind.it')");
        try (EngineFixture second = new EngineFixture(stack).started()) {
            stack.reader().awaitCount(2, Duration.ofMinutes(2), second.topics.rawEvents());
            assertThat(second.registry
                            .get(EngineMetrics.PREFIX + "restarts")
                            .counter()
                            .count())
                    .as("restarts of the stream")
                    .isZero();
        }
    }

    private static void assertCapturedOnce(Stack stack, int rows, int maxBatchSize, String heap, Duration timeout)
            throws Exception {
        EngineFixture.migrate(stack);
        RecordStats stats = new RecordStats();
        try (ChildJvm first = EngineProcess.start(stack, heap, maxBatchSize)) {
            first.awaitLine(EngineProcess.READY, timeout);
            stack.execute("INSERT INTO tailrace.outbox (event_name, ordering_key, headers, payload)"
                    + " SELECT 'giant.row', 'k' || n %% %d, json_build_object('n', n::text), to_json(repeat('x', 400))"
                            .formatted(KEYS)
                    + " FROM generate_series(0, " + (rows - 1) + ") n");
            long startNanos = System.nanoTime();
            // Small polls, so that the kill follows the first record closely.
            try (TopicScan reader = new TopicScan(
                    stack.bootstrapServers(),
                    List.of(stack.namespace() + ".raw.events"),
                    Map.of("max.poll.records", 500))) {
                reader.readUntil(() -> stats.read > 0, timeout, stats::add);
                first.kill();
                reader.readToEnd(timeout, stats::add);
                int readAtKill = stats.read;
                assertThat(readAtKill).as("killed in the middle").isBetween(1, rows - 1);
                try (ChildJvm second = EngineProcess.start(stack, heap, maxBatchSize)) {
                    reader.readUntil(() -> stats.seen.cardinality() == rows, timeout, stats::add);
                    // Any duplicates would arrive before this row.
                    stack.execute("INSERT INTO tailrace.outbox (event_name) VALUES ('the.end')");
                    reader.readUntil(() -> stats.ended, timeout, stats::add);
                    assertThat(second.output()).noneMatch(line -> line.contains("OutOfMemory"));
                }
                System.out.printf(
                        "%d rows of one transaction, killed at %d: %d ms%n",
                        rows,
                        readAtKill,
                        Duration.ofNanos(System.nanoTime() - startNanos).toMillis());
            }
        }
        assertThat(stats.seen.cardinality()).isEqualTo(rows);
        assertThat(stats.read).as("records including duplicates").isEqualTo(rows);
        assertThat(stats.outOfOrder).as("out of order within their keys").isZero();
        // At least one before the kill and one after it, which may hold the whole backlog.
        assertThat(stats.transactions()).as("Kafka transactions").isGreaterThanOrEqualTo(2);
    }

    /** Counts records, duplicates, ordering violations and Kafka transactions. */
    private static final class RecordStats {

        private final BitSet seen = new BitSet();
        private final Map<String, Integer> lastOfKey = new HashMap<>();
        private final Map<Integer, Long> lastOfPartition = new HashMap<>();
        private final Map<Integer, Integer> transactions = new HashMap<>();
        private int read;
        private int outOfOrder;
        private boolean ended;

        void add(ConsumerRecord<byte[], byte[]> record) {
            if ("the.end".equals(TopicReader.header(record, "ce_type"))) {
                ended = true;
                return;
            }
            int n = Integer.parseInt(EngineFixture.header(record, "n"));
            Integer before = lastOfKey.put(EngineFixture.header(record, "ce_partitionkey"), n);
            outOfOrder += before != null && before >= n ? 1 : 0;
            seen.set(n);
            read++;
            Long offset = lastOfPartition.put(record.partition(), record.offset());
            // A transaction marker occupies one offset.
            if (offset == null || record.offset() > offset + 1) {
                transactions.merge(record.partition(), 1, Integer::sum);
            }
        }

        int transactions() {
            return transactions.values().stream()
                    .mapToInt(Integer::intValue)
                    .max()
                    .orElse(0);
        }
    }
}
