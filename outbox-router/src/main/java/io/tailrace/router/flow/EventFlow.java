package io.tailrace.router.flow;

import io.tailrace.broker.store.LaneKey;
import io.tailrace.contract.OneLine;
import io.tailrace.contract.header.CommitTime;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Kind;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.record.Reason;
import io.tailrace.contract.retry.ErrorTrail;
import io.tailrace.router.decide.Decider;
import io.tailrace.router.decide.Decision;
import io.tailrace.router.decode.Decoded;
import io.tailrace.router.decode.Decoder;
import io.tailrace.router.decode.Malformed;
import io.tailrace.router.decode.RawRecord;
import io.tailrace.router.deliver.Compose;
import io.tailrace.router.deliver.Outgoing;
import io.tailrace.router.deliver.Verdict;
import io.tailrace.router.lane.Budget;
import io.tailrace.router.lane.LaneEvent;
import io.tailrace.router.lane.LaneRow;
import io.tailrace.router.state.Passed;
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
 * Plans the delivery of events. An event is attempted at once unless its key is blocked. A failure blocks the key; later events then wait
 * on its lane, and the router attempts them from there in order.
 */
final class EventFlow extends LaneFlow {

    private static final Logger LOG = LoggerFactory.getLogger(EventFlow.class);

    private static final Decoder RAW = Decoder.ofRaw(Kind.EVENT);
    private static final Decoder RETURNED = Decoder.ofReturned(Kind.REPLAY, Kind.CONTROL);
    private static final Decoder ON_A_LANE = Decoder.ofReturned(Kind.EVENT, Kind.REPLAY);

    /**
     * A planned attempt.
     *
     * @param outcome its effect on the row's lane
     * @param waitsOn the lane on which the row stays; null if the row is finished
     */
    private record Attempt(
            Deed deed, LaneEvent outcome, @Nullable LaneKey waitsOn) {}

    private final Passed passed;
    private final RandomGenerator jitter;

    EventFlow(Surroundings task) {
        super(Topics.EVENTS, task);
        this.passed = new Passed(task.past);
        // Seeded by the clock, so that a run on a simulated clock can be repeated.
        this.jitter = new SplittableRandom(task.now());
    }

    Deed arrived(RawRecord record) {
        return RAW.decode(record).match(event -> admit(event, LaneEvent.Kind.ARRIVED), this::park);
    }

    /** Plans a record of the retry topic: a replay or an operator's action. The router's own notices are ignored. */
    Deed returned(RawRecord record) {
        if (record.is(Kind.WAITING) || record.is(Kind.DONE)) {
            return Deed.NONE;
        }
        return RETURNED.decode(record)
                .match(row -> row.kind() == Kind.CONTROL ? control(row) : replay(row), this::park);
    }

    private Deed control(Decoded control) {
        Deed deed = unblock(control, () -> {});
        boolean deletesLetter = control.act().equals("discard") && control.orderingKey() != null;
        return deletesLetter ? deed.then(() -> passed.redeemed(laneOf(control))) : deed;
    }

    /** Resets the attempt count. The record keeps its last error until the next attempt ends. */
    private Deed replay(Decoded event) {
        return admit(event.with(event.record().headers().without(HeaderName.ATTEMPT)), LaneEvent.Kind.REVIVED);
    }

    private Deed admit(Decoded event, LaneEvent.Kind how) {
        LaneKey lane = laneOf(event);
        LaneRow row = LaneRow.fresh(event.seq(), event.record());
        if (!task.lanes.isBlocked(lane)) {
            return enterLane(row, attempt(lane, row, event));
        }
        return task.lanes.refuses(lane, row, stopsKey(lane, row), task.now())
                ? enterLane(row, giveUp(lane, row, Reason.LANE_OVERFLOW, OVERFLOW, "lane"))
                : settle(lane, row.event(how));
    }

    /** Puts an unfinished row on its lane. Behind other rows it has no timer of its own. */
    private Deed enterLane(LaneRow row, Attempt attempt) {
        LaneKey lane = attempt.waitsOn();
        if (lane == null) {
            return attempt.deed();
        }
        boolean queues = attempt.outcome().kind() != LaneEvent.Kind.HALTED && task.lanes.isBlocked(lane);
        LaneEvent event =
                queues ? LaneEvent.of(LaneEvent.Kind.ARRIVED, row.place(), 0, row.record()) : attempt.outcome();
        return attempt.deed().and(settle(lane, event));
    }

