package io.tailrace.executor;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.executor.handler.Result;
import io.tailrace.testkit.ChildJvm;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TcpProxy;
import io.tailrace.testkit.TopicReader;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.internals.BuiltInPartitioner;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that a row that crashes the executor's process becomes a dead letter, while other rows lose no attempts. */
@RealParts
@Tag("long")
class CrashSuspectsTest {

    @Test
    void crashingRowBecomesDeadLetterAndOthersCompleteOnce(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            Map<String, List<String>> expected = new HashMap<>();
            UUID poison = null;
            for (int i = 0; i < 40; i++) {
                String key = i % 4 == 0 ? null : "k" + i % 7;
                UUID id = shop.sendDue("ship", key);
                if (key != null) {
                    expected.computeIfAbsent(key, _ -> new ArrayList<>()).add(id.toString());
                }
                if (i == 20) {
                    poison = shop.sendDue("halt", "p");
                }
            }
            UUID killer = Objects.requireNonNull(poison);
            // The first crash is not counted. The next three use the row's attempts.
            List<String> attempts = new ArrayList<>();
            AtomicInteger dispatched = new AtomicInteger();
            while (!"3".equals(shop.row(killer).get("attempts"))) {
                try (ChildJvm child = KilledExecutorTest.child(shop, 5)) {
                    Awaitility.await().atMost(Duration.ofMinutes(4)).until(() -> {
                        dispatch(shop, killer, dispatched, Set.of("failed"));
                        return !child.isAlive();
                    });
                }
                attempts.add(shop.row(killer).get("attempts"));
                assertThat(attempts).hasSizeLessThan(9);
            }
            assertThat(attempts).startsWith("0").endsWith("1", "2", "3");

            // The row keeps its dedup_key until a surviving executor stamps it dead.
            assertThat(shop.row(killer)).containsEntry("status", "PENDING");

            shop.executor(EffectHandlers.succeeding("ship"), EffectHandlers.succeeding("halt"));
            shop.awaitUntil(() -> shop.row(killer).get("announced_at") != null);
            // The due record and the redelivery may each cause a reply; the lane drops the duplicate.
            assertThat(ExecutorFixture.idsOf(shop.allReplies(), RecordKind.DEAD))
                    .containsOnly(killer.toString());
            assertThat(shop.row(killer))
                    .containsEntry("status", "DEAD")
                    .containsEntry("reason", "retries-exhausted")
                    .hasEntrySatisfying("last_error", error -> assertThat(error).contains("worker died"));
            shop.awaitCount(
                    "SELECT count(*) FROM tailrace.internal_command WHERE status = 'COMPLETED' AND attempts = 0"
                            + " AND last_error IS NULL AND first_failed_at IS NULL",
                    40);
            assertThat(shop.count("SELECT count(*) FROM effect")).isEqualTo(40);
            assertThat(shop.count("SELECT count(DISTINCT command) FROM effect")).isEqualTo(40);
            expected.forEach((key, ids) -> {
                try {
                    assertThat(shop.effectsOf(key)).isEqualTo(ids);
                } catch (java.sql.SQLException e) {
                    throw new IllegalStateException(e);
                }
            });
        }
    }

    @Test
    void suspectsRunOneAtATimeWithoutLosingAttempts(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            UUID stopped = shop.sendDue("ship", "a");
            UUID succeeds = shop.sendDue("ship", "b");
            UUID fails = shop.sendDue("ship", "c");
            killInTheHandler(shop);
            AtomicInteger concurrent = new AtomicInteger();
            Map<UUID, Map<String, String>> seen = new ConcurrentHashMap<>();
            CountDownLatch inHandler = new CountDownLatch(1);
            CountDownLatch never = new CountDownLatch(1);
            CommandExecutor first = shop.executor(EffectHandlers.handler("ship", command -> {
                assertThat(concurrent.incrementAndGet()).isEqualTo(1);
                seen.put(command.id(), failureColumns(shop.row(command.id())));
                assertThat(command.attempt()).isEqualTo(1);
                try {
                    if (command.id().equals(stopped)) {
                        inHandler.countDown();
                        never.await();
                    }
                    return command.id().equals(fails) ? Result.failure("no") : Result.success();
                } finally {
                    concurrent.decrementAndGet();
                }
            }));
            assertThat(inHandler.await(ExecutorFixture.TIMEOUT.toSeconds(), TimeUnit.SECONDS))
                    .isTrue();
            first.close();
            // A clean shutdown refunds the attempt.
            assertThat(failureColumns(shop.row(stopped)))
                    .isEqualTo(Map.of("status", "PENDING", "attempts", "0", "last_error", ""));
            assertThat(shop.row(stopped)).containsEntry("turn", "1");

            CountDownLatch others = new CountDownLatch(1);
            shop.executor(EffectHandlers.handler("ship", command -> {
                others.await();
                return command.id().equals(fails) ? Result.failure("no") : Result.success();
            }));
            others.countDown();
            shop.dispatch(shop.replyRecordsTo(stopped, 1).get(0));
            for (UUID id : List.of(stopped, succeeds)) {
                assertThat(failureColumns(shop.awaitStatus(id, "COMPLETED")))
                        .isEqualTo(Map.of("status", "COMPLETED", "attempts", "0", "last_error", ""));
                assertThat(shop.effects(id)).isEqualTo(1);
            }
            assertThat(shop.repliesTo(fails, 1).get(0))
                    .containsEntry("tailrace-kind", "failed")
                    .containsEntry("tailrace-attempt", "1")
                    .containsEntry("tailrace-error-message", "no");
            assertThat(shop.row(fails)).containsEntry("attempts", "1");
            // While a suspect runs, other sessions see its provisional failure.
            assertThat(seen.get(stopped))
                    .isEqualTo(Map.of(
                            "status",
                            "PENDING",
                            "attempts",
                            "1",
                            "last_error",
                            "WorkerDied: worker died: its process ended while it ran this"));
        }
    }

    /** The suspect loses its connection and is not claimed again before shutdown. No process crashed. */
    @Test
    void shutdownRefundsAttemptOfQueuedSuspect(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack);
                Connection other = stack.connect()) {
            UUID id = shop.insert("ship", "a");
            stack.execute("UPDATE tailrace.internal_command SET dedup_key = 'once', max_attempts = 1");
            shop.sendDue(id, "ship", "a", 0);
            killInTheHandler(shop);
            CountDownLatch inHandler = new CountDownLatch(1);
            CountDownLatch go = new CountDownLatch(1);
            AtomicInteger runs = new AtomicInteger();
            SimpleMeterRegistry meters = new SimpleMeterRegistry();
            CommandExecutor first = shop.executor(shop.config, meters, EffectHandlers.handler("ship", command -> {
                if (runs.incrementAndGet() == 1) {
                    throw new SQLException("once more", "40001");
                }
                inHandler.countDown();
                go.await();
                ExecutorOutageTest.killBackendOf(stack, command.connection().createStatement());
                return Result.success();
            }));
            assertThat(inHandler.await(ExecutorFixture.TIMEOUT.toSeconds(), TimeUnit.SECONDS))
                    .isTrue();
            other.setAutoCommit(false);
            Thread locker = new Thread(() -> DatabaseFaults.lockKey(shop, other, "a"));
            locker.start();
            shop.awaitCount(DatabaseFaults.COUNT_KEY_LOCK_WAITERS, 1);
            double busy = ExecutorFixture.count(meters, "tailrace.executor.backoffs", "why", "busy");
            go.countDown();
            locker.join();
            shop.awaitMeter(meters, "tailrace.executor.backoffs", "why", "busy", busy + 1);
            // The first run's provisional failure was refunded. The second remains, and the dedup_key stays reserved.
            assertThat(failureColumns(shop.row(id)))
                    .containsEntry("status", "PENDING")
                    .containsEntry("attempts", "1");
            assertThat(shop.row(id)).containsEntry("turn", "2");
            // The answer is RUNNING while the executor's repeated claim holds the row.
            shop.awaitCount(
                    "SELECT count(*) FROM tailrace.schedule_command('ship', 'once', 'ignore', tenant_id => 'acme')"
                            + " WHERE outcome = 'IGNORED' AND scheduled = '" + id + "'",
                    1);
            first.close();
            assertThat(failureColumns(shop.row(id)))
                    .isEqualTo(Map.of("status", "PENDING", "attempts", "0", "last_error", ""));
            other.rollback();

            shop.executor(EffectHandlers.succeeding("ship"));
            shop.dispatch(shop.replyRecordsTo(id, 1).get(0));
            assertThat(shop.awaitStatus(id, "COMPLETED")).containsEntry("attempts", "0");
            assertThat(shop.effects(id)).isEqualTo(1);
        }
    }

    @Test
    void rebalanceRefundsAttemptOfQueuedSuspect(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack);
                Connection one = stack.connect();
                Connection other = stack.connect()) {
            // One key in each partition.
            Map<UUID, String> keys = new HashMap<>();
            for (int n = 0; keys.size() < 2; n++) {
                String key = "k" + n;
                if (BuiltInPartitioner.partitionForKey(key.getBytes(StandardCharsets.UTF_8), 2) == keys.size()) {
                    keys.put(shop.sendDue("ship", key), key);
                }
            }
            killInTheHandler(shop);
            Set<UUID> started = ConcurrentHashMap.newKeySet();
            BlockingQueue<UUID> inHandler = new LinkedBlockingQueue<>();
            Semaphore go = new Semaphore(0);
            shop.executor(EffectHandlers.handler("ship", command -> {
                if (started.add(command.id())) {
                    inHandler.add(command.id());
                    go.acquire();
                    ExecutorOutageTest.killBackendOf(stack, command.connection().createStatement());
                }
                return Result.success();
            }));
            for (Connection taker : List.of(one, other)) {
                UUID id = Objects.requireNonNull(inHandler.poll(ExecutorFixture.TIMEOUT.toSeconds(), TimeUnit.SECONDS));
                taker.setAutoCommit(false);
                Thread locker =
                        new Thread(() -> DatabaseFaults.lockKey(shop, taker, Objects.requireNonNull(keys.get(id))));
                locker.start();
                shop.awaitCount(DatabaseFaults.COUNT_KEY_LOCK_WAITERS, 1);
                go.release();
                locker.join();
            }
            String countCharged = "SELECT count(*) FROM tailrace.internal_command WHERE attempts = 1";
            assertThat(shop.count(countCharged)).isEqualTo(2);

            // Four partitions: the first member keeps one.
            for (int more = 0; more < 3; more++) {
                shop.executor(EffectHandlers.succeeding("ship"));
            }
            shop.awaitUntil(() -> shop.count(countCharged) < 2);
            one.rollback();
            other.rollback();
            for (UUID id : keys.keySet()) {
                AtomicInteger dispatched = new AtomicInteger();
                shop.awaitUntil(() -> {
                    dispatch(shop, id, dispatched, Set.of("failed", "behind"));
                    return "COMPLETED".equals(shop.row(id).get("status"));
                });
                assertThat(shop.row(id)).containsEntry("attempts", "0").containsEntry("last_error", null);
                assertThat(shop.effects(id)).isEqualTo(1);
            }
        }
    }

    @Test
    void refundsProvisionalFailureWhenCommitResponseIsLost(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack);
                TcpProxy proxy = TcpProxy.to("127.0.0.1", stack.postgres().port())) {
            UUID id = shop.sendDue("ship", "a");
            killInTheHandler(shop);
            DatabaseFaults.delayCommits(stack, "NEW.attempts = 1");
            shop.executor(
                    DatabaseFaults.proxiedConfig(proxy, shop),
                    new SimpleMeterRegistry(),
                    EffectHandlers.succeeding("ship"));
            shop.awaitCount(DatabaseFaults.COUNT_DELAYED_COMMITS, 1);
            proxy.abandonAll();
            assertThat(shop.awaitStatus(id, "COMPLETED"))
                    .containsEntry("attempts", "0")
                    .containsEntry("turn", "1")
                    .containsEntry("last_error", null);
            assertThat(shop.effects(id)).isEqualTo(1);
            assertThat(shop.allReplies()).isEmpty();
        }
    }

    /** The replayed row's record arrives in the same queue, so a suspect that kept trying would block the key for good. */
    @Test
    void suspectWaitsBehindRowThatIsReplayedBetweenItsClaims(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            UUID replayed = shop.insert("ship", "a");
            stack.execute("UPDATE tailrace.internal_command SET status = 'DEAD', turn = 1, place = 0");
            UUID suspect = shop.sendDue("ship", "a");
            killInTheHandler(shop);
            AtomicInteger runs = new AtomicInteger();
            shop.executor(EffectHandlers.handler("ship", _ -> {
                if (runs.incrementAndGet() == 1) {
                    stack.execute("SELECT tailrace.requeue_command('" + replayed + "')");
                    throw new SQLException("once more", "40001");
                }
                return Result.success();
            }));
            shop.awaitStatus(replayed, "PENDING");
            shop.sendDue(replayed, "ship", "a", 2);

            shop.awaitStatus(replayed, "COMPLETED");
            assertThat(shop.repliesTo(suspect, 1).get(0)).containsEntry("tailrace-kind", "behind");
            shop.dispatch(shop.replyRecordsTo(suspect, 1).get(0));
            assertThat(failureColumns(shop.awaitStatus(suspect, "COMPLETED")))
                    .isEqualTo(Map.of("status", "COMPLETED", "attempts", "0", "last_error", ""));
            assertThat(shop.effectsOf("a")).containsExactly(replayed.toString(), suspect.toString());
        }
    }

    private static void killInTheHandler(ExecutorFixture shop) {
        try (ChildJvm child = KilledExecutorTest.child(shop, 60_000)) {
            child.awaitLine("in the handler", ExecutorFixture.TIMEOUT.multipliedBy(4));
            child.kill();
        }
    }

    private static Map<String, String> failureColumns(Map<String, ?> row) {
        Map<String, String> failureColumns = new HashMap<>();
        for (String column : List.of("status", "attempts", "last_error")) {
            Object value = row.get(column);
            failureColumns.put(column, value == null ? "" : value.toString());
        }
        return failureColumns;
    }

    /** Redelivers the row after each new reply of these kinds, as its lane would. */
    private static void dispatch(ExecutorFixture shop, UUID id, AtomicInteger dispatched, Set<String> kinds) {
        List<ConsumerRecord<byte[], byte[]>> replies = shop.allReplies().stream()
                .filter(reply -> ExecutorFixture.isAbout(reply, id)
                        && kinds.contains(TopicReader.header(reply, "tailrace-kind")))
                .toList();
        if (replies.size() > dispatched.get()) {
            dispatched.set(replies.size());
            shop.dispatch(replies.get(replies.size() - 1));
        }
    }
}
