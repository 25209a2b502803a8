package io.tailrace.router.topology;

import static io.tailrace.contract.config.RoutesConfig.Default.CONTEXT;
import static io.tailrace.contract.header.HeaderName.ATTEMPT;
import static io.tailrace.contract.header.HeaderName.BEHIND;
import static io.tailrace.contract.header.HeaderName.CE_PARTITIONKEY;
import static io.tailrace.contract.header.HeaderName.CONTROL;
import static io.tailrace.contract.header.HeaderName.FORWARDED_BY;
import static io.tailrace.contract.header.HeaderName.HALTS;
import static io.tailrace.contract.header.HeaderName.KIND;
import static io.tailrace.contract.header.HeaderName.NOT_BEFORE;
import static io.tailrace.contract.header.HeaderName.PAYLOAD;
import static io.tailrace.contract.header.HeaderName.PLACE;
import static io.tailrace.contract.header.HeaderName.REASON;
import static io.tailrace.contract.header.HeaderName.SEQ;
import static io.tailrace.contract.header.HeaderName.TURN;
import static io.tailrace.contract.header.HeaderName.WAIT;
import static io.tailrace.router.topology.RouterTestDriver.START;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.router.routing.DestinationStatus;
import io.tailrace.router.topology.RouterTestDriver.InstanceSettings;
import io.tailrace.router.topology.RouterTestDriver.OutputRecord;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests that every waiting row is eventually dispatched or removed, and leaves no entries in the state stores. */
class WaitingRowLifecycleTest {

    private static final Instant NEVER = Instant.ofEpochMilli(Long.MAX_VALUE);
    /** The delay in milliseconds that an executor reports for a paused row. */
    private static final String PAUSED_WAIT = "3155760000000";

    private static final String COMMANDS = "shop.commands";
    private static final String REDELIVERY = "shop.commands.redelivery";
    private static final String SALES = "shop.events.sales";

