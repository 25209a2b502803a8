package io.tailrace.router;

import static org.awaitility.Awaitility.await;

import io.tailrace.embedded.harness.TopicScan;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

@RealParts
class CommitIntervalTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final long BACKLOG_INTERVAL_MILLIS = 200;

    @TempDir(cleanup = CleanupMode.ALWAYS)
    Path state;

    /**
     * Each row is written after the previous one was committed, so two commits lie between a row and the next but one.
     * The test goes on until a busy machine, too, has had a quick moment.
     */
    @Test
    void routerWithoutBacklogCommitsSoonerThanKafkaStreamsWould(Stack stack) {
        String destination = stack.createTopic("events.sales", 1);
        List<Long> routedAt = new ArrayList<>();
        try (OutboxRouter router = TestRouters.router(stack.namespace(), stack.bootstrapServers(), state);
                RouterInputWriter raw =
                        RouterInputWriter.nonTransactional(stack.bootstrapServers(), stack.namespace());
                TopicScan routed = new TopicScan(stack.bootstrapServers(), List.of(destination))) {
            router.start();
            await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(1)).until(() -> {
                int row = routedAt.size();
                raw.event("e" + row, "sales.order-placed", "key");
                while (routedAt.size() == row) {
                    routed.poll().forEach(record -> routedAt.add(record.timestamp()));
                }
                return row >= 2 && routedAt.get(row) - routedAt.get(row - 2) < BACKLOG_INTERVAL_MILLIS;
            });
        }
    }
}
