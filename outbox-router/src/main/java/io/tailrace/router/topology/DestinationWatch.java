package io.tailrace.router.topology;

import io.tailrace.broker.Failures;
import io.tailrace.broker.KafkaErrors;
import io.tailrace.broker.TopicKeeper;
import io.tailrace.broker.TopicSpec;
import io.tailrace.router.decide.Destination;
import io.tailrace.router.decide.Destination.State;
import io.tailrace.router.decide.Destinations;
import io.tailrace.router.decide.Refusal;
import io.tailrace.router.deliver.Outgoing;
import io.tailrace.router.observe.RouterMetrics;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Looks after the topics that the router writes, on a thread of its own, so that a stream thread asks memory and never the network.
 * Destinations are looked at when they are first asked for and from then on every second, for as long as rows ask for them: what was
 * deleted or forbidden under way is known before many rows are sent into the void, and only its own rows wait. Topics of Tailrace's own
 * are looked at from the start: while one of them cannot be written, or Kafka does not answer, the intake is shut. Answers from any
 * thread.
 */
public final class DestinationWatch implements Destinations, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(DestinationWatch.class);

    private static final Duration LOOK_EVERY = Duration.ofSeconds(1);

    /** For a topic to be made; nothing but its own rows waits for it. */
    private static final Duration MAKING = Duration.ofSeconds(10);

    private static final long SHORTEST_MEMORY_MILLIS = 600_000;

    private static final long SHORTEST_WAIT_FOR_A_LOOK_MILLIS = 10;

    private static final long LONGEST_WAIT_FOR_A_LOOK_MILLIS = 1_000;

    /**
     * What is watched, and how what is missing is made.
     *
     * @param own without which no row can go on; they are not made again: what was in them is gone, and somebody should know
     * @param maker of destinations; empty if they are not made
     * @param bootstrapServers for the commands in messages
     */
    public record Watched(
            Collection<TopicSpec> own, Optional<Function<String, TopicSpec>> maker, String bootstrapServers) {}

    /** A destination that rows ask for. */
    private static final class Wanted {
        private volatile Destination seen = Destination.UNKNOWN;
        private volatile long unknownSince = now();
        private volatile long askedAt = now();
        /** Since the last look began. */
        private volatile boolean asked = true;

        private volatile boolean isBeingMade;
    }

    private final TopicLook look;
    private final Map<String, TopicSpec> own;
    private final String bootstrapServers;
    private final Optional<Function<String, TopicSpec>> maker;
    private final TopicKeeper keeper;
    private final Membership membership;
    private final IntakeGate gate;
    private final RouterMetrics metrics;
    private final Refusals refusals = new Refusals(DestinationWatch::now);
    private final Map<String, Wanted> known = new ConcurrentHashMap<>();
    private volatile long memoryMillis = SHORTEST_MEMORY_MILLIS;
    /** Permits are questions that wait; one look answers all of them. */
    private final Semaphore questions = new Semaphore(0);

    private final Thread thread = new Thread(this::run, "tailrace-router-destinations");
    private volatile boolean closed;

    /**
     * Starts to watch.
     *
     * @param admin the caller's, to be closed after this
     * @param keeper makes topics, if there is a maker
     * @param membership of the group, whose coordinator is asked too
     * @param gate shut while nothing can go on
     */
    public DestinationWatch(
            Admin admin,
            Watched watched,
            TopicKeeper keeper,
            Membership membership,
            IntakeGate gate,
            RouterMetrics metrics) {
        this.look = new TopicLook(admin, watched.bootstrapServers());
        this.own = watched.own().stream().collect(Collectors.toUnmodifiableMap(TopicSpec::name, spec -> spec));
        this.bootstrapServers = watched.bootstrapServers();
        this.maker = watched.maker();
        this.keeper = keeper;
        this.membership = membership;
        this.gate = gate;
        this.metrics = metrics;
        thread.setDaemon(true);
        thread.start();
    }

    @Override
    public Destination of(String topic) {
        Wanted wanted = known.get(topic);
        if (wanted == null) {
            wanted = known.computeIfAbsent(topic, any -> new Wanted());
            questions.release();
        }
        wanted.askedAt = now();
        Destination seen = wanted.seen;
        if (!wanted.asked) {
            wanted.asked = true;
            if (seen.state() == State.UNKNOWN) {
                questions.release();
            }
        }
        return refusals.of(topic)
                .map(why -> Destination.down(State.FORBIDDEN, why))
                .orElse(seen);
    }

    /** As long again as it was waited for: whoever asks writes his row each time. */
    @Override
    public long lookMillis(String topic) {
        Wanted wanted = known.get(topic);
        long waited = wanted == null ? 0 : now() - wanted.unknownSince;
        return Math.max(SHORTEST_WAIT_FOR_A_LOOK_MILLIS, Math.min(LONGEST_WAIT_FOR_A_LOOK_MILLIS, waited));
    }

    @Override
    public Optional<Refusal> refusalOf(Outgoing record) {
        return refusals.of(record);
    }

    /** What brokers refused, to be told by the producers. */
    Refusals refusals() {
        return refusals;
    }

    /** Shut while nothing can go on. */
    IntakeGate gate() {
        return gate;
    }

    /** Destinations that rows wait for, in one line that names the culprits; empty when nothing holds them up. */
    public Optional<String> trouble() {
        String down = known.entrySet().stream()
                .filter(each -> isDown(each.getValue().seen))
                .map(each -> "%s is %s: %s"
                        .formatted(
                                each.getKey(),
                                each.getValue().seen.state(),
                                each.getValue().seen.detail()))
                .sorted()
                .collect(Collectors.joining("; "));
        return down.isEmpty() ? Optional.empty() : Optional.of("rows wait for destinations, others flow: " + down);
    }

    /**
     * The routes are others. Those that are down and still wanted are asked for again; nobody is held up by the others any more.
     *
     * @param longestWait of a row for its destination: one that was not asked for in twice that time is forgotten
     */
    public void rerouted(Duration longestWait) {
        memoryMillis = Math.max(SHORTEST_MEMORY_MILLIS, 2 * longestWait.toMillis());
        known.values().removeIf(wanted -> isDown(wanted.seen));
    }

    @Override
    public void close() {
        closed = true;
        questions.release();
        thread.interrupt();
    }

    private void run() {
        while (!closed) {
            try {
                questions.tryAcquire(LOOK_EVERY.toMillis(), TimeUnit.MILLISECONDS);
                questions.drainPermits();
                look();
            } catch (InterruptedException stopping) {
                return;
            } catch (KafkaException outage) {
                // What was seen last stands: an outage of the broker is nobody's destination being down.
                if (!closed) {
                    String what =
                            Failures.needsOperator(outage) ? "Kafka refuses the router: " : "Kafka does not answer: ";
                    gate.shut(what + outage.getMessage() + KafkaErrors.advice(outage));
                }
            } catch (RuntimeException bug) {
                // Without this thread the gate would stay as it is for ever.
                LOG.error("Look at topics failed, it is made again", bug);
            }
        }
    }

    private void look() {
        known.values().removeIf(wanted -> now() - wanted.askedAt > memoryMillis);
        Set<String> topics = new HashSet<>(own.keySet());
        topics.addAll(known.keySet());
        Map<String, Destination> seen = look.at(topics);
        Map<String, String> ownDown = new TreeMap<>();
        Map<String, String> down = new TreeMap<>();
        seen.forEach((topic, found) -> {
            Destination state = refusals.of(topic)
                    .map(why -> Destination.down(State.FORBIDDEN, why))
                    .orElse(found);
            TopicSpec spec = own.get(topic);
            if (spec != null && isDown(state)) {
                ownDown.put(topic, described(topic, state, spec));
            }
            Destination now = spec == null ? saw(topic, state) : state;
            if (isDown(now)) {
                down.put(topic, now.state().name().toLowerCase(Locale.ROOT));
            }
        });
        metrics.destinationsDown(down.size() - ownDown.size());
        metrics.topicsDown(down);
        membership.askCoordinator();
        if (ownDown.isEmpty()) {
            gate.open();
        } else {
            gate.shut("a topic of Tailrace's own cannot be written: " + String.join("; ", ownDown.values()));
        }
    }

    private String described(String topic, Destination seen, TopicSpec spec) {
        String mendedBy = seen.state() == State.MISSING ? ". Make it again: " + spec.createdBy(bootstrapServers) : "";
        return "%s is %s: %s%s".formatted(topic, seen.state(), seen.detail(), mendedBy);
    }

    /** Returns what is to be believed of it. */
    private Destination saw(String topic, Destination state) {
        Wanted wanted = known.get(topic);
        if (wanted == null) {
            // Forgotten under way, and it stays so.
            return Destination.UNKNOWN;
        }
        boolean asked = wanted.asked;
        wanted.asked = false;
        if (state.state() != State.MISSING) {
            become(topic, wanted, state);
        } else if (maker.isEmpty()) {
            become(
                    topic,
                    wanted,
                    Destination.down(State.MISSING, "topic is missing and topics.auto-create is off: create it"));
        } else if (asked && !wanted.isBeingMade) {
            make(topic, wanted, maker.get());
        } else if (wanted.seen.state() == State.WRITABLE) {
            // Deleted, and no row wants it yet: it is not made before one does, or nobody could ever delete it.
            become(topic, wanted, Destination.UNKNOWN);
        }
        return wanted.seen;
    }

    /** Beside the looks: while one topic cannot be made the others are looked after as ever. */
    private void make(String topic, Wanted wanted, Function<String, TopicSpec> how) {
        wanted.isBeingMade = true;
        keeper.make(how.apply(topic), MAKING).whenComplete((made, failed) -> {
            wanted.isBeingMade = false;
            if (failed == null) {
                // The next look sees it whole.
                questions.release();
            } else {
                become(topic, wanted, notMade(topic, failed));
            }
        });
    }

    private static Destination notMade(String topic, Throwable failed) {
        Throwable cause = Failures.causes(failed)
                .filter(KafkaException.class::isInstance)
                .findFirst()
                .orElse(failed);
        if (cause instanceof AuthorizationException) {
            return Destination.down(
                    State.MISSING,
                    "topic is missing and this user may not create it. "
                            + KafkaErrors.grant("<broker>", "Create", "--topic " + topic));
        }
        if (cause instanceof InvalidTopicException) {
            // Kafka takes a.b and a_b for one name in its metrics, and has one of them only.
            return Destination.down(State.FORBIDDEN, String.valueOf(cause.getMessage()));
        }
        return Failures.needsOperator(failed)
                ? Destination.down(State.MISSING, "topic cannot be made: " + cause.getMessage())
                : Destination.down(State.UNAVAILABLE, "topic cannot be made now: " + cause.getMessage());
    }

    /** Says so once when a destination goes down, and once when it is back. */
    private static void become(String topic, Wanted wanted, Destination now) {
        Destination before = wanted.seen;
        if (now.state() == State.UNKNOWN && before.state() != State.UNKNOWN) {
            wanted.unknownSince = now();
        }
        wanted.seen = now;
        if (isDown(now) && !isDown(before)) {
            LOG.warn(
                    "Destination down: topic={} state={}; its rows wait without using an attempt, others flow: {}",
                    topic,
                    now.state(),
                    now.detail());
        }
        if (isDown(before) && !isDown(now)) {
            LOG.info("Destination back: topic={}; its rows go on when their wait is over", topic);
        }
    }

    private static boolean isDown(Destination destination) {
        return destination.state() != State.WRITABLE && destination.state() != State.UNKNOWN;
    }

    /** By a clock that nobody sets. */
    private static long now() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    }
}
