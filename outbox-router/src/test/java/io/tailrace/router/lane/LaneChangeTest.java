package io.tailrace.router.lane;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Place;
import io.tailrace.kafka.store.LaneKey;
import io.tailrace.kafka.store.RawRecord;
import io.tailrace.kafka.store.RowState;
import io.tailrace.router.lane.LaneEvent.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that lane updates are atomic, and that a head without a reply is dispatched again. */
class LaneChangeTest {

    private static final LaneKey LANE = LaneKey.of("commands", "shop/shop", "k", "a");
    private static final Place HEAD = new Place(1, 10);
    private static final Place NEXT = new Place(1, 11);
    private static final long NOW = 1_000_000;
    private static final long LATER = NOW + 60_000;
    private static final RawRecord RECORD = new RawRecord("t", 0, 1, null, null, Headers.empty());

    private final InMemoryLaneStores stores = new InMemoryLaneStores();
    private final List<LaneRow> dispatched = new ArrayList<>();
    private final LaneScheduler lanes = stores.lanes(LaneScheduler.MAX_IN_FLIGHT);

    @BeforeEach
    void enqueueFailedHeadAndBlockedRow() {
        apply(new LaneEvent(Kind.FAILED, HEAD, 5, LATER, 1, 0, RECORD), NOW);
        apply(LaneEvent.of(Kind.BLOCKED, NEXT, 1, RECORD), NOW);
    }

    @Test
    void exceptionBeforeWriteLeavesLaneUnchanged() {
        Lane lane = stores.get(LANE);
        RowDispatcher thrower = (_, row) -> {
            if (row.place().equals(NEXT)) {
                throw new IllegalStateException("a bug");
            }
            return Optional.of(LaneEvent.of(Kind.DONE, row.place(), 5, RECORD));
        };
        assertThatThrownBy(() -> lanes.onTimer(LANE, LATER, LATER, thrower, budget()))
                .hasMessage("a bug");
        assertUnchanged(lane);
    }

    @Test
    void uncommittedChangeLeavesLaneUnchanged() {
        Lane lane = stores.get(LANE);
        assertThat(lanes.prepare(LANE, LaneEvent.of(Kind.DONE, HEAD, 5, RECORD), NOW)
                        .result())
                .isEqualTo(LaneEventResult.CHANGED);
        assertUnchanged(lane);
    }

    /** The reply may be lost, so dispatches never stop. They back off because the executors may be down. */
    @Test
    void redispatchesHeadWithBackoffUntilReplyArrives() {
        long now = LATER;
        fireTimer(now);
        assertThat(dispatched).hasSize(1);
        for (long timeoutMinutes : List.of(15L, 30L, 60L, 120L, 240L, 240L)) {
            int before = dispatched.size();
            fireTimer(now + timeoutMinutes * 60_000 - 1);
            assertThat(dispatched).as("within %d min", timeoutMinutes).hasSize(before);
            now += (timeoutMinutes + 1) * 60_000;
            fireTimer(now);
            assertThat(dispatched).as("after %d min", timeoutMinutes).hasSize(before + 1);
            assertThat(dispatched.get(before).place()).isEqualTo(HEAD);
            assertThat(dispatched.get(before).status().revision()).isEqualTo(5);
        }
        apply(LaneEvent.of(Kind.DONE, HEAD, 5, RECORD), now);
        assertThat(dispatched.get(dispatched.size() - 1).place()).isEqualTo(NEXT);
        apply(LaneEvent.of(Kind.DONE, NEXT, 1, RECORD), now);
        assertThat(stores.isEmpty()).isTrue();
    }

    private void assertUnchanged(@org.jspecify.annotations.Nullable Lane lane) {
        assertThat(stores.get(LANE)).isEqualTo(lane);
        for (Place place : List.of(HEAD, NEXT)) {
            LaneRow row = stores.get(LANE, place);
            assertThat(row == null ? RowState.ABSENT : row.state()).isEqualTo(RowState.WAITING);
        }
        assertThat(stores.timers()).isEqualTo(1);
    }

    private void apply(LaneEvent event, long now) {
        InMemoryLaneStores.apply(lanes, LANE, event, now, this::dispatch, budget());
    }

    private void fireTimer(long now) {
        Lane lane = stores.get(LANE);
        if (lane != null && stores.pollDueTimer(now) != null) {
            lanes.onTimer(LANE, lane.wakeAt(), now, this::dispatch, budget());
        }
    }

    private Optional<LaneEvent> dispatch(LaneKey key, LaneRow row) {
        dispatched.add(row);
        return Optional.empty();
    }

    private static WorkBudget budget() {
        return new WorkBudget(1_000, 1_000, () -> 0);
    }
}
