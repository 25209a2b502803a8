package io.tailrace.system.guarantees;

import static io.tailrace.system.guarantees.SubscribedShop.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.SQLException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Takes both ways out for the unread events of a pattern whose handler a deployment has removed. */
@RealParts
@Tag("long")
class EndedPatternTest {

    private static final int KEYS = 5;
    private static final String KEPT = "sales.placed";
    private static final String REMOVED = "sales.shipped";
    private static final String END = "subscriptions forget billing --pattern " + REMOVED;

    private SubscribedShop shop;

    /** In each key, a removed event waits first, and another one waits behind an event that has a handler. */
    @BeforeEach
    void removeTheHandler(Stack stack) throws SQLException {
        shop = new SubscribedShop(stack, KEYS, settings -> settings);
        shop.deploy(KEPT, REMOVED).close();
        shop.publish(REMOVED, 1);
        shop.publish(KEPT, 2);
        shop.publish(REMOVED, 3);
        shop.publish(KEPT, 4);
        shop.deploy(KEPT);
        shop.awaitWaiting(4);
    }

    @AfterEach
    void stop() {
        shop.close();
    }

    @Test
    void oneCallGivesThemUp() throws Exception {
        assertThat(shop.parts.run("status -o json")).contains("has no handler");
        assertThat(shop.parts.run(END + " --dry-run -o json")).containsPattern("\"deliveries\" ?: ?" + 2 * KEYS);
        shop.parts.stop(PipelineStage.ENGINE);
        shop.publish(REMOVED, 5);

        shop.parts.run(END);
        shop.parts.start(PipelineStage.ENGINE);
        shop.publish(REMOVED, 6);
        shop.publish(KEPT, 7);

        shop.awaitHandled(2, 4, 7);
        shop.awaitWaiting(0);
        assertThat(shop.parts.run("status -o json")).doesNotContain("has no handler");
        assertThat(shop.parts.run("verify --since 1h")).contains("Clean");
        assertThat(shop.app.queryLong("SELECT count(*) FROM tailrace.delivery WHERE status = 'CANCELLED'"))
                .as("each event of the pattern's time is accounted for")
                .isEqualTo(3L * KEYS);
    }

    @Test
    void cancellingThemLeavesThePatternOpen() throws Exception {
        String cancel = "commands cancel --channel billing --name " + REMOVED;
        assertThat(shop.parts.run("commands cancel --name " + REMOVED, 2)).contains("together with --channel");
        assertThat(shop.parts.run(cancel + " --dry-run").lines().filter(line -> line.contains("would-be-ok")))
                .hasSize(2 * KEYS);

        shop.parts.run(cancel);

        shop.awaitHandled(2, 4);
        shop.awaitWaiting(0);
        assertThat(shop.parts.run(cancel)).contains("no pending row has that name");
        assertThat(shop.parts.run("status -o json")).doesNotContain("has no handler");
        assertThat(shop.parts.run("verify --since 1h")).contains("Clean");
        // The alert follows the pause, which is deleted once it is a minute old and has no rows.
        shop.stack.execute("UPDATE tailrace.pause SET since = since - interval '1 minute'");
        await().atMost(TIMEOUT).until(() -> shop.app.queryLong("SELECT count(*) FROM tailrace.pause") == 0);
        shop.publish(REMOVED, 5);
        shop.awaitWaiting(1);
    }

    @Test
    void theyRunInOrderOnceTheHandlerIsBack() throws Exception {
        shop.deploy(KEPT, REMOVED);

        shop.awaitHandled(1, 2, 3, 4);
    }
}
