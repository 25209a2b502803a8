package io.tailrace.proof.history;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.record.Place;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the exactly-once and key-order rules with dead letters and replays. */
class HistoryTest {

    private static final String TOPIC = "there";

    private final History history = new History("test");

    @BeforeEach
    void rowsOfTwoKeysAndOneWithoutAreCommitted() {
        for (int n = 1; n <= 4; n++) {
            history.committed(new Row("a" + n, "a", n, false));
            history.committed(new Row("b" + n, "b", n, false));
        }
        history.committed(new Row("alone", null, 9, false));
        history.committed(new Row("ahead", "c", 1, true));
    }

    @Test
    void completeOrderedDeliveryIsClean() {
        deliverAllBut();
        assertThat(history.findings()).isEqualTo(new Findings(10, 9, 0, 0, 0, 0, 0, List.of()));
    }

    @Test
    void undeliveredRowIsMissing() {
        deliverAllBut("a3");
        assertThat(history.findings().missing()).isEqualTo(1);
        assertThat(history.findings().examples()).singleElement().asString().contains("missing", "a3");
        assertThat(history.findings().duplicated()).isZero();
        assertThat(history.findings().orderViolations()).isZero();
    }

    @Test
    void deadLetterIsNotMissing() {
        deliverAllBut("a3");
        history.deadLettered("a3");
        assertThat(history.findings().isClean()).isTrue();
        assertThat(history.findings().deadLettered()).isEqualTo(1);
    }

    @Test
    void undeliveredReplayIsMissing() {
        deliverAllBut("a3");
        history.deadLettered("a3");
        history.replayed("a3");
        assertThat(history.findings().missing()).isEqualTo(1);
    }

    @Test
    void replayedRowMayBecomeDeadLetterAgain() {
        deliverAllBut("a3");
        history.deadLettered("a3");
        history.replayed("a3");
        history.deadLettered("a3");
        assertThat(history.findings().isClean()).isTrue();
        assertThat(history.findings().deadLettered()).isEqualTo(1);
        assertThat(history.findings().replayed()).isEqualTo(1);
    }

    @Test
    void repeatedRecordCountsOnlyAsDuplicate() {
        deliverAllBut();
        history.delivered(delivery("a2", 2));
        assertThat(history.findings().duplicated()).isEqualTo(1);
        assertThat(history.findings().orderViolations()).isZero();
        assertThat(history.findings().missing()).isZero();
    }

    @Test
    void deadLetterOfDeliveredRowIsDuplicate() {
        deliverAllBut();
        history.deadLettered("a2");
        assertThat(history.findings().duplicated()).isEqualTo(1);
    }

    @Test
    void secondDeadLetterIsDuplicate() {
        deliverAllBut("a2");
        history.deadLettered("a2");
        history.deadLettered("a2");
        assertThat(history.findings().duplicated()).isEqualTo(1);
    }

    @Test
    void deliveryByTwoReplaysIsDuplicate() {
        deliverAllBut("a2");
        history.deadLettered("a2");
        history.replayed("a2");
        history.delivered(late("a2", 2, "one"));
        history.delivered(late("a2", 2, "two"));
        assertThat(history.findings().duplicated()).isEqualTo(1);
    }

    @Test
    void rowAllowedToWaitMayBeDelivered() {
        deliverAllBut();
        history.delivered(delivery("ahead", 1));
        assertThat(history.findings().isClean()).isTrue();
    }

    @Test
    void uncommittedRecordIsDuplicate() {
        deliverAllBut();
        history.delivered(delivery("made up", 7));
        history.deadLettered("made up too");
        assertThat(history.findings().duplicated()).isEqualTo(2);
    }

    @Test
    void overtakenRowIsOutOfOrder() {
        deliverAllBut("a2", "a3");
        history.delivered(delivery("a3", 3));
        history.delivered(delivery("a2", 2));
        // Both rows were overtaken by a4.
        assertThat(history.findings().orderViolations()).isEqualTo(2);
        assertThat(history.findings().missing()).isZero();
        assertThat(history.findings().duplicated()).isZero();
    }

    @Test
    void checksOrderPerTopic() {
        deliverAllBut("a2");
        history.delivered(new Delivery("a2", "elsewhere", new Place(0, 2), null, false));
        assertThat(history.findings().isClean()).isTrue();
    }

    @Test
    void placesMustAscend() {
        deliverAllBut("a3", "a4");
        history.delivered(delivery("a3", 2));
        history.delivered(delivery("a4", 9));
        assertThat(history.findings().orderViolations()).isEqualTo(1);
    }

    @Test
    void commitNumbersMustAscend() {
        deliverAllBut("a3", "a4");
        history.delivered(delivery("a4", 3));
        history.delivered(delivery("a3", 4));
        assertThat(history.findings().orderViolations()).isEqualTo(1);
    }

    @Test
    void recordWithoutPlaceIsOutOfOrder() {
        deliverAllBut("a4");
        history.delivered(new Delivery("a4", TOPIC, null, null, false));
        assertThat(history.findings().orderViolations()).isEqualTo(1);
    }

    @Test
    void replayedRowMayBeLate() {
        deliverAllBut("a1", "a4");
        history.deadLettered("a1");
        history.replayed("a1");
        history.delivered(late("a1", 1, "replay"));
        history.delivered(delivery("a4", 4));
        assertThat(history.findings().isClean()).isTrue();
    }

    @Test
    void replayedRowWithoutLateMarkMustBeInOrder() {
        deliverAllBut("a1");
        history.deadLettered("a1");
        history.replayed("a1");
        history.delivered(new Delivery("a1", TOPIC, new Place(0, 1), "replay", false));
        assertThat(history.findings().orderViolations()).isEqualTo(1);
    }

    @Test
    void lateMarkWithoutReplayIsViolation() {
        deliverAllBut("a1");
        history.delivered(late("a1", 1, "replay"));
        assertThat(history.findings().orderViolations()).isEqualTo(1);
    }

    @Test
    void rowsOfOneReplayMustBeInOrder() {
        deliverAllBut("a1", "a2");
        for (String id : new String[] {"a1", "a2"}) {
            history.deadLettered(id);
            history.replayed(id);
        }
        history.delivered(late("a2", 2, "one"));
        history.delivered(late("a1", 1, "one"));
        assertThat(history.findings().orderViolations()).isEqualTo(1);
    }

    @Test
    void rowsOfDifferentReplaysAreUnordered() {
        deliverAllBut("a1", "a2");
        for (String id : new String[] {"a1", "a2"}) {
            history.deadLettered(id);
            history.replayed(id);
        }
        history.delivered(late("a2", 2, "one"));
        history.delivered(late("a1", 1, "two"));
        assertThat(history.findings().isClean()).isTrue();
    }

    private void deliverAllBut(String... without) {
        for (int n = 1; n <= 4; n++) {
            for (String key : new String[] {"a", "b"}) {
                if (!List.of(without).contains(key + n)) {
                    history.delivered(delivery(key + n, n));
                }
            }
        }
        history.delivered(new Delivery("alone", TOPIC, new Place(0, 100), null, false));
    }

    private static Delivery delivery(String id, long offset) {
        return new Delivery(id, TOPIC, new Place(0, offset), null, false);
    }

    private static Delivery late(String id, long offset, @Nullable String replay) {
        return new Delivery(id, TOPIC, new Place(0, offset), replay, true);
    }
}
