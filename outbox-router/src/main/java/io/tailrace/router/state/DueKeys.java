package io.tailrace.router.state;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.record.Bytes;
import io.tailrace.router.lane.ByteStore;
import io.tailrace.router.lane.KeyFilter;
import io.tailrace.router.lane.WorkBudget;
import java.time.Duration;
import java.util.Arrays;
import java.util.function.Consumer;

/**
 * Knows the ordering keys of the commands in the {@link DueIndex} that are due soon, so that a new command of another key
 * need not queue behind them.
 *
 * <p>The filter has exactly the stored commands that sort before a cursor. An entry before it is counted when it is added
 * and when it is deleted, and a later one when the cursor passes it. The cursor starts at the beginning when a task opens,
 * and stays one to two hours ahead of the router's clock. Until it has passed an instant, every key may be due then.
 *
 * <p>For use by one stream thread at a time.
 */
final class DueKeys {

    private static final long LEAD_MILLIS = Duration.ofHours(1).toMillis();

    private final ByteStore store;
    private final KeyFilter filter;

    private Bytes cursor = ByteStore.START;

    /** No command with a key is due earlier and lies behind the cursor. It can be too early, which the next count corrects. */
    private long firstUncounted;

    DueKeys(ByteStore store, KeyFilter filter) {
        this.store = store;
        this.filter = filter;
    }

    /** Tells a new instance when the first entry of the index is due. */
    void startAt(long earliest) {
        firstUncounted = earliest;
    }

    /** Whether the index may have a command of this key that is due at the instant. */
    boolean mayBeDue(String key, long instant) {
        return firstUncounted <= instant || filter.mayContain(Bytes.utf8(key));
    }

    /** Call it for a command that was not stored at this position. */
    void onAdded(Bytes position, DueEntry.Command command) {
        if (isCounted(position)) {
            withKey(command, filter::add);
        } else {
            withKey(command, _ -> firstUncounted = Math.min(firstUncounted, command.at()));
        }
    }

    /** Call it only for an entry that was stored, as it was stored. Otherwise a key could be missed, and lose its order. */
    void onDeleted(Bytes position, DueEntry entry) {
        if (isCounted(position)) {
            withKey(entry, filter::remove);
        }
    }

    /** When {@link #count} is to be called next; {@link DueIndex#NOTHING_DUE} if all commands are counted. */
    long nextAt() {
        return firstUncounted == DueIndex.NOTHING_DUE ? firstUncounted : Math.max(0, firstUncounted - LEAD_MILLIS);
    }

    /** Moves the cursor ahead within the budget, if an uncounted command is due soon. */
    void count(long now, WorkBudget budget) {
        if (nextAt() > now) {
            return;
        }
        long horizon = now + 2 * LEAD_MILLIS;
        Bytes rest = store.find(cursor, null, entry -> {
            if (DueCodec.instant(entry.key()) >= horizon || !budget.tryAcquire()) {
                return entry.key();
            }
            withKey(DueCodec.decode(entry.key(), entry.value()), filter::add);
            return null;
        });
        firstUncounted = rest == null ? DueIndex.NOTHING_DUE : DueCodec.instant(rest);
        Bytes reached = rest == null || firstUncounted >= horizon ? DueCodec.first(horizon) : rest;
        // The router's clock may have been set back.
        cursor = isCounted(reached) ? cursor : reached;
    }

    private boolean isCounted(Bytes position) {
        return Arrays.compareUnsigned(position.array(), cursor.array()) < 0;
    }

    private static void withKey(DueEntry entry, Consumer<Bytes> action) {
        switch (entry) {
            case DueEntry.Command command ->
                command.record()
                        .headers()
                        .text(HeaderName.CE_PARTITIONKEY)
                        .map(Bytes::utf8)
                        .ifPresent(action);
            case DueEntry.LaneTimer _ -> {}
        }
    }
}
