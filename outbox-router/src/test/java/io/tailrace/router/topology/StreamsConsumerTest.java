package io.tailrace.router.topology;

import static org.awaitility.Awaitility.await;

import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@RealParts
@Tag("long")
class StreamsConsumerTest {

    @Test
    void fetchesLongWhileIdleAndDropsSuchFetchAtSeek(Stack stack) {
        TopicPartition partition = new TopicPartition(stack.createTopic("quiet", 1), 0);
        Map<String, Object> settings = ClientSettings.consumer(new KafkaConfig(stack.bootstrapServers(), Map.of()));
        settings.put("connections.max.idle.ms", "-1");
        try (StreamsConsumer consumer = new StreamsConsumer(settings)) {
            consumer.assign(List.of(partition));
            consumer.seek(partition, 0);

            pollUntil(consumer, () -> metric(consumer, "fetch-latency-max") >= 2_400);
            double closed = metric(consumer, "connection-close-total");
            pollUntil(consumer, () -> {
                consumer.seek(partition, 0);
                return metric(consumer, "connection-close-total") > closed;
            });
        }
    }

    private static void pollUntil(StreamsConsumer consumer, Callable<Boolean> condition) {
        await().atMost(Duration.ofSeconds(30)).pollInSameThread().until(() -> {
            consumer.poll(Duration.ofMillis(100));
            return condition.call();
        });
    }

    private static double metric(StreamsConsumer consumer, String name) {
        return consumer.metrics().values().stream()
                .filter(each -> each.metricName().name().equals(name))
                .mapToDouble(each -> (Double) each.metricValue())
                .sum();
    }
}
