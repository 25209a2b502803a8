package io.tailrace.router.flow;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.record.Kind;
import io.tailrace.router.decode.Decoded;
import io.tailrace.router.lane.Budget;
import io.tailrace.router.lane.LaneEvent;
import io.tailrace.router.lane.LaneKey;
import io.tailrace.router.lane.LaneRow;
import io.tailrace.router.lane.RowState;
import java.time.Duration;
import java.util.Optional;

/**
 * Corrects lanes after a database failover has lost stamps that the router already knows. The table decides: the lane dispatches its row
 * again, and the executor's answer replaces the lost stamp. For use by one stream thread.
 */
final class LaneRepair {

    private static final long FIRST_CHECK_MILLIS = Duration.ofHours(1).toMillis();

    /** A failover loses recent commits, so a stamp that was confirmed once is checked rarely. */
    private static final long LATER_CHECK_MILLIS = Duration.ofDays(1).toMillis();

    private final Surroundings around;

    LaneRepair(Surroundings around) {
        this.around = around;
    }

    /** Time until a row is dispatched again. A longer wait is cut: if its stamp is lost, no resume will find the row. */
    static long waitMillis(Decoded answer) {
        return Math.min(answer.waitMillis(), answer.kind() == Kind.EARLY ? LATER_CHECK_MILLIS : FIRST_CHECK_MILLIS);
    }

    /** The table reports an overdue row of this key, so the head may wait for a lost stamp. */
    void checkHead(LaneKey lane) {
        LaneRow head = around.lanes().head(lane);
        if (head != null && head.state() == RowState.WAITING) {
            apply(lane, LaneEvent.Kind.HURRIED, head);
        }
    }

    /** Removes the head if its command has another place by now, or none. No answer would name the former place again. */
    void dropFormerPlace(LaneKey lane, Decoded answer) {
        LaneRow head = around.lanes().head(lane);
        if (head != null
                && !answer.place().equals(Optional.of(head.place()))
                && head.standing().turn() <= answer.turn()
                && head.record().headers().text(HeaderName.CE_ID).equals(Optional.of(answer.rowId()))) {
            apply(lane, LaneEvent.Kind.DEAD, head);
        }
    }

    /** Without a budget nothing is dispatched here; the next tick does that. */
    private void apply(LaneKey lane, LaneEvent.Kind kind, LaneRow row) {
        LaneEvent event = LaneEvent.of(kind, row.place(), row.standing().turn(), row.record());
        around.lanes()
                .settle(
                        around.lanes().hear(lane, event, around.clock().millis()),
                        (key, next) -> Optional.empty(),
                        Budget.NONE);
    }
}
