package io.tailrace.executor;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.DeadLetterPolicy;
import io.tailrace.contract.config.ExecutorConfig;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.contract.route.OnDeadLetter;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.Result;
import io.tailrace.testkit.ChildJvm;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that a dead command with the {@code halt-key} policy stops its ordering key, for any reason of failure. */
@RealParts
class StoppedKeyTest {

    private static final ExecutorConfig LEDGER_STOPS_KEY = ExecutorTestConfigs.executor(4)
            .with(new DeadLetterPolicy(
                    OnDeadLetter.CONTINUE,
                    Map.of("ledger", OnDeadLetter.HALT_KEY, "no-handler", OnDeadLetter.HALT_KEY)));

    private static final CommandHandler[] HANDLERS = {
        EffectHandlers.handler("ledger", _ -> Result.rejected("no")),
        EffectHandlers.handler("note", _ -> Result.rejected("no")),
        EffectHandlers.succeeding("ship")
    };

    @Test
    void onlyConfiguredNamesStopKeyForAnyDeadLetterReason(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack, LEDGER_STOPS_KEY)) {
            shop.executor(HANDLERS);
            UUID note = shop.sendDue("note", "k");
            UUID first = shop.sendDue("ship", "k");
            shop.awaitStatus(first, "COMPLETED");
            assertThat(shop.repliesTo(note, 1).get(0))
                    .containsEntry("tailrace-kind", "dead")
                    .doesNotContainKey("tailrace-halts");

            // No row is queued after this one when it fails.
            UUID ledger = shop.sendDue("ledger", "k");
            shop.awaitStatus(ledger, "DEAD");
            assertThat(shop.row(ledger)).containsEntry("halts", "t");
            assertThat(shop.repliesTo(ledger, 1).get(0)).containsEntry("tailrace-halts", "true");
            UUID second = shop.sendDue("ship", "k");
            UUID third = shop.sendDue("ledger", "k");
            assertThat(shop.repliesTo(second, 1).get(0))
                    .containsEntry("tailrace-kind", "behind")
                    .containsEntry("tailrace-behind", ledger.toString())
                    .doesNotContainKey("tailrace-halts");
            assertThat(shop.effects(second)).isZero();

            // A record with an old revision makes the executor rebuild the reply from the row.
            shop.redeliver(ledger, "ledger", "k", 0, "1:0");
            assertThat(shop.repliesTo(ledger, 2).get(1))
                    .containsEntry("tailrace-kind", "dead")
                    .containsEntry("tailrace-halts", "true");

            String place = String.valueOf(shop.repliesTo(third, 1).get(0).get("tailrace-place"));
            shop.redeliver(third, "ledger", "k", 0, place);
            assertThat(shop.repliesTo(third, 2).get(1))
                    .containsEntry("tailrace-kind", "behind")
                    .doesNotContainKey("tailrace-halts");

            shop.awaitCount("SELECT count(*) WHERE tailrace.skip_command('" + ledger + "') = 'OK'", 1);
            shop.redeliver(ledger, "ledger", "k", 0, "1:0");
            assertThat(shop.repliesTo(ledger, 3).get(2))
                    .containsEntry("tailrace-kind", "dead")
                    .containsEntry("tailrace-turn", "2")
                    .doesNotContainKey("tailrace-halts");
            shop.dispatch(shop.replyRecordsTo(second, 1).get(0));
            shop.awaitStatus(second, "COMPLETED");

            // Other reasons: rejected by the router, and a missing handler.
            UUID rejected = shop.insert("ledger", "buried");
            shop.sendRejected(rejected, "ledger", "buried", "lane-overflow");
            UUID unhandled = shop.sendDue("no-handler", "unhandled");
            UUID unkeyed = shop.sendDue("ledger", null);
            // An expired external lease, and a crash during the last attempt.
            UUID expired = shop.insert("ledger", "expired");
            UUID crashed = shop.insert("ledger", "killer");
            stack.execute(
                    "UPDATE tailrace.internal_command SET claim_token = gen_random_uuid(), claimed_until = now(), place = 7,"
                            + " attempts = 2 WHERE id = '" + expired + "'",
                    "UPDATE tailrace.internal_command SET turn = 1, place = 7, attempts = 3, not_before = now(), last_error ="
                            + " 'WorkerDied: worker died: its process ended while it ran this' WHERE id = '" + crashed
                            + "'");
            shop.sendDue(expired, "ledger", "expired", 0);
            shop.sendDue(crashed, "ledger", "killer", 0);
            for (UUID each : new UUID[] {rejected, unhandled, expired, crashed}) {
                shop.awaitStatus(each, "DEAD");
                assertThat(shop.row(each)).containsEntry("halts", "t");
                assertThat(shop.repliesTo(each, 1).get(0)).containsEntry("tailrace-halts", "true");
            }
            shop.awaitStatus(unkeyed, "DEAD");
            assertThat(shop.row(unkeyed)).containsEntry("halts", "f");
        }
    }

    /** As after an upgrade, with a dead letter from a time when the default was {@code continue}. */
    @Test
    void earlierDeadLetterStopsNoKeyWhenItIsAnnouncedAgain(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            UUID dead = shop.insert("ledger", "k");
            stack.execute(
                    "UPDATE tailrace.internal_command SET status = 'DEAD', turn = 1, place = 7, reason = 'rejected'");
            shop.executor(HANDLERS);

            shop.sendDue(dead, "ledger", "k", 0);

            assertThat(shop.repliesTo(dead, 1).get(0))
                    .containsEntry("tailrace-kind", "dead")
                    .doesNotContainKey("tailrace-halts");
            shop.awaitStatus(shop.sendDue("ship", "k"), "COMPLETED");
        }
    }

    /** The table alone stops the key; the router has received no reply. */
    @Test
    @Tag("long")
    void keyStopsWhenExecutorIsKilledBetweenStampAndReply(Stack stack) throws Exception {
        ExecutorConfig all = ExecutorTestConfigs.executor(4).with(DeadLetterPolicy.of(OnDeadLetter.HALT_KEY));
        try (ExecutorFixture shop = ExecutorFixture.open(stack, all)) {
            stack.execute(
                    "CREATE FUNCTION slowly() RETURNS trigger LANGUAGE plpgsql AS"
                            + " $$ BEGIN PERFORM pg_sleep(1); RETURN NULL; END $$",
                    "CREATE CONSTRAINT TRIGGER slowly AFTER UPDATE ON tailrace.internal_command DEFERRABLE INITIALLY"
                            + " DEFERRED FOR EACH ROW WHEN (NEW.status = 'DEAD' AND NEW.turn = 1)"
                            + " EXECUTE FUNCTION slowly()");
            UUID dead = shop.sendDue("reject", "k");
            UUID blocked = shop.sendDue("ship", "k");
            try (ChildJvm child = KilledExecutorTest.child(shop, 10, "halt-key")) {
                shop.awaitCount("SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'", 1);
                child.kill();
            }
            shop.awaitStatus(dead, "DEAD");
            assertThat(shop.allReplies()).isEmpty();

            SimpleMeterRegistry registry = new SimpleMeterRegistry();
            shop.executor(
                    shop.config, registry, EffectHandlers.succeeding("reject"), EffectHandlers.succeeding("ship"));
            assertThat(shop.repliesTo(dead, 1).get(0))
                    .containsEntry("tailrace-kind", "dead")
                    .containsEntry("tailrace-halts", "true");
            assertThat(shop.repliesTo(blocked, 1).get(0))
                    .containsEntry("tailrace-kind", "behind")
                    .containsEntry("tailrace-behind", dead.toString());
            shop.awaitAllCommitted();
            assertThat(shop.count("SELECT count(*) FROM effect")).isZero();

            shop.awaitCount("SELECT count(*) WHERE tailrace.requeue_command('" + dead + "') = 'OK'", 1);
            shop.redeliver(dead, "reject", "k", 2, "1:0");
            shop.awaitStatus(dead, "COMPLETED");
            shop.dispatch(shop.replyRecordsTo(blocked, 1).get(0));
            shop.awaitStatus(blocked, "COMPLETED");
            assertThat(shop.effectsOf("k")).containsExactly(dead.toString(), blocked.toString());
            assertThat(ExecutorFixture.idsOf(shop.allReplies(), RecordKind.DEAD))
                    .containsExactly(dead.toString());
        }
    }
}
