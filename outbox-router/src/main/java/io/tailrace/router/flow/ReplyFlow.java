package io.tailrace.router.flow;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.FailureStage;
import io.tailrace.contract.record.PayloadForm;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.record.Reason;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.contract.retry.ErrorDetails;
import io.tailrace.kafka.store.RawRecord;
import io.tailrace.kafka.store.RowState;
import io.tailrace.router.decode.DecodedRecord;
import io.tailrace.router.decode.MalformedRecord;
import io.tailrace.router.decode.RecordDecoder;
import io.tailrace.router.lane.LaneChange;
import io.tailrace.router.lane.LaneEvent;
import io.tailrace.router.lane.LaneEventResult;
import io.tailrace.router.lane.LaneRow;
import io.tailrace.router.lane.WorkBudget;
import io.tailrace.router.output.DeadLetterCause;
import io.tailrace.router.output.RouterRecords;
import io.tailrace.router.state.DueEntry;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Handles executors' replies and schedules retries for one channel: commands, or the events of one subscription.
 * Executors reply on the retry topic.
 *
 * <p>The handler's database guarantees order and single execution; the router only keeps the timers. When a failover
 * has lost a stamp, the lane dispatches the row again, and the executor replies with the state in the table.
 */
final class ReplyFlow extends RedeliveryFlow {

    /** Operators change commands in their table, so control records come here only for events. */
    private static final RecordDecoder COMMAND_DECODER = RecordDecoder.forRetryTopic(
            RecordKind.FAILED,
            RecordKind.BEHIND,
            RecordKind.EARLY,
            RecordKind.DONE,
            RecordKind.DEAD,
            RecordKind.REPLAY,
            RecordKind.WAITING);

    private static final RecordDecoder EVENT_DECODER = RecordDecoder.forRetryTopic(
            RecordKind.FAILED,
            RecordKind.BEHIND,
            RecordKind.EARLY,
            RecordKind.DONE,
            RecordKind.DEAD,
            RecordKind.REPLAY,
            RecordKind.WAITING,
            RecordKind.CONTROL);

    /** Well below the one second that an executor waits by itself, and longer than most replies take. */
    private static final long DUE_ROUNDING_MILLIS = 100;

    /** Caps the first wait: if a failover loses the row's stamp, no resume will find the row. */
    private static final long FIRST_CHECK_MILLIS = Duration.ofHours(1).toMillis();

    /** A failover loses recent commits, so a stamp that was confirmed once is checked rarely. */
    private static final long LATER_CHECK_MILLIS = Duration.ofDays(1).toMillis();

    private final boolean isEventChannel;

    ReplyFlow(String channel, TaskView task) {
        super(channel, task);
        this.isEventChannel = !channel.equals(Topics.COMMANDS);
    }

    /** Plans a record of the retry topic: an executor's reply, a replay, or an operator's action. */
    Plan onRetryRecord(RawRecord record) {
        return switch ((isEventChannel ? EVENT_DECODER : COMMAND_DECODER).decode(record)) {
            case DecodedRecord reply -> plan(reply);
            case MalformedRecord malformed -> onMalformed(malformed);
        };
    }

    private Plan plan(DecodedRecord reply) {
        if (reply.kind() == RecordKind.CONTROL) {
            // A delayed executor may report the row as dead again; that must not stop the key again.
            return unblock(reply, () -> markFinished(reply, reply.revision()));
        }
        // An event's place is its tailrace-seq header. A command gets a place when an executor first stamps it.
        Place place = reply.place().orElse(isEventChannel ? reply.seq() : null);
        if (reply.kind() == RecordKind.WAITING || isOutdated(reply, place)) {
            return Plan.NONE;
        }
        return place == null ? planWithoutPlace(reply) : planOnLane(reply, place);
    }

    /** Fences replies for rows that have left their lane. A lane fences its own rows. */
    private boolean isOutdated(DecodedRecord reply, @Nullable Place place) {
        return reply.kind() != RecordKind.REPLAY
                && reply.kind() != RecordKind.DONE
                && task.finished.isFinished(channel, reply.source(), reply.rowId(), reply.revision())
                && (place == null || storedRow(reply, place) == null);
    }

