package io.tailrace.router.lane;

import static io.tailrace.router.lane.LaneStateMachine.Transition.BACK_OFF;
import static io.tailrace.router.lane.LaneStateMachine.Transition.DEFER;
import static io.tailrace.router.lane.LaneStateMachine.Transition.DISPATCH;
import static io.tailrace.router.lane.LaneStateMachine.Transition.ENQUEUE;
import static io.tailrace.router.lane.LaneStateMachine.Transition.EXPEDITE;
import static io.tailrace.router.lane.LaneStateMachine.Transition.IGNORE;
import static io.tailrace.router.lane.LaneStateMachine.Transition.REDISPATCH;
import static io.tailrace.router.lane.LaneStateMachine.Transition.REMOVE;
import static io.tailrace.router.lane.LaneStateMachine.Transition.RESCHEDULE;
import static io.tailrace.router.lane.LaneStateMachine.Transition.STOP;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Place;
import io.tailrace.kafka.store.LaneKey;
import io.tailrace.kafka.store.RawRecord;
import io.tailrace.kafka.store.RowState;
import io.tailrace.router.lane.LaneEvent.Kind;
import io.tailrace.router.lane.LaneStateMachine.Transition;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests every transition of the lane state machine, and the lane rules for backoff and stopped rows. */
class LaneStateMachineTest {

    private static final LaneKey LANE = LaneKey.of("commands", "shop/shop", "k", "a");
    private static final Place PLACE = new Place(1, 10);
    private static final long NOW = 1_000_000;
    private static final long LATER = NOW + 60_000;
    private static final RawRecord RECORD = new RawRecord("t", 0, 1, null, null, Headers.empty());

    private final InMemoryLaneStores stores = new InMemoryLaneStores();
    private final List<LaneRow> dispatched = new ArrayList<>();
    private final LaneScheduler lanes = stores.lanes(10);

    static Stream<Arguments> cells() {
        return Stream.of(
                        cell(Kind.ARRIVED, ENQUEUE, IGNORE, IGNORE, IGNORE),
                        cell(Kind.FAILED, ENQUEUE, ENQUEUE, ENQUEUE, ENQUEUE),
                        cell(Kind.POSTPONED, ENQUEUE, ENQUEUE, ENQUEUE, ENQUEUE),
                        cell(Kind.PAUSED, ENQUEUE, ENQUEUE, ENQUEUE, ENQUEUE),
                        cell(Kind.UNDELIVERABLE, ENQUEUE, ENQUEUE, ENQUEUE, ENQUEUE),
                        cell(Kind.DONE_BY_PEER, IGNORE, REMOVE, REMOVE, REMOVE),
                        cell(Kind.BLOCKED, ENQUEUE, ENQUEUE, BACK_OFF, ENQUEUE),
                        cell(Kind.EARLY, ENQUEUE, IGNORE, DEFER, IGNORE),
                        cell(Kind.DONE, IGNORE, REMOVE, REMOVE, REMOVE),
                        cell(Kind.DEAD, IGNORE, REMOVE, REMOVE, REMOVE),
                        cell(Kind.STOPPED, STOP, STOP, STOP, STOP),
                        cell(Kind.REPLAYED, ENQUEUE, ENQUEUE, ENQUEUE, ENQUEUE),
                        cell(Kind.REPLAYED_UNFENCED, ENQUEUE, IGNORE, IGNORE, ENQUEUE),
                        cell(Kind.SKIPPED, IGNORE, IGNORE, IGNORE, REMOVE),
                        cell(Kind.RESCHEDULED, ENQUEUE, RESCHEDULE, RESCHEDULE, IGNORE),
                        cell(Kind.OVERDUE, ENQUEUE, IGNORE, IGNORE, ENQUEUE),
                        cell(Kind.EXPEDITED, IGNORE, EXPEDITE, IGNORE, IGNORE),
                        cell(Kind.DUE, IGNORE, DISPATCH, REDISPATCH, IGNORE))
                .flatMap(cells -> cells);
    }

