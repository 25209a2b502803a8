package io.tailrace.executor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.Health;
import io.tailrace.contract.config.ConfigReader;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.executor.handler.PayloadUnreadable;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.metrics.ExecutorMetrics;
import io.tailrace.kafka.topic.PartitionHistory;
import io.tailrace.kafka.topic.PartitionHistory.StoredCount;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests each outcome of a single command against a real database and broker. */
@RealParts
class CommandExecutorTest {

    @Test
    void effectAndCompletionCommitTogether(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            CommandExecutor executor = shop.executor(EffectHandlers.succeeding("ship"));
            UUID keyed = shop.sendDue("ship", "o-1");
            UUID unkeyed = shop.sendDue("ship", null);
            shop.awaitStatus(keyed, "COMPLETED");
            shop.awaitStatus(unkeyed, "COMPLETED");
            assertThat(shop.effects(keyed)).isEqualTo(1);
            assertThat(shop.effects(unkeyed)).isEqualTo(1);
            // The same transaction wrote both: the row versions carry one transaction id. The effect's is that of the
            // savepoint's subtransaction.
            assertThat(shop.count("SELECT count(*) FROM tailrace.internal_command c JOIN effect e ON e.command = c.id"
                            + " WHERE c.completed_at IS NOT NULL AND c.turn = 0 AND c.attempts = 0"))
                    .isEqualTo(2);
            shop.awaitAllCommitted();
            assertThat(shop.allReplies()).isEmpty();
            shop.awaitUntil(() -> executor.health().state() == Health.State.READY);
        }
    }

    @Test
    void adoptsTheNamespacesPartitionCountIfNoneIsStated(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            PartitionHistory.store(
                    shop.config, StoredCount.ready(shop.config.topics().partitions()));
            TailraceConfig omitting = ConfigReader.readOrThrow(Map.of(
                    "namespace", stack.namespace(),
                    "source",
                            Map.of(
                                    "port",
                                    stack.postgres().port(),
                                    "host",
                                    "127.0.0.1",
                                    "database",
                                    stack.database(),
                                    "user",
                                    "postgres",
                                    "sslmode",
                                    "disable"),
                    "kafka", Map.of("bootstrap-servers", stack.bootstrapServers()),
                    "topics", Map.of("replication", 1, "raw-retention", "14d")));
            assertThat(omitting.topics().partitions())
                    .isNotEqualTo(shop.config.topics().partitions());
            MeterRegistry metrics = new SimpleMeterRegistry();

            shop.executor(omitting, metrics, EffectHandlers.succeeding("ship"));

            await().atMost(ExecutorFixture.TIMEOUT)
                    .until(() -> metrics.get(ExecutorMetrics.PREFIX + "partitions")
                                    .gauge()
                                    .value()
                            > 0);
        }
    }

    @Test
    void retriesUntilSuccessAndRepliesToEveryDispatch(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            AtomicInteger runs = new AtomicInteger();
            shop.executor(EffectHandlers.handler("ship", _ -> {
                if (runs.incrementAndGet() < 3) {
                    throw new IllegalStateException("warehouse closed");
                }
                return Result.success();
            }));
            UUID id = shop.sendDue("ship", "o-1");
            for (int failure = 1; failure <= 2; failure++) {
                Map<String, @Nullable String> reply =
                        shop.repliesTo(id, failure).get(failure - 1);
                assertThat(reply)
                        .containsEntry("tailrace-kind", "failed")
                        .containsEntry("tailrace-turn", "" + failure)
                        .containsEntry("tailrace-attempt", "" + failure)
                        .containsEntry("tailrace-place", "1:0")
                        .containsEntry("tailrace-error-class", "java.lang.IllegalStateException")
                        .containsEntry("tailrace-error-message", "warehouse closed")
                        .containsEntry("ce_type", "ship")
                        .containsEntry("ce_partitionkey", "o-1")
                        .containsKeys("tailrace-wait", "tailrace-not-before", "tailrace-first-failed-at")
                        .doesNotContainKeys("tailrace-error-stack", "tailrace-reason");
                assertThat(shop.row(id)).containsEntry("status", "PENDING").containsEntry("attempts", "" + failure);
                assertThat(shop.effects(id)).isZero();
                // Dispatched less than a second early, so the executor waits locally.
                shop.dispatch(shop.replyRecordsTo(id, failure).get(failure - 1));
            }
            assertThat(shop.awaitStatus(id, "COMPLETED"))
                    .containsEntry("attempts", "2")
                    .containsEntry("turn", "2");
            assertThat(shop.effects(id)).isEqualTo(1);
            assertThat(shop.repliesTo(id, 3).get(2))
                    .containsEntry("tailrace-kind", "done")
                    .containsEntry("tailrace-turn", "2");
            shop.awaitAllCommitted();
        }
    }

    @Test
    void exhaustedRetriesPublishDeadLetterWithErrorDetails(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            shop.executor(EffectHandlers.handler("ship", _ -> Result.failure("never")));
            UUID id = shop.sendDue("ship", "o-1");
            shop.dispatch(shop.replyRecordsTo(id, 1).get(0));
            shop.dispatch(shop.replyRecordsTo(id, 2).get(1));
            assertThat(shop.repliesTo(id, 3).get(2))
                    .containsEntry("tailrace-kind", "dead")
                    .containsEntry("tailrace-reason", "retries-exhausted")
                    .containsEntry("tailrace-attempt", "3")
                    .containsEntry("tailrace-turn", "3")
                    .containsEntry("tailrace-error-message", "never")
                    .containsKeys("tailrace-error-stack", "tailrace-failed-at", "tailrace-first-failed-at");
            assertThat(shop.row(id))
                    .containsEntry("status", "DEAD")
                    .containsEntry("attempts", "3")
                    .containsEntry("reason", "retries-exhausted")
                    .containsEntry("last_error", "Failure: never");
            shop.awaitCount("SELECT count(*) FROM tailrace.internal_command WHERE announced_at IS NOT NULL", 1);
            assertThat(shop.effects(id)).isZero();
            // The dead row stops its key.
            UUID next = shop.sendDue("other", "o-1");
            assertThat(shop.repliesTo(next, 1).get(0)).containsEntry("tailrace-kind", "behind");
        }
    }

    @Test
    void permanentFailuresBecomeDeadLettersWithoutRetry(Stack stack) throws Exception {
        record Order(@Nullable String customer) {}
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            shop.executor(
                    EffectHandlers.handler("rejects", _ -> Result.rejected("closed account")),
                    EffectHandlers.handler("unreadable", command -> {
                        command.payloadAs(Integer.class);
                        return Result.success();
                    }),
                    EffectHandlers.handler("readable", command -> {
                        assertThat(command.payloadAs(Order.class)).isEqualTo(new Order(null));
                        return Result.success();
                    }));
            UUID rejected = shop.sendDue("rejects", null);
            UUID unreadable = shop.sendDue("unreadable", null);
            UUID missing = shop.sendDue("nobody", null);
            UUID rejectedByRouter = shop.insert("..", "k");
            shop.sendRejected(rejectedByRouter, "..", "k", "name-invalid");
            UUID readable = shop.sendDue("readable", null);
            assertThat(shop.repliesTo(rejected, 1).get(0)).containsEntry("tailrace-reason", "rejected");
            assertThat(shop.repliesTo(unreadable, 1).get(0))
                    .containsEntry("tailrace-reason", "payload-unreadable")
                    .containsEntry("tailrace-error-class", PayloadUnreadable.class.getName());
            assertThat(shop.repliesTo(missing, 1).get(0)).containsEntry("tailrace-reason", "handler-missing");
            assertThat(shop.repliesTo(rejectedByRouter, 1).get(0))
                    .containsEntry("tailrace-kind", "dead")
                    .containsEntry("tailrace-reason", "name-invalid")
                    .containsEntry("tailrace-attempt", "0");
            assertThat(shop.row(rejectedByRouter))
                    .containsEntry("status", "DEAD")
                    .containsEntry("reason", "name-invalid");
            shop.awaitStatus(readable, "COMPLETED");
        }
    }

    @Test
    void snoozeAndUnavailableUseNoAttempt(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            AtomicInteger runs = new AtomicInteger();
            shop.executor(EffectHandlers.handler("ship", _ -> switch (runs.incrementAndGet()) {
                case 1 -> Result.snooze(Instant.now().plusMillis(300));
                case 2 -> Result.unavailable("carrier", Duration.ofMillis(100));
                default -> Result.success();
            }));
            UUID id = shop.sendDue("ship", "o-1");
            assertThat(shop.repliesTo(id, 1).get(0))
                    .containsEntry("tailrace-kind", "failed")
                    .containsEntry("tailrace-attempt", "0")
                    .doesNotContainKey("tailrace-error-class");
            shop.dispatch(shop.replyRecordsTo(id, 1).get(0));
            assertThat(shop.repliesTo(id, 2).get(1))
                    .containsEntry("tailrace-attempt", "0")
                    .containsEntry("tailrace-error-message", "carrier is unavailable");
            shop.dispatch(shop.replyRecordsTo(id, 2).get(1));
            assertThat(shop.awaitStatus(id, "COMPLETED"))
                    .containsEntry("attempts", "0")
                    .containsEntry("turn", "2");
            assertThat(shop.effects(id)).isEqualTo(1);
        }
    }

    @Test
    void defersEarlyCommandsAndSkipsCancelledOnes(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            shop.executor(EffectHandlers.succeeding("ship"));
            UUID cancelled = shop.insert("ship", "o-1");
            stack.execute("SELECT tailrace.cancel_command('" + cancelled + "')");
            shop.sendDue(cancelled, "ship", "o-1", 0);
            UUID soon = shop.insert("ship", "o-1");
            UUID later = shop.insert("ship", "o-1");
            UUID never = shop.insert("ship", "o-1");
            stack.execute(
                    "UPDATE tailrace.internal_command SET run_at = clock_timestamp() + interval '700 ms' WHERE id = '"
                            + soon + "'",
                    "UPDATE tailrace.internal_command SET run_at = clock_timestamp() + interval '1 hour' WHERE id = '"
                            + later + "'",
                    "UPDATE tailrace.internal_command SET run_at = 'infinity' WHERE id = '" + never + "'");
            for (UUID id : List.of(later, never, soon)) {
                shop.sendDue(id, "ship", "o-1", 0);
            }
            UUID now = shop.sendDue("ship", "o-1");
            shop.awaitStatus(now, "COMPLETED");
            shop.awaitStatus(soon, "COMPLETED");
            Map<String, @Nullable String> early = shop.repliesTo(later, 1).get(0);
            assertThat(early)
                    .containsEntry("tailrace-kind", "early")
                    .containsEntry("tailrace-turn", "0")
                    .doesNotContainKey("tailrace-place");
            assertThat(Long.parseLong(String.valueOf(early.get("tailrace-wait"))))
                    .isBetween(3_500_000L, 3_600_000L);
            assertThat(shop.repliesTo(never, 1).get(0)).containsEntry("tailrace-kind", "early");
            assertThat(shop.row(later)).containsEntry("turn", "0").containsEntry("place", null);
            assertThat(shop.effects(cancelled)).isZero();
            assertThat(ExecutorFixture.idsOf(shop.allReplies(), RecordKind.BEHIND))
                    .isEmpty();
            shop.awaitAllCommitted();
        }
    }

    @Test
    void waitsForUncommittedRowAndReportsRolledBackRowAsGone(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            shop.executor(EffectHandlers.succeeding("ship"));
            try (Connection open = stack.connect();
                    Connection rolledBack = stack.connect()) {
                open.setAutoCommit(false);
                rolledBack.setAutoCommit(false);
                UUID uncommitted = ExecutorFixture.insert(open, "ship", "o-1");
                shop.sendDue(uncommitted, "ship", "o-1", 0, xid32(open));
                UUID gone = ExecutorFixture.insert(rolledBack, "ship", "o-2");
                long aborted = xid32(rolledBack);
                rolledBack.rollback();
                shop.sendDue(gone, "ship", "o-2", 0, aborted);
                assertThat(shop.repliesTo(gone, 1).get(0))
                        .containsEntry("tailrace-kind", "dead")
                        .containsEntry("tailrace-reason", "row-gone")
                        .containsEntry(
                                "tailrace-error-message", "the row is not in its table; its transaction is aborted");
                // The key of the rolled-back row continues, while the uncommitted row still waits.
                UUID next = shop.sendDue("ship", "o-2");
                shop.awaitStatus(next, "COMPLETED");
                assertThat(shop.allReplies()).hasSize(1);
                open.commit();
                shop.awaitStatus(uncommitted, "COMPLETED");
                assertThat(shop.effects(uncommitted)).isEqualTo(1);
            }
            shop.awaitAllCommitted();
        }
    }

    /** A transaction marker has an offset, which retention deletes like that of a record. */
    @Test
    void resumesPartitionEmptiedByRetention(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            CommandTopicsFixture topics = new CommandTopicsFixture(shop);
            CommandExecutor first = shop.executor(EffectHandlers.succeeding("ship"));
            shop.awaitStatus(shop.sendDue("ship", "o-1"), "COMPLETED");
            topics.appendTransactionMarkers();
            shop.awaitUntil(topics::isFullyConsumed);
            first.close();

            // Released versions committed the offset in front of the marker.
            topics.rewindBeforeMarkers();
            topics.deleteRecords();
            CommandExecutor second = shop.executor(EffectHandlers.succeeding("ship"));
            shop.awaitStatus(shop.sendDue("ship", "o-1"), "COMPLETED");
            // The consumer hands out its first records before it reports that it is ready.
            shop.awaitUntil(() -> second.health().state() == Health.State.READY);
        }
    }

    static long xid32(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement();
                var row = statement.executeQuery("SELECT pg_current_xact_id()::text::bigint & 4294967295")) {
            row.next();
            return row.getLong(1);
        }
    }
}
