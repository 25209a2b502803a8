package io.tailrace.benchmarks.harness;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.benchmarks.contender.HttpClientPipeline;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class WebhookReceiverTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private final Queue<Integer> arrived = new ConcurrentLinkedQueue<>();

    @Test
    void plainClientPostsEachNumberOnce() throws IOException {
        try (WebhookReceiver receiver = new WebhookReceiver((number, _) -> arrived.add(number));
                HttpClientPipeline client = new HttpClientPipeline(receiver.port(), Map.of())) {
            client.post(95, 125, "{\"number\":\"~0000000000~\"}");
            await().atMost(TIMEOUT).until(() -> arrived.size() >= 30);
        }

        assertThat(arrived)
                .containsExactlyInAnyOrderElementsOf(
                        IntStream.range(95, 125).boxed().toList());
    }
}