    @ParameterizedTest
    @MethodSource("cells")
    void appliesExpectedTransition(Kind kind, RowState from, Transition expected) {
        assertThat(LaneStateMachine.transition(from, kind)).isEqualTo(expected);
        if (kind == Kind.DUE) {
            return; // Raised internally by timers, which have their own tests.
        }
        put(from);
        int revision = kind == Kind.EARLY ? 5 : 6;
        LaneEvent event = new LaneEvent(kind, PLACE, revision, LATER, 2, 0, RECORD);
        assertThat(apply(event, NOW))
                .isEqualTo(expected == IGNORE ? LaneEventResult.UNCHANGED : LaneEventResult.CHANGED);

        LaneRow row = stores.get(LANE, PLACE);
        switch (expected) {
            case IGNORE -> assertThat(state(row)).isEqualTo(from);
            case ENQUEUE -> {
                boolean isImmediate = kind == Kind.BLOCKED;
                assertThat(state(row)).isEqualTo(isImmediate ? RowState.DISPATCHED : RowState.WAITING);
                assertThat(status(row).revision()).isEqualTo(revision);
            }
            case BACK_OFF -> {
                assertThat(status(row).notBefore()).isEqualTo(NOW + LaneRows.MIN_BACKOFF_MILLIS);
                assertThat(status(row).revision()).isEqualTo(revision);
            }
            case DEFER -> {
                assertThat(status(row).notBefore()).isEqualTo(LATER);
                assertThat(status(row).revision()).isEqualTo(5);
            }
            case RESCHEDULE ->
                assertThat(status(row)).isEqualTo(new RowStatus(RowState.WAITING, revision, LATER, 2, 0, null, NOW));
            case EXPEDITE -> assertThat(state(row)).isEqualTo(RowState.DISPATCHED);
            case STOP -> assertThat(state(row)).isEqualTo(RowState.STOPPED);
            case REMOVE -> assertThat(stores.isEmpty()).isTrue();
            case DISPATCH, REDISPATCH -> throw new AssertionError("not reachable by an external event");
        }
    }

    @Test
    void coversEveryStateAndEvent() {
        assertThat(cells()).hasSize(Kind.values().length * RowState.values().length);
    }

    @Test
    void ignoresStaleRevisions() {
        put(RowState.DISPATCHED);
        for (Kind kind : List.of(Kind.FAILED, Kind.BLOCKED, Kind.REPLAYED, Kind.RESCHEDULED, Kind.OVERDUE)) {
            assertThat(apply(new LaneEvent(kind, PLACE, 5, LATER, 0, 0, RECORD), NOW))
                    .as("%s", kind)
                    .isEqualTo(LaneEventResult.STALE);
        }
        for (Kind kind : List.of(Kind.DONE, Kind.DEAD, Kind.EARLY)) {
            assertThat(apply(new LaneEvent(kind, PLACE, 4, LATER, 0, 0, RECORD), NOW))
                    .as("%s", kind)
                    .isEqualTo(LaneEventResult.STALE);
        }
        assertThat(state(stores.get(LANE, PLACE))).isEqualTo(RowState.DISPATCHED);
        assertThat(dispatched).hasSize(1);
    }

    @Test
    void blockedHeadBacksOffExponentially() {
        put(RowState.DISPATCHED);
        long now = NOW;
        long wait = LaneRows.MIN_BACKOFF_MILLIS;
        for (int revision = 6; revision < 20; revision++) {
            apply(LaneEvent.of(Kind.BLOCKED, PLACE, revision, RECORD), now);
            assertThat(status(stores.get(LANE, PLACE)).notBefore()).isEqualTo(now + wait);
            now += wait;
            wait = Math.min(wait * 2, LaneRows.MAX_BACKOFF_MILLIS);
            fireTimer(now);
        }
        assertThat(dispatched).hasSize(15);
    }

    /** A late reply can queue a row that is already done. That row must not block its key for the whole delay. */
    @Test
    void dispatchesHeadImmediatelyIfAnotherRowIsReportedAsBlocker() {
        apply(new LaneEvent(Kind.FAILED, PLACE, 5, LATER, 1, 0, recordWithId("done")), NOW);
        apply(new LaneEvent(Kind.FAILED, new Place(1, 11), 1, LATER, 1, 0, recordWithId("waiting")), NOW);
        apply(LaneEvent.of(Kind.BLOCKED, new Place(1, 12), 1, blockedRecord("c", "done")), NOW);
        assertThat(dispatched).isEmpty();

        apply(LaneEvent.of(Kind.BLOCKED, new Place(1, 13), 1, blockedRecord("d", "waiting")), NOW);
        assertThat(dispatchedOffsets()).containsExactly(10L);
        apply(LaneEvent.of(Kind.BLOCKED, new Place(1, 14), 1, blockedRecord("e", "waiting")), NOW);
        assertThat(dispatchedOffsets()).containsExactly(10L);
        apply(LaneEvent.of(Kind.DONE, PLACE, 5, RECORD), NOW);
        assertThat(dispatchedOffsets()).containsExactly(10L);
        fireTimer(LATER);
        assertThat(dispatchedOffsets()).containsExactly(10L, 11L);
    }

