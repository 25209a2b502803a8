package io.tailrace.system.guarantees;

import static io.tailrace.system.fixture.BillingHandler.BILLING;
import static io.tailrace.system.guarantees.SubscribedShop.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.executor.CommandExecutor;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.system.fixture.PipelineSettings;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.SQLException;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests, with default settings, what becomes of the events of a handler that only some releases have. */
@RealParts
@Tag("long")
class SetAsideEventsTest {

    private static final int KEYS = 24;
    private static final String KEPT = "sales.placed";
    private static final String ADDED = "sales.shipped";
    private static final String REPLAY = "dlq replay --channel=billing --name=" + ADDED + " --reason=handler-missing";

    /** Covers the two minutes for which a name waits. */
    private static final Duration WAIT = Duration.ofMinutes(3);

    private SubscribedShop shop;

    @BeforeEach
    void start(Stack stack) throws SQLException {
        shop = new SubscribedShop(stack, KEYS, settings -> settings);
    }

    @AfterEach
    void stop() {
        shop.close();
    }

    @Test
    void keysGoOnAfterARollbackAndOneReplayGivesEachEventOnce() throws Exception {
        shop.deploy(KEPT, ADDED).close();
        shop.publish(ADDED, 1);
        shop.publish(KEPT, 2);
        shop.publish(ADDED, 3);
        shop.publish(KEPT, 4);
        CommandExecutor old = shop.deploy(KEPT);
        await().atMost(WAIT).until(() -> inbox("status = 'DEAD'") >= KEYS);
        shop.awaitHandled(2, 4);

        // Neither a restart nor a quiet time makes the name wait again.
        old.close();
        shop.stack.execute("UPDATE tailrace.pause SET since = since - interval '1 day'");
        old = shop.deploy(KEPT);
        shop.publish(ADDED, 5);
        shop.publish(KEPT, 6);
        shop.awaitHandled(2, 4, 6);
        await().atMost(TIMEOUT)
                .until(() -> shop.parts
                                .deadLetters()
                                .list(BILLING, DeadLetterFilter.ALL)
                                .size()
                        == 3 * KEYS);
        assertThat(shop.parts.run(SetAsideEventsTest::withBilling, "status", 0))
                .contains(
                        "72 events of sales.shipped are set aside in billing",
                        "$ tailrace " + REPLAY,
                        "$ tailrace subscriptions forget billing --pattern=" + ADDED + " --why")
                .doesNotContain("commands cancel");

        old.close();
        shop.deploy(KEPT, ADDED);
        shop.parts.run(SetAsideEventsTest::withBilling, REPLAY, 0);
        shop.awaitHandled(2, 4, 6, 1, 3, 5);
        assertThat(shop.app.queryLong("SELECT count(*) FROM tailrace.pause")).isZero();
        assertThat(shop.parts.run(SetAsideEventsTest::withBilling, "verify --since 1h", 0))
                .contains("Clean");
    }

    @Test
    void executorsThatEachLackAHandlerOfTheOtherRunAllEventsInOrder() throws Exception {
        // As many old executors as the redelivery topic has partitions, and then a canary.
        for (int old = 1; old <= 3; old++) {
            shop.deploy(KEPT, "sales.returned");
        }
        shop.awaitExecutorsWithPartitions(3);
        shop.deploy(KEPT, ADDED);
        shop.awaitExecutorsWithPartitions(4);

        shop.publish(ADDED, 1);
        shop.publish("sales.returned", 2);
        shop.publish(KEPT, 3);
        shop.publish(ADDED, 4);

        shop.awaitHandled(1, 2, 3, 4);
    }

    @Test
    void keysGoOnPastTheEventsOfAnEndedPattern() throws Exception {
        shop.deploy(KEPT, ADDED).close();
        shop.publish(ADDED, 1);
        shop.publish(KEPT, 2);
        shop.publish(ADDED, 3);
        shop.publish(KEPT, 4);
        shop.deploy(KEPT);
        shop.awaitWaiting(4);

        shop.stack.execute(
                "SELECT tailrace.change_pattern('billing', '%s', 'ENDED', '{}', NULL, false)".formatted(ADDED),
                "SELECT tailrace.resume_events('billing', '%s')".formatted(ADDED));

        shop.awaitHandled(2, 4);
        assertThat(inbox("status = 'CANCELLED'")).isEqualTo(2 * KEYS);
    }

    /** The name that no executor handles shows that the wait has passed. */
    @Test
    void newVersionWaitsWhileAnyExecutorHandlesAnother() throws Exception {
        shop.deploy(KEPT, ADDED, "sales.returned").close();
        shop.deploy(KEPT, ADDED + ".v1");
        shop.deploy(KEPT, "sales.paid");
        shop.awaitExecutorsWithPartitions(2);
        shop.publish(ADDED + ".v2", 1);
        shop.publish(KEPT, 2);
        await().atMost(TIMEOUT).until(() -> inbox("hold IS NOT NULL") == KEYS);
        shop.app.insertEvent("sales.returned", "another", 9);

        await().atMost(WAIT).until(() -> inbox("status = 'DEAD'") > 0);

        assertThat(inbox("event_name LIKE 'sales.shipped%' AND status = 'PENDING'"))
                .isEqualTo(KEYS);
        assertThat(shop.parts.run(SetAsideEventsTest::withBilling, "status", 0))
                .contains("Deploy the release that has its handler")
                .doesNotContain("commands cancel");
        shop.deploy(KEPT, ADDED);
        shop.awaitHandled(1, 2);
    }

    private long inbox(String condition) throws SQLException {
        return shop.app.queryLong("SELECT count(*) FROM tailrace.delivery WHERE " + condition);
    }

    private static PipelineSettings withBilling(PipelineSettings settings) {
        return settings.subscription(BILLING, KEPT);
    }
}
