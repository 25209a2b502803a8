package io.tailrace.router.flow;

import io.tailrace.broker.store.RowState;
import io.tailrace.contract.header.CommitTime;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Kind;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.record.Reason;
import io.tailrace.contract.retry.ErrorTrail;
import io.tailrace.router.decide.Decider;
import io.tailrace.router.decode.Decoded;
import io.tailrace.router.decode.Decoder;
import io.tailrace.router.decode.Malformed;
import io.tailrace.router.decode.RawRecord;
import io.tailrace.router.deliver.Compose;
import io.tailrace.router.lane.Change;
import io.tailrace.router.lane.Heard;
import io.tailrace.router.lane.LaneEvent;
import io.tailrace.router.lane.LaneRow;
import io.tailrace.router.state.Agenda;
import io.tailrace.router.state.Due;
import io.tailrace.router.state.DueClock;
import io.tailrace.router.state.Epochs;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Schedules commands until they are due, and applies control messages such as cancel and reschedule. A command that
 * waits for its {@code run_at} does not block its key.
 *
 * <p>The router writes no dead letter for a command that it rejects, because the table is authoritative. An executor
 * stamps the row DEAD, and its reply produces the dead letter. That request goes through the commands topic, since only
 * an offset there gives the row a place.
 */
final class CommandFlow {

    private static final Decoder RAW = Decoder.ofRaw(Kind.COMMAND, Kind.CONTROL);

    private static final Decoder CARRIED = Decoder.ofReturned(Kind.COMMAND);

    private final Surroundings task;
    private final Subscriptions subscriptions;
    /** Handles commands after their first stamp. */
    private final SubscriptionFlow subscription;

    private final Parking parking;
    private final Epochs epochs;
    private final String dueTopic;

    CommandFlow(Surroundings task, Subscriptions subscriptions) {
        this.task = task;
        this.subscriptions = subscriptions;
        this.subscription = subscriptions.serve(Topics.COMMANDS);
        this.parking = subscription.parking;
        this.epochs = new Epochs(task.past);
        this.dueTopic = task.topics.commands();
    }

    /** Plans a record of the raw topic: a new command or a control message. */
    Deed arrived(RawRecord record) {
        return RAW.decode(record)
                .match(
                        decoded -> decoded.kind() == Kind.CONTROL ? change(decoded) : scheduleOrBury(decoded),
                        this::park);
    }

    Deed due(Due.Command command) {
        return routeOrPark(command.record(), command.at());
    }

    /** Rejects a due command whose dispatch hit a bug. */
    Deed giveUp(Due.Command command, ErrorTrail bug) {
        RawRecord record = command.record();
        Place seq = record.headers().place(HeaderName.SEQ).orElse(command.seq());
        return bury(record, seq, Reason.TIMER_ERROR, bug, "timer");
    }

    private Deed scheduleOrBury(Decoded command) {
        return task.decider
                .objectionTo(command)
                .map(problem -> ErrorTrail.of(Reason.NAME_INVALID.text(), problem))
                .map(error -> bury(command.record(), command.seq(), Reason.NAME_INVALID, error, Decider.STAGE))
                .orElseGet(() -> schedule(command, command.record(), command.notBefore(), false));
    }

