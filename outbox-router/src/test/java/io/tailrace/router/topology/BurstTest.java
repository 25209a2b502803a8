package io.tailrace.router.topology;

import static io.tailrace.contract.config.RoutesConfig.Default.CONTEXT;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Mark;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.router.routing.DestinationStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Counts the due rows that leave before other rows. Each test has its own thread, because a thread keeps its pacer. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class BurstTest {

    private static final String COMMANDS = "shop.commands";
    private static final String REDELIVERY = "shop.commands.redelivery";
    private static final String SALES = "shop.events.sales";

    private static final int ROWS_PER_TICK = 1_024;
    private static final int BURST = 2 * ROWS_PER_TICK + 100;
    private static final Duration UNTIL_BURST = Duration.ofMinutes(1);
    private static final Instant BURST_TIME = RouterTestDriver.START.plus(UNTIL_BURST);
    private static final Duration TICK = Duration.ofMillis(1);

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void eventsRepliesAndCommandsWithoutAKeyWaitForNoCommandOfABurst(boolean hasKeys) {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            scheduleBurst(driver, hasKeys);
            driver.clock.advance(UNTIL_BURST);

            assertInputPasses(driver);
        }
    }

    @Test
    void eventsRepliesAndCommandsWithoutAKeyWaitForNoRetryAfterAnOutage() {
        PreloadedStores stores;
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            failMany(driver, 200);
            stores = driver.copyStores();
        }
        try (RouterTestDriver driver = restart(stores)) {
            driver.clock.advance(UNTIL_BURST);

            assertInputPasses(driver);

            driver.advance(TICK);
            assertThat(driver.readIds(REDELIVERY)).hasSize(200).doesNotHaveDuplicates();
        }
    }

    @Test
    void commandOfAnotherKeyPassesTheBurstAlthoughItsKeyHasOneForNextMonth() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            scheduleBurst(driver, true);
            driver.sendCommand("later", "ship-order", "other", BURST_TIME.plus(Duration.ofDays(30)));
            driver.advance(TICK);
            driver.clock.advance(UNTIL_BURST);

            driver.sendCommand("passes", "ship-order", "other", driver.clock.instant());
            driver.sendCommand("follows", "ship-order", "k", driver.clock.instant());

            assertThat(driver.readIds(COMMANDS)).containsExactly("burst 0", "burst 1", "passes", "burst 2", "burst 3");
        }
    }

    @Test
    void commandsQueueAfterARestartOnlyUntilTheFirstTickHasReadTheKeys() {
        PreloadedStores stores;
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            scheduleBurst(driver, true);
            stores = driver.copyStores();
        }
        try (RouterTestDriver driver = restart(stores)) {
            driver.clock.advance(UNTIL_BURST.plusSeconds(1));

            driver.sendCommand("in doubt", "ship-order", "one", driver.clock.instant());
            driver.advance(TICK);
            driver.sendCommand("passes", "ship-order", "other", driver.clock.instant());

            assertThat(driver.readIds(COMMANDS)).endsWith("passes").doesNotContain("in doubt");
        }
    }

    private static void assertInputPasses(RouterTestDriver driver) {
        driver.sendEvent("event", "sales.order-placed", "k");
        driver.sendCommand("no key", "ship-order", null, driver.clock.instant());
        driver.reply(RecordKind.FAILED, "failed", "other", 1, "1:9", Map.of(HeaderName.WAIT, "0"));

        assertThat(driver.readIds(SALES)).containsExactly("event");
        assertThat(driver.readIds(COMMANDS)).containsExactly("no key");
        assertThat(driver.readIds(REDELIVERY)).containsExactly("failed");
    }

    @Test
    void taskThatIsBehindTicksOnceBetweenTwoPolls() {
        CommitPacer pacer = new CommitPacer(Optional.empty(), 1_000, () -> 0);
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            scheduleBurst(driver, false);
            driver.clock.advance(UNTIL_BURST);
            for (int poll = 0; poll < 2; poll++) {
                pacer.poll(TICK, _ -> ConsumerRecords.empty());
                // Kafka Streams fires the timers after each record.
                for (int n = 0; n < 10; n++) {
                    driver.sendEvent("event", "sales.order-placed", "k");
                    driver.advance(TICK);
                }
                assertThat(driver.readIds(COMMANDS)).hasSize(ROWS_PER_TICK);
            }
        }
    }

    /** The first event for a destination waits on a timer, until the router has checked the topic. */
    @Test
    void timersDoNotWaitForABurst() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            scheduleBurst(driver, false);
            driver.clock.advance(UNTIL_BURST);
            driver.destinations.put(SALES, DestinationStatus.down(DestinationStatus.State.UNKNOWN, "not checked"));
            driver.sendEvent("first", "sales.order-placed", "k");
            driver.reply(RecordKind.FAILED, "retry", "other", 1, "1:9", Map.of(HeaderName.WAIT, "500"));
            driver.destinations.remove(SALES);
            assertThat(driver.readIds(SALES)).isEmpty();

            driver.advance(Duration.ofSeconds(5));

            assertThat(driver.readIds(SALES)).containsExactly("first");
            assertThat(driver.readIds(REDELIVERY)).containsExactly("retry");
            assertThat(driver.readIds(COMMANDS)).hasSizeLessThan(ROWS_PER_TICK);
        }
    }

    @Test
    void scheduledCommandsTakeTurnsWithOverdueRetries() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            failMany(driver, ROWS_PER_TICK + 100);
            driver.sendCommand("scheduled", "ship-order", null, BURST_TIME);

            driver.advance(UNTIL_BURST);
            driver.advance(TICK);

            assertThat(driver.readIds(COMMANDS)).containsExactly("scheduled");
            assertThat(driver.readIds(REDELIVERY)).hasSizeLessThan(ROWS_PER_TICK);
        }
    }

    @Test
    void newEventTakesTwoRowsFromItsLaneAfterAnOutageOfItsDestination() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            driver.destinations.put(SALES, DestinationStatus.down(DestinationStatus.State.MISSING, "deleted"));
            ids("event", 0, 10).forEach(id -> driver.sendEvent(id, "sales.order-placed", "k"));
            driver.destinations.remove(SALES);
            driver.clock.advance(Duration.ofHours(1));

            driver.sendEvent("event 10", "sales.order-placed", "k");
            assertThat(driver.readIds(SALES)).isEqualTo(ids("event", 0, 2));

            driver.advance(TICK);
            assertThat(driver.readIds(SALES)).isEqualTo(ids("event", 2, 11));
        }
    }

    @Test
    void queueShrinksAlthoughCommandsWithAKeyKeepArriving() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            ids("burst", 0, 20).forEach(id -> driver.sendCommand(id, "ship-order", "k", BURST_TIME));
            driver.clock.advance(UNTIL_BURST);
            for (String id : ids("new", 0, 20)) {
                driver.clock.advance(TICK);
                driver.sendCommand(id, "ship-order", "k", driver.clock.instant());
            }

            assertThat(driver.readIds(COMMANDS)).isEqualTo(join(ids("burst", 0, 20), ids("new", 0, 20)));
        }
    }

    @Test
    void commandsWithAKeyFollowTheBurstOnceAndInOrderThroughARestart() {
        List<String> dispatched = new ArrayList<>();
        PreloadedStores stores;
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            scheduleBurst(driver, true);
            driver.clock.advance(UNTIL_BURST);
            driver.pipe(driver.topics.rawCommands(), Mark.headers("shop/shop", 1, BURST_TIME.toString()), "k", null);
            driver.sendCommand("new 0", "ship-order", "k", driver.clock.instant());
            driver.advance(TICK);
            driver.sendCommand("new 1", "ship-order", "k", driver.clock.instant());
            dispatched.addAll(driver.readIds(COMMANDS));
            assertThat(dispatched).hasSize(3 * 2 + ROWS_PER_TICK);
            stores = driver.copyStores();
        }
        try (RouterTestDriver driver = restart(stores)) {
            driver.clock.advance(UNTIL_BURST.plusSeconds(1));
            driver.sendCommand("new 2", "ship-order", "k", driver.clock.instant());
            driver.advance(TICK);
            driver.advance(TICK);
            dispatched.addAll(driver.readIds(COMMANDS));
        }

        assertThat(dispatched).isEqualTo(join(ids("burst", 0, BURST), ids("new", 0, 3)));
    }

    private static void scheduleBurst(RouterTestDriver driver, boolean hasKeys) {
        ids("burst", 0, BURST).forEach(id -> driver.sendCommand(id, "ship-order", hasKeys ? "k" : null, BURST_TIME));
    }

    /** Each row has its own key, and its retry is due before the burst's time. */
    private static void failMany(RouterTestDriver driver, int rows) {
        for (int n = 0; n < rows; n++) {
            driver.reply(RecordKind.FAILED, "retry " + n, "key " + n, 1, "1:" + n, Map.of(HeaderName.WAIT, "30000"));
        }
    }

    private static RouterTestDriver restart(PreloadedStores stores) {
        return new RouterTestDriver(
                stores, new RouterTestDriver.InstanceSettings(List.of(), RouterTestDriver.MAX_BYTES));
    }

    private static List<String> ids(String prefix, int from, int to) {
        return IntStream.range(from, to).mapToObj(n -> prefix + " " + n).toList();
    }

    private static List<String> join(List<String> first, List<String> second) {
        List<String> all = new ArrayList<>(first);
        all.addAll(second);
        return all;
    }
}
