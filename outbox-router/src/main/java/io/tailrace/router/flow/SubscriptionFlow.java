package io.tailrace.router.flow;

import io.tailrace.broker.store.LaneKey;
import io.tailrace.broker.store.RowState;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Kind;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.record.Reason;
import io.tailrace.contract.retry.ErrorTrail;
import io.tailrace.router.decode.Decoded;
import io.tailrace.router.decode.Decoder;
import io.tailrace.router.decode.Malformed;
import io.tailrace.router.decode.RawRecord;
import io.tailrace.router.deliver.Compose;
import io.tailrace.router.deliver.Outgoing;
import io.tailrace.router.deliver.Verdict;
import io.tailrace.router.lane.Budget;
import io.tailrace.router.lane.Change;
import io.tailrace.router.lane.Heard;
import io.tailrace.router.lane.LaneEvent;
import io.tailrace.router.lane.LaneRow;
import io.tailrace.router.state.Due;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Handles executors' replies and schedules retries for one channel: commands, or the events of one subscription.
 * Executors reply on the retry topic. Lanes dispatch to the redelivery topic, and repeat a dispatch that gets no reply.
 *
 * <p>The handler's database guarantees order and single execution; the router only keeps the timers. When a failover
 * has lost a stamp, the lane dispatches the row again, and the executor replies with the state in the table.
 */
final class SubscriptionFlow extends LaneFlow {

    /** Operators change commands in their table, so control records come here only for events. */
    private static final Decoder OF_COMMANDS =
            Decoder.ofReturned(Kind.FAILED, Kind.BEHIND, Kind.EARLY, Kind.DONE, Kind.DEAD, Kind.REPLAY, Kind.WAITING);

    private static final Decoder OF_EVENTS = Decoder.ofReturned(
            Kind.FAILED, Kind.BEHIND, Kind.EARLY, Kind.DONE, Kind.DEAD, Kind.REPLAY, Kind.WAITING, Kind.CONTROL);

    /** Well below the one second that an executor waits by itself, and longer than most replies take. */
    private static final long STEP_MILLIS = 100;

    /** Caps the first wait: if a failover loses the row's stamp, no resume will find the row. */
    private static final long FIRST_CHECK_MILLIS = Duration.ofHours(1).toMillis();

    /** A failover loses recent commits, so a stamp that was confirmed once is checked rarely. */
    private static final long LATER_CHECK_MILLIS = Duration.ofDays(1).toMillis();

    private final boolean isOfEvents;
    private final String redeliveryTopic;

    SubscriptionFlow(String channel, Surroundings task) {
        super(channel, task);
        this.isOfEvents = !channel.equals(Topics.COMMANDS);
        this.redeliveryTopic = task.topics.redelivery(channel);
    }

    /** Plans a record of the retry topic: an executor's reply, a replay, or an operator's action. */
    Deed answered(RawRecord record) {
        return (isOfEvents ? OF_EVENTS : OF_COMMANDS).decode(record).match(this::plan, this::park);
    }

    private Deed plan(Decoded answer) {
        if (answer.kind() == Kind.CONTROL) {
            // A delayed executor may report the death again; that must not stop the key again.
            return unblock(answer, () -> finish(answer, answer.turn()));
        }
        // The place of an event is its seq. A command has none before its first stamp.
        Place place = answer.place().orElse(isOfEvents ? answer.seq() : null);
        if (answer.kind() == Kind.WAITING || isOutdated(answer, place)) {
            return Deed.NONE;
        }
        return place == null ? withoutPlace(answer) : onLane(answer, place);
    }

    /** Fences replies for rows that have left their lane. A lane fences its own rows. */
    private boolean isOutdated(Decoded answer, @Nullable Place place) {
        return answer.kind() != Kind.REPLAY
                && answer.kind() != Kind.DONE
                && task.finished.isOver(channel, answer.source(), answer.rowId(), answer.turn())
                && (place == null || stored(answer, place) == null);
    }

    private Deed onLane(Decoded answer, Place place) {
        LaneKey lane = laneOf(answer);
        if (answer.kind() == Kind.BEHIND
                && task.lanes.refuses(lane, LaneRow.fresh(place, answer.record()), stopsKey(answer), task.now())) {
            Outgoing row = Compose.released(answer.record(), redeliveryTopic, Kind.REDELIVERY, place, answer.turn());
            return dispatch(Compose.buried(row, Reason.LANE_OVERFLOW, OVERFLOW, "lane"));
        }
        Change change = task.lanes.hear(lane, eventOf(answer, place), task.now());
        Heard heard = change.heard();
        Deed deed = settle(change).then(() -> dropFormerPlace(answer));
        return switch (answer.kind()) {
            case DONE -> deed.then(() -> finish(answer, answer.turn()));
            case FAILED ->
                heard == Heard.CHANGED
                        ? deed.and(checkStop(answer, place)).then(() -> task.metrics.retried(channel))
                        : deed;
            // Only upkeep can send an event that is on no lane: the router does not know where to read it.
            case BEHIND -> heard == Heard.MET_A_STRANGER && !isOfEvents ? deed.and(askForBlocker(answer)) : deed;
            // A row that died at its first attempt was never on a lane, and gets its dead letter too.
            case DEAD ->
                heard == Heard.STALE || hasLetter(answer, place)
                        ? deed
                        : letter(answer).and(deed).then(() -> finish(answer, answer.turn() - 1));
            default -> deed;
        };
    }

