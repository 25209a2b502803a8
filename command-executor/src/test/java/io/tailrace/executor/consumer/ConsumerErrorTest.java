package io.tailrace.executor.consumer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.Health;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.executor.ExecutorTestConfigs;
import io.tailrace.executor.metrics.ExecutorMetrics;
import io.tailrace.executor.queue.KeyedWorkerPool;
import io.tailrace.executor.queue.WorkerCounts;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ConsumerErrorTest {

    /** The error comes before the consumer opens a connection. */
    @Test
    void anErrorOnTheConsumersThreadShowsInItsHealth() {
        TailraceConfig config =
                ExecutorTestConfigs.of("shop", 5432, "unused", "unused:9092", ExecutorTestConfigs.executor(1));
        ConsumerSpec spec = new ConsumerSpec(
                ExecutorConsumer.commandGroup(config),
                () -> {
                    throw new LinkageError("a library is missing");
                },
                new DueCommandDecoder(config.topicNames(), config.ceSource(), 0),
                Map.of(),
                "",
                _ -> Long.MAX_VALUE);
        ExecutorMetrics metrics = new ExecutorMetrics(new SimpleMeterRegistry(), "default", "commands", 1);

        try (KeyedWorkerPool queues = new KeyedWorkerPool(WorkerCounts.of(1, false), _ -> false);
                ExecutorConsumer consumer = new ExecutorConsumer(config, spec, queues, metrics)) {
            consumer.start();

            await().atMost(Duration.ofMinutes(1)).until(() -> consumer.health().state() == Health.State.FAILED);
            assertThat(consumer.health().detail()).contains("a library is missing");
        }
    }
}
