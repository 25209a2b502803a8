package io.tailrace.system.guarantees;

import static io.tailrace.system.guarantees.SubscribedShop.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.executor.CommandExecutor;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.SQLException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Deploys a handler in another subscription, and does what {@code status} prints. */
@RealParts
class MovedHandlerTest {

    private static final int KEYS = 10;
    private static final String PLACED = "sales.placed";
    private static final String PAID = "sales.paid";
    private static final String MOVE = "subscriptions rename billing mail --pattern " + PAID;
    private static final String MOVE_BACK = "subscriptions rename mail billing --pattern " + PAID;
    private static final String[] BEFORE = {"billing " + PLACED, "billing " + PAID};
    private static final String[] AFTER = {"billing " + PLACED, "mail " + PAID};

    private Releases releases;
    private SubscribedShop shop;

    @BeforeEach
    void start(Stack stack) throws SQLException {
        releases = new Releases(stack, KEYS);
        shop = releases.shop;
    }

    @AfterEach
    void stop() {
        releases.close();
    }

    /** The events are finished, waiting for a handler, unread, and still in the WAL when they move. */
    @Test
    @Tag("ci")
    void aNewSubscriptionTakesOverWhatIsUnfinishedAndGivesItBackAfterARollback() throws Exception {
        releases.start(BEFORE);
        shop.publish(PAID, 1);
        shop.awaitHandled(1);
        releases.stopAll();

        releases.start(AFTER);
        shop.publish(PAID, 2);
        releases.awaitAdvice(MOVE);
        shop.awaitWaiting(1);
        assertThat(shop.parts.run("subscriptions forget billing --pattern " + PAID, 3))
                .contains(MOVE);
        assertThat(shop.parts.run(MOVE, 3)).contains("stop its executors first");
        releases.stopAll();
        shop.publish(PAID, 3);
        shop.awaitRouted(shop.parts.topics().subscriptionStream(), 3);
        shop.parts.stop(PipelineStage.ENGINE);
        shop.publish(PAID, 4);
        shop.parts.run(MOVE);
        assertThat(shop.parts.run(MOVE)).contains("already-moved");
        shop.parts.start(PipelineStage.ENGINE);
        releases.start(AFTER);
        shop.publish(PAID, 5);
        shop.awaitHandled(1, 2, 3, 4, 5);
        releases.assertClean();

        releases.stopAll();
        releases.start(BEFORE);
        shop.publish(PAID, 6);
        releases.awaitAdvice(MOVE_BACK);
        releases.stopAll();
        shop.awaitHandled(1, 2, 3, 4, 5);
        shop.parts.run(MOVE_BACK);
        releases.start(BEFORE);
        shop.publish(PAID, 7);
        shop.awaitHandled(1, 2, 3, 4, 5, 6, 7);
        releases.assertClean();
    }

    /** The old release goes on until the move, and the keys of the new subscription stay in order through it. */
    @Test
    @Tag("long")
    void anExistingSubscriptionWaitsThroughARollingUpdate() throws Exception {
        releases.start("billing " + PLACED, "billing " + PAID, "mail sales.lost");
        shop.publish(PAID, 1);
        shop.awaitHandled(1);
        String[] after = {"billing " + PLACED, "mail " + PAID, "mail sales.lost"};
        releases.start(settings -> settings.with("subscriptions.mail.from", "earliest"), after);
        shop.publish(PAID, 2);
        shop.awaitHandled(1, 2);
        releases.awaitAdvice(MOVE);

        releases.stopAll();
        shop.publish("sales.lost", 3);
        shop.publish(PAID, 4);
        shop.publish("sales.lost", 5);
        shop.parts.run(MOVE);
        releases.start(after);
        shop.publish(PAID, 6);
        shop.awaitHandled(1, 2, 3, 4, 5, 6);
        releases.assertClean();
        assertThat(shop.parts.run("status")).doesNotContain("waits");
    }

    @Test
    @Tag("long")
    void theLastHandlerOfASubscriptionMovesToo() throws Exception {
        releases.start("billing " + PAID, "mail " + PLACED);
        shop.publish(PAID, 1);
        shop.awaitHandled(1);
        releases.start("mail " + PAID, "mail " + PLACED);
        shop.publish(PAID, 2);
        shop.awaitHandled(1, 2);
        releases.awaitAdvice(MOVE);

        releases.stopAll();
        shop.publish(PAID, 3);
        shop.parts.run(MOVE);
        releases.start("mail " + PAID, "mail " + PLACED);
        shop.publish(PAID, 4);
        shop.awaitHandled(1, 2, 3, 4);

        // The old subscription has not run since, and so has yet to read the third events.
        releases.stopAll();
        shop.parts.run(MOVE_BACK);
        releases.start("billing " + PAID, "mail " + PLACED);
        shop.publish(PAID, 5);
        shop.awaitHandled(1, 2, 3, 4, 5);
    }

    /** The old subscription reads the handed-over events only after the move, and queues them behind a paused name. */
    @Test
    @Tag("long")
    void aMoveBackRepeatsNoEventThatHasQueuedInTheOldSubscription() throws Exception {
        releases.start(BEFORE);
        releases.stopAll();
        shop.parts.run("subscriptions pause billing " + PLACED);
        shop.publish(PLACED, 2);
        shop.publish(PAID, 1);
        shop.parts.run(MOVE);
        releases.start(AFTER);
        shop.awaitHandled(1);
        shop.awaitWaiting(2);

        releases.stopAll();
        shop.parts.run(MOVE_BACK);
        shop.parts.run("subscriptions resume billing " + PLACED);
        releases.start(BEFORE);
        shop.publish(PAID, 3);
        shop.awaitHandled(1, 2, 3);
    }

