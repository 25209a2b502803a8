package io.tailrace.router.flow;

import io.tailrace.broker.store.LaneKey;
import io.tailrace.broker.store.RowState;
import io.tailrace.contract.OneLine;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.retry.ErrorTrail;
import io.tailrace.router.decode.Decoded;
import io.tailrace.router.decode.RawRecord;
import io.tailrace.router.lane.Change;
import io.tailrace.router.lane.LaneEvent;
import io.tailrace.router.lane.LaneRow;
import io.tailrace.router.lane.Releaser;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Base class of the flows that queue the rows of blocked keys; it handles lane updates and the operator actions skip
 * and discard.
 */
abstract class LaneFlow implements Releaser {

    static final ErrorTrail OVERFLOW = ErrorTrail.of("LaneOverflow", "too many rows or bytes are waiting for this key");

    private static final Logger LOG = LoggerFactory.getLogger(LaneFlow.class);

    private static final List<HeaderName> IDENTITY = List.of(
            HeaderName.CE_ID,
            HeaderName.CE_TYPE,
            HeaderName.CE_SOURCE,
            HeaderName.CE_PARTITIONKEY,
            HeaderName.CE_EVENTVERSION,
            HeaderName.KIND,
            HeaderName.SEQ);

    final String channel;
    final Surroundings task;
    final Parking parking;

    LaneFlow(String channel, Surroundings task) {
        this.channel = channel;
        this.task = task;
        this.parking = new Parking(channel, task);
    }

    final LaneKey laneOf(Decoded row) {
        return LaneKey.of(channel, row.source(), row.orderingKey(), row.rowId());
    }

    /** Plans to store the change and to dispatch the rows that it unblocks. */
    final Deed settle(Change change) {
        return new Deed(List.of(), budget -> task.lanes.settle(change, this, budget), () -> {});
    }

    final Deed settle(LaneKey lane, LaneEvent event) {
        return settle(task.lanes.hear(lane, event, task.now()));
    }

    /**
     * Builds the record that stays on the lane for a row that stops its key. It takes a few hundred bytes, so it fits
     * even on a full lane. It has no payload, so only the dead letter can replay the row.
     */
    static RawRecord marker(RawRecord record) {
        Headers.Builder headers = Headers.builder();
        IDENTITY.forEach(
                name -> headers.putIfPresent(name, record.headers().text(name).orElse(null)));
        return record.withoutValue(headers.put(HeaderName.PAYLOAD, "omitted").build());
    }

    /**
     * Plans an operator's action on a row that stops its key. {@code skip} applies only to the head, and keeps the dead letter.
     * {@code discard} deletes the letter, so it applies anywhere on the lane: no row may stop a key without a letter.
     *
     * @param ifRemoved runs if the row leaves its lane
     */
    final Deed unblock(Decoded control, Runnable ifRemoved) {
        boolean discards = control.act().equals("discard");
        if (!discards && !control.act().equals("skip")) {
            return parking.unknown(control);
        }
        LaneKey lane = laneOf(control);
        LaneRow row = discards ? task.lanes.row(lane, control.seq()) : task.lanes.head(lane);
        if (row == null && discards) {
            return Deed.NONE; // Most dead letters stop no key.
        }
        String found = row == null ? "" : row.record().text(HeaderName.CE_ID);
        String rowId = OneLine.of(control.rowId());
        String key = OneLine.of(control.orderingKey());
        if (row == null || row.state() != RowState.HALTED || !found.equals(control.rowId())) {
            return Deed.run(() -> LOG.info(
                    "Action ignored, because the key is not stopped at this row: act={} rowId={} key={} there={} state={}",
                    control.act(),
                    rowId,
                    key,
                    OneLine.of(found),
                    row == null ? RowState.ABSENT : row.state()));
        }
        return settle(lane, row.event(LaneEvent.Kind.SKIPPED))
                .and(discards ? parking.tombstone(control) : Deed.NONE)
                .then(ifRemoved)
                .then(() -> LOG.info(
                        "Key is no longer stopped at this row; its dead letter {}: of={} rowId={} key={}",
                        discards ? "is deleted" : "stays",
                        channel,
                        rowId,
                        key));
    }
}
