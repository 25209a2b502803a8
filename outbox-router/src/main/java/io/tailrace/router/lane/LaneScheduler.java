package io.tailrace.router.lane;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.record.Place;
import io.tailrace.kafka.store.LaneKey;
import io.tailrace.kafka.store.RowState;
import io.tailrace.router.lane.LaneEvent.Kind;
import io.tailrace.router.lane.LaneStateMachine.Transition;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Queues the rows of each blocked key on a lane and dispatches them in order. {@link LaneStateMachine} defines the transitions
 * of a single row; this class adds the rules for a whole lane:
 *
 * <ul>
 * <li>The head is the row with the smallest place. No other row is dispatched until it succeeds.
 * <li>The dispatch window then opens, and up to {@link #MAX_IN_FLIGHT} rows may be in flight. It closes when a
 * dispatched row returns, a row is replayed, or the next row is not yet due.
 * <li>A stopped row blocks all later rows until it is replayed or skipped.
 * <li>A head that gets no reply is dispatched again at the same revision, with exponential backoff.
 * <li>A lane can have any length. Giving rows up would cost more room than their wait, and would stop the key again.
 * <li>A lane is deleted with its last row, which unblocks the key.
 * </ul>
 *
 * <p>Updates take two steps. {@link #prepare} applies an event in memory, and its {@link LaneChange} may be discarded. {@link
 * #commit} dispatches due rows and writes the stores in the transaction of the triggering record or timer, so a crash
 * rolls back both. Draining a lane costs two reads per row. For use by one stream thread.
 */
public final class LaneScheduler {

    /** Bounds the rows that come back to the lane when one of them fails. */
    static final int MAX_IN_FLIGHT = 1_000;

    private final LaneStore store;
    private final int maxInFlight;

    public LaneScheduler(LaneStore store) {
        this(store, MAX_IN_FLIGHT);
    }

    LaneScheduler(LaneStore store, int maxInFlight) {
        this.store = store;
        this.maxInFlight = maxInFlight;
    }

    public boolean isBlocked(LaneKey key) {
        return store.contains(key);
    }

    /** Returns the row with the smallest place, or null if the key is not blocked. */
    public @Nullable LaneRow head(LaneKey key) {
        LaneChange view = LaneChange.of(store, key, 0);
        return view.lane() == null ? null : view.head();
    }

    /** Returns the row at a place, or null if there is none. */
    public @Nullable LaneRow row(LaneKey key, Place place) {
        return LaneChange.of(store, key, 0).row(place);
    }

    /**
     * Applies an event in memory. Pass the result to {@link #commit}, or discard it.
     *
     * @param now epoch milliseconds
     */
    public LaneChange prepare(LaneKey key, LaneEvent event, long now) {
        LaneChange change = LaneChange.of(store, key, now);
        LaneRow stored = change.row(event.place());
        if (stored != null
                && !event.kind().passesFence(event.revision(), stored.status().revision())) {
            change.setResult(LaneEventResult.STALE);
            return change;
        }
        change.setResult(resultOf(change.before(), stored, event));
        apply(change, stored, event);
        recheckHead(change, event);
        discountSnooze(change, event);
        return change;
    }

    /** Keeps a long job that snoozes from counting as a blocked key, until another row waits for it or a run fails. */
    private static void discountSnooze(LaneChange change, LaneEvent event) {
        Lane lane = change.lane();
        if (lane == null) {
            return;
        }
        boolean snoozesAlone = lane.rows() == 1
                && event.kind() == Kind.POSTPONED
                && !event.record().has(HeaderName.ERROR_CLASS);
        if (snoozesAlone) {
            // The event's own time is that of the router's next check, which comes before the end of a long snooze.
            long waitMillis =
                    event.record().headers().longValue(HeaderName.WAIT).orElse(0);
            change.setLane(lane.withBlockedSince(change.now() + Math.max(0, waitMillis)));
        } else if (lane.blockedSince() > change.now() && (event.kind() != Kind.EARLY || lane.rows() > 1)) {
            change.setLane(lane.withBlockedSince(change.now()));
        }
    }

    /**
     * Dispatches the due rows and stores the change. The dispatcher may update other lanes, but an update to this lane
     * would be overwritten.
     */
    public void commit(LaneChange change, RowDispatcher dispatcher, WorkBudget budget) {
        if (change.result() != LaneEventResult.STALE) {
            dispatchDueRows(change, dispatcher, budget);
            change.write();
        }
    }

    /** Handles a fired timer, which the caller has already removed from {@link LaneTimers}. */
    public void onTimer(LaneKey key, long at, long now, RowDispatcher dispatcher, WorkBudget budget) {
        LaneChange change = LaneChange.forFiredTimer(store, key, at, now);
        if (change != null) {
            commit(change, dispatcher, budget);
        }
    }

    /** Moves the future timers of all matching lanes to {@code now}, so that the next ticks check them. */
    public void wakeAll(Predicate<LaneKey> filter, long now) {
        store.visit((key, lane) -> {
            if (filter.test(key) && lane.wakeAt() > now && lane.wakeAt() != Lane.NEVER) {
                store.moveTimer(key, lane.wakeAt(), now);
                store.replace(key, lane, lane.withWakeAt(now), now);
            }
            return true;
        });
    }

    /** Deletes the lanes of a subscription with their rows, within the budget. Returns whether all are deleted. */
    public boolean deleteSubscription(String subscription, long now, WorkBudget budget) {
        return store.visit(
                (key, _) -> !key.channel().equals(subscription) || deleteRows(LaneChange.of(store, key, now), budget));
    }

    private static boolean deleteRows(LaneChange change, WorkBudget budget) {
        while (change.lane() != null && budget.tryAcquire()) {
            remove(change, change.head(), false);
        }
        change.write();
        return change.lane() == null;
    }

    /** Reschedules a fired timer whose rows currently have no dispatcher. */
    public void postpone(LaneKey key, long at, long until) {
        LaneChange change = LaneChange.forFiredTimer(store, key, at, at);
        if (change != null) {
            change.setLane(change.requireLane().withWakeAt(until));
            change.write();
        }
    }

    private static LaneEventResult resultOf(@Nullable Lane before, @Nullable LaneRow stored, LaneEvent event) {
        Transition transition = transition(stored, event.kind());
        if (transition == Transition.IGNORE) {
            return LaneEventResult.UNCHANGED;
        }
        // The first time, the blocking row's reply may still be in transit. After a backoff it is presumed lost.
        boolean isHeadBlockedAgain = transition == Transition.BACK_OFF
                && stored != null
                && before != null
                && stored.place().equals(before.head())
                && stored.status().waits() > 0;
        return isHeadBlockedAgain ? LaneEventResult.BLOCKED_BY_UNKNOWN_ROW : LaneEventResult.CHANGED;
    }

    /** Dispatches rows in order, as far as the window, their due times and the budget allow. */
    private void dispatchDueRows(LaneChange change, RowDispatcher dispatcher, WorkBudget budget) {
        while (change.lane() != null) {
            LaneRow row = nextCandidate(change);
            if (row == null || row.state() == RowState.STOPPED || !row.status().isDue(change.now())) {
                scheduleTimer(change, row);
                return;
            }
            if (!budget.tryAcquire()) {
                change.setLane(change.requireLane().withWakeAt(change.now()));
                return;
            }
            dispatch(change, row, dispatcher);
        }
    }

    /** Returns the next row to dispatch (even if not yet due) or a stopped row; null if the lane only awaits replies. */
    private @Nullable LaneRow nextCandidate(LaneChange change) {
        Lane.DispatchWindow window = change.requireLane().window();
        LaneRow head = change.head();
        boolean isOverdue = head.status().isDue(change.now()) && transition(head, Kind.DUE) == Transition.REDISPATCH;
        if (isOverdue || isWaitingOrStopped(head)) {
            return head;
        }
        // If all rows are in flight, each reply would scan the rest of the lane in vain.
        return window.open()
                        && window.inFlight()
                                < Math.min(maxInFlight, change.requireLane().rows())
                ? change.first(window.frontier(), LaneScheduler::isWaitingOrStopped)
                : null;
    }

    private static boolean isWaitingOrStopped(LaneRow row) {
        return row.state() == RowState.STOPPED || transition(row, Kind.DUE) == Transition.DISPATCH;
    }

    /**
     * Sets the timer when no row can be dispatched now. Closes the window at a waiting row, so that later rows wait for
     * its success even if it is not yet the head.
     */
    private static void scheduleTimer(LaneChange change, @Nullable LaneRow next) {
        Lane lane = change.requireLane();
        LaneRow head = change.head();
        boolean needsTimer = head.state() == RowState.DISPATCHED || (next != null && next.state() != RowState.STOPPED);
        long wakeAt = needsTimer ? head.status().notBefore() : Lane.NEVER;
        change.setLane((next == null ? lane : lane.with(lane.window().closed())).withWakeAt(wakeAt));
    }

    private static void dispatch(LaneChange change, LaneRow row, RowDispatcher dispatcher) {
        Lane lane = change.requireLane();
        boolean isRepeated = transition(row, Kind.DUE) == Transition.REDISPATCH;
        LaneRow dispatched = row.with(
                isRepeated
                        ? row.status().redispatched(change.now())
                        : row.status().dispatched(change.now()));
        if (!isRepeated) {
            change.setLane(lane.with(lane.window().afterDispatch(row.place())));
        }
        Optional<LaneEvent> outcome = dispatcher.dispatch(change.key(), row);
        if (outcome.isPresent()) {
            // The attempt was synchronous, so the dispatched state is never stored.
            apply(change, dispatched, outcome.get());
        } else {
            change.put(dispatched);
        }
    }

    private static void apply(LaneChange change, @Nullable LaneRow stored, LaneEvent event) {
        Kind kind = event.kind();
        Transition transition = transition(stored, kind);
        switch (transition) {
            case IGNORE, DISPATCH, REDISPATCH -> {}
            case REMOVE -> remove(change, requireRow(change, stored), kind == Kind.DONE);
            case ENQUEUE ->
                enqueue(change, stored, LaneRows.waiting(event, change.now()), keepsWindowOpen(kind, stored));
            case STOP -> enqueue(change, stored, LaneRows.stopped(event), false);
            case BACK_OFF ->
                enqueue(change, stored, LaneRows.backedOff(change, requireRow(change, stored), event), false);
            case DEFER, RESCHEDULE ->
                enqueue(
                        change,
                        stored,
                        LaneRows.rescheduled(transition, requireRow(change, stored), event, change.now()),
                        false);
            case EXPEDITE ->
                enqueue(
                        change,
                        stored,
                        LaneRows.rescheduled(transition, requireRow(change, stored), event, change.now()),
                        true);
        }
    }

    /**
     * Makes the head due if an executor reports that a different row blocks the key.
     *
     * <p>The table reports the first waiting row, so the head is not waiting there. A late reply may have queued it
     * after it completed, and it would block the key for its whole delay. A head that really must wait gets an {@code
     * early} reply and waits again. A head that is backing off keeps its schedule.
     */
    private static void recheckHead(LaneChange change, LaneEvent event) {
        Optional<String> blockerId = event.record().headers().text(HeaderName.BEHIND);
        if (change.lane() == null
                || event.kind() != Kind.BLOCKED
                || blockerId.isEmpty()
                || change.requireLane().head().equals(event.place())) {
            return;
        }
        LaneRow head = change.head();
        boolean isBlocker = head.record().headers().text(HeaderName.CE_ID).equals(blockerId);
        boolean isWaiting = !head.status().isDue(change.now()) && head.status().waits() == 0;
        if (isWaiting && !isBlocker) {
            apply(change, head, head.event(Kind.EXPEDITED));
        }
    }

    /** Only a row that joins the queue leaves the window open. A row that returns or is replayed closes it. */
    private static boolean keepsWindowOpen(Kind kind, @Nullable LaneRow stored) {
        return stored == null && (kind == Kind.ARRIVED || kind == Kind.BLOCKED);
    }

    private static void enqueue(LaneChange change, @Nullable LaneRow stored, LaneRow row, boolean stillOpen) {
        change.put(row);
        Lane lane = change.lane();
        if (lane == null) {
            change.setLane(Lane.ofFirstRow(row, change.now()));
            return;
        }
        boolean isFirst = row.place().compareTo(lane.head()) < 0;
        boolean wasInFlight = stored != null && stored.state() == RowState.DISPATCHED;
        change.setLane(lane.plus(stored == null ? 1 : 0, row.bytes() - (stored == null ? 0 : stored.bytes()))
                .withHead(isFirst ? row.place() : lane.head())
                .with(lane.window().afterEnqueue(row.place(), stillOpen, wasInFlight)));
    }

    private static void remove(LaneChange change, LaneRow row, boolean opensWindow) {
        Lane lane = change.requireLane();
        change.remove(row.place());
        if (lane.rows() == 1) {
            change.setLane(null);
            return;
        }
        Lane.DispatchWindow window = lane.window().afterRemoval(row.state() == RowState.DISPATCHED);
        Lane remaining = lane.plus(-1, -row.bytes());
        if (row.place().equals(lane.head())) {
            remaining = remaining.withHead(nextPlace(change, row.place(), remaining.rows()));
            window = opensWindow ? window.opened() : window;
        }
        change.setLane(remaining.with(window));
    }

    private static Place nextPlace(LaneChange change, Place place, int rows) {
        LaneRow next = change.first(Lane.successor(place), _ -> true);
        if (next == null) {
            throw change.inconsistency("counts " + rows + " more rows, but has none");
        }
        return next.place();
    }

    private static Transition transition(@Nullable LaneRow row, Kind kind) {
        return LaneStateMachine.transition(row == null ? RowState.ABSENT : row.state(), kind);
    }

    private static LaneRow requireRow(LaneChange change, @Nullable LaneRow row) {
        if (row == null) {
            throw change.inconsistency("does not contain the row to update");
        }
        return row;
    }
}
