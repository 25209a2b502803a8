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
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Kind;
import io.tailrace.router.decide.Destination;
import io.tailrace.router.lane.LaneLimits;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests that every waiting row is eventually dispatched or removed, and leaves no entries in the state stores. */
class WaitsEndTest {

    private static final Instant NEVER = Instant.ofEpochMilli(Long.MAX_VALUE);
    /** The delay in milliseconds that an executor reports for a paused row. */
    private static final String FOR_EVER = "3155760000000";

    private static final String COMMANDS = "shop.commands";
    private static final String REDELIVERY = "shop.commands.redelivery";
    private static final String SALES = "shop.events.sales";

    @Test
    void changingScheduledCommandLeavesNoStaleEntries() {
        try (Rig rig = new Rig(CONTEXT)) {
            for (Instant runAt : List.of(NEVER, Rig.START.plus(Duration.ofDays(30)))) {
                rig.command("now", "ship-order", "k", runAt);
                rig.control("run-now", "now", "k", 0, null, Rig.START);
                rig.command("cancelled", "ship-order", "k", runAt);
                rig.control("cancel", "cancelled", "k", 0, null, runAt);
                assertThat(rig.ids(COMMANDS)).containsExactly("now");
                assertThat(rig.stored("due")).as("%s", runAt).isZero();
            }
            rig.command("moved", "ship-order", "k", Rig.START.plus(Duration.ofDays(30)));
            rig.control("reschedule", "moved", "k", 0, null, NEVER);
            assertThat(rig.stored("due")).as("postponed indefinitely").isZero();
            rig.control("reschedule", "moved", "k", 0, null, Rig.START.plusSeconds(60));
            rig.control("reschedule", "moved", "k", 0, null, Rig.START.plusSeconds(90));
            assertThat(rig.stored("due")).isEqualTo(1);
            rig.pass(Duration.ofSeconds(89));
            assertThat(rig.ids(COMMANDS)).isEmpty();
            rig.pass(Duration.ofSeconds(1));
            assertThat(rig.ids(COMMANDS)).containsExactly("moved");
            isEmpty(rig);
        }
    }

    /**
     * The executor may have read the row before its last change, or after a change that the router has not received
     * yet.
     */
    @Test
    void earlyReplyNeverDelaysScheduledCommand() {
        try (Rig rig = new Rig(CONTEXT)) {
            rig.control("reschedule", "a", "k", 0, null, Rig.START.plusSeconds(60));
            early(rig, "a", Duration.ofDays(30));
            rig.pass(Duration.ofSeconds(60));
            assertThat(rig.ids(COMMANDS)).containsExactly("a");
            early(rig, "a", Duration.ofSeconds(60));
            rig.pass(Duration.ofSeconds(60));
            assertThat(rig.ids(COMMANDS)).containsExactly("a");
            isEmpty(rig);
        }
    }

    /** The dead letter is already removed, and the executor can read the payload from the raw topic. */
    @Test
    void oversizedReplayIsDispatchedWithoutPayload() {
        try (Rig rig = new Rig(new CopiedStores(), new Rig.Instance(List.of(Rig.SUBSCRIPTION), 2_000, true))) {
            Headers replay = Rig.raw("a", "sales.subscribed", "k", Kind.REPLAY)
                    .with(SEQ, "1:1")
                    .with(TURN, "1");
            rig.pipe(rig.topics.retry(Rig.SUBSCRIPTION), replay, "k", "x".repeat(3_000));
            assertThat(rig.read("shop.billing.redelivery"))
                    .extracting(each -> each.text(PAYLOAD))
                    .containsExactly("omitted");
        }
    }

    /** A paused name, an unavailable dependency and a snooze are not failures. */
    @Test
    void laneDoesNotOverflowUntilHeadHasFailed() {
        for (String wait : List.of(FOR_EVER, "3600000")) {
            try (Rig rig = new Rig(new LaneLimits(3, 1 << 20, 10), CONTEXT)) {
                rig.answer(Kind.FAILED, "held", "k", 1, "1:1", Map.of(WAIT, wait, ATTEMPT, "0"));
                for (int row = 2; row <= 6; row++) {
                    rig.answer(Kind.BEHIND, "row" + row, "k", 1, "1:" + row, Map.of(BEHIND, "held", HALTS, "true"));
                }
                assertThat(rig.read(REDELIVERY)).isEmpty();

                rig.control("run-now", "held", "k", 2, "1:1", Rig.START);
                rig.answer(Kind.FAILED, "held", "k", 3, "1:1", Map.of(WAIT, "1000", ATTEMPT, "1"));
                List<Rig.Out> out = rig.read(REDELIVERY);
                assertThat(out).extracting(each -> each.text(KIND)).containsExactly("redelivery", "bury");
            }
        }
    }

