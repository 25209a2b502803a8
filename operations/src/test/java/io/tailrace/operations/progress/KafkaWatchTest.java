package io.tailrace.operations.progress;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.operations.DeadLetterFixture;
import io.tailrace.testkit.MutableClock;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;

@RealParts
class KafkaWatchTest {

    @Test
    void readsAgainOnlyIfTheResultMayHaveChanged(Stack stack) {
        TailraceConfig config =
                DeadLetterFixture.config(stack.namespace(), stack.bootstrapServers(), "127.0.0.1", 1, "shop");
        String topic = stack.createTopic("watched", 2);
        MutableClock clock = MutableClock.at(Instant.EPOCH);
        try (KafkaWatch watch = new KafkaWatch(config, clock);
                var producer = KafkaClients.producer(ClientSettings.producer(config.kafka()))) {
            Supplier<Integer> reads =
                    watch.onChange(List.of(topic), new AtomicInteger()::incrementAndGet, count -> count < 3);
            assertThat(reads.get()).isEqualTo(1);
            assertThat(reads.get()).isEqualTo(1);

            AdminCalls.await(producer.send(new ProducerRecord<>(topic, 1, new byte[1], new byte[1])));
            assertThat(reads.get()).isEqualTo(2);
            assertThat(reads.get()).isEqualTo(2);

            clock.advance(Duration.ofMinutes(1));
            assertThat(reads.get()).isEqualTo(3);
            assertThat(reads.get()).as("not reusable").isEqualTo(4);

            Supplier<Integer> missing =
                    watch.onChange(List.of(topic + ".missing"), new AtomicInteger()::incrementAndGet, _ -> true);
            assertThat(missing.get()).isEqualTo(1);
            assertThat(missing.get()).isEqualTo(2);
        }
    }
}