    @Test
    void changingScheduledCommandLeavesNoStaleEntries() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            for (Instant runAt : List.of(NEVER, START.plus(Duration.ofDays(30)))) {
                driver.sendCommand("now", "ship-order", "k", runAt);
                driver.sendControl("run-now", "now", "k", 0, null, START);
                driver.sendCommand("cancelled", "ship-order", "k", runAt);
                driver.sendControl("cancel", "cancelled", "k", 0, null, runAt);
                assertThat(driver.readIds(COMMANDS)).containsExactly("now");
                assertThat(driver.storeSize("due")).as("%s", runAt).isZero();
            }
            driver.sendCommand("moved", "ship-order", "k", START.plus(Duration.ofDays(30)));
            driver.sendControl("reschedule", "moved", "k", 0, null, NEVER);
            assertThat(driver.storeSize("due")).as("postponed indefinitely").isZero();
            driver.sendControl("reschedule", "moved", "k", 0, null, START.plusSeconds(60));
            driver.sendControl("reschedule", "moved", "k", 0, null, START.plusSeconds(90));
            assertThat(driver.storeSize("due")).isEqualTo(1);
            driver.advanceAndMark(Duration.ofSeconds(89));
            assertThat(driver.readIds(COMMANDS)).isEmpty();
            driver.advanceAndMark(Duration.ofSeconds(1));
            assertThat(driver.readIds(COMMANDS)).containsExactly("moved");
            assertStoresEmpty(driver);
        }
    }

    /**
     * The executor may have read the row before its last change, or after a change that the router has not received
     * yet.
     */
    @Test
    void earlyReplyNeverDelaysScheduledCommand() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            driver.sendControl("reschedule", "a", "k", 0, null, START.plusSeconds(60));
            replyEarly(driver, "a", Duration.ofDays(30));
            driver.advanceAndMark(Duration.ofSeconds(60));
            assertThat(driver.readIds(COMMANDS)).containsExactly("a");
            replyEarly(driver, "a", Duration.ofSeconds(60));
            driver.advance(Duration.ofSeconds(60));
            assertThat(driver.readIds(COMMANDS)).containsExactly("a");
            assertStoresEmpty(driver);
        }
    }

    @Test
    void earlyReplyReschedulesCommandWithTheIdOfADeletedOne() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            driver.sendControl("cancel", "a", "k", 0, null, START);
            driver.sendCommand("a", "ship-order", "k", START);
            assertThat(driver.readIds(COMMANDS)).containsExactly("a");
            replyEarly(driver, "a", Duration.ofSeconds(60));
            driver.advance(Duration.ofSeconds(60));
            assertThat(driver.readIds(COMMANDS)).containsExactly("a");
        }
    }

    /** The dead letter is already removed, and the executor can read the payload from the raw topic. */
    @Test
    void oversizedReplayIsDispatchedWithoutPayload() {
        try (RouterTestDriver driver = new RouterTestDriver(
                new PreloadedStores(), new InstanceSettings(List.of(RouterTestDriver.SUBSCRIPTION), 2_000))) {
            Headers replay = RouterTestDriver.rawHeaders("a", "sales.subscribed", "k", RecordKind.REPLAY)
                    .with(SEQ, "1:1")
                    .with(TURN, "1");
            driver.pipe(driver.topics.retry(RouterTestDriver.SUBSCRIPTION), replay, "k", "x".repeat(3_000));
            assertThat(driver.read("shop.billing.redelivery"))
                    .extracting(each -> each.text(PAYLOAD))
                    .containsExactly("omitted");
        }
    }

    /** An executor forwards only the first command of a key, and would send all others back. */
    @Test
    void forwardedCommandsAreDispatchedOneAtATime() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            driver.reply(RecordKind.FAILED, "row1", "k", 1, "1:1", Map.of(WAIT, "0", ATTEMPT, "0"));
            for (int row = 2; row <= 4; row++) {
                driver.reply(RecordKind.BEHIND, "row" + row, "k", 1, "1:" + row, Map.of(BEHIND, "row1"));
            }
            for (int row = 1; row <= 4; row++) {
                assertThat(driver.readIds(REDELIVERY)).containsExactly("row" + row);
                driver.reply(RecordKind.DONE, "row" + row, "k", 1, "1:" + row, Map.of(FORWARDED_BY, "other"));
            }
            assertStoresEmpty(driver);
        }
    }

    @Test
    void settingClockBackDoesNotExtendWaits() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            driver.destinations.put(SALES, DestinationStatus.down(DestinationStatus.State.MISSING, "deleted"));
            driver.sendEvent("a", "sales.order", "k");
            driver.reply(RecordKind.FAILED, "b", "k", 1, "1:1", Map.of(WAIT, "10000", ATTEMPT, "1"));
            replyEarly(driver, "c", Duration.ofSeconds(20));
            driver.destinations.clear();
            driver.clock.advance(Duration.ofHours(-2));
            driver.advance(Duration.ofMinutes(1));
            assertThat(driver.readIds(SALES)).containsExactly("a");
            assertThat(driver.readIds(REDELIVERY)).containsExactly("b");
            assertThat(driver.readIds(COMMANDS)).containsExactly("c");
            driver.reply(RecordKind.DONE, "b", "k", 1, "1:1", Map.of());
            assertStoresEmpty(driver);
        }
    }

    @Test
    void movingToInstanceWithEarlierClockDoesNotExtendWaits() {
        PreloadedStores stores;
        try (RouterTestDriver ahead = new RouterTestDriver(CONTEXT)) {
            ahead.advance(Duration.ofHours(2));
            ahead.reply(RecordKind.FAILED, "b", "k", 1, "1:1", Map.of(WAIT, "10000", ATTEMPT, "1"));
            stores = ahead.copyStores();
        }
        try (RouterTestDriver driver = restart(stores)) {
            driver.advance(Duration.ofSeconds(10));
            assertThat(driver.readIds(REDELIVERY)).containsExactly("b");
        }
    }

    /** The first control message dispatches the row at its old place. The executor's reply then unblocks the lane. */
    @Test
    void postponedCommandUnblocksKeyAndRunsLater() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            driver.reply(RecordKind.FAILED, "reminder", "k", 1, "1:1", Map.of(WAIT, "10000", ATTEMPT, "1"));
            driver.reply(RecordKind.BEHIND, "payment", "k", 1, "1:2", Map.of(BEHIND, "reminder"));
            driver.sendControl("reschedule", "reminder", "k", 2, "1:1", START);
            driver.sendControl("reschedule", "reminder", "k", 3, null, START.plus(Duration.ofDays(30)));
            assertThat(driver.readIds(REDELIVERY)).containsExactly("reminder");
            driver.reply(RecordKind.DONE, "reminder", "k", 2, "1:1", Map.of());
            assertThat(driver.readIds(REDELIVERY)).containsExactly("payment");
            driver.reply(RecordKind.DONE, "payment", "k", 1, "1:2", Map.of());
            driver.advanceAndMark(Duration.ofDays(30));
            List<OutputRecord> due = driver.read(COMMANDS);
            assertThat(due).extracting(OutputRecord::id).containsExactly("reminder");
            assertThat(due.get(0).text(TURN)).isEqualTo("3");
            assertStoresEmpty(driver);
        }
    }

    /** A stalled broker may append a timed-out reply after the replies of the next partition owner. */
    @Test
    void lateReplyForDeadRowDoesNotBlockKey() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            driver.reply(RecordKind.DEAD, "a", "k", 5, "1:1", Map.of(REASON, "retries-exhausted", ATTEMPT, "5"));
            driver.reply(RecordKind.FAILED, "a", "k", 4, "1:1", Map.of(WAIT, "3600000", ATTEMPT, "4"));
            driver.reply(RecordKind.BEHIND, "b", "k", 1, "1:2", Map.of(BEHIND, "gone"));
            assertThat(driver.readIds(REDELIVERY)).containsExactly("b");
        }
    }

    /** Oversized commands are dispatched without payload, and oversized events become dead letters. */
    @Test
    void handlesStoredRowsAfterSizeLimitIsLowered() {
        String large = "x".repeat(700_000);
        PreloadedStores stores;
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            Headers command = RouterTestDriver.rawHeaders("due", "ship-order", "k", RecordKind.COMMAND)
                    .with(NOT_BEFORE, Long.toString(START.plusSeconds(10).toEpochMilli()));
            driver.pipe(driver.topics.rawCommands(), command, "k", large);
            Headers failed = RouterTestDriver.rawHeaders("failed", "ship-order", "k", RecordKind.FAILED)
                    .with(SEQ, "1:0")
                    .with(TURN, "1")
                    .with(PLACE, "1:1")
                    .with(REASON, "rejected")
                    .with(WAIT, "10000");
            driver.pipe(driver.topics.retry("commands"), failed, "k", large);
            driver.destinations.put(SALES, DestinationStatus.down(DestinationStatus.State.MISSING, "deleted"));
            driver.pipe(
                    driver.topics.rawEvents(),
                    RouterTestDriver.rawHeaders("event", "sales.order", "k", RecordKind.EVENT),
                    "k",
                    large);
            driver.pipe(
                    driver.topics.rawEvents(),
                    RouterTestDriver.rawHeaders("alone", "sales.order", null, RecordKind.EVENT)
                            .without(CE_PARTITIONKEY),
                    "alone",
                    "small");
            stores = driver.copyStores();
        }
        try (RouterTestDriver driver = new RouterTestDriver(stores, new InstanceSettings(List.of(), 300_000))) {
            driver.advanceAndMark(Duration.ofMinutes(1));
            // An overdue command first waits for a backlog.
            driver.advanceAndMark(Duration.ofSeconds(2));
            OutputRecord due = driver.read(COMMANDS).get(0);
            assertThat(due.value()).isNull();
            assertThat(due.text(PAYLOAD)).isEqualTo("omitted");
            OutputRecord failed = driver.read(REDELIVERY).get(0);
            assertThat(failed.value()).isNull();
            assertThat(failed.text(REASON)).as("the original failure reason").isEqualTo("rejected");
            assertThat(driver.readIds(SALES)).containsExactly("alone");
            List<OutputRecord> deadLetters = driver.read("shop.events.dlq");
            assertThat(deadLetters).extracting(OutputRecord::id).containsExactly("event");
            assertThat(deadLetters.get(0).text(REASON)).isEqualTo("too-large");
        }
    }

    @Test
    void rowsOfRemovedSubscriptionBackOffAndResumeWhenItReturns() {
        PreloadedStores stores;
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            replyForSubscription(driver, RecordKind.FAILED, "k", 1);
            stores = driver.copyStores();
        }
        try (RouterTestDriver without = restart(stores)) {
            int writes = 0;
            byte[] before = new byte[0];
            for (int minute = 0; minute < 24 * 60; minute++) {
                without.advance(Duration.ofMinutes(1));
                var lanes = without.copyStores().entriesOf("lane");
                byte[] lane = lanes.values().iterator().next();
                writes += Arrays.equals(lane, before) ? 0 : 1;
                before = lane;
            }
            assertThat(writes).as("writes in a day").isLessThan(20);
            stores = without.copyStores();
        }
        try (RouterTestDriver back = restart(stores, RouterTestDriver.SUBSCRIPTION)) {
            back.clock.set(START.plus(Duration.ofDays(1)));
            back.advance(Duration.ofSeconds(1));
            assertThat(back.readIds("shop.billing.redelivery")).containsExactly("row1");
        }
    }

    @Test
    void forgettingSubscriptionRemovesItsStoreEntries() {
        Headers forget = Headers.empty()
                .with(KIND, "control")
                .with(CONTROL, "forget")
                .with(HeaderName.SUBSCRIPTION, RouterTestDriver.SUBSCRIPTION);
        PreloadedStores stores;
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            replyForSubscription(driver, RecordKind.DEAD, "stopped", 1);
            replyForSubscription(driver, RecordKind.DONE, "done", 2);
            for (int row = 3; row < 510; row++) {
                replyForSubscription(driver, RecordKind.FAILED, "k", row);
            }
            driver.reply(RecordKind.FAILED, "command", "k", 1, "1:1", Map.of(WAIT, PAUSED_WAIT));
            driver.pipe(driver.topics.retry("events"), forget, "forget-0", null);
            assertThat(driver.storeSize("parked")).as("still configured").isEqualTo(509);
            stores = driver.copyStores();
        }
        try (RouterTestDriver driver = restart(stores)) {
            driver.advance(Duration.ofMinutes(1));
            driver.pipe(driver.topics.retry("events"), forget, "forget-0", null);
            assertThat(driver.storeSize("parked")).as("the command").isEqualTo(1);
            assertThat(driver.storeSize("past")).as("the task's clock").isEqualTo(1);
            driver.reply(RecordKind.DONE, "command", "k", 1, "1:1", Map.of());
            assertStoresEmpty(driver);
        }
    }

    static void replyForSubscription(RouterTestDriver driver, RecordKind kind, String key, int row) {
        Headers reply = RouterTestDriver.rawHeaders("row" + row, "sales.subscribed", key, kind)
                .with(SEQ, "1:" + row)
                .with(PLACE, "1:" + row)
                .with(TURN, "1")
                .with(WAIT, "10000")
                .with(HALTS, "true");
        driver.pipe(driver.topics.retry(RouterTestDriver.SUBSCRIPTION), reply, key, "payload");
    }

    /** Applies whether the dead letter is replayed, discarded or expired. */
    @Test
    void keyHistoryIsRemovedWithLastDeadLetter() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT)) {
            for (int n = 0; n < 2; n++) {
                driver.sendEvent("e" + n, "sales", "k");
            }
            assertThat(keyHistoryCount(driver)).isEqualTo(1);
            for (int n = 0; n < 2; n++) {
                Headers discard = RouterTestDriver.rawHeaders("e" + n, "sales", "k", RecordKind.CONTROL)
                        .with(SEQ, "1:" + n)
                        .with(CONTROL, "discard")
                        .with(TURN, "0");
                driver.pipe(driver.topics.retry("events"), discard, "k", null);
            }
            assertThat(keyHistoryCount(driver)).isZero();
        }
    }

    static RouterTestDriver restart(PreloadedStores stores, String... subscriptions) {
        return new RouterTestDriver(stores, new InstanceSettings(List.of(subscriptions), RouterTestDriver.MAX_BYTES));
    }

    private static long keyHistoryCount(RouterTestDriver driver) {
        return driver.copyStores().contents.getOrDefault("past", Map.of()).keySet().stream()
                .filter(key -> key.get()[0] == 2)
                .count();
    }

    private static void replyEarly(RouterTestDriver driver, String id, Duration wait) {
        Headers early = RouterTestDriver.rawHeaders(id, "ship-order", "k", RecordKind.EARLY)
                .with(SEQ, "1:0")
                .with(WAIT, Long.toString(wait.toMillis()));
        driver.pipe(driver.topics.retry("commands"), early, "k", null);
    }

    private static void assertStoresEmpty(RouterTestDriver driver) {
        assertThat(List.of(driver.storeSize("lane"), driver.storeSize("parked"), driver.storeSize("due")))
                .as("sizes of the lane, waiting and due stores")
                .containsOnly(0);
    }
}
