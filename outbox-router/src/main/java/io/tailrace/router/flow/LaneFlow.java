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

/** The part that all channels have in common: lanes, dead letters, and operators' actions on stopped keys. */
abstract class LaneFlow implements Releaser {

    static final ErrorTrail OVERFLOW = ErrorTrail.of("LaneOverflow", "the lane of its key is over its limits");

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

    /** Plans to write the change, and to dispatch the rows that may go then. */
    final Deed settle(Change change) {
        return new Deed(List.of(), budget -> task.lanes.settle(change, this, budget), () -> {});
    }

    final Deed settle(LaneKey lane, LaneEvent event) {
        return settle(task.lanes.hear(lane, event, task.now()));
    }

    /** The record that stays on the lane for a row that stops its key. It has no payload, so it fits where the row does not. */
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
                    "Lane command did nothing, the key does not stop at this row: act={} rowId={} key={} there={} state={}",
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
                        "Key stops no more at this row, its dead letter {}: of={} rowId={} key={}",
                        discards ? "is gone" : "stays",
                        channel,
                        rowId,
                        key));
    }
}
