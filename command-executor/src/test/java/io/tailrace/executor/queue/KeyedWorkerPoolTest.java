package io.tailrace.executor.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.offsets.OffsetMetadata;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Place;
import io.tailrace.executor.claim.ClaimRequest;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

class KeyedWorkerPoolTest {

    @Test
    void slowSuspectDelaysOthersOnlyUntilIsolationTimeout() throws Exception {
        CountDownLatch others = new CountDownLatch(2);
        CountDownLatch go = new CountDownLatch(1);
        Map<Long, Boolean> suspects = new ConcurrentHashMap<>();
        try (KeyedWorkerPool queues = new KeyedWorkerPool(WorkerCounts.of(3, false), name -> false, Duration.ofMillis(100))) {
            PartitionAssignment slow = assignment(0);
            PartitionAssignment other = assignment(1);
            queues.startIsolation(other);
            queues.startIsolation(slow);
            queues.start(
                    queue -> {
                        long offset = queue.head().record().offset();
                        suspects.put(offset, queue.head().isSuspect());
                        if (offset == 1) {
                            awaitUninterruptibly(go);
                        } else {
                            others.countDown();
                        }
                        queue.head().finish();
                        return Duration.ZERO;
                    },
                    dropped -> {});
            queues.submit(slow, List.of(row(slow, 1), row(slow, 2)));
            queues.submit(other, List.of(row(other, 3)));
            assertThat(others.await(20, TimeUnit.SECONDS)).as("%s", suspects).isTrue();
            assertThat(suspects)
                    .as("each partition has its own isolation timeout")
                    .containsOnly(Map.entry(1L, true), Map.entry(2L, false), Map.entry(3L, true));
            go.countDown();
        }
    }

    private static PartitionAssignment assignment(int partition) {
        return new PartitionAssignment(
                new TopicPartition("due", partition),
                new OffsetTracker(OffsetMetadata.offsetOnly(0), () -> Long.MAX_VALUE));
    }

    private static DueRecord row(PartitionAssignment assignment, long offset) {
        UUID id = new UUID(0, offset);
        return new DueRecord(
                assignment.partition(),
                offset,
                Bytes.utf8(id.toString()),
                null,
                Headers.empty(),
                false,
                new ClaimRequest(id, "ns/db", null, new Place(1, offset), 0, OptionalLong.empty(), false, null));
    }

    private static void awaitUninterruptibly(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