    /** The new release publishes the added handler's events while it waits for the rename. */
    @Test
    @Tag("long")
    void aRenamedSubscriptionGainsAHandler() throws Exception {
        CommandExecutor old = releases.start("billing " + PLACED);
        shop.publish(PLACED, 1);
        shop.awaitHandled(1);
        releases.start("invoicing " + PLACED, "invoicing " + PAID);
        String rename = releases.awaitAdvice("subscriptions rename billing invoicing");
        old.close();
        shop.publish(PAID, 2);
        shop.publish(PLACED, 3);
        shop.publish(PAID, 4);
        shop.awaitRouted(shop.parts.destination("sales"), 4);

        shop.parts.run(rename);
        shop.publish(PAID, 5);
        shop.awaitHandled(1, 2, 3, 4, 5);
        releases.assertClean();
    }

    @Test
    @Tag("long")
    void oneNameMovesOutOfAWildcard() throws Exception {
        releases.start("billing sales.*");
        shop.publish(PAID, 1);
        shop.awaitHandled(1);
        releases.start(AFTER);
        String move = releases.awaitAdvice("subscriptions rename billing mail --pattern 'sales.*'");
        releases.stopAll();
        shop.publish(PAID, 2);
        shop.parts.run(move);

        releases.start(AFTER);
        shop.awaitHandled(1, 2);
        shop.publish(PLACED, 3);
        shop.awaitHandled(1, 2, 3);
        shop.parts.run("subscriptions forget mail --pattern sales.*");
        shop.publish(PAID, 4);
        shop.awaitHandled(1, 2, 3, 4);
        releases.assertClean();
    }

    /** The two subscriptions become two services, and the wildcard moves before the old one has declared what it keeps. */
    @Test
    @Tag("long")
    void aNameThatWentAlongWithAWildcardWaitsForItsEvents() throws Exception {
        releases.start("billing sales.*");
        shop.publish(PLACED, 1);
        shop.awaitHandled(1);
        releases.stopAll();
        shop.publish(PLACED, 2);
        shop.parts.run("subscriptions rename billing mail --pattern sales.*");

        releases.start("billing " + PLACED);
        String back = releases.awaitAdvice("subscriptions rename mail billing --pattern 'sales.*'");
        releases.stopAll();
        shop.parts.run(back);
        releases.start("billing " + PLACED);
        shop.publish(PLACED, 3);
        shop.awaitHandled(1, 2, 3);
    }

    /** Only the event says which version an inbox row has. */
    @Test
    @Tag("long")
    void oneVersionMovesAlone() throws Exception {
        releases.start("billing " + PAID + ".v1", "billing " + PAID + ".v2");
        shop.parts.run("subscriptions pause billing");
        await().atMost(TIMEOUT).until(() -> shop.app.queryLong("SELECT count(*) FROM tailrace.pause") == 1);
        releases.stopAll();
        releases.start("billing " + PAID + ".v1", "billing " + PAID + ".v2");
        shop.stack.execute("""
                INSERT INTO tailrace.outbox (event_name, event_version, payload, tenant_id)
                VALUES ('sales.paid', 1, '{"n": 1}', 't'), ('sales.paid', 2, '{"n": 2}', 't')""");
        await().atMost(TIMEOUT).until(() -> shop.app.queryLong("SELECT count(*) FROM tailrace.delivery") == 2);
        releases.stopAll();

        shop.parts.run(MOVE + ".v2");
        releases.start("billing " + PAID + ".v1", "mail " + PAID + ".v2");
        await().atMost(TIMEOUT).until(() -> !shop.app.effects().isEmpty());
        assertThat(shop.app.effects()).map(TestApplication.Effect::n).containsExactly(2);
        shop.parts.run("subscriptions resume billing");
        releases.assertClean();
        assertThat(shop.app.effects()).map(TestApplication.Effect::n).containsExactly(2, 1);
    }

    /** The database goes back to before the move, and Kafka does not. */
    @Test
    @Tag("long")
    void aRestoredDatabaseRevivesNoMovedPattern() throws Exception {
        releases.start(BEFORE);
        shop.publish(PAID, 1);
        shop.awaitHandled(1);
        releases.stopAll();
        shop.parts.run(MOVE);
        shop.stack.execute(
                "DELETE FROM tailrace.subscription_pattern WHERE change IN ('MOVED', 'RECEIVED')",
                "DELETE FROM tailrace.delivery WHERE subscription = 'mail'");

        releases.start(BEFORE);
        shop.publish(PAID, 2);
        releases.awaitAdvice(MOVE);
        releases.stopAll();
        shop.awaitHandled(1);
        shop.parts.run(MOVE);
        releases.start(AFTER);
        shop.awaitHandled(1, 2);
        assertThat(shop.parts.run("reconcile --subscription mail --since 1h")).isNotEmpty();
        shop.publish(PAID, 3);
        shop.awaitHandled(1, 2, 3);
    }

    @Test
    @Tag("long")
    void statusNamesASecondServiceThatWaitsWithTheLineThatEndsItsWait() throws Exception {
        releases.start("billing " + PAID);
        shop.publish(PAID, 1);
        shop.awaitHandled(1);
        CommandExecutor second = releases.start("mail " + PAID);

        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(shop.parts.run("status"))
                        .contains("Subscription mail", "subscriptions.mail.from: earliest"));

        second.close();
        releases.start(settings -> settings.with("subscriptions.mail.from", "earliest"), "mail " + PAID);
        await().atMost(TIMEOUT).until(() -> shop.app.effects().size() == 2 * KEYS);
        assertThat(shop.parts.run("status")).doesNotContain("subscriptions.mail.from");
    }
}
