package io.tailrace.router.flow;

import io.tailrace.contract.SafeText;
import io.tailrace.contract.header.CommitTime;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.FailureStage;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.record.Reason;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.contract.retry.ErrorDetails;
import io.tailrace.kafka.store.LaneKey;
import io.tailrace.kafka.store.RawRecord;
import io.tailrace.router.decode.DecodedRecord;
import io.tailrace.router.decode.MalformedRecord;
import io.tailrace.router.decode.RecordDecoder;
import io.tailrace.router.lane.LaneEvent;
import io.tailrace.router.lane.LaneRow;
import io.tailrace.router.lane.WorkBudget;
import io.tailrace.router.output.DeadLetterCause;
import io.tailrace.router.output.OutgoingRecord;
import io.tailrace.router.output.RouterRecords;
import io.tailrace.router.routing.RoutingDecision;
import io.tailrace.router.state.LateReplayTracker;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Attempts to deliver an event, and plans the result: publish it, wait for its destination, retry it or give it up. A
 * failure blocks the key, and the event waits on its lane for the next attempt.
 */
final class EventAttempts extends LaneFlow {

    private static final Logger LOG = LoggerFactory.getLogger(EventAttempts.class);

    private static final RecordDecoder STORED_DECODER =
            RecordDecoder.forRetryTopic(RecordKind.EVENT, RecordKind.REPLAY);

    /**
     * A planned attempt.
     *
     * @param outcome its effect on the row's lane
     * @param waitsOn the lane on which the row stays; null if the row is finished
     */
    private record Attempt(
            Plan plan, LaneEvent outcome, @Nullable LaneKey waitsOn) {}

    private final LateReplayTracker lateReplays;
    private final RandomGenerator jitter;

    EventAttempts(TaskView task, LateReplayTracker lateReplays) {
        super(Topics.EVENTS, task);
        this.lateReplays = lateReplays;
        // Seeded by the clock, so that a run on a simulated clock can be repeated.
        this.jitter = new SplittableRandom(task.now());
    }

    /** Attempts an event whose key is not blocked. */
    Plan attemptNow(LaneKey lane, LaneRow row, DecodedRecord event) {
        return enqueueIfUnfinished(row, attempt(lane, row, event));
    }

    /** Puts an unfinished row on its lane. Behind other rows it has no timer of its own. */
    private Plan enqueueIfUnfinished(LaneRow row, Attempt attempt) {
        LaneKey lane = attempt.waitsOn();
        if (lane == null) {
            return attempt.plan();
        }
        boolean queues = attempt.outcome().kind() != LaneEvent.Kind.STOPPED && task.lanes.isBlocked(lane);
        LaneEvent event =
                queues ? LaneEvent.of(LaneEvent.Kind.ARRIVED, row.place(), 0, row.record()) : attempt.outcome();
        return attempt.plan().and(planLaneUpdate(lane, event));
    }

    /** Attempts a row of a lane synchronously. A row that moves to another lane continues in a later tick. */
    @Override
    public Optional<LaneEvent> dispatch(LaneKey lane, LaneRow row) {
        Attempt attempt = task.planOrReject(
                row.record(),
                () -> attemptStored(lane, row),
                bug -> reject(lane, row, Reason.TIMER_ERROR, bug, FailureStage.TIMER));
        attempt.plan().execute(task.output, WorkBudget.NONE);
        return Optional.of(attempt.outcome());
    }

    private Attempt attemptStored(LaneKey lane, LaneRow row) {
        Reason rejectReason = row.status().rejectReason();
        if (rejectReason != null) {
            return reject(lane, row, rejectReason, OVERFLOW, FailureStage.LANE);
        }
        Attempt attempt = switch (STORED_DECODER.decode(row.record())) {
            case DecodedRecord event -> attempt(lane, row, event);
            case MalformedRecord malformed ->
                deadLetter(lane, row, malformed.rowId(), DeadLetterCause.of(malformed, 1));
        };
        // A row without a key moves between its own lane and that of a destination.
        boolean moves = attempt.waitsOn() != null && !lane.equals(attempt.waitsOn());
        return moves ? new Attempt(enqueueIfUnfinished(row, attempt), row.event(LaneEvent.Kind.DONE), null) : attempt;
    }