    @Test
    void pausedHeadWithEarlierFailureDoesNotOverflowLane() {
        try (Rig rig = new Rig(new LaneLimits(3, 1 << 20, 10), CONTEXT)) {
            rig.answer(Kind.FAILED, "held", "k", 1, "1:1", Map.of(WAIT, FOR_EVER, ATTEMPT, "1"));
            for (int row = 2; row <= 6; row++) {
                rig.answer(Kind.BEHIND, "row" + row, "k", 1, "1:" + row, Map.of(BEHIND, "held"));
            }
            assertThat(rig.read(REDELIVERY)).isEmpty();
        }
    }

    /** An executor forwards only the first command of a key, and would send all others back. */
    @Test
    void forwardedCommandsAreDispatchedOneAtATime() {
        try (Rig rig = new Rig(CONTEXT)) {
            rig.answer(Kind.FAILED, "row1", "k", 1, "1:1", Map.of(WAIT, "0", ATTEMPT, "0"));
            for (int row = 2; row <= 4; row++) {
                rig.answer(Kind.BEHIND, "row" + row, "k", 1, "1:" + row, Map.of(BEHIND, "row1"));
            }
            for (int row = 1; row <= 4; row++) {
                assertThat(rig.ids(REDELIVERY)).containsExactly("row" + row);
                rig.answer(Kind.DONE, "row" + row, "k", 1, "1:" + row, Map.of(FORWARDED_BY, "other"));
            }
            isEmpty(rig);
        }
    }

    @Test
    void settingClockBackDoesNotExtendWaits() {
        try (Rig rig = new Rig(CONTEXT)) {
            rig.destinations.put(SALES, Destination.down(Destination.State.MISSING, "deleted"));
            rig.event("a", "sales.order", "k");
            rig.answer(Kind.FAILED, "b", "k", 1, "1:1", Map.of(WAIT, "10000", ATTEMPT, "1"));
            early(rig, "c", Duration.ofSeconds(20));
            rig.destinations.clear();
            rig.clock.advance(Duration.ofHours(-2));
            rig.pass(Duration.ofMinutes(1));
            assertThat(rig.ids(SALES)).containsExactly("a");
            assertThat(rig.ids(REDELIVERY)).containsExactly("b");
            assertThat(rig.ids(COMMANDS)).containsExactly("c");
            rig.answer(Kind.DONE, "b", "k", 1, "1:1", Map.of());
            isEmpty(rig);
        }
    }

    @Test
    void movingToInstanceWithEarlierClockDoesNotExtendWaits() {
        CopiedStores left;
        try (Rig ahead = new Rig(CONTEXT)) {
            ahead.pass(Duration.ofHours(2));
            ahead.answer(Kind.FAILED, "b", "k", 1, "1:1", Map.of(WAIT, "10000", ATTEMPT, "1"));
            left = ahead.copy();
        }
        try (Rig rig = new Rig(left, new Rig.Instance(List.of(), Rig.MAX_BYTES, true))) {
            rig.pass(Duration.ofSeconds(10));
            assertThat(rig.ids(REDELIVERY)).containsExactly("b");
        }
    }

    /** The first control message dispatches the row at its old place. The executor's reply then unblocks the lane. */
    @Test
    void postponedCommandUnblocksKeyAndRunsLater() {
        try (Rig rig = new Rig(CONTEXT)) {
            rig.answer(Kind.FAILED, "reminder", "k", 1, "1:1", Map.of(WAIT, "10000", ATTEMPT, "1"));
            rig.answer(Kind.BEHIND, "payment", "k", 1, "1:2", Map.of(BEHIND, "reminder"));
            rig.control("reschedule", "reminder", "k", 2, "1:1", Rig.START);
            rig.control("reschedule", "reminder", "k", 3, null, Rig.START.plus(Duration.ofDays(30)));
            assertThat(rig.ids(REDELIVERY)).containsExactly("reminder");
            rig.answer(Kind.DONE, "reminder", "k", 2, "1:1", Map.of());
            assertThat(rig.ids(REDELIVERY)).containsExactly("payment");
            rig.answer(Kind.DONE, "payment", "k", 1, "1:2", Map.of());
            rig.pass(Duration.ofDays(30));
            List<Rig.Out> due = rig.read(COMMANDS);
            assertThat(due).extracting(Rig.Out::id).containsExactly("reminder");
            assertThat(due.get(0).text(TURN)).isEqualTo("3");
            isEmpty(rig);
        }
    }

