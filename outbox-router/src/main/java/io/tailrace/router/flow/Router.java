package io.tailrace.router.flow;

import io.tailrace.contract.name.Topics;
import io.tailrace.router.decode.Decoder;
import io.tailrace.router.decode.Malformed;
import io.tailrace.router.decode.RawRecord;
import io.tailrace.router.deliver.Outbound;
import io.tailrace.router.due.Agenda;
import io.tailrace.router.due.Due;
import io.tailrace.router.due.DueClock;
import io.tailrace.router.lane.Budget;
import io.tailrace.router.lane.Change;
import io.tailrace.router.lane.Releaser;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The router of one task: takes its records and its ticks, one at a time. What is due fires before a record is looked at, so that a
 * row that was waiting is never overtaken by one that has just come.
 *
 * <p>Flows plan, and this is the one place that does what they have planned: it sends, writes and settles. So a row at which something
 * is thrown can be given up as long as its plan is made ({@link GiveUp}), and from then on everything is done or nothing is.
 */
public final class Router {

    private static final Logger LOG = LoggerFactory.getLogger(Router.class);

    /** Of {@link #nextDue()}: nothing waits for an instant. */
    public static final long NOTHING_DUE = Agenda.NOTHING_DUE;

    /** What a record may set going before the next is read: a fraction of a tick. */
    private static final int ROWS_PER_RECORD = 128;

    private static final long MILLIS_PER_RECORD = 5;

    /** A tick shares the thread with polls and with a commit every 20 ms. */
    private static final int ROWS_PER_TICK = 1_024;

    private static final long MILLIS_PER_TICK = 15;

    /** Until it is looked again whether a subscription is back: as long as it has been missed, within these. */
    private static final long SHORTEST_ABSENCE_MILLIS = 60_000;

    private static final long LONGEST_ABSENCE_MILLIS = 24 * 3_600_000L;

    /**
     * Plans what is to be done about the records of one topic.
     *
     * @param plan looks at a record
     * @param park gives one up at which something unforeseen was thrown
     */
    private record Intake(Function<RawRecord, Deed> plan, Function<Malformed, Deed> park) {}

    private final Surroundings around;
    private final Outbound outbound;
    private final GiveUp giveUp;
    private final Map<String, Intake> intakes;
    private final Map<String, Releaser> releasers;
    private final CommandFlow commands;
    private final DueClock dueClock;
    private final Topics topics;
    private boolean hasBegun;
    private boolean mayBeTorn;

    /** @param subscriptions those of events, and that of commands */
    public Router(
            Topics topics,
            Surroundings around,
            Outbound outbound,
            GiveUp giveUp,
            EventFlow events,
            CommandFlow commands,
            List<SubscriptionFlow> subscriptions) {
        this.around = around;
        this.outbound = outbound;
        this.giveUp = giveUp;
        this.commands = commands;
        this.dueClock = around.agenda().clock();
        this.topics = topics;
        Map<String, Intake> intake = new HashMap<>();
        intake.put(topics.rawEvents(), new Intake(events::arrived, events::parkOnArrival));
        intake.put(topics.rawCommands(), new Intake(commands::arrived, commands::park));
        intake.put(topics.retry(Topics.EVENTS), new Intake(events::returned, events::parkOnArrival));
        Map<String, Releaser> release = new HashMap<>();
        release.put(Topics.EVENTS, releaser(events));
        for (SubscriptionFlow each : subscriptions) {
            intake.put(topics.retry(each.name()), new Intake(each::answered, each::park));
            release.put(each.name(), releaser(each));
        }
        this.intakes = Map.copyOf(intake);
        this.releasers = Map.copyOf(release);
    }

    /** The stores are not written in transactions: what a crash has left of a change is made whole before anything is done. */
    public void storesMayBeTorn() {
        mayBeTorn = true;
    }

    /** A record was read. */
    public void take(RawRecord record) {
        Intake intake = intakes.get(record.topic());
        if (intake == null) {
            throw new IllegalStateException(
                    "topic %s is read, but no flow takes it; the topology and the flows disagree"
                            .formatted(record.topic()));
        }
        look();
        if (dueClock.isCatchingUp()) {
            followBacklog(record);
        }
        Budget budget = budget(ROWS_PER_RECORD, MILLIS_PER_RECORD);
        fire(budget);
        Deed deed = giveUp.unless(
                () -> intake.plan().apply(record), bug -> intake.park().apply(Decoder.givenUp(record, bug)));
        perform(deed, budget);
    }

