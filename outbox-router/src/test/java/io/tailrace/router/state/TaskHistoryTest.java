package io.tailrace.router.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.record.Place;
import io.tailrace.kafka.store.LaneKey;
import io.tailrace.router.lane.MemoryStore;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the stored history of finished rows and of keys with dead letters, also across restarts. */
class TaskHistoryTest {

    private static final LaneKey KEY = LaneKey.of("events", "shop/shop", "k", "-");

    private final MemoryStore store = new MemoryStore();

    @Test
    void finishedRevisionSurvivesRestart() {
        new FinishedRevisions(store).add("commands", "shop/shop", "a", 3);
        FinishedRevisions reopened = new FinishedRevisions(store);
        assertThat(reopened.isFinished("commands", "shop/shop", "a", 3)).isTrue();
        assertThat(reopened.isFinished("commands", "shop/shop", "a", 2)).isTrue();
        assertThat(reopened.isFinished("commands", "shop/shop", "a", 4))
                .as("a replay has a newer revision")
                .isFalse();
        assertThat(reopened.isFinished("commands", "shop/books", "a", 3)).isFalse();
        assertThat(reopened.isFinished("billing", "shop/shop", "a", 3)).isFalse();
    }

    @Test
    void resumeSurvivesRestartAndDoesNotFinishRow() {
        new FinishedRevisions(store).markResumed("billing", "shop/shop", "a", 3);
        FinishedRevisions reopened = new FinishedRevisions(store);
        assertThat(reopened.wasResumed("billing", "shop/shop", "a", 3)).isTrue();
        assertThat(reopened.wasResumed("billing", "shop/shop", "a", 4)).isFalse();
        assertThat(reopened.isFinished("billing", "shop/shop", "a", 3)).isFalse();
    }

    @Test
    void ringEvictsOldestEntries() {
        FinishedRevisions finished = new FinishedRevisions(store);
        for (int row = 0; row < 3 * FinishedRevisions.SLOTS + 7; row++) {
            finished.add("commands", "shop/shop", "r" + row, 1);
            // Reusing a row's old slot must not evict its newer entry.
            if (row % 5 == 0) {
                finished.add("commands", "shop/shop", "hot", row);
            }
        }
        int last = 3 * FinishedRevisions.SLOTS + 6;
        assertThat(store.values()).hasSize(FinishedRevisions.SLOTS);
        for (FinishedRevisions each : List.of(finished, new FinishedRevisions(store))) {
            assertThat(each.isFinished("commands", "shop/shop", "r" + last, 1)).isTrue();
            assertThat(each.isFinished("commands", "shop/shop", "r" + (last - FinishedRevisions.SLOTS / 2 + 2), 1))
                    .isTrue();
            assertThat(each.isFinished("commands", "shop/shop", "r" + (last - FinishedRevisions.SLOTS), 1))
                    .isFalse();
            int hot = last - last % 5;
            assertThat(each.isFinished("commands", "shop/shop", "hot", hot)).isTrue();
            assertThat(each.isFinished("commands", "shop/shop", "hot", hot + 1)).isFalse();
        }
    }

    @Test
    void replayIsLateIfNewerRowWasDelivered() {
        LateReplayTracker tracker = new LateReplayTracker(store);
        tracker.delivered(KEY, at(1));
        tracker.recordDeadLetter(KEY, at(5), false);
        assertThat(tracker.isLate(KEY, at(5))).isFalse();
        tracker.delivered(KEY, at(7));
        tracker.recordDeadLetter(KEY, at(9), false);
        assertThat(tracker.isLate(KEY, at(5))).isTrue();
        assertThat(tracker.isLate(KEY, at(9))).isFalse();
        LateReplayTracker reopened = new LateReplayTracker(store);
        reopened.delivered(KEY, at(10));
        assertThat(reopened.isLate(KEY, at(9))).isTrue();
    }

    @Test
    void storesOnlyFirstDeliveryAfterDeadLetter() {
        LateReplayTracker tracker = new LateReplayTracker(store);
        tracker.delivered(KEY, at(1));
        assertThat(store.writes()).as("a key without dead letters").isZero();
        tracker.recordDeadLetter(KEY, at(5), false);
        for (int offset = 6; offset < 100; offset++) {
            tracker.delivered(KEY, at(offset));
        }
        assertThat(store.writes()).isEqualTo(2);
    }

    @Test
    void deletesEntryWithLastDeadLetter() {
        LateReplayTracker tracker = new LateReplayTracker(store);
        tracker.recordDeadLetter(KEY, at(5), false);
        tracker.recordDeadLetter(KEY, at(6), false);
        tracker.recordDeadLetter(KEY, at(5), true);
        tracker.recordDeadLetterRemoved(KEY);
        assertThat(tracker.isLate(KEY, at(6))).isFalse();
        tracker.recordDeadLetterRemoved(KEY);
        assertThat(store.values()).isEmpty();
        assertThat(tracker.isLate(KEY, at(6)))
                .as("an unknown history counts as late")
                .isTrue();
    }

    private static Place at(long offset) {
        return new Place(1, offset);
    }
}
