package io.tailrace.router.lane;

import io.tailrace.broker.store.LaneKey;
import io.tailrace.broker.store.RowState;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.record.Reason;
import io.tailrace.router.lane.LaneEvent.Kind;
import io.tailrace.router.lane.LaneTable.Move;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Queues the rows of each blocked key on a lane and dispatches them in order. {@link LaneTable} defines the transitions
 * of a single row; this class adds the rules for a whole lane:
 *
 * <ul>
 * <li>The head is the row with the smallest place. No other row is dispatched until it succeeds.
 * <li>The dispatch window then opens, and up to {@link LaneLimits#window()} rows may be in flight. It closes when a
 * dispatched row returns, a row is replayed, or the next row is not yet due.
 * <li>A stopped row blocks all later rows until it is replayed or skipped.
 * <li>A head that gets no reply is dispatched again at the same revision, with exponential backoff.
 * <li>A lane over its limits rejects its head, repeatedly if needed, but only a head that failed and awaits a retry.
 * Waiting for a destination, a dependency, a paused name or a due time never causes an overflow.
 * <li>A lane is deleted with its last row, which unblocks the key.
 * </ul>
 *
 * <p>Updates take two steps. {@link #hear} applies an event in memory, and its {@link Change} may be discarded. {@link
 * #settle} dispatches due rows and writes the stores in the transaction of the triggering record or timer, so a crash
 * rolls back both. Draining a lane costs two reads per row. For use by one stream thread.
 */
public final class Lanes {

    /** Backoff of a head that an executor reports as blocked. Doubles each time. */
    static final long YIELD_MILLIS = 100;

    static final long MAX_YIELD_MILLIS = 30_000;

    private final LaneStore store;
    private final LaneLimits limits;

    public Lanes(LaneStore store, LaneLimits limits) {
        this.store = store;
        this.limits = limits;
    }

    public boolean isBlocked(LaneKey key) {
        return store.contains(key);
    }

    /** Returns the row with the smallest place, or null if the key is not blocked. */
    public @Nullable LaneRow head(LaneKey key) {
        Change look = Change.of(store, key, 0);
        return look.lane() == null ? null : look.head();
    }

    /** Returns the row at a place, or null if there is none. */
    public @Nullable LaneRow row(LaneKey key, Place place) {
        return Change.of(store, key, 0).row(place);
    }

    /**
     * Whether an incoming row must be rejected because the lane is full and its head cannot be evicted.
     *
     * @param halts whether this row's dead letter would stop its key
     * @param now epoch milliseconds
     */
    public boolean refuses(LaneKey key, LaneRow row, boolean halts, long now) {
        Change look = Change.of(store, key, now);
        Lane lane = look.lane();
        if (lane == null || !limits.areExceededBy(lane.rows() + 1, lane.bytes() + row.bytes())) {
            return false;
        }
        LaneRow head = look.head();
        boolean isKept = head.state() == RowState.HALTED || (halts && isAtFault(head, now));
        return isKept && look.row(row.place()) == null;
    }

    /**
     * Whether the head failed and its retry is not yet due. Any other head is about to run, or waits for an outage, an
     * operator or an earlier row. No row is rejected for those reasons.
     */
    private static boolean isAtFault(LaneRow head, long now) {
        Standing standing = head.standing();
        return head.state() == RowState.WAITING
                && standing.failed()
                && standing.burial() == null
                && !standing.isDue(now);
    }

    /**
     * Applies an event in memory. Pass the result to {@link #settle}, or discard it.
     *
     * @param now epoch milliseconds
     */
    public Change hear(LaneKey key, LaneEvent event, long now) {
        Change change = Change.of(store, key, now);
        LaneRow known = change.row(event.place());
        if (known != null && !event.kind().passes(event.turn(), known.standing().turn())) {
            change.heardAs(Heard.STALE);
            return change;
        }
        change.heardAs(heard(change.before(), known, event));
        apply(change, known, event);
        doubt(change, event);
        return change;
    }

    /**
     * Dispatches the due rows and stores the change. The dispatcher may update other lanes, but an update to this lane
     * would be overwritten.
     */
    public void settle(Change change, Releaser releaser, Budget budget) {
        if (change.heard() != Heard.STALE) {
            release(change, releaser, budget);
            change.write();
        }
    }

    /** Handles a fired timer, which the caller has already removed from {@link Wakes}. */
    public void wake(LaneKey key, long at, long now, Releaser releaser, Budget budget) {
        Change change = Change.woken(store, key, at, now);
        if (change != null) {
            settle(change, releaser, budget);
        }
    }

    /** Moves the future timers of all matching lanes to {@code now}, so that the next ticks check them. */
    public void wakeAll(Predicate<LaneKey> wanted, long now) {
        store.visit((key, lane) -> {
            if (wanted.test(key) && lane.wakeAt() > now && lane.wakeAt() != Lane.NEVER) {
                store.moveWake(key, lane.wakeAt(), now);
                store.replace(key, lane, lane.wakingAt(now), now);
            }
            return true;
        });
    }

    /** Deletes the lanes of a subscription with their rows, within the budget. Returns whether all are deleted. */
    public boolean forget(String subscription, long now, Budget budget) {
        return store.visit((key, lane) -> !key.x().equals(subscription) || drop(Change.of(store, key, now), budget));
    }

    private static boolean drop(Change change, Budget budget) {
        while (change.lane() != null && budget.take()) {
            leave(change, change.head(), false);
        }
        change.write();
        return change.lane() == null;
    }

    /** Repairs the lanes after a crash without transactions. Returns the number of inconsistent lanes. */
    public int mend(long now) {
        return store.rebuild(now);
    }

    /** Reschedules a fired timer whose rows currently have no dispatcher. */
    public void postpone(LaneKey key, long at, long until) {
        Change change = Change.woken(store, key, at, at);
        if (change != null) {
            change.become(change.existing().wakingAt(until));
            change.write();
        }
    }

    private static Heard heard(@Nullable Lane before, @Nullable LaneRow known, LaneEvent event) {
        Move move = move(known, event.kind());
        if (move == Move.DROP) {
            return Heard.NOTHING_TO_DO;
        }
        // The first time, the blocking row's reply may still be in transit. After a backoff it is presumed lost.
        boolean isHeadAgain = move == Move.YIELD
                && known != null
                && before != null
                && known.place().equals(before.head())
                && known.standing().waits() > 0;
        return isHeadAgain ? Heard.MET_A_STRANGER : Heard.CHANGED;
    }

    /** Dispatches rows in order, as far as the window, their due times and the budget allow. */
    private void release(Change change, Releaser releaser, Budget budget) {
        while (change.lane() != null) {
            shorten(change);
            LaneRow row = next(change);
            if (row == null || row.state() == RowState.HALTED || !row.standing().isDue(change.now())) {
                rest(change, row);
                return;
            }
            if (!budget.take()) {
                change.become(change.existing().wakingAt(change.now()));
                return;
            }
            handOut(change, row, releaser);
        }
    }

    /** Returns the next row to dispatch (even if not yet due) or a stopped row; null if the lane only awaits replies. */
    private @Nullable LaneRow next(Change change) {
        Lane.Window window = change.existing().window();
        LaneRow head = change.head();
        boolean isOverdue = head.standing().isDue(change.now()) && move(head, Kind.DUE) == Move.REPEAT;
        if (isOverdue || isWanted(head)) {
            return head;
        }
        return window.open() && window.inFlight() < limits.window()
                ? change.first(window.frontier(), Lanes::isWanted)
                : null;
    }

    private static boolean isWanted(LaneRow row) {
        return row.state() == RowState.HALTED || move(row, Kind.DUE) == Move.RELEASE;
    }

    /**
     * Sets the timer when no row can be dispatched now. Closes the window at a waiting row, so that later rows wait for
     * its success even if it is not yet the head.
     */
    private static void rest(Change change, @Nullable LaneRow next) {
        Lane lane = change.existing();
        LaneRow head = change.head();
        boolean isAwaited = head.state() == RowState.RELEASED || (next != null && next.state() != RowState.HALTED);
        long wakeAt = isAwaited ? head.standing().notBefore() : Lane.NEVER;
        change.become((next == null ? lane : lane.with(lane.window().closed())).wakingAt(wakeAt));
    }

    private static void handOut(Change change, LaneRow row, Releaser releaser) {
        Lane lane = change.existing();
        boolean isRepeated = move(row, Kind.DUE) == Move.REPEAT;
        LaneRow out = row.with(
                isRepeated
                        ? row.standing().askedAgain(change.now())
                        : row.standing().released(change.now()));
        if (!isRepeated) {
            change.become(lane.with(lane.window().released(row.place())));
        }
        Optional<LaneEvent> answer = releaser.release(change.key(), row);
        if (answer.isPresent()) {
            // The attempt was synchronous, so the dispatched state is never stored.
            apply(change, out, answer.get());
        } else {
            change.put(out);
        }
    }

    private static void apply(Change change, @Nullable LaneRow known, LaneEvent event) {
        Kind kind = event.kind();
        Move move = move(known, kind);
        switch (move) {
            case DROP, RELEASE, REPEAT -> {}
            case LEAVE -> leave(change, present(change, known), kind == Kind.DONE);
            case ENTER -> enter(change, known, entering(event, change.now()), isStillOpen(kind, known));
            case HALT -> enter(change, known, halted(event), false);
            case YIELD -> enter(change, known, yielding(change, present(change, known), event), false);
            case REST, RETIME -> enter(change, known, again(move, present(change, known), event, change.now()), false);
            case HURRY, BURY -> enter(change, known, again(move, present(change, known), event, change.now()), true);
        }
    }

    /**
     * Makes the head due if an executor reports that a different row blocks the key.
     *
     * <p>The table reports the first waiting row, so the head is not waiting there. A late reply may have queued it
     * after it completed, and it would block the key for its whole delay. A head that really must wait gets an {@code
     * early} reply and waits again. A head that is backing off keeps its schedule.
     */
    private static void doubt(Change change, LaneEvent event) {
        Optional<String> met = event.record().headers().text(HeaderName.BEHIND);
        if (change.lane() == null
                || event.kind() != Kind.BEHIND
                || met.isEmpty()
                || change.existing().head().equals(event.place())) {
            return;
        }
        LaneRow head = change.head();
        boolean isMet = head.record().headers().text(HeaderName.CE_ID).equals(met);
        boolean isWaiting =
                !head.standing().isDue(change.now()) && head.standing().waits() == 0;
        if (isWaiting && !isMet) {
            apply(change, head, head.event(Kind.HURRIED));
        }
    }

    /**
     * Marks the failed head of an oversized lane for rejection. A head in flight is left alone; the next incoming row
     * repeats the check.
     */
    private void shorten(Change change) {
        Lane lane = change.existing();
        if (!limits.areExceededBy(lane.rows(), lane.bytes())) {
            return;
        }
        LaneRow head = change.head();
        if (isAtFault(head, change.now())) {
            apply(change, head, head.event(Kind.OVERFLOWED));
        }
    }

    private static LaneRow halted(LaneEvent event) {
        return new LaneRow(event.place(), Standing.halted(event.turn(), event.attempts()), event.record());
    }

    private static LaneRow entering(LaneEvent event, long now) {
        long notBefore = event.kind() == Kind.BEHIND ? now : event.notBefore();
        boolean isAnew = event.kind() == Kind.REPLAYED || event.kind() == Kind.REVIVED;
        int attempts = isAnew ? 0 : event.attempts();
        boolean hasFailed = event.kind() == Kind.FAILED;
        Standing standing =
                new Standing(RowState.WAITING, event.turn(), notBefore, attempts, event.waits(), null, now, hasFailed);
        return new LaneRow(event.place(), standing, event.record());
    }

    /**
     * Returns a blocked row to waiting. A head backs off exponentially, because its blocker has not reached the lane
     * yet.
     */
    private static LaneRow yielding(Change change, LaneRow row, LaneEvent event) {
        boolean isHead = row.place().equals(change.existing().head());
        int waits = isHead ? row.standing().waits() + 1 : 0;
        long wait = isHead ? Math.min(MAX_YIELD_MILLIS, YIELD_MILLIS << Math.min(waits - 1, 20)) : 0;
        long now = change.now();
        Standing standing =
                new Standing(RowState.WAITING, event.turn(), now + wait, event.attempts(), waits, null, now, false);
        return new LaneRow(row.place(), standing, event.record());
    }

    /** Returns the row to waiting, keeping its record. */
    private static LaneRow again(Move move, LaneRow row, LaneEvent event, long now) {
        Standing before = row.standing();
        return row.with(
                switch (move) {
                    case REST -> before.waitingUntil(event.notBefore(), now);
                    case RETIME -> before.retimed(event, now);
                    case HURRY -> before.waitingUntil(0, now);
                    case BURY -> before.toBeBuried(Reason.LANE_OVERFLOW);
                    default ->
                        throw new IllegalStateException(move + " is not a transition that returns a row to waiting");
                });
    }

    /** Only a row that joins the queue leaves the window open. A row that returns or is replayed closes it. */
    private static boolean isStillOpen(Kind kind, @Nullable LaneRow known) {
        return known == null && (kind == Kind.ARRIVED || kind == Kind.BEHIND);
    }

    private static void enter(Change change, @Nullable LaneRow known, LaneRow row, boolean stillOpen) {
        change.put(row);
        Lane lane = change.lane();
        if (lane == null) {
            change.become(Lane.around(row, change.now()));
            return;
        }
        boolean isFirst = row.place().compareTo(lane.head()) < 0;
        boolean wasInFlight = known != null && known.state() == RowState.RELEASED;
        change.become(lane.plus(known == null ? 1 : 0, row.bytes() - (known == null ? 0 : known.bytes()))
                .headedBy(isFirst ? row.place() : lane.head())
                .with(lane.window().returned(row.place(), stillOpen, wasInFlight)));
    }

    private static void leave(Change change, LaneRow row, boolean opensWindow) {
        Lane lane = change.existing();
        change.remove(row.place());
        if (lane.rows() == 1) {
            change.become(null);
            return;
        }
        Lane.Window window = lane.window().settled(row.state() == RowState.RELEASED);
        Lane remaining = lane.plus(-1, -row.bytes());
        if (row.place().equals(lane.head())) {
            remaining = remaining.headedBy(follower(change, row.place(), remaining.rows()));
            window = opensWindow ? window.opened() : window;
        }
        change.become(remaining.with(window));
    }

    private static Place follower(Change change, Place place, int rows) {
        LaneRow next = change.first(Lane.successor(place), any -> true);
        if (next == null) {
            throw change.broken("counts " + rows + " more rows, but has none");
        }
        return next.place();
    }

    private static Move move(@Nullable LaneRow row, Kind kind) {
        return LaneTable.move(row == null ? RowState.ABSENT : row.state(), kind);
    }

    private static LaneRow present(Change change, @Nullable LaneRow row) {
        if (row == null) {
            throw change.broken("does not contain the row to update");
        }
        return row;
    }
}