    /**
     * A command is due at its run_at, but not before its commit: the default run_at is the start of the transaction and
     * must not change commit order. It is dispatched immediately if it was due at its commit and no earlier command
     * waits. A command that is never due is not stored, since a change to its row brings a new record.
     *
     * @param isChange whether an existing row was changed; its scheduled entry is then replaced or removed
     */
    private Deed schedule(Decoded command, RawRecord record, long at, boolean isChange) {
        long now = task.now();
        DueClock clock = task.agenda.clock();
        long committed = committedAt(record, now);
        boolean isDue = at <= now && (at <= committed || command.orderingKey() == null);
        boolean isAtOnce = isDue && !task.agenda.isDue(clock.limit(now));
        if (isAtOnce && !isChange) {
            return routeOrPark(record, at);
        }
        long position = isDue ? clock.queuePosition(committed, now) : at;
        Due.Command wanted = new Due.Command(position, command.seq(), command.turn(), command.rowId(), record);
        // Dispatch an overdue row even if a higher revision is scheduled: a failover may have lost that revision.
        boolean isOverdue = isChange && command.act().equals("wake");
        if (!isOverdue && task.agenda.covers(wanted, isChange)) {
            return Deed.NONE;
        }
        if (isAtOnce) {
            return routeOrPark(record, at).then(forget(command));
        }
        Deed add = Deed.run(() -> task.agenda.add(wanted));
        if (at <= now) {
            return add.then(isDue ? () -> clock.queued(position) : () -> clock.catchUp(committed, now));
        }
        return at == Agenda.NOTHING_DUE ? Deed.run(forget(command)) : add;
    }

    /** The commit time of a raw record, rounded up as run_at is. */
    static long committedAt(RawRecord record, long otherwise) {
        return CommitTime.of(record.headers()).orElse(otherwise) + 1;
    }

    private Runnable forget(Decoded command) {
        return () -> task.agenda.forget(command.source(), command.rowId());
    }

    private Deed routeOrPark(RawRecord record, long dueAt) {
        return CARRIED.decode(record).match(command -> route(command, dueAt), this::park);
    }

    /** Executors take the epoch of a place from the seq. With an older epoch the command would overtake waiting rows. */
    private Deed route(Decoded command, long dueAt) {
        Place seq = epochs.current(command.source(), command.seq());
        return Deed.send(Compose.due(command, seq, dueTopic), () -> {
            epochs.dispatched(command.source(), seq);
            task.metrics.due(Topics.COMMANDS, lateness(dueAt));
        });
    }

    /** The delay since the due time. Zero for an unscheduled command, whose delay shows in the engine's lag. */
    private Duration lateness(long dueAt) {
        boolean wasScheduled = dueAt > 0;
        return wasScheduled ? Duration.ofMillis(Math.max(0, task.now() - dueAt)) : Duration.ZERO;
    }

    private Deed change(Decoded control) {
        Optional<Place> place = control.place();
        return switch (control.act()) {
            // The row's status already prevents a run. On a lane, dispatch it now to unblock the key. Otherwise no
            // executor will see it again, so request the scrubbing of its secrets here.
            case "cancel" ->
                place.map(at -> cancelled(control, at))
                        .orElseGet(() -> checkingStop(
                                control,
                                task.rules
                                        .redaction()
                                        .cancelNote(control)
                                        .map(Deed::send)
                                        .orElse(Deed.NONE)))
                        .then(forget(control));
            case "reschedule", "run-now" -> retime(control, LaneEvent.Kind.RETIMED, control.notBefore());
            // The row is overdue in its table and appears to be lost.
            case "wake" -> woken(control);
            case "requeue" -> requeue(control);
            case "skip" -> place.map(at -> skipped(control, at)).orElse(Deed.NONE);
            case "run-event-now" -> runEvent(control);
            default -> parking.unknown(control);
        };
    }

    /**
     * Reschedules a row on its lane, or replaces its index entry if it has no place. If the old entry was already
     * dispatched, the table lets only one of the two run.
     */
    private Deed retime(Decoded control, LaneEvent.Kind kind, long at) {
        return control.place()
                .map(place -> tellLane(control, kind, place, at))
                .orElseGet(() -> schedule(control, Compose.carrier(control, at), at, true))
                .then(() -> task.finished.reopen(Topics.COMMANDS, control.source(), control.rowId(), control.turn()));
    }

    /** Also handles stopped rows: discarding a dead letter cancels its command. */
    private Deed cancelled(Decoded control, Place at) {
        return subscription.isHalted(control, at)
                ? tellLane(control, LaneEvent.Kind.SKIPPED, at, 0)
                        .then(() -> subscription.finish(control, control.turn()))
                : tellLane(control, LaneEvent.Kind.HURRIED, at, 0);
    }

