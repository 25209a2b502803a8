package io.tailrace.executor;

import io.micrometer.core.instrument.MeterRegistry;
import io.tailrace.contract.OneLine;
import io.tailrace.contract.config.ExecutorConfig;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.record.Place;
import io.tailrace.executor.claim.ClaimRequest;
import io.tailrace.executor.claim.DeliveryTable;
import io.tailrace.executor.claim.HoldTable;
import io.tailrace.executor.claim.HoldTable.Held;
import io.tailrace.executor.claim.OutboxTable;
import io.tailrace.executor.claim.OutboxTable.Found;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.metric.FastPathMetrics;
import io.tailrace.executor.run.EventHandling;
import io.tailrace.executor.run.HandlerRun;
import io.tailrace.executor.run.RowSecrets;
import io.tailrace.executor.run.RunGuard;
import io.tailrace.executor.run.RunRules;
import io.tailrace.executor.run.SingleRun;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles events in the publishing process right after their commit, without waiting for Kafka. The event also reaches
 * its subscription through Kafka. The second delivery finds the inbox row of the first and does nothing, so callers
 * need not track or retry failures.
 *
 * <p>The handler runs on the calling thread, in a new transaction that also writes the inbox row. The event is read
 * from the outbox to prove that it is committed. A failure is rolled back and uses no attempt, because an inbox row
 * unknown to the router would never be retried. Events with an ordering key are rejected, because they would overtake
 * earlier events of their key.
 *
 * <p>Thread-safe. {@link #close} stops a timer and does not wait for running handlers.
 */
public final class FastPath implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(FastPath.class);

    /** A placeholder that the claim requires. It is never stored, because a failure leaves no row. */
    private static final Place NO_PLACE = new Place(0, 0);

    private final SubscriptionConfig subscription;
    private final String ceSource;
    private final OutboxTable outbox;
    private final HoldTable holds;
    private final SingleRun single;
    private final EventHandling handling;
    private final RunGuard guard = new RunGuard();
    private final FastPathMetrics metrics;

    /** The outcome of dispatching one event. */
    public enum Outcome {
        /** The handler succeeded and its transaction committed. */
        HANDLED,
        /** The event was already handled. */
        DUPLICATE,
        /** An executor or another application is handling the event now. */
        RUNNING,
        /** The event is left to the subscription: it awaits a retry, is a dead letter, or has a paused name. */
        WAITING,
        /**
         * The handler or the database failed and the transaction was rolled back, or the calling thread was interrupted
         * before the run. The subscription handles the event when it arrives through Kafka.
         */
        FAILED,
        /** The event does not match the subscription, or its handler is missing or switched off in this process. */
        NOT_TAKEN,
        /**
         * The outbox has no unique visible row for the event: it is uncommitted, was published as a WAL message, or
         * shares its id with another row.
         */
        NOT_FOUND
    }

    /**
     * The result of dispatching one event.
     *
     * @param id the event id
     * @param outcome whether the event was handled, or why not
     * @param error a readable cause, present only for {@link Outcome#FAILED}
     */
    public record Dispatched(UUID id, Outcome outcome, Optional<String> error) {}

    /**
     * Creates the fast path to one subscription.
     *
     * @param config the executors' configuration, with exactly one source, so that both paths treat events alike
     * @param subscription the subscription's name
     * @param handlers must include a handler for the subscription
     * @param clock the local clock
     * @throws IllegalArgumentException if the subscription is not configured or has no handler
     */
    public FastPath(
            TailraceConfig config, String subscription, Handlers handlers, MeterRegistry registry, Clock clock) {
        this.subscription = config.subscriptions().stream()
                .filter(each -> each.name().equals(subscription))
                .findFirst()
                .orElseThrow(
                        () -> new IllegalArgumentException("there is no subscription '%s', the configuration has %s"
                                .formatted(subscription, config.subscriptionNames())));
        if (!handlers.events().subscriptions().contains(subscription)) {
            throw new IllegalArgumentException(
                    "no handler is registered for subscription '%s', only for %s; add an EventHandler for it"
                            .formatted(subscription, handlers.events().subscriptions()));
        }
        Duration timeout = config.executor().handlerTimeout();
        ExecutorConfig executor = config.executor();
        this.ceSource = config.ceSource();
        this.metrics = new FastPathMetrics(registry, config.source().name(), subscription);
        this.outbox = new OutboxTable(config.source().tables());
        this.holds = new HoldTable(config.source().tables(), subscription);
        this.handling = new EventHandling(subscription, handlers, claim -> {
            throw new IllegalStateException("an event read from the outbox cannot have an omitted payload: "
                    + claim.request().id());
        });
        this.single = new SingleRun(
                new DeliveryTable(subscription, config.source().tables(), Pool.transactionLimit(executor)),
                handling,
                new HandlerRun(guard, config.source(), config.outbox().mode(), timeout, handling, metrics::ran),
                new RunRules(executor, RowSecrets.ofEvents(config), clock, () -> 0.5),
                Connection::commit);
    }

    /**
     * Handles committed events in order, each in its own transaction. An interrupt stops further events from starting,
     * and the thread's interrupt status is preserved.
     *
     * @param connections connects to the events' database with an executor's privileges and SELECT on the outbox. Its
     *     connections must not be in a transaction. One is borrowed at a time, and its autocommit mode and isolation
     *     level are restored
     * @param eventIds the ids that {@code Outbox.publish} returned
     * @return one result per distinct id, in the given order
     * @throws IllegalArgumentException if an event has an ordering key; no event is handled in that case
     */
    public List<Dispatched> dispatch(DataSource connections, Collection<UUID> eventIds) {
        // An earlier interrupt is unrelated to this call and would abort the first wait for a connection.
        boolean before = Thread.interrupted();
        try {
            return all(connections, new LinkedHashSet<>(eventIds));
        } finally {
            if (before) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private List<Dispatched> all(DataSource connections, Set<UUID> ids) {
        Look seen;
        try {
            seen = within(connections, connection -> new Look(outbox.list(connection, ids), holds.all(connection)));
        } catch (SQLException unreachable) {
            return ids.stream()
                    .map(id -> told(id, null, failed(id, unreachable)))
                    .toList();
        }
        seen.events().values().forEach(FastPath::refuseKey);
        List<Dispatched> all = new ArrayList<>();
        for (UUID id : ids) {
            if (Thread.currentThread().isInterrupted()) {
                metrics.dispatched(Outcome.FAILED);
                all.add(new Dispatched(
                        id,
                        Outcome.FAILED,
                        Optional.of("the calling thread was interrupted before the handler started")));
                continue;
            }
            Found event = seen.events().get(id);
            all.add(told(
                    id,
                    event,
                    event == null ? done(id, Outcome.NOT_FOUND) : dispatched(connections, event, seen.held())));
        }
        return List.copyOf(all);
    }

    @Override
    public void close() {
        guard.close();
    }

    private static void refuseKey(Found event) {
        if (event.orderingKey() != null) {
            throw new IllegalArgumentException(
                    ("event %s (%s) has an ordering key: on the fast path it would overtake earlier events of its key. Leave "
                                    + "it to its subscription, or publish it without a key")
                            .formatted(event.id(), event.content().name()));
        }
    }

    private Dispatched dispatched(DataSource connections, Found event, Map<String, Held> held) {
        UUID id = event.id();
        String called = event.content().name();
        boolean taken = event.name()
                .filter(name -> subscription.takes(name, event.content().version()))
                .isPresent();
        boolean isHandled = handling.find(event.content()).isPresent()
                && !subscription.missing().switchedOff().containsKey(called);
        if (!taken || !isHandled) {
            return done(id, Outcome.NOT_TAKEN);
        }
        if (holds.isAmong(held, called)) {
            return done(id, Outcome.WAITING);
        }
        try {
            return within(connections, connection -> {
                Optional<Found> whole = outbox.find(connection, id);
                return whole.isPresent()
                        ? ran(id, single.run(connection, request(whole.get())))
                        : done(id, Outcome.NOT_FOUND);
            });
        } catch (SQLException lost) {
            return failed(id, lost);
        }
    }

    /** Builds the same request as a first delivery through Kafka. */
    private ClaimRequest request(Found event) {
        return new ClaimRequest(event.id(), ceSource, null, NO_PLACE, 0, OptionalLong.empty(), false, event.content());
    }

    private static Dispatched ran(UUID id, SingleRun.Ran result) {
        return switch (result.claim().verdict()) {
            case RUN ->
                result.isDone()
                        ? done(id, Outcome.HANDLED)
                        : new Dispatched(
                                id,
                                Outcome.FAILED,
                                Optional.of(result.trail()
                                        .map(trail -> trail.errorClass() + ": " + trail.message())
                                        .orElse("the connection was lost")));
            case SETTLED -> done(id, result.claim().theRow().isDead() ? Outcome.WAITING : Outcome.DUPLICATE);
            case BUSY -> done(id, Outcome.RUNNING);
            case REPEAT, DEAD, EARLY, EXPIRED, BEHIND, UNSEEN, GONE -> done(id, Outcome.WAITING);
        };
    }

    private static Dispatched done(UUID id, Outcome outcome) {
        return new Dispatched(id, outcome, Optional.empty());
    }

    private static Dispatched failed(UUID id, SQLException error) {
        return new Dispatched(
                id, Outcome.FAILED, Optional.of("SQLSTATE " + error.getSQLState() + ": " + error.getMessage()));
    }

    private Dispatched told(UUID id, @Nullable Found event, Dispatched dispatched) {
        metrics.dispatched(dispatched.outcome());
        if (dispatched.outcome() == Outcome.FAILED) {
            LOG.info(
                    "Event of {} failed on the fast path and is left to the subscription: rowId={} name={} error={}",
                    subscription.name(),
                    id,
                    event == null ? "" : OneLine.of(event.content().name()),
                    OneLine.of(dispatched.error().orElse("").replaceAll("(?s):.*", "")));
        }
        return dispatched;
    }

    /** The events and paused names, read once before dispatching starts. */
    private record Look(Map<UUID, Found> events, Map<String, Held> held) {}

    private interface Work<T> {
        T over(Connection connection) throws SQLException;
    }

    /** Rolls back any uncommitted work. Uses READ COMMITTED, because each statement of a claim needs a new snapshot. */
    private static <T> T within(DataSource connections, Work<T> work) throws SQLException {
        Connection connection = connections.getConnection();
        try {
            boolean autoCommit = connection.getAutoCommit();
            int isolation = connection.getTransactionIsolation();
            try {
                connection.setAutoCommit(false);
                connection.setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
                return work.over(connection);
            } finally {
                ifItCan(() -> {
                    connection.rollback();
                    connection.setTransactionIsolation(isolation);
                    connection.setAutoCommit(autoCommit);
                });
            }
        } finally {
            ifItCan(connection::close);
        }
    }

    private interface GivingBack {
        void run() throws SQLException;
    }

    /** A cleanup failure must not change a committed result. The data source detects broken connections itself. */
    private static void ifItCan(GivingBack step) {
        try {
            step.run();
        } catch (SQLException lost) {
            LOG.debug("Failed to reset or close a borrowed connection", lost);
        }
    }
}
