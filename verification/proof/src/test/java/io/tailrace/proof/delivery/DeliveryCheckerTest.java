package io.tailrace.proof.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.record.Place;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the exactly-once and key-order rules with dead letters and replays. */
class DeliveryCheckerTest {

    private static final String TOPIC = "there";

    private final DeliveryChecker checker = new DeliveryChecker("test");

    @BeforeEach
    void commitRows() {
        for (int n = 1; n <= 4; n++) {
            checker.addCommitted(new CommittedRow("a" + n, "a", n, false));
            checker.addCommitted(new CommittedRow("b" + n, "b", n, false));
        }
        checker.addCommitted(new CommittedRow("alone", null, 9, false));
        checker.addCommitted(new CommittedRow("ahead", "c", 1, true));
    }

    @Test
    void completeOrderedDeliveryIsClean() {
        deliverAllBut();
        assertThat(checker.findings()).isEqualTo(new DeliveryFindings(10, 9, 0, 0, 0, 0, 0, List.of()));
    }

    @Test
    void undeliveredRowIsMissing() {
        deliverAllBut("a3");
        assertThat(checker.findings().missing()).isEqualTo(1);
        assertThat(checker.findings().examples()).singleElement().asString().contains("missing", "a3");
        assertThat(checker.findings().duplicated()).isZero();
        assertThat(checker.findings().orderViolations()).isZero();
    }

    @Test
    void deadLetterIsNotMissing() {
        deliverAllBut("a3");
        checker.addDeadLetter("a3");
        assertThat(checker.findings().isClean()).isTrue();
        assertThat(checker.findings().deadLettered()).isEqualTo(1);
    }

    @Test
    void undeliveredReplayIsMissing() {
        deliverAllBut("a3");
        checker.addDeadLetter("a3");
        checker.addReplay("a3");
        assertThat(checker.findings().missing()).isEqualTo(1);
    }

    @Test
    void replayedRowMayBecomeDeadLetterAgain() {
        deliverAllBut("a3");
        checker.addDeadLetter("a3");
        checker.addReplay("a3");
        checker.addDeadLetter("a3");
        assertThat(checker.findings().isClean()).isTrue();
        assertThat(checker.findings().deadLettered()).isEqualTo(1);
        assertThat(checker.findings().replayed()).isEqualTo(1);
    }

    @Test
    void repeatedRecordCountsOnlyAsDuplicate() {
        deliverAllBut();
        checker.addDelivery(delivery("a2", 2));
        assertThat(checker.findings().duplicated()).isEqualTo(1);
        assertThat(checker.findings().orderViolations()).isZero();
        assertThat(checker.findings().missing()).isZero();
    }

    @Test
    void deadLetterOfDeliveredRowIsDuplicate() {
        deliverAllBut();
        checker.addDeadLetter("a2");
        assertThat(checker.findings().duplicated()).isEqualTo(1);
    }

    @Test
    void secondDeadLetterIsDuplicate() {
        deliverAllBut("a2");
        checker.addDeadLetter("a2");
        checker.addDeadLetter("a2");
        assertThat(checker.findings().duplicated()).isEqualTo(1);
    }

    @Test
    void deliveryByTwoReplaysIsDuplicate() {
        deliverAllBut("a2");
        checker.addDeadLetter("a2");
        checker.addReplay("a2");
        checker.addDelivery(late("a2", 2, "one"));
        checker.addDelivery(late("a2", 2, "two"));
        assertThat(checker.findings().duplicated()).isEqualTo(1);
    }

    @Test
    void rowAllowedToWaitMayBeDelivered() {
        deliverAllBut();
        checker.addDelivery(delivery("ahead", 1));
        assertThat(checker.findings().isClean()).isTrue();
    }

    @Test
    void uncommittedRecordIsDuplicate() {
        deliverAllBut();
        checker.addDelivery(delivery("made up", 7));
        checker.addDeadLetter("made up too");
        assertThat(checker.findings().duplicated()).isEqualTo(2);
    }

