package io.tailrace.router.flow;

import io.tailrace.contract.SafeText;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.ControlAction;
import io.tailrace.contract.record.PayloadForm;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.retry.ErrorDetails;
import io.tailrace.kafka.store.LaneKey;
import io.tailrace.kafka.store.RawRecord;
import io.tailrace.kafka.store.RowState;
import io.tailrace.router.decode.DecodedRecord;
import io.tailrace.router.lane.LaneChange;
import io.tailrace.router.lane.LaneEvent;
import io.tailrace.router.lane.LaneRow;
import io.tailrace.router.lane.RowDispatcher;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Base class of the flows that queue the rows of blocked keys; it handles lane updates and the operator actions skip
 * and discard.
 */
abstract class LaneFlow implements RowDispatcher {

    /** The error of a stored row that has a {@linkplain io.tailrace.router.lane.RowStatus#rejectReason reason}. */
    static final ErrorDetails OVERFLOW =
            ErrorDetails.of("LaneOverflow", "too many rows or bytes are waiting for this key");

    private static final Logger LOG = LoggerFactory.getLogger(LaneFlow.class);

    private static final List<HeaderName> IDENTITY_HEADERS = List.of(
            HeaderName.CE_ID,
            HeaderName.CE_TYPE,
            HeaderName.CE_SOURCE,
            HeaderName.CE_PARTITIONKEY,
            HeaderName.CE_EVENTVERSION,
            HeaderName.KIND,
            HeaderName.SEQ);

    final String channel;
    final TaskView task;
    final DeadLetterPlanner deadLetters;

    LaneFlow(String channel, TaskView task) {
        this.channel = channel;
        this.task = task;
        this.deadLetters = new DeadLetterPlanner(channel, task);
    }

    final LaneKey laneOf(DecodedRecord row) {
        return LaneKey.of(channel, row.source(), row.orderingKey(), row.rowId());
    }

    /** Plans to store the change and to dispatch the rows that it unblocks. */
    final Plan planLaneUpdate(LaneChange change) {
        return new Plan(List.of(), budget -> task.lanes.commit(change, this, budget), () -> {});
    }

    final Plan planLaneUpdate(LaneKey lane, LaneEvent event) {
        return planLaneUpdate(task.lanes.prepare(lane, event, task.now()));
    }

    /**
     * Builds the record that stays on the lane for a row that stops its key. It has no payload, so only the
     * dead letter can replay the row.
     */
    static RawRecord stopMarker(RawRecord record) {
        return stopMarker(record, Headers.builder());
    }

    /**
     * The marker of a subscription's event also keeps its origin, time and content type. A replay revives the inbox row at
     * the marker's revision, so a check that is read again after a crash can run the event, or report its failure.
     */
    static RawRecord runnableStopMarker(RawRecord record) {
        return stopMarker(record, record.headers().onlyKnown().withoutDelivery().toBuilder());
    }

    private static RawRecord stopMarker(RawRecord record, Headers.Builder headers) {
        IDENTITY_HEADERS.forEach(
                name -> headers.putIfPresent(name, record.headers().text(name).orElse(null)));
        return record.withoutValue(headers.put(PayloadForm.OMITTED).build());
    }

    /**
     * Plans an operator's action on a row that stops its key. {@code skip} applies only to the head, and keeps the dead letter.
     * {@code discard} deletes the letter, so it applies anywhere on the lane: no row may stop a key without a letter.
     *
     * @param ifRemoved runs if the row leaves its lane
     */
    final Plan unblock(DecodedRecord control, Runnable ifRemoved) {
        boolean discards = control.asksTo(ControlAction.DISCARD);
        if (!discards && !control.asksTo(ControlAction.SKIP)) {
            return deadLetters.planUnknownAction(control);
        }
        LaneKey lane = laneOf(control);
        // An event that a recovery has published again has a new seq, and keeps the place of its inbox row.
        Place place = control.place().orElse(control.seq());
        LaneRow row = discards ? task.lanes.row(lane, place) : task.lanes.head(lane);
        if (row == null && discards) {
            return Plan.NONE; // Most dead letters stop no key.
        }
        String found = row == null ? "" : row.record().text(HeaderName.CE_ID);
        String rowId = SafeText.of(control.rowId());
        String key = SafeText.of(control.orderingKey());
        if (row == null || row.state() != RowState.STOPPED || !found.equals(control.rowId())) {
            return Plan.run(() -> LOG.info(
                    "An operator's request to continue past a dead letter is ignored, because that"
                            + " row does not block its ordering key: act={} rowId={} key={} there={} state={}",
                    control.record().text(HeaderName.CONTROL),
                    rowId,
                    key,
                    SafeText.of(found),
                    row == null ? RowState.ABSENT : row.state()));
        }
        return planLaneUpdate(lane, row.event(LaneEvent.Kind.SKIPPED))
                .and(discards ? deadLetters.planTombstone(control) : Plan.NONE)
                .then(ifRemoved)
                .then(() -> LOG.info(
                        "An operator skipped a failed row, so later rows of its ordering"
                                + " key continue; its dead letter {}: of={} rowId={} key={}",
                        discards ? "is deleted" : "stays",
                        channel,
                        rowId,
                        key));
    }
}
