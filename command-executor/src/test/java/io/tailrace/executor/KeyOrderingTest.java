package io.tailrace.executor;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.executor.handler.Result;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that the commands of a key stay in order across failures and rebalances, and that blocked rows use no attempts. */
@RealParts
class KeyOrderingTest {

    @Test
    void failedRowBlocksQueuedRowsUntilItCompletes(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            Semaphore go = new Semaphore(0);
            AtomicBoolean failing = new AtomicBoolean(true);
            shop.executor(
                    EffectHandlers.handler("ship", _ -> {
                        go.acquire();
                        return failing.getAndSet(false) ? Result.failure("once") : Result.success();
                    }),
                    EffectHandlers.succeeding("other"));
            List<UUID> ids = new ArrayList<>();
            for (int i = 0; i < 5; i++) {
                ids.add(shop.sendDue("ship", "o-1"));
            }
            // Other keys are unaffected.
            shop.awaitStatus(shop.sendDue("other", "o-2"), "COMPLETED");
            go.release(100);
            List<ConsumerRecord<byte[], byte[]>> replies = shop.replies(5);
            assertThat(ExecutorFixture.idsOf(replies, RecordKind.FAILED))
                    .containsExactly(ids.get(0).toString());
            assertThat(ExecutorFixture.idsOf(replies, RecordKind.BEHIND))
                    .containsExactlyElementsOf(
                            ids.subList(1, 5).stream().map(UUID::toString).toList());
            for (int i = 1; i < 5; i++) {
                assertThat(shop.row(ids.get(i)))
                        .containsEntry("attempts", "0")
                        .containsEntry("turn", "1")
                        .containsEntry("not_before", null);
                assertThat(shop.repliesTo(ids.get(i), 1).get(0))
                        .containsEntry("tailrace-behind", ids.get(0).toString())
                        .containsEntry("tailrace-attempt", "0");
            }
            // Dispatch out of order: the claim enforces the order even if the lane does not.
            shop.dispatch(shop.replyRecordsTo(ids.get(4), 1).get(0));
            assertThat(shop.repliesTo(ids.get(4), 2).get(1))
                    .containsEntry("tailrace-kind", "behind")
                    .containsEntry("tailrace-turn", "2");
            for (int i = 0; i < 5; i++) {
                List<ConsumerRecord<byte[], byte[]>> rowReplies = shop.replyRecordsTo(ids.get(i), 1);
                shop.dispatch(rowReplies.get(rowReplies.size() - 1));
            }
            for (UUID id : ids) {
                shop.awaitStatus(id, "COMPLETED");
            }
            assertThat(shop.effectsOf("o-1"))
                    .containsExactlyElementsOf(ids.stream().map(UUID::toString).toList());
            shop.awaitAllCommitted();
        }
    }

    @Test
    void rescheduledCommandLeavesLaneAndUnblocksKey(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            AtomicBoolean failing = new AtomicBoolean(true);
            shop.executor(
                    EffectHandlers.handler("remind", _ -> Result.failure("not yet")),
                    EffectHandlers.handler("pay", _ -> failing.get() ? Result.failure("no") : Result.success()));
            UUID reminder = shop.sendDue("remind", "o-1");
            String place = String.valueOf(shop.repliesTo(reminder, 1).get(0).get("tailrace-place"));
            stack.execute("SELECT tailrace.reschedule_command('" + reminder + "', now() + interval '30 days')");
            failing.set(false);
            UUID payment = shop.sendDue("pay", "o-1");
            shop.awaitStatus(payment, "COMPLETED");

            // The lane dispatches the rescheduled row, and gets a done reply at the lane's own revision.
            shop.redeliver(reminder, "remind", "o-1", 2, place);
            assertThat(shop.repliesTo(reminder, 2).get(1))
                    .containsEntry("tailrace-kind", "done")
                    .containsEntry("tailrace-turn", "2")
                    .containsEntry("tailrace-place", place);
            assertThat(shop.row(reminder))
                    .containsEntry("status", "PENDING")
                    .containsEntry("turn", "3")
                    .containsEntry("place", null);
            // From now on it is an ordinary scheduled command.
            shop.sendDue(reminder, "remind", "o-1", 3);
            assertThat(shop.repliesTo(reminder, 3).get(2)).containsEntry("tailrace-kind", "early");
            shop.awaitAllCommitted();
        }
    }

    @Test
    void duplicateWaitingForLockDoesNotRerunFailedRow(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            CountDownLatch inHandler = new CountDownLatch(1);
            CountDownLatch fail = new CountDownLatch(1);
            AtomicInteger runs = new AtomicInteger();
            SimpleMeterRegistry meters = new SimpleMeterRegistry();
            shop.executor(shop.config, meters, EffectHandlers.handler("ship", _ -> {
                runs.incrementAndGet();
                inHandler.countDown();
                fail.await();
                return Result.failure("no");
            }));
            UUID first = shop.sendDue("ship", "o-1");
            UUID second = shop.sendDue("ship", "o-1");
            inHandler.await();
            // A duplicate on the other topic reaches another worker, as after a rebalance.
            shop.redeliver(first, "ship", "o-1", 0, "1:0");
            shop.awaitMeter(meters, "tailrace.executor.backoffs", "why", "busy", 2);
            fail.countDown();
            List<ConsumerRecord<byte[], byte[]>> replies = shop.replies(3);
            assertThat(shop.row(first)).containsEntry("attempts", "1").containsEntry("turn", "1");
            assertThat(runs).hasValue(1);
            assertThat(shop.row(second)).containsEntry("attempts", "0").containsEntry("turn", "1");
            // Both workers send the same reply; the lane drops the duplicate.
            assertThat(ExecutorFixture.idsOf(replies, RecordKind.FAILED))
                    .containsExactly(first.toString(), first.toString());
            assertThat(replies.stream()
                            .filter(reply -> ExecutorFixture.isAbout(reply, first))
                            .map(reply -> TopicReader.header(reply, "tailrace-turn")))
                    .containsOnly("1");
            assertThat(ExecutorFixture.idsOf(replies, RecordKind.BEHIND)).containsExactly(second.toString());
            shop.awaitAllCommitted();
        }
    }

    @Test
    @Tag("ci")
    void rebalanceDuringFailuresKeepsOrder(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            List<String> keys = List.of("a", "b", "c", "d");
            CountDownLatch inHandler = new CountDownLatch(keys.size());
            CountDownLatch fail = new CountDownLatch(1);
            AtomicInteger others = new AtomicInteger();
            shop.executor(EffectHandlers.handler("ship", _ -> {
                inHandler.countDown();
                fail.await();
                return Result.failure("no");
            }));
            Map<String, List<UUID>> rows = new HashMap<>();
            for (String key : keys) {
                for (int i = 0; i < 4; i++) {
                    rows.computeIfAbsent(key, _ -> new ArrayList<>()).add(shop.sendDue("ship", key));
                }
            }
            inHandler.await();
            // Four members, four partitions: at least one of the two that hold these rows moves while its rows run.
            List<SimpleMeterRegistry> meters = new ArrayList<>();
            for (int i = 0; i < 3; i++) {
                SimpleMeterRegistry registry = new SimpleMeterRegistry();
                meters.add(registry);
                shop.executor(shop.config, registry, EffectHandlers.handler("ship", _ -> {
                    others.incrementAndGet();
                    return Result.success();
                }));
            }
            shop.awaitUntil(() -> meters.stream()
                            .mapToDouble(registry ->
                                    ExecutorFixture.count(registry, "tailrace.executor.backoffs", "why", "busy"))
                            .sum()
                    > 2);
            fail.countDown();
            for (List<UUID> ofKey : rows.values()) {
                assertThat(shop.repliesTo(ofKey.get(0), 1))
                        .allSatisfy(reply -> assertThat(reply)
                                .containsEntry("tailrace-kind", "failed")
                                .containsEntry("tailrace-turn", "1"));
                assertThat(shop.row(ofKey.get(0))).containsEntry("attempts", "1");
                for (UUID follower : ofKey.subList(1, 4)) {
                    assertThat(shop.repliesTo(follower, 1))
                            .allSatisfy(reply -> assertThat(reply)
                                    .containsEntry("tailrace-kind", "behind")
                                    .containsEntry("tailrace-attempt", "0"));
                }
            }
            assertThat(others).hasValue(0);
            assertThat(shop.count("SELECT count(*) FROM effect")).isZero();
            shop.awaitAllCommitted();
        }
    }

    @Test
    void rereadRecordRepeatsReplyWithoutRunningHandler(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            AtomicInteger runs = new AtomicInteger();
            shop.executor(
                    EffectHandlers.handler("fails", _ -> {
                        runs.incrementAndGet();
                        return Result.failure("no");
                    }),
                    EffectHandlers.handler("refuses", _ -> {
                        runs.incrementAndGet();
                        return Result.rejected("never");
                    }),
                    EffectHandlers.handler("ship", _ -> {
                        runs.incrementAndGet();
                        return Result.success();
                    }));
            UUID waiting = shop.sendDue("fails", "o-1");
            UUID dead = shop.sendDue("refuses", "o-2");
            UUID done = shop.sendDue("ship", "o-3");
            shop.repliesTo(waiting, 1);
            shop.repliesTo(dead, 1);
            shop.awaitStatus(done, "COMPLETED");
            // The next owner rereads these records if the previous one crashed after stamping.
            shop.sendDue(waiting, "fails", "o-1", 0);
            shop.sendDue(dead, "refuses", "o-2", 0);
            shop.sendDue(done, "ship", "o-3", 0);
            shop.redeliver(done, "ship", "o-3", 0, "1:7");
            for (UUID id : List.of(waiting, dead)) {
                List<Map<String, @Nullable String>> replies = shop.repliesTo(id, 2);
                for (String header : List.of(
                        "tailrace-kind",
                        "tailrace-turn",
                        "tailrace-place",
                        "tailrace-attempt",
                        "tailrace-not-before",
                        "tailrace-failed-at",
                        "tailrace-reason",
                        "tailrace-error-class",
                        "tailrace-error-message")) {
                    assertThat(replies.get(1).get(header))
                            .as(header)
                            .isEqualTo(replies.get(0).get(header));
                }
            }
            assertThat(shop.repliesTo(done, 1))
                    .hasSize(1)
                    .allSatisfy(reply -> assertThat(reply).containsEntry("tailrace-kind", "done"));
            assertThat(runs).hasValue(3);
            shop.awaitAllCommitted();
        }
    }

    /** A requeue changes the row from DEAD to PENDING and raises its revision. */
    @Test
    void requeuedRowRunsOnlyAtNewRevision(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            AtomicBoolean repaired = new AtomicBoolean();
            shop.executor(
                    EffectHandlers.handler("ship", _ -> repaired.get() ? Result.success() : Result.rejected("broken")));
            UUID id = shop.sendDue("ship", "o-1");
            ConsumerRecord<byte[], byte[]> dead = shop.replyRecordsTo(id, 1).get(0);
            repaired.set(true);
            // Retry, because the row is locked while its dead letter is marked as published.
            shop.awaitCount("SELECT count(*) WHERE tailrace.requeue_command('" + id + "') = 'OK'", 1);
            assertThat(shop.row(id)).containsEntry("status", "PENDING").containsEntry("turn", "2");
            shop.dispatch(dead);
            assertThat(shop.repliesTo(id, 2).get(1)).containsEntry("tailrace-turn", "2");
            assertThat(shop.effects(id)).isZero();
            shop.redeliver(id, "ship", "o-1", 2, "1:0");
            shop.awaitStatus(id, "COMPLETED");
            assertThat(shop.effects(id)).isEqualTo(1);
            assertThat(shop.repliesTo(id, 3).get(2)).containsEntry("tailrace-kind", "done");
            assertThat(shop.config.topicNames().retry(Topics.COMMANDS)).isNotEmpty();
        }
    }
}
