package io.tailrace.executor.queue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class KeyedWorkerPoolTest {

    private static final ThreadLocal<String> TENANT = new InheritableThreadLocal<>();

    @Test
    void slowSuspectDelaysOthersOnlyUntilIsolationTimeout() throws Exception {
        CountDownLatch others = new CountDownLatch(3);
        CountDownLatch go = new CountDownLatch(1);
        Map<Long, Boolean> suspects = new ConcurrentHashMap<>();
        try (KeyedWorkerPool queues =
                new KeyedWorkerPool(WorkerCounts.of(3, false), _ -> false, Duration.ofMillis(100))) {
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
                    _ -> {});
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
        try (KeyedWorkerPool queues = new KeyedWorkerPool(WorkerCounts.of(1, false), _ -> false)) {
            PartitionAssignment partition = SimulatedWorkers.partition(0);
            queues.start(
                    queue -> {
                        seen.complete(Optional.ofNullable(TENANT.get()));
                        queue.head().finish();
                        return Duration.ZERO;
                    },
                    _ -> {});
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

    /** The consumer may be blocked, or have ended. */
    @Test
    void holdEndsWithoutAnotherCall() {
        CompletableFuture<Long> ran = new CompletableFuture<>();
        try (KeyedWorkerPool queues = new KeyedWorkerPool(WorkerCounts.of(1, false), _ -> false)) {
            PartitionAssignment partition = SimulatedWorkers.partition(0);
            queues.submit(partition, List.of(row(partition, 1)));
            queues.hold(Set.of(new Flow("ship", null)), Duration.ofMillis(200));
            queues.start(
                    queue -> {
                        ran.complete(queue.head().record().offset());
                        queue.head().finish();
                        return Duration.ZERO;
                    },
                    _ -> {});

            assertThat(ran).succeedsWithin(Duration.ofSeconds(20)).isEqualTo(1L);
        }
    }

    /** The first row passes on, and the second returns as after a failed commit. */
    @Test
    void successorRunsNextWhetherOrNotTheWorkerPassesOn() throws Exception {
        BlockingQueue<Long> turns = new LinkedBlockingQueue<>();
        try (KeyedWorkerPool queues = new KeyedWorkerPool(WorkerCounts.of(1, false), _ -> false)) {
            PartitionAssignment partition = SimulatedWorkers.partition(0);
            queues.submit(
                    partition, List.of(row(partition, 1), row(partition, 2), row(partition, 3), row(partition, 4)));
            queues.start(
                    first -> {
                        first.head().finish();
                        turns.add(first.head().record().offset());
                        if (first.head().record().offset() == 1) {
                            first.worker().takeSuccessor(_ -> true);
                            KeyQueue second = first.worker().passOn();
                            turns.add(second.head().record().offset());
                            second.worker().takeSuccessor(_ -> true);
                        }
                        return Duration.ZERO;
                    },
                    _ -> {});

            assertThat(List.of(turns.take(), turns.take(), turns.take(), turns.take(), turns.take()))
                    .containsExactly(1L, 2L, 3L, 2L, 4L);
        }
    }

    /** Kafka can refuse a reply while the row's worker still has the key, or after the worker has returned. */
    @Test
    void resubmittedRowRunsBeforeTheWaitingRowsOfItsKey() throws Exception {
        BlockingQueue<RowTask> turns = new LinkedBlockingQueue<>();
        CompletableFuture<List<RowTask>> behindHead = new CompletableFuture<>();
        AtomicInteger runs = new AtomicInteger();
        try (KeyedWorkerPool queues = new KeyedWorkerPool(WorkerCounts.of(1, false), _ -> false)) {
            PartitionAssignment partition = SimulatedWorkers.partition(0);
            queues.submit(partition, List.of(keyedRow(partition, 1), keyedRow(partition, 2)));
            queues.start(
                    queue -> {
                        RowTask head = queue.head();
                        int run = runs.incrementAndGet();
                        head.finish();
                        if (run == 1) {
                            head.resubmit();
                            behindHead.complete(queue.following(2));
                        } else if (run == 2) {
                            queues.pause();
                        }
                        turns.add(head);
                        return Duration.ZERO;
                    },
                    _ -> {});
            RowTask first = turns.take();
            assertThat(behindHead.get())
                    .doesNotContain(first)
                    .extracting(task -> task.record().offset())
                    .containsExactly(1L, 2L);
            RowTask second = turns.take();
            assertThat(second.record().offset()).isEqualTo(1);
            await().atMost(Duration.ofSeconds(20)).until(() -> queues.busyWorkers() == 0);

            second.resubmit();
            queues.resume();

            assertThat(List.of(turns.take(), turns.take()))
                    .extracting(task -> task.record().offset())
                    .containsExactly(1L, 2L);
        }
    }

    @Test
    void workerCollectsAlikeKeysBehindOthersWhichKeepTheirTurn() throws Exception {
        BlockingQueue<List<Long>> turns = new LinkedBlockingQueue<>();
        try (KeyedWorkerPool queues = new KeyedWorkerPool(WorkerCounts.of(1, false), _ -> false)) {
            PartitionAssignment partition = SimulatedWorkers.partition(0);
            queues.submit(
                    partition,
                    LongStream.range(0, 8)
                            .mapToObj(offset -> row(partition, offset))
                            .toList());
            queues.start(
                    queue -> {
                        long user = queue.head().record().offset() % 2;
                        List<RowTask> tasks =
                                queue.collect(3, task -> task.record().offset() % 2 == user, _ -> true);
                        turns.add(tasks.stream()
                                .map(task -> task.record().offset())
                                .toList());
                        tasks.forEach(RowTask::finish);
                        return Duration.ZERO;
                    },
                    _ -> {});

            assertThat(List.of(turns.take(), turns.take())).containsExactly(List.of(0L, 2L, 4L), List.of(1L, 3L, 5L));
            assertThat(List.of(turns.take(), turns.take())).containsExactly(List.of(6L), List.of(7L));
        }
    }

    private static DueRecord keyedRow(PartitionAssignment assignment, long offset) {
        return SimulatedWorkers.record(assignment, offset, new Flow("ship", null), false, "k");
    }

    private static DueRecord row(PartitionAssignment assignment, long offset) {
        return SimulatedWorkers.record(assignment, offset, new Flow("ship", null), false);
    }

    private static void awaitUninterruptibly(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }
}
