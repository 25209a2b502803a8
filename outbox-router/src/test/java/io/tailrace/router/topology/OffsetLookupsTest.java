package io.tailrace.router.topology;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.TimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Each lookup here hangs until the test releases them all, and then returns the answer that it has checked. */
class OffsetLookupsTest {

    private final CountDownLatch released = new CountDownLatch(1);
    private final List<Map<TopicPartition, OffsetAndMetadata>> begun = new CopyOnWriteArrayList<>();
    private final OffsetLookups lookups = new OffsetLookups(answer -> {
        begun.add(answer);
        try {
            released.await();
        } catch (InterruptedException e) {
            throw new InterruptException(e);
        }
        return answer;
    });

    @AfterEach
    void release() {
        released.countDown();
    }

    /** The limit is the router's {@code max.poll.interval.ms}. A wait for each of these tasks would take 200 s. */
    @Test
    @Timeout(60)
    void slowLookupsOfManyTasksRunOneAtATimeAndLetTheThreadPoll() {
        IntStream.range(0, 100).forEach(this::assertNotKnownYet);
        await().until(() -> !begun.isEmpty());
        assertThat(begun).containsExactly(answer(0));

        release();

        IntStream.range(0, 100).forEach(task -> assertThat(resultOf(task)).isEqualTo(answer(task)));
        assertThat(begun).hasSize(100);
    }

    @Test
    void lookupsOfRemovedPartitionsDoNotDelayTheOthers() {
        IntStream.range(0, 3).forEach(this::assertNotKnownYet);
        await().until(() -> !begun.isEmpty());

        lookups.cancel(answer(1).keySet());
        lookups.cancel(answer(0).keySet());

        await().untilAsserted(() -> assertThat(begun).isEqualTo(List.of(answer(0), answer(2))));
    }

    private void assertNotKnownYet(int task) {
        assertThatThrownBy(() -> lookups.await(answer(task))).isInstanceOf(TimeoutException.class);
    }

    private Map<TopicPartition, OffsetAndMetadata> resultOf(int task) {
        while (true) {
            lookups.onPoll();
            try {
                return lookups.await(answer(task));
            } catch (TimeoutException notYet) {
                Thread.onSpinWait();
            }
        }
    }

    private static Map<TopicPartition, OffsetAndMetadata> answer(int task) {
        return Map.of(new TopicPartition("input", task), new OffsetAndMetadata(1));
    }
}
