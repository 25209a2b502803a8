package io.tailrace.router.decide;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.RowName;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Reason;
import io.tailrace.contract.retry.ErrorTrail;
import io.tailrace.contract.retry.RetryPolicy;
import io.tailrace.contract.route.OnDeadLetter;
import io.tailrace.contract.route.PartitionKey;
import io.tailrace.router.decide.Decision.DeadLetter;
import io.tailrace.router.decide.Decision.Publish;
import io.tailrace.router.decide.Decision.Retry;
import io.tailrace.router.decide.Decision.Wait;
import io.tailrace.router.decode.Decoded;
import io.tailrace.router.deliver.Compose;
import io.tailrace.router.deliver.Outgoing;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether an event is published, waits for its destination, is retried or becomes a dead letter. The result
 * depends only on the arguments, the routes and the destinations' state. Thread-safe.
 */
public final class Decider {

    /** An event without a route is retried once, because a deployment in progress may be about to add the rule. */
    static final int ATTEMPTS_OF_A_RETRIABLE_ROW = 2;

    /** How long a row waits for the first check of its destination before it is tried again. */
    static final long LOOK_MILLIS = 10;

    /** Value of {@code tailrace-stage} for failures found here. */
    public static final String STAGE = "decide";

    private static final int MOST_REMEMBERED = 4_096;

    private final Remembered<String, RowName.Verdict> eventNames = new Remembered<>(MOST_REMEMBERED);
    private final Remembered<String, RowName.Verdict> commandNames = new Remembered<>(MOST_REMEMBERED);
    private final Supplier<Routes> routes;
    private final Destinations destinations;

    /** @param routes read once per decision, so that no decision mixes old and new routes */
    public Decider(Supplier<Routes> routes, Destinations destinations) {
        this.routes = routes;
        this.destinations = destinations;
    }

    /**
     * Decides the outcome of one delivery attempt.
     *
     * @param attempts the number of earlier failed attempts
     * @param waits how many consecutive times the destination was unavailable
     * @param now epoch milliseconds
     * @param chance a random value, uniform in [0, 1)
     */
    public Decision decide(Decoded event, int attempts, int waits, long now, double chance) {
        Situation situation = new Situation(routes.get(), attempts, waits, now, chance);
        return judged(event.name(), eventNames, RowName::event)
                .match(
                        name -> decide(event, name, situation),
                        problem -> failed(
                                Reason.NAME_INVALID, problem, situation.routes().retry(), situation));
    }

    /** Why the name of a command is invalid; empty if it is valid. The row in the table decides everything else. */
    public Optional<String> objectionTo(Decoded command) {
        return judged(command.name(), commandNames, RowName::command).match(name -> Optional.empty(), Optional::of);
    }

    /**
     * Whether a dead letter of this event stops its key. Uses only headers, so it also works for malformed records. An
     * invalid name gets the default setting.
     */
    public boolean haltsKey(Headers event) {
        Optional<RowName> name = judged(event.text(HeaderName.CE_TYPE).orElse(""), eventNames, RowName::event)
                .name();
        int version = name.map(each -> each.version(event.smallNumber(HeaderName.CE_EVENTVERSION))
                        .orElse(1))
                .orElse(1);
        return routes.get().onDeadLetter(name, version) == OnDeadLetter.HALT_KEY;
    }

    /** Returns the event's destination topics under the current routes, separated by commas; empty if it has no route. */
    public Optional<String> destinationOf(Headers event) {
        return judged(event.text(HeaderName.CE_TYPE).orElse(""), eventNames, RowName::event)
                .name()
                .flatMap(name -> name.version(event.smallNumber(HeaderName.CE_EVENTVERSION)).stream()
                        .boxed()
                        .findFirst()
                        .flatMap(version -> routes.get().resolve(name, version)))
                .map(route -> String.join(",", route.topics()));
    }

    /** Overlong names are not cached; they are rejected cheaply anyway. */
    private static RowName.Verdict judged(
            String text, Remembered<String, RowName.Verdict> before, Function<String, RowName.Verdict> judge) {
        return text.length() > RowName.MAX_LENGTH ? judge.apply(text) : before.of(text, judge);
    }

