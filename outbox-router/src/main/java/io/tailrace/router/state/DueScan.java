package io.tailrace.router.state;

import io.tailrace.contract.record.Bytes;
import io.tailrace.router.lane.ByteStore;
import io.tailrace.router.lane.WorkBudget;
import java.util.Arrays;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Predicate;

/**
 * Walks through the index of due times for the lanes' timers, or for the commands that follow one clock, and passes over
 * the other entries. It keeps its bounds in memory only, and starts at the beginning when a task is opened. For use by
 * one stream thread at a time.
 */
final class DueScan {

    /** Large enough to amortize the seek, small enough to discard when the budget runs out. */
    static final int BATCH_SIZE = 64;

    private final ByteStore store;
    private final Predicate<DueEntry> isOwn;

    /** Timers sort before the commands of their instant, so their scan leaps over a burst at its first command. */
    private final boolean isForTimers;

    /** No own entry sorts before it. Scans start there to avoid thousands of tombstones. */
    private Bytes cursor = ByteStore.START;

    /** No own entry is due before it. It can be too early, which the next scan corrects. */
    private long nextAt = Long.MIN_VALUE;

    /** Whether an own entry is at the cursor, and its clock has not reached it. */
    private boolean isWaiting;

    /**
     * No own entry lies between these two. So an entry that is added in the past does not make the scan pass again over
     * all that waits for another clock.
     */
    private Bytes lastAddedBehind = ByteStore.START;

    private Bytes passedUpTo = ByteStore.START;

    private DueScan(ByteStore store, Predicate<DueEntry> isOwn, boolean isForTimers) {
        this.store = store;
        this.isOwn = isOwn;
        this.isForTimers = isForTimers;
    }

    static DueScan ofTimers(ByteStore store) {
        Predicate<DueEntry> isTimer = entry -> switch (entry) {
            case DueEntry.LaneTimer _ -> true;
            case DueEntry.Command _ -> false;
        };
        return new DueScan(store, isTimer, true);
    }

    static DueScan ofCommands(ByteStore store, Predicate<DueEntry.Command> isOwn) {
        Predicate<DueEntry> isOwnCommand = entry -> switch (entry) {
            case DueEntry.Command command -> isOwn.test(command);
            case DueEntry.LaneTimer _ -> false;
        };
        return new DueScan(store, isOwnCommand, false);
    }

    /** A lower bound of the next due time; {@link DueIndex#NOTHING_DUE} if there is no own entry. */
    long nextAt() {
        return nextAt;
    }

    /** Whether the scan has stopped at an own entry that is overdue by the router's clock. It is due at {@link #nextAt}. */
    boolean isWaiting() {
        return isWaiting;
    }

    /** Tells a new scan when the first entry of the index is due. */
    void startAt(long earliest) {
        nextAt = earliest;
    }

    void onAdded(Bytes position, long at) {
        if (isBefore(position, cursor)) {
            cursor = position;
            isWaiting = false;
        }
        if (isBefore(position, passedUpTo) && isBefore(lastAddedBehind, position)) {
            lastAddedBehind = position;
        }
        nextAt = Math.min(nextAt, at);
    }

    void onRemoved() {
        isWaiting = false;
    }

    /**
     * Visits the own entries up to the limit in order, within the budget. The action must delete its entry. Entries that
     * it adds can be visited in the same call.
     */
    void run(long limit, long now, WorkBudget budget, BiConsumer<Bytes, DueEntry> action) {
        long horizon = Math.max(limit, now);
        // Usually one entry is due, and the second gives the next due time.
        for (int size = 2; nextAt <= (isWaiting ? limit : horizon); size = Math.min(4 * size, BATCH_SIZE)) {
            List<ByteStore.Entry> entries = store.scanFrom(cursor, size);
            // The bound is computed anew, from the entry at which the scan stops and from those that actions add.
            nextAt = DueIndex.NOTHING_DUE;
            isWaiting = false;
            for (int i = 0; i < entries.size(); i++) {
                Bytes position = entries.get(i).key();
                DueEntry due = DueCodec.decode(position, entries.get(i).value());
                boolean isOwnEntry = isOwn.test(due);
                isWaiting = isOwnEntry && due.at() > limit && due.at() <= horizon;
                if (due.at() > horizon || isWaiting || !(isOwnEntry ? budget.tryAcquire() : budget.tryPass())) {
                    cursor = nextAt == DueIndex.NOTHING_DUE ? position : cursor;
                    nextAt = Math.min(nextAt, due.at());
                    return;
                }
                cursor = isForTimers && !isOwnEntry ? DueCodec.first(due.at() + 1) : ByteStore.after(position);
                if (isOwnEntry) {
                    action.accept(position, due);
                } else if (isBefore(passedUpTo, cursor)) {
                    passedUpTo = cursor;
                }
                if (jump() || nextAt <= horizon || i == size - 1) {
                    // Read again: an added entry may sort before the next one in this batch, or more may follow.
                    nextAt = Math.min(nextAt, due.at());
                    break;
                }
            }
        }
    }

    private boolean jump() {
        if (!isBefore(lastAddedBehind, cursor) || !isBefore(cursor, passedUpTo)) {
            return false;
        }
        cursor = passedUpTo;
        lastAddedBehind = ByteStore.START;
        return true;
    }

    private static boolean isBefore(Bytes left, Bytes right) {
        return Arrays.compareUnsigned(left.array(), right.array()) < 0;
    }
}
