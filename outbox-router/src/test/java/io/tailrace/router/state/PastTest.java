package io.tailrace.router.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.store.LaneKey;
import io.tailrace.contract.record.Place;
import io.tailrace.router.lane.MemoryStore;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the stored history of finished rows and of keys with dead letters, also across restarts. */
class PastTest {

    private static final LaneKey KEY = LaneKey.of("events", "shop/shop", "k", "-");

    private final MemoryStore store = new MemoryStore();

    @Test
    void finishedRevisionSurvivesRestart() {
        new Finished(store).add("commands", "shop/shop", "a", 3);
        Finished reopened = new Finished(store);
        assertThat(reopened.isOver("commands", "shop/shop", "a", 3)).isTrue();
        assertThat(reopened.isOver("commands", "shop/shop", "a", 2)).isTrue();
        assertThat(reopened.isOver("commands", "shop/shop", "a", 4))
                .as("a replay has a newer revision")
                .isFalse();
        assertThat(reopened.isOver("commands", "shop/books", "a", 3)).isFalse();
        assertThat(reopened.isOver("billing", "shop/shop", "a", 3)).isFalse();
    }

    @Test
    void resumeSurvivesRestartAndDoesNotFinishRow() {
        new Finished(store).letGo("billing", "shop/shop", "a", 3);
        Finished reopened = new Finished(store);
        assertThat(reopened.wasLetGo("billing", "shop/shop", "a", 3)).isTrue();
        assertThat(reopened.wasLetGo("billing", "shop/shop", "a", 4)).isFalse();
        assertThat(reopened.isOver("billing", "shop/shop", "a", 3)).isFalse();
    }

    @Test
    void ringEvictsOldestEntries() {
        Finished finished = new Finished(store);
        for (int row = 0; row < 3 * Finished.SLOTS + 7; row++) {
            finished.add("commands", "shop/shop", "r" + row, 1);
            // Reusing a row's old slot must not evict its newer entry.
            if (row % 5 == 0) {
                finished.add("commands", "shop/shop", "hot", row);
            }
        }
        int last = 3 * Finished.SLOTS + 6;
        assertThat(store.values()).hasSize(Finished.SLOTS);
        for (Finished each : List.of(finished, new Finished(store))) {
            assertThat(each.isOver("commands", "shop/shop", "r" + last, 1)).isTrue();
            assertThat(each.isOver("commands", "shop/shop", "r" + (last - Finished.SLOTS / 2 + 2), 1))
                    .isTrue();
            assertThat(each.isOver("commands", "shop/shop", "r" + (last - Finished.SLOTS), 1))
                    .isFalse();
            int hot = last - last % 5;
            assertThat(each.isOver("commands", "shop/shop", "hot", hot)).isTrue();
            assertThat(each.isOver("commands", "shop/shop", "hot", hot + 1)).isFalse();
        }
    }

    @Test
    void replayIsLateIfNewerRowWasDelivered() {
        Passed passed = new Passed(store);
        passed.delivered(KEY, at(1));
        passed.died(KEY, at(5), false);
        assertThat(passed.isLate(KEY, at(5))).isFalse();
        passed.delivered(KEY, at(7));
        passed.died(KEY, at(9), false);
        assertThat(passed.isLate(KEY, at(5))).isTrue();
        assertThat(passed.isLate(KEY, at(9))).isFalse();
        Passed reopened = new Passed(store);
        reopened.delivered(KEY, at(10));
        assertThat(reopened.isLate(KEY, at(9))).isTrue();
    }

    @Test
    void storesOnlyFirstDeliveryAfterDeadLetter() {
        Passed passed = new Passed(store);
        passed.delivered(KEY, at(1));
        assertThat(store.writes()).as("a key without dead letters").isZero();
        passed.died(KEY, at(5), false);
        for (int offset = 6; offset < 100; offset++) {
            passed.delivered(KEY, at(offset));
        }
        assertThat(store.writes()).isEqualTo(2);
    }

    @Test
    void deletesEntryWithLastDeadLetter() {
        Passed passed = new Passed(store);
        passed.died(KEY, at(5), false);
        passed.died(KEY, at(6), false);
        passed.died(KEY, at(5), true);
        passed.redeemed(KEY);
        assertThat(passed.isLate(KEY, at(6))).isFalse();
        passed.redeemed(KEY);
        assertThat(store.values()).isEmpty();
        assertThat(passed.isLate(KEY, at(6)))
                .as("an unknown history counts as late")
                .isTrue();
    }

    private static Place at(long offset) {
        return new Place(1, offset);
    }
}
