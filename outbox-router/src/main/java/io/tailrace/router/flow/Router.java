package io.tailrace.router.flow;

import io.tailrace.contract.name.Topics;
import io.tailrace.router.decode.Decoder;
import io.tailrace.router.decode.Malformed;
import io.tailrace.router.decode.RawRecord;
import io.tailrace.router.deliver.Outgoing;
import io.tailrace.router.lane.Budget;
import io.tailrace.router.lane.ByteStore;
import io.tailrace.router.observe.TaskLanes;
import io.tailrace.router.state.Agenda;
import io.tailrace.router.state.Due;
import io.tailrace.router.state.DueClock;
import io.tailrace.router.state.LatestInstant;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Processes the records and timer ticks of one Kafka Streams task, passing each record to the flow for its topic. Due
 * work runs first, so that a new row never overtakes a waiting one. Not thread-safe.
 */
public final class Router {

    private static final Logger LOG = LoggerFactory.getLogger(Router.class);

    /** Returned by {@link #nextDue()} when nothing is scheduled. */
    public static final long NOTHING_DUE = Agenda.NOTHING_DUE;

    /** The work that one record may trigger before the next is read; a fraction of a tick's budget. */
    private static final int ROWS_PER_RECORD = 128;

    private static final long MILLIS_PER_RECORD = 5;

    /** A tick shares the thread with polls and with a commit every 20 ms. */
    private static final int ROWS_PER_TICK = 1_024;

    private static final long MILLIS_PER_TICK = 15;

    /**
     * Plans the records of one topic.
     *
     * @param park plans the rejection of a record for which {@code plan} threw
     */
    private record Intake(Function<RawRecord, Deed> plan, Function<Malformed, Deed> park) {}

    /** The stores of a task. */
    public record Stores(ByteStore lanes, ByteStore rows, ByteStore due, ByteStore past) {}

    private final Surroundings task;
    private final Map<String, Intake> intakes = new HashMap<>();
    private final EventFlow events;
    private final CommandFlow commands;
    private final Subscriptions subscriptions;
    private final DueClock dueClock;
    private final LatestInstant latest;
    private final Topics topics;
    private boolean hasBegun;
    private boolean mayBeTorn;

    /**
     * @param output sends a record in the transaction that also commits the input's offset and the stores
     * @param isSystemic whether an exception comes from Kafka or the stores; no row is given up for those
     */
    public Router(
            Assembly assembly,
            Stores stores,
            TaskLanes counts,
            Consumer<Outgoing> output,
            Predicate<Throwable> isSystemic) {
        this.task = new Surroundings(assembly, stores, counts, output, isSystemic);
        this.events = new EventFlow(task);
        this.subscriptions = new Subscriptions(task, assembly.subscriptions());
        this.commands = new CommandFlow(task, subscriptions);
        this.dueClock = task.agenda.clock();
        this.latest = new LatestInstant(stores.past());
        this.topics = assembly.topics();
        intakes.put(topics.rawEvents(), new Intake(events::arrived, events::park));
        intakes.put(topics.rawCommands(), new Intake(commands::arrived, commands::park));
        intakes.put(topics.retry(Topics.EVENTS), new Intake(this::returned, events::park));
    }

    /**
     * Requests a repair of the lanes before the first record or tick. Needed if the stores are not written in
     * transactions.
     */
    public void storesMayBeTorn() {
        mayBeTorn = true;
    }

    public void take(RawRecord record) {
        look();
        Intake intake = intakes.computeIfAbsent(record.topic(), this::answersOn);
        if (dueClock.isCatchingUp()) {
            followBacklog(record);
        }
        Budget budget = budget(ROWS_PER_RECORD, MILLIS_PER_RECORD);
        fire(budget);
        Deed deed = task.planOr(
                () -> intake.plan().apply(record), bug -> intake.park().apply(Decoder.givenUp(record, bug)));
        deed.perform(task.output, budget);
    }

    /** Serves every subscription that replies, even one that only other routers are configured with. */
    private Intake answersOn(String topic) {
        String[] parts = topic.split("\\.", -1);
        if (parts.length != 3 || !topic.equals(topics.retry(parts[1]))) {
            throw new IllegalStateException(
                    "the topology reads topic %s, but no flow handles it; this is a bug in the router"
                            .formatted(topic));
        }
        SubscriptionFlow flow = subscriptions.serve(parts[1]);
        return new Intake(flow::answered, flow::park);
    }

    private Deed returned(RawRecord record) {
        return Subscriptions.isForgetRequest(record)
                ? Deed.run(() -> subscriptions.forget(record))
                : events.returned(record);
    }

    private void followBacklog(RawRecord record) {
        boolean isCommand = record.topic().equals(topics.rawCommands());
        if (isCommand || record.topic().equals(topics.rawEvents())) {
            long now = task.now();
            dueClock.read(CommandFlow.committedAt(record, now), isCommand, now);
        }
    }

    /** The time of the next tick in epoch milliseconds; {@link #NOTHING_DUE} if nothing is scheduled. */
    public long nextDue() {
        return dueClock.nextAt();
    }

    /** Fires due timers and commands, within the budget of one tick. */
    public void tick() {
        look();
        fire(budget(ROWS_PER_TICK, MILLIS_PER_TICK));
    }

    /**
     * Initializes the task on first use, since the stores are not writable when it is opened. Then checks for a clock
     * rollback.
     */
    private void look() {
        long now = task.now();
        if (!hasBegun) {
            hasBegun = true;
            begin(now);
        }
        long back = latest.passed(now);
        if (back > 0) {
            LOG.warn("Clock moved backwards for this task; waiting rows are checked again: behindMs={}", back);
            task.lanes.wakeAll(any -> true, now);
            task.agenda.clockWasSetBack(now, this::admitted);
        }
    }

    private void begin(long now) {
        task.agenda.begin();
        dueClock.opened(now);
        if (mayBeTorn) {
            int torn = task.lanes.mend(now);
            if (torn > 0) {
                LOG.warn(
                        "Lanes were inconsistent after a crash and are repaired; some of their rows may be delivered twice: lanes={}",
                        torn);
            }
        }
        subscriptions.begin();
    }

    private void fire(Budget budget) {
        long now = task.now();
        dueClock.fire(now, budget, due -> {
            if (due instanceof Due.Wake wake) {
                wake(wake, now, budget);
            } else {
                Due.Command command = admitted((Due.Command) due);
                task.planOr(() -> commands.due(command), bug -> commands.giveUp(command, bug))
                        .perform(task.output, budget);
            }
        });
    }

    private void wake(Due.Wake wake, long now, Budget budget) {
        String channel = wake.lane().x();
        LaneFlow flow = channel.equals(Topics.EVENTS) ? events : subscriptions.served(channel);
        if (flow == null) {
            subscriptions.postpone(wake, now);
        } else {
            task.lanes.wake(wake.lane(), wake.at(), now, flow, budget);
        }
    }

    /** Applies the current size limit, since the command may have been stored under a higher one. */
    private Due.Command admitted(Due.Command stored) {
        return stored.with(task.rules.door().admit(stored.record()));
    }

    private Budget budget(int rows, long millis) {
        return new Budget(rows, millis, task::now);
    }
}
