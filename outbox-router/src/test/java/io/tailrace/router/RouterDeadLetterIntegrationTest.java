package io.tailrace.router;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import io.tailrace.testkit.guarantees.CommitHistory;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Tests dead letters caused by router bugs, on a real broker. */
@RealParts
class RouterDeadLetterIntegrationTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @TempDir(cleanup = CleanupMode.ALWAYS)
    Path state;

    @Test
    void timerErrorDeadLettersOneRow(Stack stack) {
        String ns = stack.namespace();
        FailingClock clock = new FailingClock();
        OutboxRouter router = new OutboxRouter(
                TestRouters.config(ns, stack.bootstrapServers(), state, TestRouters.RETRY, true),
                new SimpleMeterRegistry(),
                clock);
        router.start();
        try (router;
                RouterInputWriter raw = new RouterInputWriter(stack.bootstrapServers(), ns)) {
            await().atMost(TIMEOUT).until(() -> router.health().isReady());
            List<CommitHistory.Row> rows = new ArrayList<>();
            clock.bug = new IllegalStateException("a bug");
            raw.inTransaction(() -> writeBlockedRows(raw, "unlucky", "timed", 2, rows));
            ConsumerRecord<byte[], byte[]> deadLetter =
                    awaitCount(stack, 1, ns + ".events.dlq").getFirst();
            assertDeadLetter(deadLetter, "unlucky", "timer-error", "timer");
            assertThat(TopicReader.header(deadLetter, "tailrace-error-message")).contains("a bug");
            List<ConsumerRecord<byte[], byte[]>> routed = awaitCount(stack, rows.size(), ns + ".events.sales");
            CommitHistory.of(rows)
                    .compare(routed, RouterDeadLetterIntegrationTest::id)
                    .assertClean();
            await().atMost(TIMEOUT).until(() -> router.health().isReady());
        }
    }

    /** Writes an unroutable event, followed by routable events with the same key. */
    private static void writeBlockedRows(
            RouterInputWriter raw, String head, String key, int count, List<CommitHistory.Row> rows) {
        raw.event(head, "stock.counted", key);
        for (int i = 0; i < count; i++) {
            raw.event(key + i, "sales.order-placed", key);
            rows.add(new CommitHistory.Row(key + i, key));
        }
    }

    private static void assertDeadLetter(
            ConsumerRecord<byte[], byte[]> deadLetter, String row, String reason, String stage) {
        assertThat(TopicReader.headers(deadLetter))
                .containsEntry("ce_id", row)
                .containsEntry("tailrace-reason", reason)
                .containsEntry("tailrace-stage", stage)
                .containsEntry("tailrace-attempt", "1");
        assertThat(TopicReader.text(deadLetter.key())).isEqualTo(row);
        assertThat(TopicReader.text(deadLetter.value())).isEqualTo("{\"id\":\"" + row + "\"}");
    }

    /** A clock that throws once, during the first timer-driven retry of an event. */
    private static final class FailingClock extends Clock {

        private volatile @Nullable RuntimeException bug;

        @Override
        public Instant instant() {
            RuntimeException thrown = bug;
            if (thrown != null && isCalledFromRetry()) {
                bug = null;
                throw thrown;
            }
            return Instant.now();
        }

        private static boolean isCalledFromRetry() {
            return StackWalker.getInstance()
                    .walk(frames ->
                            frames.anyMatch(frame -> frame.getClassName().endsWith(".EventAttempts")
                                    && frame.getMethodName().equals("attemptStored")));
        }

        @Override
        public ZoneId getZone() {
            return ZoneOffset.UTC;
        }

        @Override
        public Clock withZone(ZoneId zone) {
            return this;
        }
    }

    /** Waits for the topic first, because destinations are created on first use. */
    private static List<ConsumerRecord<byte[], byte[]>> awaitCount(Stack stack, int count, String topic) {
        await().atMost(TIMEOUT).until(() -> stack.topics().contains(topic));
        return stack.reader().awaitCount(count, TIMEOUT, topic);
    }

    private static String id(ConsumerRecord<byte[], byte[]> record) {
        return String.valueOf(TopicReader.header(record, "ce_id"));
    }
}