    private Plan planOnLane(DecodedRecord reply, Place place) {
        LaneChange change = task.lanes.prepare(laneOf(reply), eventOf(reply, place), task.now());
        LaneEventResult result = change.result();
        Plan plan = planLaneUpdate(change).then(() -> removeStaleHead(reply));
        return switch (reply.kind()) {
            case DONE -> plan.then(() -> markFinished(reply, reply.revision()));
            case FAILED ->
                result == LaneEventResult.CHANGED
                        ? plan.and(checkStop(reply, place)).then(() -> task.metrics.recordRetry(channel))
                        : plan;
            // Only upkeep can send an event that is on no lane: the router does not know where to read it.
            case BEHIND ->
                result == LaneEventResult.BLOCKED_BY_UNKNOWN_ROW && !isEventChannel
                        ? plan.and(dispatchBlocker(reply))
                        : plan;
            // A row that died at its first attempt was never on a lane, and gets its dead letter too.
            case DEAD -> result == LaneEventResult.STALE ? plan : withDeadLetter(reply, place, plan);
            default -> plan;
        };
    }

    private Plan planWithoutPlace(DecodedRecord reply) {
        return switch (reply.kind()) {
            case EARLY -> reschedule(reply).then(() -> removeStaleHead(reply));
            case DEAD -> deadLetter(reply);
            case DONE -> Plan.run(() -> markFinished(reply, reply.revision()));
            case REPLAY -> planLaneUpdate(laneOf(reply), eventOf(reply, reply.seq()));
            default ->
                throw new IllegalStateException("bug in the router: it accepted the handler outcome '" + reply.kind()
                        + "' without a sequence number");
        };
    }

    private LaneEvent eventOf(DecodedRecord reply, Place place) {
        LaneEvent.Kind kind = laneEventKind(reply, place);
        long notBefore = reply.kind() == RecordKind.FAILED || reply.kind() == RecordKind.EARLY ? dueAt(reply) : 0;
        RawRecord record = reply.record();
        if (kind == LaneEvent.Kind.STOPPED) {
            record = isEventChannel ? runnableStopMarker(record) : stopMarker(record);
        }
        return new LaneEvent(kind, place, reply.revision(), notBefore, reply.attempts(), 0, record);
    }

    /** Maps a reply to a lane event. One reply kind can stand for several events. */
    private LaneEvent.Kind laneEventKind(DecodedRecord reply, Place place) {
        return switch (reply.kind()) {
            case FAILED -> {
                if (reply.waitsIndefinitely()) {
                    yield LaneEvent.Kind.PAUSED;
                }
                LaneRow stored = storedRow(reply, place);
                int attemptsBefore = stored == null ? 0 : stored.status().attempts();
                yield reply.attempts() > attemptsBefore ? LaneEvent.Kind.FAILED : LaneEvent.Kind.POSTPONED;
            }
            case BEHIND -> LaneEvent.Kind.BLOCKED;
            case EARLY -> LaneEvent.Kind.EARLY;
            case DONE ->
                reply.record().has(HeaderName.FORWARDED_BY) ? LaneEvent.Kind.DONE_BY_PEER : LaneEvent.Kind.DONE;
            case DEAD -> stopsKey(reply) ? LaneEvent.Kind.STOPPED : LaneEvent.Kind.DEAD;
            // A dead event's revision rises only when an executor claims the replay, so it cannot fence here.
            case REPLAY -> isStopped(reply, place) ? LaneEvent.Kind.REPLAYED_UNFENCED : LaneEvent.Kind.REPLAYED;
            default ->
                throw new IllegalStateException(
                        "bug in the router: it accepted '" + reply.kind() + "' as a handler outcome");
        };
    }

    /** A row is due immediately if a resume has overtaken this reply. */
    private long dueAt(DecodedRecord reply) {
        if (task.finished.wasResumed(channel, reply.source(), reply.rowId(), reply.revision())) {
            return task.now();
        }
        long maxWait = reply.kind() == RecordKind.EARLY ? LATER_CHECK_MILLIS : FIRST_CHECK_MILLIS;
        return task.now() + Math.min(reply.waitMillis(), maxWait);
    }

    private static boolean stopsKey(DecodedRecord reply) {
        return reply.orderingKey() != null && reply.record().has(HeaderName.HALTS);
    }