    /** Attempts a row of a lane synchronously. A row that moves to another lane continues in a later tick. */
    @Override
    public Optional<LaneEvent> release(LaneKey lane, LaneRow row) {
        Attempt attempt =
                task.planOr(() -> attemptStored(lane, row), bug -> giveUp(lane, row, Reason.TIMER_ERROR, bug, "timer"));
        attempt.deed().perform(task.output, Budget.NONE);
        return Optional.of(attempt.outcome());
    }

    private Attempt attemptStored(LaneKey lane, LaneRow row) {
        Reason burial = row.standing().burial();
        if (burial != null) {
            return giveUp(lane, row, burial, OVERFLOW, "lane");
        }
        Attempt attempt = ON_A_LANE
                .decode(row.record())
                .match(event -> attempt(lane, row, event), bad -> die(lane, row, bad.rowId(), Verdict.of(bad, 1)));
        // A row without a key moves between its own lane and that of a destination.
        boolean moves = attempt.waitsOn() != null && !lane.equals(attempt.waitsOn());
        return moves ? new Attempt(enterLane(row, attempt), row.event(LaneEvent.Kind.DONE), null) : attempt;
    }

    private Attempt attempt(LaneKey lane, LaneRow row, Decoded event) {
        int attempts = row.standing().attempts();
        Decision decision = task.decider.decide(
                markLate(lane, event), attempts, timesFoundDown(row), task.now(), jitter.nextDouble());
        if (decision instanceof Decision.Publish publish) {
            return publish(lane, row, event, publish);
        }
        if (decision instanceof Decision.Wait wait) {
            return await(row, event, wait);
        }
        if (decision instanceof Decision.Retry retry) {
            return retry(row, event, retry);
        }
        Decision.DeadLetter dead = (Decision.DeadLetter) decision;
        Verdict verdict = new Verdict(dead.reason(), dead.attempts(), dead.error(), Decider.STAGE, event.seq());
        Attempt end = die(lane, row, event.rowId(), verdict);
        Deed counted = end.deed().then(() -> task.metrics.settledAfter(dead.attempts()));
        return new Attempt(counted, end.outcome(), end.waitsOn());
    }

    /** Marks a replayed event as late if newer events of its key were delivered before it. */
    private Decoded markLate(LaneKey lane, Decoded event) {
        if (event.orderingKey() == null || !event.record().has(HeaderName.REPLAY_ID)) {
            return event;
        }
        Headers headers = event.record().headers();
        boolean isLate = passed.isLate(lane, event.seq());
        return event.with(isLate ? headers.with(HeaderName.LATE, "true") : headers.without(HeaderName.LATE));
    }

    private Attempt publish(LaneKey lane, LaneRow row, Decoded event, Decision.Publish publish) {
        List<Outgoing> records = new ArrayList<>(publish.records());
        if (publish.audited()) {
            records.add(task.rules.redaction().auditCopy(event, publish.records()));
        }
        task.rules.redaction().doneNote(event).ifPresent(records::add);
        long now = task.now();
        long committed = CommitTime.of(event.record().headers()).orElse(now);
        Deed deed = Deed.send(records, () -> {
            if (event.orderingKey() != null) {
                passed.delivered(lane, event.seq());
                if (event.record().has(HeaderName.REPLAY_ID)) {
                    passed.redeemed(lane);
                }
            }
            task.metrics.routed(channel, Duration.ofMillis(Math.max(0, now - committed)));
            task.metrics.settledAfter(row.standing().attempts());
        });
        return new Attempt(deed, row.event(LaneEvent.Kind.DONE), null);
    }

    /** Rows without a key wait for a destination on one shared lane. */
    private Attempt await(LaneRow row, Decoded event, Decision.Wait wait) {
        int attempts = row.standing().attempts();
        int turn = row.standing().turn() + 1;
        int waits = 1 + timesFoundDown(row) + (wait.known() ? 1 : 0);
        boolean isNews = wait.known() && timesFoundDown(row) == 0;
        return new Attempt(
                isNews ? showWaiting(event.record(), event.seq(), attempts, wait.until()) : Deed.NONE,
                new LaneEvent(
                        LaneEvent.Kind.UNDELIVERABLE, row.place(), turn, wait.until(), attempts, waits, event.record()),
                event.orderingKey() == null
                        ? LaneKey.ofDestination(channel, event.source(), wait.destination())
                        : laneOf(event));
    }