    private Deed withoutPlace(Decoded answer) {
        return switch (answer.kind()) {
            case EARLY -> scheduleAgain(answer).then(() -> dropFormerPlace(answer));
            case DEAD -> letter(answer);
            case DONE -> Deed.run(() -> finish(answer, answer.turn()));
            case REPLAY -> settle(laneOf(answer), eventOf(answer, answer.seq()));
            default -> throw new IllegalStateException("the decoder passed '" + answer.kind() + "' without a place");
        };
    }

    private LaneEvent eventOf(Decoded answer, Place place) {
        LaneEvent.Kind kind = meaning(answer, place);
        long notBefore = answer.kind() == Kind.FAILED || answer.kind() == Kind.EARLY ? dueAt(answer) : 0;
        RawRecord record = kind == LaneEvent.Kind.HALTED ? marker(answer.record()) : answer.record();
        return new LaneEvent(kind, place, answer.turn(), notBefore, answer.attempts(), 0, record);
    }

    /** Separates the meanings that share one kind on the wire. */
    private LaneEvent.Kind meaning(Decoded answer, Place place) {
        return switch (answer.kind()) {
            case FAILED -> {
                if (answer.waitsForEver()) {
                    yield LaneEvent.Kind.HELD;
                }
                LaneRow known = stored(answer, place);
                int attemptsBefore = known == null ? 0 : known.standing().attempts();
                yield answer.attempts() > attemptsBefore ? LaneEvent.Kind.FAILED : LaneEvent.Kind.POSTPONED;
            }
            case BEHIND -> LaneEvent.Kind.BEHIND;
            case EARLY -> LaneEvent.Kind.EARLY;
            case DONE ->
                answer.record().has(HeaderName.FORWARDED_BY) ? LaneEvent.Kind.DONE_BY_PEER : LaneEvent.Kind.DONE;
            case DEAD -> stopsKey(answer) ? LaneEvent.Kind.HALTED : LaneEvent.Kind.DEAD;
            // The row of an event keeps the revision of its death until an executor has the replay.
            case REPLAY -> isHalted(answer, place) ? LaneEvent.Kind.REVIVED : LaneEvent.Kind.REPLAYED;
            default -> throw new IllegalStateException("the decoder passed '" + answer.kind() + "' as a reply");
        };
    }

    /** A row is due immediately if a resume has overtaken this reply. */
    private long dueAt(Decoded answer) {
        if (task.finished.wasLetGo(channel, answer.source(), answer.rowId(), answer.turn())) {
            return task.now();
        }
        long longest = answer.kind() == Kind.EARLY ? LATER_CHECK_MILLIS : FIRST_CHECK_MILLIS;
        return task.now() + Math.min(answer.waitMillis(), longest);
    }

    private static boolean stopsKey(Decoded answer) {
        return answer.orderingKey() != null && answer.record().has(HeaderName.HALTS);
    }

    /**
     * Reschedules a command that was dispatched early. Rounding merges several replies for one row; the executor waits
     * for the remainder. A command that is never due is not stored, since a change to its row brings a new record.
     */
    private Deed scheduleAgain(Decoded early) {
        if (early.waitsForEver()) {
            return Deed.NONE;
        }
        long at = task.now() + early.waitMillis();
        Due.Command command = new Due.Command(
                at - at % STEP_MILLIS, Due.Command.PUT_BACK, early.turn(), early.rowId(), Compose.carrier(early, at));
        return task.agenda.covers(command, false) ? Deed.NONE : Deed.run(() -> task.agenda.add(command));
    }

    /** Dispatches a row of a lane. A row that is given up goes to an executor too, which stamps it dead. */
    @Override
    public Optional<LaneEvent> release(LaneKey lane, LaneRow row) {
        Reason burial = row.standing().burial();
        Outgoing record = task.planOr(
                () -> burial == null ? redelivery(row) : Compose.buried(redelivery(row), burial, OVERFLOW, "lane"),
                bug -> Compose.buried(redelivery(row), Reason.TIMER_ERROR, bug, "timer"));
        dispatch(record).perform(task.output, Budget.NONE);
        return Optional.empty();
    }

    private Outgoing redelivery(LaneRow row) {
        Kind kind = row.record().is(Kind.REPLAY) ? Kind.REPLAY : Kind.REDELIVERY;
        return Compose.released(
                row.record(), redeliveryTopic, kind, row.place(), row.standing().turn());
    }

    private Deed dispatch(Outgoing record) {
        return Deed.send(record, () -> task.metrics.released(channel));
    }