    @Test
    void recheckedHeadWaitsAgainAfterEarlyReply() {
        apply(new LaneEvent(Kind.FAILED, PLACE, 5, LATER, 1, 0, recordWithId("a")), NOW);
        apply(LaneEvent.of(Kind.BLOCKED, new Place(1, 11), 1, blockedRecord("b", "another")), NOW);
        apply(new LaneEvent(Kind.EARLY, PLACE, 5, LATER, 1, 0, recordWithId("a")), NOW);
        assertThat(status(stores.get(LANE, PLACE)).notBefore()).isEqualTo(LATER);
        assertThat(dispatchedOffsets()).containsExactly(10L);
        fireTimer(LATER);
        assertThat(dispatchedOffsets()).containsExactly(10L, 10L);
    }

    @Test
    void headInBackoffIsNotRechecked() {
        put(RowState.DISPATCHED);
        apply(LaneEvent.of(Kind.BLOCKED, PLACE, 6, blockedRecord("a", "on its way")), NOW);
        apply(LaneEvent.of(Kind.BLOCKED, new Place(1, 11), 1, blockedRecord("b", "on its way")), NOW);
        assertThat(dispatchedOffsets()).containsExactly(10L);
    }

    @Test
    void waitingRowClosesDispatchWindow() {
        put(RowState.DISPATCHED);
        for (int offset = 11; offset < 15; offset++) {
            apply(LaneEvent.of(Kind.BLOCKED, new Place(1, offset), 1, RECORD), NOW);
        }
        apply(new LaneEvent(Kind.FAILED, new Place(1, 12), 2, LATER, 1, 0, RECORD), NOW);
        apply(LaneEvent.of(Kind.DONE, PLACE, 5, RECORD), NOW);
        assertThat(dispatchedOffsets()).containsExactly(10L, 11L);
        apply(LaneEvent.of(Kind.DONE, new Place(1, 11), 1, RECORD), NOW);
        assertThat(dispatchedOffsets()).containsExactly(10L, 11L);
        fireTimer(LATER);
        assertThat(dispatchedOffsets()).containsExactly(10L, 11L, 12L);
        apply(LaneEvent.of(Kind.DONE, new Place(1, 12), 2, RECORD), LATER);
        assertThat(dispatchedOffsets()).containsExactly(10L, 11L, 12L, 13L, 14L);
    }

    @Test
    void stoppedRowBlocksLaterRowsUntilSkipped() {
        put(RowState.STOPPED);
        Place next = new Place(1, 11);
        apply(LaneEvent.of(Kind.ARRIVED, next, 0, RECORD), NOW);
        Place older = new Place(1, 9);
        apply(LaneEvent.of(Kind.REPLAYED_UNFENCED, older, 0, RECORD), NOW);
        assertThat(dispatchedOffsets()).containsExactly(9L);
        apply(LaneEvent.of(Kind.DONE, older, 0, RECORD), NOW);
        assertThat(dispatchedOffsets())
                .as("the open window ends at the stopped row")
                .containsExactly(9L);
        fireTimer(LATER);
        assertThat(dispatchedOffsets()).containsExactly(9L);

        apply(LaneEvent.of(Kind.SKIPPED, next, 0, RECORD), NOW);
        assertThat(dispatchedOffsets()).as("only a stopped row can be skipped").containsExactly(9L);
        apply(LaneEvent.of(Kind.SKIPPED, PLACE, 0, RECORD), NOW);
        assertThat(dispatchedOffsets()).containsExactly(9L, 11L);
    }

    @Test
    void replayedStoppedRowIsDispatchedFirst() {
        put(RowState.STOPPED);
        apply(LaneEvent.of(Kind.ARRIVED, new Place(1, 11), 0, RECORD), NOW);
        apply(LaneEvent.of(Kind.REPLAYED_UNFENCED, PLACE, 0, RECORD), NOW);
        assertThat(dispatchedOffsets()).containsExactly(10L);
        apply(LaneEvent.of(Kind.DONE, PLACE, 0, RECORD), NOW);
        assertThat(dispatchedOffsets()).containsExactly(10L, 11L);
    }