    /** A stalled broker may append a timed-out reply after the replies of the next partition owner. */
    @Test
    void lateReplyForDeadRowDoesNotBlockKey() {
        try (Rig rig = new Rig(CONTEXT)) {
            rig.answer(Kind.DEAD, "a", "k", 5, "1:1", Map.of(REASON, "retries-exhausted", ATTEMPT, "5"));
            rig.answer(Kind.FAILED, "a", "k", 4, "1:1", Map.of(WAIT, "3600000", ATTEMPT, "4"));
            rig.answer(Kind.BEHIND, "b", "k", 1, "1:2", Map.of(BEHIND, "gone"));
            assertThat(rig.ids(REDELIVERY)).containsExactly("b");
        }
    }

    /** Oversized commands are dispatched without payload, and oversized events become dead letters. */
    @Test
    void handlesStoredRowsAfterSizeLimitIsLowered() {
        String large = "x".repeat(700_000);
        CopiedStores left;
        try (Rig rig = new Rig(CONTEXT)) {
            Headers command = Rig.raw("due", "ship-order", "k", Kind.COMMAND)
                    .with(NOT_BEFORE, Long.toString(Rig.START.plusSeconds(10).toEpochMilli()));
            rig.pipe(rig.topics.rawCommands(), command, "k", large);
            Headers failed = Rig.raw("failed", "ship-order", "k", Kind.FAILED)
                    .with(SEQ, "1:0")
                    .with(TURN, "1")
                    .with(PLACE, "1:1")
                    .with(REASON, "rejected")
                    .with(WAIT, "10000");
            rig.pipe(rig.topics.retry("commands"), failed, "k", large);
            rig.destinations.put(SALES, Destination.down(Destination.State.MISSING, "deleted"));
            rig.pipe(rig.topics.rawEvents(), Rig.raw("event", "sales.order", "k", Kind.EVENT), "k", large);
            rig.pipe(
                    rig.topics.rawEvents(),
                    Rig.raw("alone", "sales.order", null, Kind.EVENT).without(CE_PARTITIONKEY),
                    "alone",
                    "small");
            left = rig.copy();
        }
        try (Rig rig = new Rig(left, new Rig.Instance(List.of(), 300_000, true))) {
            rig.pass(Duration.ofMinutes(1));
            // An overdue command first waits for a backlog.
            rig.pass(Duration.ofSeconds(2));
            Rig.Out due = rig.read(COMMANDS).get(0);
            assertThat(due.value()).isNull();
            assertThat(due.text(PAYLOAD)).isEqualTo("omitted");
            Rig.Out failed = rig.read(REDELIVERY).get(0);
            assertThat(failed.value()).isNull();
            assertThat(failed.text(REASON)).as("the original failure reason").isEqualTo("rejected");
            assertThat(rig.ids(SALES)).containsExactly("alone");
            List<Rig.Out> letters = rig.read("shop.events.dlq");
            assertThat(letters).extracting(Rig.Out::id).containsExactly("event");
            assertThat(letters.get(0).text(REASON)).isEqualTo("too-large");
        }
    }

    @Test
    void rowsOfRemovedSubscriptionBackOffAndResumeWhenItReturns() {
        CopiedStores left;
        try (Rig rig = new Rig(CONTEXT)) {
            Headers failed = Rig.raw("a", "sales.subscribed", "k", Kind.FAILED)
                    .with(SEQ, "1:1")
                    .with(TURN, "1")
                    .with(PLACE, "1:1")
                    .with(WAIT, "10000");
            rig.pipe(rig.topics.retry(Rig.SUBSCRIPTION), failed, "k", "payload");
            left = rig.copy();
        }
        try (Rig without = new Rig(left, new Rig.Instance(List.of(), Rig.MAX_BYTES, true))) {
            int writes = 0;
            byte[] before = new byte[0];
            for (int minute = 0; minute < 24 * 60; minute++) {
                without.pass(Duration.ofMinutes(1));
                var lanes = without.copy().of("lane");
                byte[] lane = lanes.values().iterator().next();
                writes += Arrays.equals(lane, before) ? 0 : 1;
                before = lane;
            }
            assertThat(writes).as("writes in a day").isLessThan(20);
            left = without.copy();
        }
        try (Rig back = new Rig(left, new Rig.Instance(List.of(Rig.SUBSCRIPTION), Rig.MAX_BYTES, true))) {
            back.clock.set(Rig.START.plus(Duration.ofDays(1)));
            back.pass(Duration.ofSeconds(1));
            assertThat(back.ids("shop.billing.redelivery")).containsExactly("a");
        }
    }