    /**
     * Resumes a paused event. The control record lacks the payload, so an event that is on no lane cannot be
     * dispatched. Either its reply is still in transit and will be due on arrival, or upkeep dispatches it.
     */
    Deed resume(Decoded control, Place place) {
        return stored(control, place) == null
                ? Deed.run(() -> task.finished.letGo(channel, control.source(), control.rowId(), control.turn() - 1))
                : settle(
                        laneOf(control), LaneEvent.of(LaneEvent.Kind.RETIMED, place, control.turn(), control.record()));
    }

    /**
     * Called for a row that its table treats as live. If the key is stopped here at or before that row, has an executor
     * recheck the stopped row.
     */
    Deed checkStop(Decoded row, Place place) {
        LaneRow head = task.lanes.head(laneOf(row));
        return head != null && head.state() == RowState.HALTED && head.place().compareTo(place) <= 0
                ? Deed.send(redelivery(head))
                : Deed.NONE;
    }

    /** The table reports an overdue row of this key, so the head may wait for a lost stamp. The next tick dispatches it. */
    void checkHead(Decoded overdue) {
        LaneRow head = task.lanes.head(laneOf(overdue));
        if (head != null && head.state() == RowState.WAITING) {
            settle(laneOf(overdue), head.event(LaneEvent.Kind.HURRIED)).perform(task.output, Budget.NONE);
        }
    }

    /** Removes the head if its command now has another place, or none. No reply would refer to the old place again. */
    private void dropFormerPlace(Decoded answer) {
        LaneRow head = isOfEvents || answer.kind() == Kind.DONE ? null : task.lanes.head(laneOf(answer));
        if (head != null
                && !answer.place().equals(Optional.of(head.place()))
                && head.standing().turn() <= answer.turn()
                && head.record().text(HeaderName.CE_ID).equals(answer.rowId())) {
            settle(laneOf(answer), head.event(LaneEvent.Kind.DEAD)).perform(task.output, Budget.NONE);
        }
    }

    /**
     * Dispatches a command that blocks its key but is on no lane. At revision 0 it does not run; the executor replies
     * with its stamp.
     *
     * <p>Only its id, source and key are known. Copying the blocked row's name would redact the wrong secrets; with an
     * empty name, the secrets of all names are redacted.
     */
    private Deed askForBlocker(Decoded behind) {
        RawRecord record = behind.record();
        if (!record.has(HeaderName.BEHIND)) {
            return Deed.NONE;
        }
        RawRecord blocker = record.withoutValue(Headers.builder()
                .put(HeaderName.CE_SPECVERSION, "1.0")
                .put(HeaderName.CE_ID, record.text(HeaderName.BEHIND))
                .put(HeaderName.CE_TYPE, "")
                .put(HeaderName.CE_SOURCE, behind.source())
                .putIfPresent(HeaderName.CE_PARTITIONKEY, behind.orderingKey())
                .put(HeaderName.SEQ, new Place(behind.seq().epoch(), 0).text())
                .put(HeaderName.PAYLOAD, "omitted")
                .build());
        return Deed.send(Compose.released(blocker, redeliveryTopic, Kind.REDELIVERY, new Place(0, 0), 0));
    }

    @Nullable
    LaneRow stored(Decoded row, Place place) {
        return task.lanes.row(laneOf(row), place);
    }

    boolean isHalted(Decoded row, Place place) {
        LaneRow known = stored(row, place);
        return known != null && known.state() == RowState.HALTED;
    }

    /** The dead letter of a row that stops its key is written together with its marker. */
    private boolean hasLetter(Decoded dead, Place place) {
        LaneRow known = stored(dead, place);
        return known != null
                && known.state() == RowState.HALTED
                && known.standing().turn() == dead.turn();
    }

    /** From now on, delayed replies up to this revision are ignored. */
    void finish(Decoded row, int turn) {
        task.finished.add(channel, row.source(), row.rowId(), turn);
    }

    private Deed letter(Decoded dead) {
        RawRecord record = dead.record();
        ErrorTrail error = new ErrorTrail(
                record.text(HeaderName.ERROR_CLASS),
                record.text(HeaderName.ERROR_MESSAGE),
                record.text(HeaderName.ERROR_STACK));
        Reason reason = record.headers().reason().orElse(Reason.REJECTED);
        String stage = record.headers().text(HeaderName.STAGE).orElse("handler");
        return parking.letter(record, dead.rowId(), new Verdict(reason, dead.attempts(), error, stage, dead.seq()));
    }

    /** Plans the dead letter of a malformed reply. It is keyed by the row's id only if it reports the row as dead. */
    Deed park(Malformed malformed) {
        RawRecord record = malformed.record();
        boolean isDeath = record.is(Kind.DEAD)
                && record.has(HeaderName.CE_ID)
                && record.headers().number(HeaderName.TURN).isPresent();
        return isDeath ? parking.letter(malformed, 0) : parking.unreadable(malformed);
    }
}
