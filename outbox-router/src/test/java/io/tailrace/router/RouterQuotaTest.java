package io.tailrace.router;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.testkit.Quota;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests backlogs that the broker's quotas do not let through within the router's timeouts. */
@RealParts
@Tag("long")
class RouterQuotaTest {

    private static final int ROWS = 300;

    /** The backlog needs a minute at this rate. */
    private static final int QUOTA = 100_000;

    private static final int NO_QUOTA = Integer.MAX_VALUE;

    /** More than the broker lets pass without a delay. */
    private static final int ROWS_UNDER_QUOTA = 75;

    private static final String PAYLOAD = "x".repeat(20_000);

    @Test
    void eventsFlowUnderQuotasOnceAndInOrder(Stack stack, @TempDir Path state) {
        try (RouterWithTopics router = start(stack, state, Clock.systemUTC());
                RouterInputWriter engine = new RouterInputWriter(stack.bootstrapServers(), stack.namespace())) {
            // Light traffic teaches Kafka Streams to process many records between two looks at its clock.
            for (int row = 0; row < 100; row++) {
                String id = "light" + row;
                engine.inTransaction(() -> engine.event(id, "sales.changed", "k"));
            }
            stack.reader().awaitCount(100, RouterWithTopics.TIMEOUT, router.topic("sales"));
            Quota.limitWrites(stack, client(stack, "producer"), QUOTA);
            Quota.limitReads(stack, client(stack, "consumer"), 4 * QUOTA);

            engine.inTransaction(() -> IntStream.range(0, ROWS)
                    .forEach(row -> engine.event("" + row, "stock.changed", key(row), noise(row))));

            router.awaitHealthDetail("producer_byte_rate");
            // A new subscription's topics cause a rebalance, during which the router must not write.
            router.create(router.catalog.routerTopics(List.of("late")));
            stack.reader().awaitCount(ROWS_UNDER_QUOTA, RouterWithTopics.TIMEOUT, router.topic("stock"));
            router.awaitHealthDetail("throttles the router's writes", "throttles the router's reads");
            Quota.limitWrites(stack, client(stack, "producer"), NO_QUOTA);
            Quota.limitReads(stack, client(stack, "consumer"), NO_QUOTA);
            assertOnceAndInOrder(stack.reader().awaitCount(ROWS, RouterWithTopics.TIMEOUT, router.topic("stock")));
            router.assertNoThreadFailed();
        }
    }

    /** Timers write without reading, so no fetch limits them. */
    @Test
    void commandsThatFallDueTogetherFlowUnderAQuota(Stack stack, @TempDir Path state) {
        int marks = RouterWithTopics.KEYS;
        // Another client stores them, because a broker also counts the bytes from before a quota was set.
        try (RouterWithTopics unlimited = new RouterWithTopics(stack, state, true)) {
            Instant due = Instant.now().plus(Duration.ofMinutes(10));
            IntStream.range(0, ROWS).forEach(row -> unlimited.input.timer("" + row, key(row), due, PAYLOAD));
            IntStream.range(0, marks).forEach(row -> unlimited.input.command("mark" + row, key(row), Instant.EPOCH));
            stack.reader()
                    .awaitCount(
                            marks,
                            RouterWithTopics.TIMEOUT,
                            unlimited.config.topicNames().commands());
        }
        Quota.limitWrites(stack, client(stack, "producer"), QUOTA);

        try (RouterWithTopics router = start(stack, state, Clock.offset(Clock.systemUTC(), Duration.ofMinutes(20)))) {
            String topic = router.config.topicNames().commands();
            stack.reader().awaitCount(marks + ROWS_UNDER_QUOTA, RouterWithTopics.TIMEOUT, topic);
            router.awaitHealthDetail("producer_byte_rate");
            Quota.limitWrites(stack, client(stack, "producer"), NO_QUOTA);
            assertOnceAndInOrder(stack.reader().awaitCount(marks + ROWS, RouterWithTopics.TIMEOUT, topic).stream()
                    .filter(record -> record.serializedValueSize() > PAYLOAD.length())
                    .toList());
            router.assertNoThreadFailed();
        }
    }

    private static RouterWithTopics start(Stack stack, Path state, Clock clock) {
        return new RouterWithTopics(stack, state, true, Map.of("client.id", stack.namespace()), clock);
    }

    private static String client(Stack stack, String kind) {
        return stack.namespace() + "-StreamThread-1-" + kind;
    }

    /** The raw topics are compressed, and the quota of reads counts compressed bytes. */
    private static String noise(int row) {
        byte[] bytes = new byte[PAYLOAD.length() * 3 / 4];
        new Random(row).nextBytes(bytes);
        return Base64.getEncoder().encodeToString(bytes);
    }

    private static String key(int row) {
        return "k" + row % RouterWithTopics.KEYS;
    }

    private static void assertOnceAndInOrder(List<ConsumerRecord<byte[], byte[]>> records) {
        List<Integer> rows = records.stream()
                .map(record -> Integer.valueOf(String.valueOf(TopicReader.header(record, "ce_id"))))
                .toList();
        assertThat(rows).hasSize(ROWS).doesNotHaveDuplicates();
        for (int key = 0; key < RouterWithTopics.KEYS; key++) {
            String name = key(key);
            assertThat(rows.stream().filter(row -> key(row).equals(name)).toList())
                    .isSorted();
        }
    }
}
