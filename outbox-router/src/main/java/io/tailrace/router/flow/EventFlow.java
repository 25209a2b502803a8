package io.tailrace.router.flow;

import io.tailrace.contract.header.Addresses;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.record.ControlAction;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.kafka.store.LaneKey;
import io.tailrace.kafka.store.RawRecord;
import io.tailrace.router.decode.DecodedRecord;
import io.tailrace.router.decode.MalformedRecord;
import io.tailrace.router.decode.RecordDecoder;
import io.tailrace.router.lane.LaneEvent;
import io.tailrace.router.lane.LaneRow;
import io.tailrace.router.state.LateReplayTracker;

/**
 * Takes in new and replayed events, and operators' actions on them. An event is attempted at once, unless its key is
 * blocked. It then waits on its key's lane, from which {@link EventAttempts} attempts events in order.
 */
final class EventFlow {

    private static final RecordDecoder RAW_DECODER = RecordDecoder.ofRaw(RecordKind.EVENT);
    private static final RecordDecoder RETRY_DECODER =
            RecordDecoder.forRetryTopic(RecordKind.REPLAY, RecordKind.CONTROL);

    final EventAttempts attempts;
    private final TaskView task;
    private final LateReplayTracker lateReplays;

    EventFlow(TaskView task) {
        this.task = task;
        this.lateReplays = new LateReplayTracker(task.history);
        this.attempts = new EventAttempts(task, lateReplays);
        // The task's previous owner may have read a notice.
        task.decider.subscribers().onChange();
    }

    Plan onRawRecord(RawRecord record) {
        return switch (RAW_DECODER.decode(record)) {
            case DecodedRecord event -> onEvent(event);
            case MalformedRecord malformed -> attempts.onMalformed(malformed);
        };
    }

    private Plan onEvent(DecodedRecord event) {
        return attemptOrEnqueue(attempts.laneOf(event), event, LaneEvent.Kind.ARRIVED);
    }

    /** Plans a record of the retry topic: a replay or an operator's action. The router's own notices are ignored. */
    Plan onRetryRecord(RawRecord record) {
        if (Addresses.isNotice(record.headers())) {
            return Plan.NONE.then(task.decider.subscribers()::onChange);
        }
        if (record.is(RecordKind.WAITING) || record.is(RecordKind.DONE)) {
            return Plan.NONE;
        }
        return switch (RETRY_DECODER.decode(record)) {
            case DecodedRecord row -> row.kind() == RecordKind.CONTROL ? onControl(row) : replay(row);
            case MalformedRecord malformed -> attempts.onMalformed(malformed);
        };
    }

    private Plan onControl(DecodedRecord control) {
        Plan plan = attempts.unblock(control, () -> {});
        boolean deletesDeadLetter = control.asksTo(ControlAction.DISCARD) && control.orderingKey() != null;
        return deletesDeadLetter
                ? plan.then(() -> lateReplays.recordDeadLetterRemoved(attempts.laneOf(control)))
                : plan;
    }

    /** Resets the attempt count. The record keeps its last error until the next attempt ends. */
    private Plan replay(DecodedRecord event) {
        LaneKey lane = attempts.laneOf(event);
        DecodedRecord reset = event.with(event.record().headers().without(HeaderName.ATTEMPT));
        return attemptOrEnqueue(lane, reset, LaneEvent.Kind.REPLAYED_UNFENCED);
    }

    private Plan attemptOrEnqueue(LaneKey lane, DecodedRecord event, LaneEvent.Kind kind) {
        LaneRow row = LaneRow.fresh(event.seq(), event.record());
        return task.lanes.isBlocked(lane)
                ? attempts.planLaneUpdate(lane, row.event(kind))
                : attempts.attemptNow(lane, row, event);
    }
}