    private Attempt attempt(LaneKey lane, LaneRow row, DecodedRecord event) {
        int attempts = row.status().attempts();
        long now = task.now();
        RoutingDecision decision =
                task.decider.decide(markLate(lane, event), attempts, timesFoundDown(row), now, jitter.nextDouble());
        return switch (decision) {
            case RoutingDecision.Publish publish -> publish(lane, row, event, publish, now);
            case RoutingDecision.Wait wait -> waitForDestination(row, event, wait);
            case RoutingDecision.Retry retry -> retry(row, event, retry);
            case RoutingDecision.DeadLetter dead -> giveUp(lane, row, event, dead);
        };
    }

    private Attempt giveUp(LaneKey lane, LaneRow row, DecodedRecord event, RoutingDecision.DeadLetter dead) {
        DeadLetterCause cause = new DeadLetterCause(
                dead.reason(), dead.attempts(), dead.error(), FailureStage.DECIDE.text(), event.seq());
        Attempt rejected = deadLetter(lane, row, event.rowId(), cause);
        Plan counted = rejected.plan().then(() -> task.metrics.recordAttempts(dead.attempts()));
        return new Attempt(counted, rejected.outcome(), rejected.waitsOn());
    }

    /** Marks a replayed event as late if newer events of its key were delivered before it. */
    private DecodedRecord markLate(LaneKey lane, DecodedRecord event) {
        if (event.orderingKey() == null || !event.record().has(HeaderName.REPLAY_ID)) {
            return event;
        }
        Headers headers = event.record().headers();
        boolean isLate = lateReplays.isLate(lane, event.seq());
        return event.with(isLate ? headers.with(HeaderName.LATE, "true") : headers.without(HeaderName.LATE));
    }

    private Attempt publish(LaneKey lane, LaneRow row, DecodedRecord event, RoutingDecision.Publish publish, long now) {
        List<OutgoingRecord> records = new ArrayList<>(publish.records().size() + 3);
        records.addAll(publish.records());
        if (publish.addressed() != null) {
            records.add(publish.addressed());
        }
        if (publish.audited()) {
            records.add(task.policies.redactor().auditCopy(event, publish.records()));
        }
        task.policies.redactor().eventScrubRequest(event, publish.addressed()).ifPresent(records::add);
        long committed = CommitTime.of(event.record().headers()).orElse(now);
        Plan plan = Plan.send(records, () -> {
            if (event.orderingKey() != null) {
                lateReplays.delivered(lane, event.seq());
                if (event.record().has(HeaderName.REPLAY_ID)) {
                    lateReplays.recordDeadLetterRemoved(lane);
                }
            }
            task.metrics.recordRouted(channel, event.name(), Duration.ofMillis(Math.max(0, now - committed)));
            task.metrics.recordAttempts(row.status().attempts());
        });
        return new Attempt(plan, row.event(LaneEvent.Kind.DONE), null);
    }

    /** Rows without a key wait for a destination, or for a schema, on one shared lane. */
    private Attempt waitForDestination(LaneRow row, DecodedRecord event, RoutingDecision.Wait wait) {
        int attempts = row.status().attempts();
        int revision = row.status().revision() + 1;
        int waits = 1 + timesFoundDown(row) + (wait.isKnownDown() ? 1 : 0);
        // Operators read the topic from the stored row, because their routes may differ from this router's.
        RawRecord named =
                event.record().with(event.record().headers().with(HeaderName.DESTINATION, wait.destination()));
        boolean isFirstWait = wait.isKnownDown() && timesFoundDown(row) == 0;
        return new Attempt(
                isFirstWait ? sendWaitingNotice(event.record(), event.seq(), attempts, wait.until()) : Plan.NONE,
                new LaneEvent(
                        LaneEvent.Kind.UNDELIVERABLE, row.place(), revision, wait.until(), attempts, waits, named),
                event.orderingKey() == null
                        ? LaneKey.ofDestination(channel, event.source(), wait.lane())
                        : laneOf(event));
    }

    /** How often the destination was found down. Once a row has waited, its stored count is one higher than that. */
    private static int timesFoundDown(LaneRow row) {
        return Math.max(0, row.status().waits() - 1);
    }

    private Attempt retry(LaneRow row, DecodedRecord event, RoutingDecision.Retry retry) {
        RawRecord record = withFailureHeaders(event.record(), retry);
        int revision = row.status().revision() + 1;
        return new Attempt(
                sendWaitingNotice(record, event.seq(), retry.attempts(), retry.at())
                        .then(() -> reportRetry(event, retry)),
                new LaneEvent(LaneEvent.Kind.FAILED, row.place(), revision, retry.at(), retry.attempts(), 0, record),
                laneOf(event));
    }

