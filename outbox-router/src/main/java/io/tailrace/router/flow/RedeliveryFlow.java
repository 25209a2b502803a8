package io.tailrace.router.flow;

import io.tailrace.contract.record.FailureStage;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.record.Reason;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.kafka.store.LaneKey;
import io.tailrace.kafka.store.RowState;
import io.tailrace.router.decode.DecodedRecord;
import io.tailrace.router.lane.LaneEvent;
import io.tailrace.router.lane.LaneRow;
import io.tailrace.router.lane.WorkBudget;
import io.tailrace.router.output.OutgoingRecord;
import io.tailrace.router.output.RouterRecords;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Base class of the router's flows that queue waiting commands or subscription events by key, and send them to the
 * executors again when due. Lanes dispatch to the redelivery topic, and repeat a dispatch that gets no reply.
 * Executors' replies and operators' actions both change them.
 */
abstract class RedeliveryFlow extends LaneFlow {

    final String redeliveryTopic;

    RedeliveryFlow(String channel, TaskView task) {
        super(channel, task);
        this.redeliveryTopic = task.topics.redelivery(channel);
    }

    /** Dispatches a row of a lane. A row that is given up goes to an executor too, which stamps it dead. */
    @Override
    public Optional<LaneEvent> dispatch(LaneKey lane, LaneRow row) {
        Reason rejectReason = row.status().rejectReason();
        OutgoingRecord record = task.planOrReject(
                row.record(),
                () -> rejectReason == null
                        ? redelivery(row)
                        : RouterRecords.rejection(redelivery(row), rejectReason, OVERFLOW, FailureStage.LANE.text()),
                bug -> RouterRecords.rejection(redelivery(row), Reason.TIMER_ERROR, bug, FailureStage.TIMER.text()));
        dispatch(record).execute(task.output, WorkBudget.NONE);
        return Optional.empty();
    }

    private OutgoingRecord redelivery(LaneRow row) {
        RecordKind kind = row.record().is(RecordKind.REPLAY) ? RecordKind.REPLAY : RecordKind.REDELIVERY;
        return RouterRecords.redelivery(
                row.record(), redeliveryTopic, kind, row.place(), row.status().revision());
    }

    Plan dispatch(OutgoingRecord record) {
        return Plan.send(record, () -> task.metrics.recordDispatch(channel));
    }

    /**
     * Resumes a paused event. The control record lacks the payload, so an event that is on no lane cannot be
     * dispatched. Either its reply is still in transit and will be due on arrival, or upkeep dispatches it.
     */
    Plan resume(DecodedRecord control, Place place) {
        LaneRow stored = storedRow(control, place);
        if (stored == null) {
            return Plan.run(() ->
                    task.finished.markResumed(channel, control.source(), control.rowId(), control.revision() - 1));
        }
        // No resume is dropped as stale: after a DELETE or a failover, the table counts revisions that the lane has
        // seen.
        // If the event must still wait, the executor says so.
        int revision = Math.max(control.revision(), stored.status().revision() + 1);
        return planLaneUpdate(
                laneOf(control), LaneEvent.of(LaneEvent.Kind.RESCHEDULED, place, revision, control.record()));
    }

    /**
     * Called for a row that its table treats as live. If the key is stopped here at or before that row, has an executor
     * recheck the stopped row.
     */
    Plan checkStop(DecodedRecord row, Place place) {
        LaneRow head = task.lanes.head(laneOf(row));
        return head != null && head.state() == RowState.STOPPED && head.place().compareTo(place) <= 0
                ? checkStop(head)
                : Plan.NONE;
    }

    /** Has an executor recheck a stopped row. One that is still dead does not run, and its reply changes nothing. */
    Plan checkStop(LaneRow stopped) {
        return Plan.send(redelivery(stopped));
    }

    /** The table reports an overdue row of this key, so the head may wait for a lost stamp. The next tick dispatches it. */
    void checkHead(DecodedRecord overdue) {
        LaneRow head = task.lanes.head(laneOf(overdue));
        if (head != null && head.state() == RowState.WAITING) {
            planLaneUpdate(laneOf(overdue), head.event(LaneEvent.Kind.EXPEDITED))
                    .execute(task.output, WorkBudget.NONE);
        }
    }

    @Nullable
    LaneRow storedRow(DecodedRecord row, Place place) {
        return task.lanes.row(laneOf(row), place);
    }

    boolean isStopped(DecodedRecord row, Place place) {
        LaneRow stored = storedRow(row, place);
        return stored != null && stored.state() == RowState.STOPPED;
    }

    /** From now on, delayed replies up to this revision are ignored. */
    void markFinished(DecodedRecord row, int revision) {
        task.finished.add(channel, row.source(), row.rowId(), revision);
    }
}