    /** All waits for the first check of the destination count as one stored wait, which is subtracted here. */
    private static int timesFoundDown(LaneRow row) {
        return Math.max(0, row.standing().waits() - 1);
    }

    private Attempt retry(LaneRow row, Decoded event, Decision.Retry retry) {
        RawRecord record = withTrail(event.record(), retry);
        int turn = row.standing().turn() + 1;
        return new Attempt(
                showWaiting(record, event.seq(), retry.attempts(), retry.at()).then(() -> retried(event, retry)),
                new LaneEvent(LaneEvent.Kind.FAILED, row.place(), turn, retry.at(), retry.attempts(), 0, record),
                laneOf(event));
    }

    private void retried(Decoded event, Decision.Retry retry) {
        task.metrics.retried(Topics.EVENTS);
        LOG.warn(
                "Attempt failed: rowId={} key={} attempt={} reason={} name={}; its key is blocked until the retry at {}",
                OneLine.of(event.rowId()),
                OneLine.of(event.orderingKey()),
                retry.attempts(),
                retry.cause(),
                OneLine.of(event.name()),
                Instant.ofEpochMilli(retry.at()));
    }

    private RawRecord withTrail(RawRecord record, Decision.Retry retry) {
        String now = Long.toString(task.now());
        Headers headers = record.headers();
        return record.with(Compose.withError(headers.toBuilder(), retry.error())
                .put(HeaderName.REASON, retry.cause().text())
                .put(HeaderName.STAGE, Decider.STAGE)
                .put(HeaderName.ATTEMPT, retry.attempts())
                .put(HeaderName.FAILED_AT, now)
                .put(
                        HeaderName.FIRST_FAILED_AT,
                        headers.text(HeaderName.FIRST_FAILED_AT).orElse(now))
                .build());
    }

    private Deed showWaiting(RawRecord record, Place seq, int attempts, long until) {
        return Deed.send(Compose.waiting(record, seq, task.topics.retry(channel), attempts, until));
    }

    /**
     * Plans the dead letter of a malformed record. It can stop its key only if it has a place, and the id and source
     * that an operator needs to skip it.
     */
    Deed park(Malformed malformed) {
        RawRecord record = malformed.record();
        if (record.is(Kind.CONTROL)) {
            return parking.unreadable(malformed);
        }
        Place seq = malformed.seq();
        String key = record.headers().text(HeaderName.CE_PARTITIONKEY).orElse(null);
        if (seq == null || !record.has(HeaderName.CE_SOURCE) || !record.has(HeaderName.CE_ID)) {
            return parking.letter(malformed, 1);
        }
        LaneKey lane = LaneKey.of(channel, record.text(HeaderName.CE_SOURCE), key, malformed.rowId());
        LaneRow row = LaneRow.fresh(seq, record);
        return enterLane(row, die(lane, row, malformed.rowId(), Verdict.of(malformed, 1)));
    }

    private Attempt giveUp(LaneKey lane, LaneRow row, Reason reason, ErrorTrail error, String stage) {
        String rowId = row.record().headers().text(HeaderName.CE_ID).orElseGet(row.record()::origin);
        return die(lane, row, rowId, new Verdict(reason, row.standing().attempts(), error, stage, row.place()));
    }

    private Attempt die(LaneKey lane, LaneRow row, String rowId, Verdict verdict) {
        Deed deed = parking.letter(row.record(), rowId, verdict);
        Place seq = verdict.seq();
        if (seq != null && lane.sort() == LaneKey.Sort.KEYED) {
            deed = deed.then(() -> passed.died(lane, seq, row.record().has(HeaderName.REPLAY_ID)));
        }
        return stopsKey(lane, row)
                ? new Attempt(deed, row.with(marker(row.record())).event(LaneEvent.Kind.HALTED), lane)
                : new Attempt(deed, row.event(LaneEvent.Kind.DEAD), null);
    }

    private boolean stopsKey(LaneKey lane, LaneRow row) {
        return lane.sort() == LaneKey.Sort.KEYED
                && task.decider.haltsKey(row.record().headers());
    }
}