    @Test
    void overtakenRowIsOutOfOrder() {
        deliverAllBut("a2", "a3");
        checker.addDelivery(delivery("a3", 3));
        checker.addDelivery(delivery("a2", 2));
        // Both rows were overtaken by a4.
        assertThat(checker.findings().orderViolations()).isEqualTo(2);
        assertThat(checker.findings().missing()).isZero();
        assertThat(checker.findings().duplicated()).isZero();
    }

    @Test
    void checksOrderPerTopic() {
        deliverAllBut("a2");
        checker.addDelivery(new ObservedDelivery("a2", "elsewhere", new Place(0, 2), null, false));
        assertThat(checker.findings().isClean()).isTrue();
    }

    @Test
    void placesMustAscend() {
        deliverAllBut("a3", "a4");
        checker.addDelivery(delivery("a3", 2));
        checker.addDelivery(delivery("a4", 9));
        assertThat(checker.findings().orderViolations()).isEqualTo(1);
    }

    @Test
    void commitNumbersMustAscend() {
        deliverAllBut("a3", "a4");
        checker.addDelivery(delivery("a4", 3));
        checker.addDelivery(delivery("a3", 4));
        assertThat(checker.findings().orderViolations()).isEqualTo(1);
    }

    @Test
    void recordWithoutPlaceIsOutOfOrder() {
        deliverAllBut("a4");
        checker.addDelivery(new ObservedDelivery("a4", TOPIC, null, null, false));
        assertThat(checker.findings().orderViolations()).isEqualTo(1);
    }

    @Test
    void replayedRowMayBeLate() {
        deliverAllBut("a1", "a4");
        checker.addDeadLetter("a1");
        checker.addReplay("a1");
        checker.addDelivery(late("a1", 1, "replay"));
        checker.addDelivery(delivery("a4", 4));
        assertThat(checker.findings().isClean()).isTrue();
    }

    @Test
    void replayedRowWithoutLateMarkMustBeInOrder() {
        deliverAllBut("a1");
        checker.addDeadLetter("a1");
        checker.addReplay("a1");
        checker.addDelivery(new ObservedDelivery("a1", TOPIC, new Place(0, 1), "replay", false));
        assertThat(checker.findings().orderViolations()).isEqualTo(1);
    }

    @Test
    void lateMarkWithoutReplayIsViolation() {
        deliverAllBut("a1");
        checker.addDelivery(late("a1", 1, "replay"));
        assertThat(checker.findings().orderViolations()).isEqualTo(1);
    }

    @Test
    void rowsOfOneReplayMustBeInOrder() {
        deliverAllBut("a1", "a2");
        for (String id : new String[] {"a1", "a2"}) {
            checker.addDeadLetter(id);
            checker.addReplay(id);
        }
        checker.addDelivery(late("a2", 2, "one"));
        checker.addDelivery(late("a1", 1, "one"));
        assertThat(checker.findings().orderViolations()).isEqualTo(1);
    }

    @Test
    void rowsOfDifferentReplaysAreUnordered() {
        deliverAllBut("a1", "a2");
        for (String id : new String[] {"a1", "a2"}) {
            checker.addDeadLetter(id);
            checker.addReplay(id);
        }
        checker.addDelivery(late("a2", 2, "one"));
        checker.addDelivery(late("a1", 1, "two"));
        assertThat(checker.findings().isClean()).isTrue();
    }

    private void deliverAllBut(String... excluded) {
        for (int n = 1; n <= 4; n++) {
            for (String key : new String[] {"a", "b"}) {
                if (!List.of(excluded).contains(key + n)) {
                    checker.addDelivery(delivery(key + n, n));
                }
            }
        }
        checker.addDelivery(new ObservedDelivery("alone", TOPIC, new Place(0, 100), null, false));
    }

    private static ObservedDelivery delivery(String id, long offset) {
        return new ObservedDelivery(id, TOPIC, new Place(0, offset), null, false);
    }

    private static ObservedDelivery late(String id, long offset, @Nullable String replay) {
        return new ObservedDelivery(id, TOPIC, new Place(0, offset), replay, true);
    }
}
