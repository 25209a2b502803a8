package io.tailrace.router.lane;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Place;
import io.tailrace.kafka.store.LaneKey;
import io.tailrace.kafka.store.RawRecord;
import io.tailrace.router.lane.LaneEvent.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests that a lane may exceed its limits during a destination outage. */
class LaneOutageTest {

    private static final LaneKey LANE = LaneKey.of("events", "shop/shop", "k", "a");
    private static final Place PLACE = new Place(1, 10);
    private static final long NOW = 1_000_000;
    private static final long LATER = NOW + 60_000;
    private static final RawRecord RECORD = new RawRecord("t", 0, 1, null, null, Headers.empty());

    private final InMemoryLaneStores stores = new InMemoryLaneStores();
    private final List<LaneRow> dispatched = new ArrayList<>();

    /** The limits stay suspended until the backlog has drained. */
    @Test
    void limitsDoNotApplyWhileHeadWaitsForDestination() {
        LaneScheduler small = stores.lanes(new LaneLimits(2, 1 << 20, 10));
        boolean[] isDown = {true};
        RowDispatcher dispatcher = (key, row) -> {
            dispatched.add(row);
            RowStatus before = row.status();
            return Optional.of(
                    isDown[0]
                            ? new LaneEvent(
                                    Kind.UNDELIVERABLE,
                                    row.place(),
                                    before.revision() + 1,
                                    LATER + 1,
                                    before.attempts(),
                                    before.waits() + 1,
                                    RECORD)
                            : LaneEvent.of(Kind.DONE, row.place(), before.revision(), RECORD));
        };
        LaneEvent undeliverable = new LaneEvent(Kind.UNDELIVERABLE, PLACE, 1, LATER, 0, 1, RECORD);
        InMemoryLaneStores.apply(small, LANE, undeliverable, NOW, dispatcher, largeBudget());
        for (int offset = 11; offset < 20; offset++) {
            LaneRow row = LaneRow.fresh(new Place(1, offset), RECORD);
            assertThat(small.mustReject(LANE, row, () -> true, NOW)).isFalse();
            InMemoryLaneStores.apply(
                    small, LANE, LaneEvent.of(Kind.ARRIVED, row.place(), 0, RECORD), NOW, dispatcher, largeBudget());
        }
        assertThat(dispatched).isEmpty();

        isDown[0] = false;
        assertThat(stores.pollDueTimer(LATER)).isEqualTo(LANE);
        small.onTimer(LANE, LATER, LATER, dispatcher, new WorkBudget(3, 1_000, () -> 0));
        LaneRow late = LaneRow.fresh(new Place(1, 20), RECORD);
        assertThat(small.mustReject(LANE, late, () -> true, LATER))
                .as("seven rows are still draining")
                .isFalse();
        InMemoryLaneStores.apply(
                small, LANE, LaneEvent.of(Kind.ARRIVED, late.place(), 0, RECORD), LATER, dispatcher, largeBudget());
        assertThat(dispatched).extracting(LaneRow::place).hasSize(11).isSorted();
        assertThat(dispatched).extracting(row -> row.status().rejectReason()).containsOnlyNulls();
    }

    private static WorkBudget largeBudget() {
        return new WorkBudget(1_000, 1_000, () -> 0);
    }
}