    @Test
    void forgettingSubscriptionRemovesItsStoreEntries() {
        Headers forget = Headers.empty()
                .with(KIND, "control")
                .with(CONTROL, "forget")
                .with(HeaderName.SUBSCRIPTION, Rig.SUBSCRIPTION);
        CopiedStores left;
        try (Rig rig = new Rig(CONTEXT)) {
            answerOfSubscription(rig, Kind.DEAD, "stopped", 1);
            answerOfSubscription(rig, Kind.DONE, "done", 2);
            for (int row = 3; row < 510; row++) {
                answerOfSubscription(rig, Kind.FAILED, "k", row);
            }
            rig.answer(Kind.FAILED, "command", "k", 1, "1:1", Map.of(WAIT, FOR_EVER));
            rig.pipe(rig.topics.retry("events"), forget, "forget-0", null);
            assertThat(rig.stored("parked")).as("still configured").isEqualTo(509);
            left = rig.copy();
        }
        try (Rig rig = new Rig(left, new Rig.Instance(List.of(), Rig.MAX_BYTES, true))) {
            rig.pass(Duration.ofMinutes(1));
            rig.pipe(rig.topics.retry("events"), forget, "forget-0", null);
            assertThat(rig.stored("parked")).as("the command").isEqualTo(1);
            assertThat(rig.stored("past")).as("the task's clock").isEqualTo(1);
            rig.answer(Kind.DONE, "command", "k", 1, "1:1", Map.of());
            isEmpty(rig);
        }
    }

    private static void answerOfSubscription(Rig rig, Kind kind, String key, int row) {
        Headers answer = Rig.raw("row" + row, "sales.subscribed", key, kind)
                .with(SEQ, "1:" + row)
                .with(PLACE, "1:" + row)
                .with(TURN, "1")
                .with(WAIT, "10000")
                .with(HALTS, "true");
        rig.pipe(rig.topics.retry(Rig.SUBSCRIPTION), answer, key, "payload");
    }

    /** Without transactions, a crash can lose any one of the writes of a change. */
    @Test
    void repairsPartlyWrittenStoresAfterCrash() {
        CopiedStores whole;
        try (Rig rig = new Rig(CONTEXT)) {
            rig.answer(Kind.FAILED, "a", "k", 1, "1:1", Map.of(WAIT, "10000", ATTEMPT, "1"));
            rig.answer(Kind.BEHIND, "b", "k", 1, "1:2", Map.of(BEHIND, "a"));
            whole = rig.copy();
        }
        for (String torn : List.of("lane", "parked", "due")) {
            CopiedStores left = new CopiedStores();
            whole.contents.forEach((store, values) -> values.forEach((key, value) -> left.put(store, key, value)));
            var values = left.of(torn);
            values.remove(values.keySet().iterator().next());
            try (Rig rig = new Rig(left, new Rig.Instance(List.of(), Rig.MAX_BYTES, false))) {
                rig.pass(Duration.ofSeconds(10));
                List<String> released = rig.ids(REDELIVERY);
                assertThat(released)
                        .as("first entry of store %s is lost", torn)
                        .containsExactly(torn.equals("parked") ? "b" : "a");
                rig.answer(Kind.DONE, "a", "k", 1, "1:1", Map.of());
                rig.answer(Kind.DONE, "b", "k", 1, "1:2", Map.of());
                isEmpty(rig);
            }
        }
    }

    /** Applies whether the dead letter is replayed, discarded or expired. */
    @Test
    void keyHistoryIsRemovedWithLastDeadLetter() {
        try (Rig rig = new Rig(CONTEXT)) {
            for (int letter = 0; letter < 2; letter++) {
                rig.event("e" + letter, "sales", "k");
            }
            assertThat(notes(rig)).isEqualTo(1);
            for (int letter = 0; letter < 2; letter++) {
                Headers discard = Rig.raw("e" + letter, "sales", "k", Kind.CONTROL)
                        .with(SEQ, "1:" + letter)
                        .with(CONTROL, "discard")
                        .with(TURN, "0");
                rig.pipe(rig.topics.retry("events"), discard, "k", null);
            }
            assertThat(notes(rig)).isZero();
        }
    }

    private static long notes(Rig rig) {
        return rig.copy().contents.getOrDefault("past", Map.of()).keySet().stream()
                .filter(key -> key.get()[0] == 2)
                .count();
    }

    private static void early(Rig rig, String id, Duration wait) {
        Headers early =
                Rig.raw(id, "ship-order", "k", Kind.EARLY).with(SEQ, "1:0").with(WAIT, Long.toString(wait.toMillis()));
        rig.pipe(rig.topics.retry("commands"), early, "k", null);
    }

    private static void isEmpty(Rig rig) {
        assertThat(List.of(rig.stored("lane"), rig.stored("parked"), rig.stored("due")))
                .as("sizes of the lane, waiting and due stores")
                .containsOnly(0);
    }
}