    /**
     * Reschedules a command that was dispatched early. Rounding merges several replies for one row; the executor waits
     * for the remainder. A command that is never due is not stored, since a change to its row brings a new record. The
     * wait is capped, because a change that made the row due may have overtaken this reply, and nothing else would then
     * remove the entry.
     */
    private Plan reschedule(DecodedRecord early) {
        if (early.waitsIndefinitely()) {
            return Plan.NONE;
        }
        long at = task.now() + Math.min(early.waitMillis(), LATER_CHECK_MILLIS);
        DueEntry.Command command = new DueEntry.Command(
                at - at % DUE_ROUNDING_MILLIS,
                DueEntry.Command.DEFERRED_SEQ,
                early.revision(),
                early.rowId(),
                RouterRecords.asCommand(early, at));
        return task.dueIndex.isRedundant(command, false) ? Plan.NONE : Plan.run(() -> task.dueIndex.add(command));
    }

    /** Removes the head if its command now has another place, or none. No reply would refer to the old place again. */
    private void removeStaleHead(DecodedRecord reply) {
        LaneRow head = isEventChannel || reply.kind() == RecordKind.DONE ? null : task.lanes.head(laneOf(reply));
        if (head != null
                && !reply.place().equals(Optional.of(head.place()))
                && head.status().revision() <= reply.revision()
                && head.record().text(HeaderName.CE_ID).equals(reply.rowId())) {
            planLaneUpdate(laneOf(reply), head.event(LaneEvent.Kind.DEAD)).execute(task.output, WorkBudget.NONE);
        }
    }

    /**
     * Dispatches a command that blocks its key but is on no lane. At revision 0 it does not run; the executor replies
     * with its stamp.
     *
     * <p>Only its id, source and key are known. Copying the blocked row's name would redact the wrong secrets; with an
     * empty name, the secrets of all names are redacted.
     */
    private Plan dispatchBlocker(DecodedRecord blocked) {
        RawRecord record = blocked.record();
        if (!record.has(HeaderName.BEHIND)) {
            return Plan.NONE;
        }
        RawRecord blocker = record.withoutValue(Headers.builder()
                .put(HeaderName.CE_SPECVERSION, "1.0")
                .put(HeaderName.CE_ID, record.text(HeaderName.BEHIND))
                .put(HeaderName.CE_TYPE, "")
                .put(HeaderName.CE_SOURCE, blocked.source())
                .putIfPresent(HeaderName.CE_PARTITIONKEY, blocked.orderingKey())
                .put(HeaderName.SEQ, new Place(blocked.seq().epoch(), 0).text())
                .put(PayloadForm.OMITTED)
                .build());
        return Plan.send(RouterRecords.redelivery(blocker, redeliveryTopic, RecordKind.REDELIVERY, new Place(0, 0), 0));
    }

    private Plan withDeadLetter(DecodedRecord dead, Place place, Plan plan) {
        LaneRow stored = storedRow(dead, place);
        if (stored != null && stored.state() == RowState.STOPPED) {
            // Such a reply answers a check, which has no payload. The existing letter may hold the last copy.
            boolean isGone = dead.record().headers().reason().equals(Optional.of(Reason.ROW_GONE));
            if (isGone && !isEventChannel) {
                return plan.then(() -> markFinished(dead, dead.revision()));
            }
            // A failover has made the inbox row pending again, and the raw topic lacks its event.
            if (isGone && dead.revision() == stored.status().revision() + 1) {
                return plan;
            }
            // The dead letter was written in the transaction that marked the row as stopped.
            if (stored.status().revision() == dead.revision()) {
                return plan;
            }
        }
        return deadLetter(dead).and(plan).then(() -> markFinished(dead, dead.revision() - 1));
    }

    private Plan deadLetter(DecodedRecord dead) {
        RawRecord record = dead.record();
        ErrorDetails error = new ErrorDetails(
                record.text(HeaderName.ERROR_CLASS),
                record.text(HeaderName.ERROR_MESSAGE),
                record.text(HeaderName.ERROR_STACK));
        Reason reason = record.headers().reason().orElse(Reason.REJECTED);
        String stage = record.headers().text(HeaderName.STAGE).orElse(FailureStage.HANDLER.text());
        return deadLetters.plan(
                record, dead.rowId(), new DeadLetterCause(reason, dead.attempts(), error, stage, dead.seq()));
    }

    /** Plans the dead letter of a malformed reply. It is keyed by the row's id only if it reports the row as dead. */
    Plan onMalformed(MalformedRecord malformed) {
        RawRecord record = malformed.record();
        boolean isDeadReply = record.is(RecordKind.DEAD)
                && record.has(HeaderName.CE_ID)
                && record.headers().longValue(HeaderName.TURN).isPresent();
        return isDeadReply ? deadLetters.plan(malformed, 0) : deadLetters.planUnreadable(malformed);
    }
}