    private void reportRetry(DecodedRecord event, RoutingDecision.Retry retry) {
        task.metrics.recordFailedDelivery(event.name(), retry.error().errorClass());
        LOG.warn(
                "Attempt failed: rowId={} key={} attempt={} reason={} name={}; its key is blocked until the retry at {}",
                SafeText.of(event.rowId()),
                SafeText.of(event.orderingKey()),
                retry.attempts(),
                retry.cause(),
                SafeText.of(event.name()),
                Instant.ofEpochMilli(retry.at()));
    }

    private RawRecord withFailureHeaders(RawRecord record, RoutingDecision.Retry retry) {
        String now = Long.toString(task.now());
        Headers headers = record.headers();
        return record.with(RouterRecords.withError(headers.toBuilder(), retry.error())
                .put(HeaderName.REASON, retry.cause().text())
                .put(HeaderName.STAGE, FailureStage.DECIDE.text())
                .put(HeaderName.ATTEMPT, retry.attempts())
                .put(HeaderName.FAILED_AT, now)
                .put(
                        HeaderName.FIRST_FAILED_AT,
                        headers.text(HeaderName.FIRST_FAILED_AT).orElse(now))
                .build());
    }

    private Plan sendWaitingNotice(RawRecord record, Place seq, int attempts, long until) {
        return Plan.send(RouterRecords.waitingNotice(record, seq, task.topics.retry(channel), attempts, until));
    }

    /**
     * Plans the dead letter of a malformed record. It can stop its key only if it has a place, and the id and source
     * that an operator needs to skip it.
     */
    Plan onMalformed(MalformedRecord malformed) {
        RawRecord record = malformed.record();
        if (record.is(RecordKind.CONTROL)) {
            return deadLetters.planUnreadable(malformed);
        }
        Place seq = malformed.seq();
        String key = record.headers().text(HeaderName.CE_PARTITIONKEY).orElse(null);
        if (seq == null || !record.has(HeaderName.CE_SOURCE) || !record.has(HeaderName.CE_ID)) {
            return deadLetters.plan(malformed, 1);
        }
        LaneKey lane = LaneKey.of(channel, record.text(HeaderName.CE_SOURCE), key, malformed.rowId());
        LaneRow row = LaneRow.fresh(seq, record);
        return enqueueIfUnfinished(row, deadLetter(lane, row, malformed.rowId(), DeadLetterCause.of(malformed, 1)));
    }

    private Attempt reject(LaneKey lane, LaneRow row, Reason reason, ErrorDetails error, FailureStage stage) {
        String rowId = row.record().headers().text(HeaderName.CE_ID).orElseGet(row.record()::origin);
        return deadLetter(
                lane,
                row,
                rowId,
                new DeadLetterCause(reason, row.status().attempts(), error, stage.text(), row.place()));
    }

    private Attempt deadLetter(LaneKey lane, LaneRow row, String rowId, DeadLetterCause cause) {
        Plan plan = deadLetters.plan(row.record(), rowId, cause);
        Place seq = cause.seq();
        if (seq != null && lane.type() == LaneKey.LaneType.KEYED) {
            plan = plan.then(
                    () -> lateReplays.recordDeadLetter(lane, seq, row.record().has(HeaderName.REPLAY_ID)));
        }
        if (!stopsKey(lane, row)) {
            return new Attempt(plan, row.event(LaneEvent.Kind.DEAD), null);
        }
        return new Attempt(plan, row.with(stopMarker(row.record(), cause)).event(LaneEvent.Kind.STOPPED), lane);
    }

    /** The marker names the cause, because {@code status} and the console read the stopped keys of events from it. */
    private RawRecord stopMarker(RawRecord event, DeadLetterCause cause) {
        RawRecord marker = stopMarker(event);
        ErrorDetails masked = task.policies.redactor().forDeadLetter(channel, event, cause.error());
        // With this reason they would advise a discard, but the row of a record that cannot be decoded may be valid.
        boolean isUndecoded =
                cause.reason() == Reason.MALFORMED && !cause.stage().equals(FailureStage.CAPTURE.text());
        return marker.with(marker.headers().toBuilder()
                .putIfPresent(
                        HeaderName.REASON, isUndecoded ? null : cause.reason().text())
                .put(HeaderName.ERROR_MESSAGE, masked.message())
                .build());
    }

    private boolean stopsKey(LaneKey lane, LaneRow row) {
        return lane.type() == LaneKey.LaneType.KEYED
                && task.decider.stopsKey(row.record().headers());
    }
}