    private void followBacklog(RawRecord record) {
        boolean isCommand = record.topic().equals(topics.rawCommands());
        if (isCommand || record.topic().equals(topics.rawEvents())) {
            long now = around.clock().millis();
            dueClock.read(CommandFlow.committedAt(record, now), isCommand, now);
        }
    }

    /** When the next tick is wanted, in milliseconds since the epoch; {@link #NOTHING_DUE} when none is. */
    public long nextDue() {
        return dueClock.nextAt();
    }

    /** Fires what is due, as far as the budget of a tick goes. */
    public void tick() {
        look();
        fire(budget(ROWS_PER_TICK, MILLIS_PER_TICK));
    }

    /** Before anything is done: stores can be written now, and not yet when the task is opened. */
    private void look() {
        long now = around.clock().millis();
        if (!hasBegun) {
            hasBegun = true;
            begin(now);
        }
        long back = around.past().latest().passed(now);
        if (back > 0) {
            LOG.warn(
                    "Clock is behind the last one that this task has seen; what waits is looked at again: behindMs={}",
                    back);
            around.lanes().wakeAll(any -> true, now);
            around.agenda().clockWasSetBack(now, this::admitted);
        }
    }

    private void begin(long now) {
        around.agenda().begin();
        dueClock.opened(now);
        if (mayBeTorn) {
            int torn = around.lanes().mend(now);
            if (torn > 0) {
                LOG.warn(
                        "Lanes were inconsistent after a crash and are repaired; some of their rows may be delivered twice: lanes={}",
                        torn);
            }
        }
        for (String subscription : around.past().absent().names()) {
            if (releasers.containsKey(subscription)) {
                around.past().absent().remove(subscription);
                around.lanes().wakeAll(key -> key.x().equals(subscription), now);
            }
        }
    }

    private void fire(Budget budget) {
        long now = around.clock().millis();
        dueClock.fire(now, budget, due -> due.handle(wake -> wake(wake, now, budget), command -> due(command, budget)));
    }

    private void wake(Due.Wake wake, long now, Budget budget) {
        Releaser releaser = releasers.get(wake.lane().x());
        if (releaser == null) {
            around.lanes()
                    .postpone(
                            wake.lane(), wake.at(), now + untilBack(wake.lane().x(), now));
        } else {
            around.lanes().wake(wake.lane(), wake.at(), now, releaser, budget);
        }
    }

    /** A subscription was taken out of the configuration over waiting rows: they wait until it is back. */
    private long untilBack(String subscription, long now) {
        if (around.past().absent().isNews(subscription)) {
            LOG.warn(
                    "Rows wait for a subscription that is not configured; they go on once it is again, or are deleted by 'tailrace subscriptions forget': subscription={}",
                    subscription);
        }
        long missed = around.past().absent().missedFor(subscription, now);
        return Math.min(LONGEST_ABSENCE_MILLIS, Math.max(SHORTEST_ABSENCE_MILLIS, missed));
    }

    private void due(Due.Command stored, Budget budget) {
        Due.Command command = admitted(stored);
        perform(giveUp.unless(() -> commands.due(command), bug -> commands.giveUp(command, bug)), budget);
    }

    /** It may have been stored under a higher limit. */
    private Due.Command admitted(Due.Command stored) {
        return stored.with(around.door().admit(stored.record()));
    }

    /** Rows of a lane are attempted while it is settled; what they leave on other lanes goes with a later tick. */
    private Releaser releaser(Attempts attempts) {
        return (lane, row) -> {
            Attempt attempt = giveUp.unless(() -> attempts.attempt(lane, row), bug -> attempts.giveUp(lane, row, bug));
            perform(attempt.deed(), Budget.NONE);
            return attempt.outcome();
        };
    }

    private void perform(Deed deed, Budget budget) {
        deed.records().forEach(outbound::send);
        Due due = deed.due();
        if (due != null) {
            around.agenda().add(due);
        }
        Change change = deed.change();
        if (change != null) {
            String x = change.key().x();
            around.lanes().settle(change, Objects.requireNonNull(releasers.get(x), x), budget);
        }
        deed.after().run();
    }

    private Budget budget(int rows, long millis) {
        return new Budget(rows, millis, around.clock()::millis);
    }
}