    @Test
    void reportsHeadBlockedTwiceByUnknownRow() {
        put(RowState.DISPATCHED);
        assertThat(apply(LaneEvent.of(Kind.BLOCKED, PLACE, 6, blockedRecord("a", "lost")), NOW))
                .isEqualTo(LaneEventResult.CHANGED);
        fireTimer(NOW + LaneRows.MIN_BACKOFF_MILLIS);
        assertThat(apply(
                        LaneEvent.of(Kind.BLOCKED, PLACE, 7, blockedRecord("a", "lost")),
                        NOW + LaneRows.MIN_BACKOFF_MILLIS))
                .isEqualTo(LaneEventResult.BLOCKED_BY_UNKNOWN_ROW);
    }

    @Test
    void postponedTimerFiresLater() {
        put(RowState.WAITING);
        assertThat(stores.pollDueTimer(LATER)).isEqualTo(LANE);
        lanes.postpone(LANE, LATER, LATER + 1);
        assertThat(stores.pollDueTimer(LATER)).isNull();
        fireTimer(LATER + 1);
        assertThat(dispatched).hasSize(1);
    }

    @Test
    void drainsLongLaneWithLinearReads() {
        int rows = 10_000;
        LaneScheduler wide = stores.lanes(1_000);
        apply(wide, new LaneEvent(Kind.FAILED, new Place(1, 0), 1, LATER, 1, 0, RECORD));
        for (int offset = 1; offset < rows; offset++) {
            apply(wide, LaneEvent.of(Kind.BLOCKED, new Place(1, offset), 1, RECORD));
        }
        apply(wide, LaneEvent.of(Kind.EXPEDITED, new Place(1, 0), 1, RECORD));
        for (int done = 0; done < dispatched.size(); done++) {
            LaneRow row = dispatched.get(done);
            apply(wide, LaneEvent.of(Kind.DONE, row.place(), 1, RECORD));
        }
        assertThat(dispatched).hasSize(rows);
        assertThat(stores.isEmpty()).isTrue();
        // Each row is read once for its dispatch and once when it becomes the head.
        assertThat(stores.rowsRead()).isLessThanOrEqualTo(3 * rows);
    }

    private static Stream<Arguments> cell(
            Kind kind, Transition absent, Transition waiting, Transition dispatched, Transition stopped) {
        return Stream.of(
                Arguments.of(kind, RowState.ABSENT, absent),
                Arguments.of(kind, RowState.WAITING, waiting),
                Arguments.of(kind, RowState.DISPATCHED, dispatched),
                Arguments.of(kind, RowState.STOPPED, stopped));
    }

    /** Stores a row at revision 5 in the given state. */
    private void put(RowState state) {
        if (state != RowState.ABSENT) {
            apply(new LaneEvent(Kind.FAILED, PLACE, 5, LATER, 1, 0, RECORD), NOW - 1);
        }
        if (state == RowState.DISPATCHED) {
            apply(LaneEvent.of(Kind.EXPEDITED, PLACE, 5, RECORD), NOW - 1);
        }
        if (state == RowState.STOPPED) {
            apply(LaneEvent.of(Kind.STOPPED, PLACE, 5, RECORD), NOW - 1);
        }
    }

    private static RawRecord recordWithId(String id) {
        return RECORD.with(Headers.empty().with(HeaderName.CE_ID, id));
    }

    private static RawRecord blockedRecord(String id, String blockerId) {
        RawRecord record = recordWithId(id);
        return record.with(record.headers().with(HeaderName.BEHIND, blockerId));
    }

    private LaneEventResult apply(LaneEvent event, long now) {
        return InMemoryLaneStores.apply(lanes, LANE, event, now, this::dispatch, budget());
    }

    private void apply(LaneScheduler scheduler, LaneEvent event) {
        InMemoryLaneStores.apply(scheduler, LANE, event, NOW, this::dispatch, budget());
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

    private List<Long> dispatchedOffsets() {
        return dispatched.stream().map(row -> row.place().offset()).toList();
    }

    private static WorkBudget budget() {
        return new WorkBudget(1_000, 1_000, () -> 0);
    }

    private static RowState state(@org.jspecify.annotations.Nullable LaneRow row) {
        return row == null ? RowState.ABSENT : row.state();
    }

    private static RowStatus status(@org.jspecify.annotations.Nullable LaneRow row) {
        if (row == null) {
            throw new AssertionError("the row is not on the lane");
        }
        return row.status();
    }
}
