package io.tailrace.executor;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.testkit.ChildJvm;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that each command takes effect exactly once when executor JVMs are killed or suspended. */
@RealParts
@Tag("long")
class KilledExecutorTest {

    /** Ignores the revision, which is raised for crash suspects. */
    private static final String COUNT_COMPLETED_WITHOUT_FAILURE =
            "SELECT count(*) FROM tailrace.internal_command WHERE attempts = 0 AND last_error IS NULL"
                    + " AND status = 'COMPLETED'";

    @Test
    void repeatedKillsKeepEffectsExactlyOnceAndInOrder(Stack stack) throws Exception {
        int commands = 400;
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            Map<String, List<String>> expected = new HashMap<>();
            for (int i = 0; i < commands; i++) {
                String key = i % 5 == 0 ? null : "k" + i % 13;
                UUID id = shop.sendDue("ship", key);
                if (key != null) {
                    expected.computeIfAbsent(key, _ -> new ArrayList<>()).add(id.toString());
                }
            }
            for (int kill = 1; kill <= 3; kill++) {
                try (ChildJvm child = child(shop, 10)) {
                    // Kill after isolation has ended: a killed suspect would wait for a retry that this test never
                    // dispatches.
                    child.awaitLine("ran " + (60 + 15 * kill), ExecutorFixture.TIMEOUT);
                    child.kill();
                }
            }
            shop.executor(EffectHandlers.succeeding("ship"));
            shop.awaitCount(COUNT_COMPLETED_WITHOUT_FAILURE, commands);
            assertThat(shop.count("SELECT count(*) FROM effect")).isEqualTo(commands);
            assertThat(shop.count("SELECT count(DISTINCT command) FROM effect")).isEqualTo(commands);
            for (Map.Entry<String, List<String>> key : expected.entrySet()) {
                assertThat(shop.effectsOf(key.getKey())).isEqualTo(key.getValue());
            }
            assertThat(shop.allReplies()).isEmpty();
        }
    }

    @Test
    void executorResumedAfterAllTimeoutsCommitsNothing(Stack stack) throws Exception {
        try (ExecutorFixture shop =
                ExecutorFixture.open(stack, ExecutorTestConfigs.withTimeout(Duration.ofMillis(500)))) {
            UUID id = shop.sendDue("ship", "o-1");
            UUID next = shop.sendDue("ship", "o-1");
            try (ChildJvm child = child(shop, 400)) {
                child.awaitLine("in the handler", ExecutorFixture.TIMEOUT);
                child.pause();
                // The suspended executor's transaction times out, and the key continues on the new executor.
                shop.executor(EffectHandlers.succeeding("ship"));
                shop.awaitStatus(id, "COMPLETED");
                shop.awaitStatus(next, "COMPLETED");
                child.resume();
                // The handler's writes were rolled back with the transaction.
                child.awaitLine("lost 1", ExecutorFixture.TIMEOUT);
            }
            assertThat(shop.effects(id)).isEqualTo(1);
            assertThat(shop.effects(next)).isEqualTo(1);
            // The new owner ran the row as a crash suspect, and refunded the attempt.
            assertThat(shop.row(id)).containsEntry("attempts", "0").containsEntry("last_error", null);
        }
    }

    /** The executor is suspended between stamping a row dead and replying, and resumes after the row was replayed. */
    @Test
    void dropsStaleReply(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            stack.execute(
                    "CREATE FUNCTION slowly() RETURNS trigger LANGUAGE plpgsql AS"
                            + " $$ BEGIN PERFORM pg_sleep(2); RETURN NULL; END $$",
                    "CREATE CONSTRAINT TRIGGER slowly AFTER UPDATE ON tailrace.internal_command DEFERRABLE INITIALLY"
                            + " DEFERRED FOR EACH ROW WHEN (NEW.status = 'DEAD' AND NEW.turn = 1)"
                            + " EXECUTE FUNCTION slowly()");
            try (ChildJvm child = child(shop, 10)) {
                UUID id = shop.sendDue("reject", "o-1");
                shop.awaitCount("SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'", 1);
                child.pause();
                shop.awaitStatus(id, "DEAD");
                shop.executor(EffectHandlers.succeeding("reject"));
                assertThat(shop.repliesTo(id, 1).get(0)).containsEntry("tailrace-kind", "dead");
                // Retry, because the row is locked while its dead letter is marked as published.
                shop.awaitCount("SELECT count(*) WHERE tailrace.requeue_command('" + id + "') = 'OK'", 1);
                shop.redeliver(id, "reject", "o-1", 2, "1:0");
                shop.awaitStatus(id, "COMPLETED");
                assertThat(shop.repliesTo(id, 2).get(1)).containsEntry("tailrace-kind", "done");
                child.resume();
                child.awaitLine("outdated", ExecutorFixture.TIMEOUT);
                shop.awaitAllCommitted();
                // A duplicate done reply is harmless.
                assertThat(shop.repliesTo(id, 2))
                        .extracting(reply -> reply.get("tailrace-kind"))
                        .startsWith("dead", "done")
                        .doesNotContain("failed")
                        .containsOnlyOnce("dead");
            }
        }
    }

    static ChildJvm child(ExecutorFixture shop, int handlerMillis) {
        return child(shop, handlerMillis, "continue");
    }

    static ChildJvm child(ExecutorFixture shop, int handlerMillis, String onDeadLetter) {
        return ChildJvm.of(ChildExecutor.class)
                .arguments(
                        shop.stack.namespace(),
                        Integer.toString(shop.stack.postgres().port()),
                        shop.stack.database(),
                        shop.stack.bootstrapServers(),
                        Long.toString(shop.config.executor().handlerTimeout().toMillis()),
                        Integer.toString(handlerMillis),
                        onDeadLetter)
                .start();
    }
}
