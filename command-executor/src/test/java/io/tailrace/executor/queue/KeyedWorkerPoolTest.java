package io.tailrace.executor.queue;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class KeyedWorkerPoolTest {

    private static final ThreadLocal<String> TENANT = new InheritableThreadLocal<>();

    @Test
    void slowSuspectDelaysOthersOnlyUntilIsolationTimeout() throws Exception {
        CountDownLatch others = new CountDownLatch(3);
        CountDownLatch go = new CountDownLatch(1);
        Map<Long, Boolean> suspects = new ConcurrentHashMap<>();
        try (KeyedWorkerPool queues =
                new KeyedWorkerPool(WorkerCounts.of(3, false), name -> false, Duration.ofMillis(100))) {
            PartitionAssignment slow = SimulatedWorkers.partition(0);
            PartitionAssignment other = SimulatedWorkers.partition(1);
            queues.startIsolation(other);
            queues.startIsolation(slow);
            queues.start(
                    queue -> {
                        long offset = queue.head().record().offset();
                        suspects.put(offset, queue.head().isSuspect());
                        others.countDown();
                        if (offset == 1) {
                            awaitUninterruptibly(go);
                        }
                        queue.head().finish();
                        return Duration.ZERO;
                    },
                    dropped -> {});
            queues.submit(slow, List.of(row(slow, 1), row(slow, 2)));
            queues.submit(other, List.of(row(other, 3)));
            assertThat(others.await(20, TimeUnit.SECONDS)).as("%s", suspects).isTrue();
            assertThat(suspects)
                    .as("the rows that waited may still be the culprit")
                    .containsOnly(Map.entry(1L, true), Map.entry(2L, true), Map.entry(3L, true));
            go.countDown();
        }
    }

    @Test
    void workerDoesNotInheritThreadLocalsAndSuspensionEndsByItself() {
        CompletableFuture<Optional<String>> seen = new CompletableFuture<>();
        TENANT.set("acme");
        try (KeyedWorkerPool queues = new KeyedWorkerPool(WorkerCounts.of(1, false), name -> false)) {
            PartitionAssignment partition = SimulatedWorkers.partition(0);
            queues.start(
                    queue -> {
                        seen.complete(Optional.ofNullable(TENANT.get()));
                        queue.head().finish();
                        return Duration.ZERO;
                    },
                    dropped -> {});
            Scope scope = new Scope(new Flow("ship", null), false);
            // The lock keeps the first suspension from ending before the second, which must not prolong it.
            synchronized (queues) {
                queues.suspend(scope, Duration.ofMillis(50));
                queues.suspend(scope, Duration.ofDays(1));
            }
            queues.submit(partition, List.of(row(partition, 1)));

            assertThat(seen).succeedsWithin(Duration.ofSeconds(20)).isEqualTo(Optional.empty());
        } finally {
            TENANT.remove();
        }
    }

    private static DueRecord row(PartitionAssignment assignment, long offset) {
        return SimulatedWorkers.record(assignment, offset, new Flow("ship", null), false);
    }

    private static void awaitUninterruptibly(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