    private Decision decide(Decoded event, RowName name, Situation situation) {
        Routes routes = situation.routes();
        OptionalInt version = name.version(event.statedVersion());
        if (version.isEmpty()) {
            String problem = "the row declares version %d, which is below 1 or differs from the version in its name"
                    .formatted(event.statedVersion().orElse(0));
            return failed(Reason.VERSION_MISMATCH, problem, routes.retry(), situation);
        }
        Optional<Route> route = routes.resolve(name, version.getAsInt());
        if (route.isPresent()) {
            return preflight(event, route.get(), situation);
        }
        RetryPolicy policy = routes.retry(name, version.getAsInt());
        return failed(Reason.NO_ROUTE, "no route matches '%s'".formatted(event.name()), policy, situation);
    }

    /**
     * Checks for predictable send failures, because under exactly-once a failed send aborts the whole transaction. An
     * event with two destinations is sent to both or to neither.
     */
    private Decision preflight(Decoded event, Route route, Situation situation) {
        Bytes key = keyOf(event, route.partitionKey());
        List<Leg> legs = new ArrayList<>(route.topics().size());
        for (String topic : route.topics()) {
            legs.add(new Leg(Compose.routed(event, topic, key), destinations.of(topic)));
        }
        for (Leg leg : legs) {
            Optional<Refusal> refusal = destinations.refusalOf(leg.record());
            if (refusal.isPresent()) {
                return failed(refusal.get().reason(), refusal.get().words(), route.retry(), situation);
            }
        }
        for (Leg leg : legs) {
            Optional<Decision> wait = checkAvailability(leg, route.retry(), situation);
            if (wait.isPresent()) {
                return wait.get();
            }
        }
        List<Outgoing> records = new ArrayList<>(legs.size());
        for (Leg leg : legs) {
            Optional<Decision> objection = tooLarge(leg, route.retry(), situation);
            if (objection.isPresent()) {
                return objection.get();
            }
            records.add(leg.record());
        }
        return new Publish(records, route.audited());
    }

    private Optional<Decision> checkAvailability(Leg leg, RetryPolicy policy, Situation situation) {
        Destination.State state = leg.destination().state();
        String topic = leg.record().topic();
        if (state == Destination.State.UNKNOWN) {
            return Optional.of(new Wait(situation.now() + destinations.lookMillis(topic), topic, false));
        }
        if (state == Destination.State.WRITABLE) {
            return Optional.empty();
        }
        long wait = policy.waitAfter(situation.waits() + 1, situation.chance()).toMillis();
        return Optional.of(new Wait(situation.now() + wait, topic, true));
    }

    private static Optional<Decision> tooLarge(Leg leg, RetryPolicy policy, Situation situation) {
        Outgoing record = leg.record();
        int most = leg.destination().maxMessageBytes();
        if (record.sizeOnWire() <= most) {
            return Optional.empty();
        }
        String problem = "topic %s accepts at most %d bytes, but the record has up to %d"
                .formatted(record.topic(), most, record.sizeOnWire());
        return Optional.of(failed(Reason.TOO_LARGE, problem, policy, situation));
    }

    /** Returns the value of the route's partition key; falls back to the record's key if the row has none. */
    private static @Nullable Bytes keyOf(Decoded event, PartitionKey by) {
        Bytes own = event.record().key();
        return by.isOrderingKey()
                ? own
                : event.record()
                        .headers()
                        .text(by.header())
                        .filter(value -> !value.isEmpty())
                        .map(Bytes::utf8)
                        .orElse(own);
    }

    /** Chooses between a retry and a dead letter for a failure that the row itself caused. */
    private static Decision failed(Reason reason, String problem, RetryPolicy policy, Situation situation) {
        int used = situation.attempts() + 1;
        ErrorTrail error = ErrorTrail.of(reason.text(), problem);
        if (reason != Reason.NO_ROUTE || used >= ATTEMPTS_OF_A_RETRIABLE_ROW || policy.isExhausted(used)) {
            return new DeadLetter(reason, used, error);
        }
        long wait = policy.waitAfter(used, situation.chance()).toMillis();
        return new Retry(situation.now() + wait, used, reason, error);
    }

    /** A record with a snapshot of its destination, so that all checks see the same state. */
    private record Leg(Outgoing record, Destination destination) {}

    private record Situation(Routes routes, int attempts, int waits, long now, double chance) {}
}