    /**
     * A skip raises the row's revision. If the row is not yet stopped here, it is dispatched at that revision and the
     * reply decides.
     */
    private Deed skipped(Decoded control, Place at) {
        LaneEvent.Kind kind = subscription.isHalted(control, at) ? LaneEvent.Kind.SKIPPED : LaneEvent.Kind.RETIMED;
        return tellLane(control, kind, at, 0).then(() -> subscription.finish(control, control.turn() - 1));
    }

    private Deed woken(Decoded control) {
        return checkingStop(
                control, retime(control, LaneEvent.Kind.WOKEN, 0).then(() -> subscription.checkHead(control)));
    }

    /** If the key is stopped, also has an executor recheck the stopped row: a failover may have lost its DEAD stamp. */
    private Deed checkingStop(Decoded control, Deed deed) {
        // A row without a place comes after all rows of its lane.
        return deed.and(subscription.checkStop(control, control.place().orElse(Place.unpacked(Long.MAX_VALUE))));
    }

    /**
     * Resumes a paused event. Its lane is in this task, because both topics are partitioned by the ordering key. If the
     * subscription is no longer configured, the event waits until it is.
     */
    private Deed runEvent(Decoded control) {
        SubscriptionFlow flow = subscriptions.served(control.record().text(HeaderName.SUBSCRIPTION));
        return flow == null || flow == subscription
                ? Deed.NONE
                : control.place().map(place -> flow.resume(control, place)).orElse(Deed.NONE);
    }

    /**
     * Deletes the dead letter and queues the row in one transaction. Idempotent.
     *
     * <p>An executor's reply can overtake the control message. The row is then already on its lane at this revision,
     * but its dead letter must still be deleted.
     */
    private Deed requeue(Decoded control) {
        Optional<Place> place = control.place();
        if (place.isEmpty()) {
            return schedule(control, Compose.carrier(control, 0), 0, true).and(parking.tombstone(control));
        }
        Change change = hear(control, LaneEvent.Kind.REPLAYED, place.get(), 0);
        LaneRow known = subscription.stored(control, place.get());
        boolean executorWasFaster = known != null
                && known.state() != RowState.HALTED
                && known.standing().turn() == control.turn()
                && !known.record().is(Kind.REPLAY);
        boolean isNews = change.heard() == Heard.CHANGED || executorWasFaster;
        return subscription.settle(change).and(isNews ? parking.tombstone(control) : Deed.NONE);
    }

    private Deed tellLane(Decoded control, LaneEvent.Kind kind, Place place, long at) {
        return subscription.settle(hear(control, kind, place, at));
    }

    private Change hear(Decoded control, LaneEvent.Kind kind, Place place, long at) {
        RawRecord record = control.record();
        Headers.Builder headers = record.headers().toBuilder();
        if (kind == LaneEvent.Kind.REPLAYED) {
            headers.put(HeaderName.KIND, Kind.REPLAY.text());
        }
        headers.put(HeaderName.SEQ, control.seq().text()).put(HeaderName.PAYLOAD, "omitted");
        LaneEvent event = new LaneEvent(kind, place, control.turn(), at, 0, 0, record.with(headers.build()));
        return task.lanes.hear(subscription.laneOf(control), event, task.now());
    }

    /**
     * Has an executor stamp a malformed command DEAD. Other records, and commands without an id, become dead letters
     * directly.
     */
    Deed park(Malformed malformed) {
        RawRecord record = malformed.record();
        if (record.is(Kind.CONTROL)) {
            return parking.unreadable(malformed);
        }
        return record.is(Kind.COMMAND) && record.has(HeaderName.CE_ID)
                ? bury(record, malformed.seq(), malformed.reason(), malformed.error(), malformed.stage())
                : parking.letter(malformed, 1);
    }

    private Deed bury(RawRecord record, @Nullable Place seq, Reason reason, ErrorTrail error, String stage) {
        return Deed.send(Compose.buried(Compose.dueAsItIs(record, dueTopic, seq), reason, error, stage));
    }
}
