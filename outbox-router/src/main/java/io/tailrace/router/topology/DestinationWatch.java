package io.tailrace.router.topology;

import io.tailrace.broker.Failures;
import io.tailrace.broker.KafkaErrors;
import io.tailrace.broker.TopicKeeper;
import io.tailrace.broker.TopicSpec;
import io.tailrace.contract.Daemons;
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
 * Checks in the background whether the router's output topics are writable, and creates missing destinations.
 *
 * <p>Stream threads read the cached result and never wait for the network. A destination is checked on first use and
 * then every second while it is in use. If it is deleted or forbidden, only its own rows wait. Tailrace's own topics
 * are always checked; the {@link IntakeGate} pauses consumption while one of them is unwritable or Kafka is
 * unreachable. Thread-safe.
 */
public final class DestinationWatch implements Destinations, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(DestinationWatch.class);

    private static final Duration LOOK_EVERY = Duration.ofSeconds(1);

    /** Only the rows for the new topic wait for its creation. */
    private static final Duration MAKING = Duration.ofSeconds(10);

    private static final long SHORTEST_MEMORY_MILLIS = 600_000;

    private static final long SHORTEST_WAIT_FOR_A_LOOK_MILLIS = 10;

    private static final long LONGEST_WAIT_FOR_A_LOOK_MILLIS = 1_000;

    /**
     * The topics to monitor from the start, and how to create missing destinations.
     *
     * @param own topics that all routing depends on; never recreated, because an operator must learn that their data is
     *     lost
     * @param maker returns the spec of a destination; empty if automatic creation is off
     * @param bootstrapServers used in the commands that error messages suggest
     */
    public record Watched(
            Collection<TopicSpec> own, Optional<Function<String, TopicSpec>> maker, String bootstrapServers) {}

    /** The cached state of a destination that is in use. */
    private static final class Wanted {
        private volatile Destination seen = Destination.UNKNOWN;
        private volatile long unknownSince = now();
        private volatile long askedAt = now();
        /** Whether a row needed this destination since the last check. */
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
    /** Each permit is a request for an early check. One check serves all pending requests. */
    private final Semaphore questions = new Semaphore(0);

    private final Thread thread = Daemons.thread("tailrace-router-destinations", this::run);
    private volatile boolean closed;

    /**
     * Starts the monitor thread.
     *
     * @param admin closed by the caller, after this monitor
     * @param membership used to check that the group coordinator is reachable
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

    /** Doubles the total wait each time, because every retry rewrites the row in the store. */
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

    /** Returns the tracker to which the producers report rejected records. */
    Refusals refusals() {
        return refusals;
    }

    IntakeGate gate() {
        return gate;
    }

    /** Describes the unavailable destinations in one line; empty if there are none. */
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
        return down.isEmpty()
                ? Optional.empty()
                : Optional.of("rows wait for destinations that are down; other rows are delivered: " + down);
    }

    /**
     * Forgets unavailable destinations after a route change. Those that rows still need are checked again on their next
     * use.
     *
     * @param longestWait the longest retry delay of a row; a destination that is unused for twice as long is evicted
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
                // Keep the last known states: a broker outage does not mark individual destinations as down.
                if (!closed) {
                    String what =
                            Failures.needsOperator(outage) ? "Kafka refuses the router: " : "Kafka does not answer: ";
                    gate.shut(what + outage.getMessage() + KafkaErrors.advice(outage));
                }
            } catch (RuntimeException bug) {
                // Keep the thread alive, because no other thread updates the gate.
                LOG.error("Checking the router's output topics failed and is retried", bug);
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
            gate.shut("an internal Tailrace topic cannot be written: " + String.join("; ", ownDown.values()));
        }
    }

    private String described(String topic, Destination seen, TopicSpec spec) {
        String mendedBy = seen.state() == State.MISSING ? ". Recreate it: " + spec.createdBy(bootstrapServers) : "";
        return "%s is %s: %s%s".formatted(topic, seen.state(), seen.detail(), mendedBy);
    }

    /** Applies a check result, starts creating the topic if needed, and returns the resulting state. */
    private Destination saw(String topic, Destination state) {
        Wanted wanted = known.get(topic);
        if (wanted == null) {
            // Evicted during the check; do not track it again.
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
            // Recreate a deleted topic only when a row needs it, or its owner could never delete it.
            become(topic, wanted, Destination.UNKNOWN);
        }
        return wanted.seen;
    }

    /** Asynchronous, so that a slow creation does not delay the checks of other topics. */
    private void make(String topic, Wanted wanted, Function<String, TopicSpec> how) {
        wanted.isBeingMade = true;
        keeper.make(how.apply(topic), MAKING).whenComplete((made, failed) -> {
            wanted.isBeingMade = false;
            if (failed == null) {
                // Check the new topic at once.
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
            // Kafka rejects a_b if a.b exists, because their metric names collide.
            return Destination.down(State.FORBIDDEN, String.valueOf(cause.getMessage()));
        }
        return Failures.needsOperator(failed)
                ? Destination.down(State.MISSING, "topic cannot be created: " + cause.getMessage())
                : Destination.down(State.UNAVAILABLE, "topic cannot be created now: " + cause.getMessage());
    }

    /** Sets the state, and logs once when the destination goes down and once when it recovers. */
    private static void become(String topic, Wanted wanted, Destination now) {
        Destination before = wanted.seen;
        if (now.state() == State.UNKNOWN && before.state() != State.UNKNOWN) {
            wanted.unknownSince = now();
        }
        wanted.seen = now;
        if (isDown(now) && !isDown(before)) {
            LOG.warn(
                    "Destination down: topic={} state={}; its rows wait without using an attempt, other rows are delivered: {}",
                    topic,
                    now.state(),
                    now.detail());
        }
        if (isDown(before) && !isDown(now)) {
            LOG.info("Destination recovered: topic={}; its waiting rows are delivered at their next retry", topic);
        }
    }

    private static boolean isDown(Destination destination) {
        return destination.state() != State.WRITABLE && destination.state() != State.UNKNOWN;
    }

    private static long now() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    }
}
