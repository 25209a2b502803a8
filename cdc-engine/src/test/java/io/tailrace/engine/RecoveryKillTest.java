package io.tailrace.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.StartRefused;
import io.tailrace.localservers.harness.TopicScan;
import io.tailrace.testkit.ChildJvm;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that a recovery can be repeated after SIGKILL, both while it reads the raw topics and while it publishes. The
 * heap is too small for two million ids, which shows that memory use does not grow with the rows.
 */
@RealParts
class RecoveryKillTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(10);

    private static final int ROWS_PER_INSERT = 100_000;

    private static final String READING = "reading ";
    private static final String READ = "read ";
    private static final String SCAN_FINISHED = "the raw topics hold ";
    private static final String PUBLISHED = "published ";

    /** How often each row was read, indexed by row number. */
    private byte[] counts = {};

    private boolean ended;

    @Test
    @Tag("long")
    void killedRecoveryNeitherLosesNorDuplicatesRows(Stack stack) throws Exception {
        assertRecoversAfterKills(stack, 20_000, 7_000, "64m");
    }

    /** Set the row count with {@code -Dtailrace.rows}. */
    @Tag("long")
    @Test
    void killedRecoveryHandlesMillionsOfRows(Stack stack) throws Exception {
        assertRecoversAfterKills(stack, Integer.getInteger("tailrace.rows", 2_000_000), 60_000, "128m");
    }

    /** @param uncaptured rows committed while the slot is missing; the first tenth of them reuse existing ids */
    private void assertRecoversAfterKills(Stack stack, int rows, int uncaptured, String heap) throws Exception {
        int captured = rows - uncaptured;
        int reusedIds = uncaptured / 10;
        counts = new byte[rows + 1];
        EngineFixture.migrate(stack);
        long startNanos = System.nanoTime();
        fill(stack, captured);
        stack.execute(
                EngineFixture.dropSlotSql("tailrace_%s_%s".formatted(stack.namespace(), stack.database())),
                insert(
                        0,
                        uncaptured - 1,
                        "CASE WHEN n < %d THEN n * 7 ELSE %d + n END".formatted(reusedIds, captured)));
        // A record whose row was deleted must not cause anything to be published.
        stack.execute("DELETE FROM tailrace.outbox WHERE id = " + id(Integer.toString(captured - 1)));
        System.out.printf("%d rows captured, %d lacking: %d ms%n", captured, uncaptured, millisSince(startNanos));

        killWhileReading(stack, heap, captured);
        killWhilePublishing(stack, heap, uncaptured);
        try (EngineFixture fixture = new EngineFixture(stack)) {
            assertThatThrownBy(fixture::started).isInstanceOf(StartRefused.class);
        }
        stack.execute(insert(rows, rows, "n"));
        int published = runToCompletion(stack, heap);

        countRecords(stack);
        int missing = 0;
        int duplicated = 0;
        for (int n = 0; n < counts.length; n++) {
            // Rows that reuse an id leave their own numbers unused.
            int expected = n % 7 == 0 && n / 7 < reusedIds ? 2 : n >= captured && n < captured + reusedIds ? 0 : 1;
            missing += Math.max(0, expected - counts[n]);
            duplicated += Math.max(0, counts[n] - expected);
        }
        System.out.printf("%d rows: %d missing, %d doubled%n", rows + 1, missing, duplicated);
        assertThat(missing).as("missing").isZero();
        assertThat(duplicated).as("doubled").isZero();
        assertThat(published).as("rows published by the last recovery").isBetween(1, uncaptured - 1);
        assertThat(EngineFixture.query(stack, "SELECT count(*) FROM tailrace.outbox WHERE event_name = 'a.row'"))
                .isEqualTo(Integer.toString(rows));
    }

    private static void killWhileReading(Stack stack, String heap, int captured) {
        try (ChildJvm recovery = RecoveryProcess.start(stack, heap)) {
            String matchedLine = recovery.awaitLine(
                    "half of the topics",
                    line -> captured > 1_000_000 ? parseCount(line, READ) >= captured / 2 : line.startsWith(READING),
                    TIMEOUT);
            recovery.kill();
            System.out.println("killed at: " + matchedLine);
            assertThat(recovery.output()).as("killed in the middle").noneMatch(line -> line.startsWith(SCAN_FINISHED));
        }
    }

    private static void killWhilePublishing(Stack stack, String heap, int uncaptured) {
        try (ChildJvm recovery = RecoveryProcess.start(stack, heap)) {
            int half = uncaptured > 20_000 ? uncaptured / 2 : 1;
            String matchedLine =
                    recovery.awaitLine("half published", line -> parseCount(line, PUBLISHED) >= half, TIMEOUT);
            recovery.kill();
            System.out.println("killed at: " + matchedLine);
            assertThat(recovery.output())
                    .as("killed in the middle")
                    .noneMatch(line -> line.startsWith(RecoveryProcess.DONE));
        }
    }

    /** Returns the number of published rows. */
    private static int runToCompletion(Stack stack, String heap) {
        long startNanos = System.nanoTime();
        try (ChildJvm recovery = RecoveryProcess.start(stack, heap)) {
            String matchedLine = recovery.awaitLine(RecoveryProcess.DONE, TIMEOUT);
            assertThat(recovery.awaitExit(Duration.ofSeconds(30))).isZero();
            System.out.printf(
                    "completed in %d ms, %s; output: %s%n",
                    millisSince(startNanos), matchedLine, progressLines(recovery));
            return (int) parseCount(matchedLine, RecoveryProcess.DONE);
        }
    }

    private static List<String> progressLines(ChildJvm recovery) {
        return recovery.output().stream()
                .filter(line -> Character.isLowerCase(line.isEmpty() ? ' ' : line.charAt(0)))
                .toList();
    }

    private static void fill(Stack stack, int rows) throws SQLException {
        try (ChildJvm engine = EngineProcess.start(stack)) {
            engine.awaitLine(EngineProcess.READY, TIMEOUT);
            for (int first = 0; first < rows; first += ROWS_PER_INSERT) {
                stack.execute(insert(first, Math.min(first + ROWS_PER_INSERT, rows) - 1, "n"));
            }
            int[] read = {0};
            try (TopicScan reader =
                    new TopicScan(stack.bootstrapServers(), List.of(stack.namespace() + ".raw.events"))) {
                reader.readUntil(() -> read[0] >= rows, TIMEOUT, _ -> read[0]++);
            }
            assertThat(read[0]).isEqualTo(rows);
        }
    }

    /** Starts an engine and counts all records up to a marker row, which follows any duplicate or late record. */
    private void countRecords(Stack stack) throws SQLException {
        try (ChildJvm engine = EngineProcess.start(stack);
                TopicScan reader =
                        new TopicScan(stack.bootstrapServers(), List.of(stack.namespace() + ".raw.events"))) {
            engine.awaitLine(EngineProcess.READY, TIMEOUT);
            stack.execute("INSERT INTO tailrace.outbox (event_name) VALUES ('the.end')");
            reader.readUntil(() -> ended, TIMEOUT, this::add);
            reader.readToEnd(TIMEOUT, this::add);
        }
        assertThat(ended).as("the engine published the marker row").isTrue();
    }

    private void add(ConsumerRecord<byte[], byte[]> record) {
        if ("the.end".equals(EngineFixture.header(record, "ce_type"))) {
            ended = true;
            return;
        }
        counts[Integer.parseInt(EngineFixture.header(record, "ce_id").substring(24), 16)]++;
    }

    /** The rows' timestamps are unrelated to their capture time. */
    private static String insert(int first, int last, String number) {
        return """
                INSERT INTO tailrace.outbox (id, event_name, ordering_key, payload, occurred_at)
                SELECT %s, 'a.row', 'k' || n %% 500, to_json(repeat('x', 100)), now() - (n %% 3600) * interval '1 s'
                  FROM generate_series(%d, %d) n
                """.formatted(id(number), first, last);
    }

    private static String id(String number) {
        return "('00000000-0000-7000-8000-' || lpad(to_hex(" + number + "), 12, '0'))::uuid";
    }

    /** Parses the number after a prefix; returns -1 if the line lacks the prefix. */
    private static long parseCount(String line, String prefix) {
        return line.startsWith(prefix)
                ? Long.parseLong(line.substring(prefix.length())
                        .replaceFirst("\\D* .*", "")
                        .replace(",", ""))
                : -1;
    }

    private static long millisSince(long startNanos) {
        return Duration.ofNanos(System.nanoTime() - startNanos).toMillis();
    }
}
