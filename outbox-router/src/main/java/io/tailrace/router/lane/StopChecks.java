package io.tailrace.router.lane;

import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.kafka.store.LaneKey;
import io.tailrace.kafka.store.RowState;
import java.time.Duration;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Finds the dead commands that stop a key, four times a day, so that the router can compare them with their table. A
 * failover or an UPDATE by hand can end such a stop without a message, and the key would be listed as stopped forever.
 *
 * <p>A stopped lane has no timer, so a round scans the lanes. Nothing is stored: rounds begin at fixed times of the day,
 * and a restart ends one. For use by one stream thread.
 */
public final class StopChecks {

    private static final long INTERVAL_MILLIS = Duration.ofHours(6).toMillis();

    private final LaneStore store;

    private long roundAt = Lane.NEVER;

    /** The lane at which the current round continues. */
    private Bytes from = ByteStore.START;

    public StopChecks(LaneStore store) {
        this.store = store;
    }

    /** When {@link #run} has work, in epoch milliseconds; {@link Long#MAX_VALUE} while no key is stopped. */
    public long nextAt(long now) {
        long next = now - Math.floorMod(now, INTERVAL_MILLIS) + INTERVAL_MILLIS;
        if (store.hasStoppedKeys()) {
            roundAt = Math.min(roundAt, next);
        } else {
            endRound();
        }
        return roundAt;
    }

    /** Continues a round that is due, within the budget. {@code check} must not change a lane. */
    public void run(long now, WorkBudget budget, Consumer<LaneRow> check) {
        if (nextAt(now) > now) {
            return;
        }
        boolean isComplete = store.visit(from, (key, lane) -> {
            from = key.bytes();
            if (!budget.tryAcquire()) {
                return false;
            }
            LaneRow stop = stopOf(key, lane);
            if (stop != null) {
                check.accept(stop);
            }
            return true;
        });
        if (isComplete) {
            endRound();
        }
    }

    private void endRound() {
        from = ByteStore.START;
        roundAt = Lane.NEVER;
    }

    private @Nullable LaneRow stopOf(LaneKey key, Lane lane) {
        LaneRow head = lane.isStopped() && key.channel().equals(Topics.COMMANDS) ? store.row(key, lane.head()) : null;
        return head != null && head.state() == RowState.STOPPED ? head : null;
    }
}
