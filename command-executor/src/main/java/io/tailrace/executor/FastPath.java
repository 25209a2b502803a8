package io.tailrace.executor;

import io.micrometer.core.instrument.MeterRegistry;
import io.tailrace.contract.SafeText;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.format.Contracts;
import io.tailrace.contract.name.NamePattern;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.pattern.Release;
import io.tailrace.contract.record.Place;
import io.tailrace.executor.claim.ClaimRequest;
import io.tailrace.executor.claim.EventContent;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.SeparateTransactions;
import io.tailrace.executor.handler.Transactions;
import io.tailrace.executor.jdbc.JoiningDataSource;
import io.tailrace.executor.limit.LimitRules;
import io.tailrace.executor.metrics.HandlerMetrics;
import io.tailrace.executor.pause.PauseTable;
import io.tailrace.executor.pause.PauseTable.PauseEntry;
import io.tailrace.executor.run.Channel;
import io.tailrace.executor.run.ChannelHandlers;
import io.tailrace.executor.run.HandlerInvoker;
import io.tailrace.executor.run.HandlerWatchdog;
import io.tailrace.executor.run.KnownSecrets;
import io.tailrace.executor.run.SingleRowRunner;
import io.tailrace.postgres.SchemaCheck;
import io.tailrace.postgres.Sql;
import io.tailrace.postgres.outbox.OutboxReader;
import io.tailrace.postgres.outbox.OutboxRow;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Clock;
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
    private final Release release;
    private final String ceSource;
    private final OutboxReader outbox;
    private final PauseTable pauseTable;
    private final LimitRules limits;
    private final Contracts contracts;
    private final SingleRowRunner runner;
    private final HandlerWatchdog watchdog = new HandlerWatchdog();
    private final HandlerMetrics metrics;
    private final TableNames tables;

    private volatile boolean isSchemaChecked;

    /** The outcome of dispatching one event. */
    public enum Outcome {
        /** The handler succeeded and its transaction committed. */
        HANDLED,
        /** The event was already handled. */
        DUPLICATE,
        /** An executor or another application is handling the event now. */
        RUNNING,
        /**
         * The event is left to the subscription: it awaits a retry, is a dead letter, has a paused or limited name, or has a
         * pattern that is closed or waits.
         */
        WAITING,
        /**
         * The handler or the database failed and the transaction was rolled back, or the calling thread was interrupted
         * before the run. The subscription handles the event when it arrives through Kafka.
         */
        FAILED,
        /**
         * The event is malformed, violates its contract, has lost its secrets to scrubbing, or does
         * not match the subscription; or its handler is missing or switched off here.
         */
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
     * @param configured the executors' configuration, with exactly one source, so that both paths treat events alike
     * @param subscription the subscription's name
     * @param handlers must include a handler for the subscription
     * @param clock the local clock
     * @throws IllegalArgumentException if the subscription is not configured, has a webhook or has no handler, or if a
     *     handler could write outside the event's transaction
     */
    public FastPath(
            TailraceConfig configured, String subscription, Handlers handlers, MeterRegistry registry, Clock clock) {
        TailraceConfig config = DeclaredSettings.apply(configured, handlers);
        this.subscription = config.subscriptions().stream()
                .filter(each -> each.name().equals(subscription))
                .findFirst()
                .orElseThrow(
                        () -> new IllegalArgumentException("there is no subscription '%s', the configuration has %s"
                                .formatted(subscription, config.subscriptionNames())));
        if (this.subscription.webhook().isPresent()) {
            throw new IllegalArgumentException(
                    "subscription '%s' has a webhook, and the fast path runs only Java handlers"
                            .formatted(subscription));
        }
        if (!handlers.events().subscriptions().contains(subscription)) {
            throw new IllegalArgumentException(
                    "no handler is registered for subscription '%s', only for %s; add an EventHandler for it"
                            .formatted(subscription, handlers.events().subscriptions()));
        }
        requireOneTransaction(handlers);

        this.release = new Release(config, List.copyOf(handlers.events().subscriptions()));
        this.ceSource = config.ceSource();
        this.tables = config.source().tables();
        this.metrics = new HandlerMetrics(registry, config.source().name(), subscription);
        this.outbox = new OutboxReader(tables);
        this.pauseTable = new PauseTable(tables, subscription);
        this.limits = new LimitRules(config.limits(), subscription);
        this.contracts = configured.contracts().contracts();
        Channel channel = Channel.of(
                config,
                new ChannelHandlers(subscription, handlers, null, this.subscription::events),
                new KnownSecrets(config.redact(), tables),
                clock,
                () -> 0.5);
        HandlerInvoker invoker = new HandlerInvoker(channel, watchdog, metrics::recordDuration);
        this.runner = new SingleRowRunner(channel, invoker, Connection::commit);
    }

    private static void requireOneTransaction(Handlers handlers) {
        SeparateTransactions.problem(handlers).ifPresent(problem -> {
            throw new IllegalArgumentException(problem);
        });
        if (handlers.transactions().orElse(null) instanceof JoiningDataSource) {
            throw new IllegalArgumentException(
                    "the fast path cannot run handlers under a JoiningDataSource, because a library"
                            + " may hold the caller's connection on the same thread, and would write there; leave the events to the subscription");
        }
    }

    /**
     * Handles committed events in order, each in its own transaction. An interrupt stops further events from starting,
     * and the thread's interrupt status is preserved.
     *
     * @param connections connects to the events' database with an executor's privileges and SELECT on the outbox. Its
     *     connections must not be in a transaction, except under JTA, where the caller's is suspended. One is borrowed at
     *     a time, and its autocommit mode is restored
     * @param eventIds the ids that {@code Outbox.publish} returned
     * @return one result per distinct id, in the given order
     * @throws IllegalArgumentException if an event has an ordering key; no event is handled in that case
     */
    public List<Dispatched> dispatch(DataSource connections, Collection<UUID> eventIds) {
        // An earlier interrupt is unrelated to this call and would abort the first wait for a connection.
        boolean wasInterrupted = Thread.interrupted();
        try {
            return dispatchAll(connections, new LinkedHashSet<>(eventIds));
        } finally {
            if (wasInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private List<Dispatched> dispatchAll(DataSource connections, Set<UUID> ids) {
        Snapshot snapshot;
        try {
            snapshot = read(connections, connection -> {
                if (!isSchemaChecked) {
                    SchemaCheck.require(connection, tables);
                    isSchemaChecked = true;
                }
                runner.channel().secrets().readIfOld(connection);
                return new Snapshot(
                        outbox.list(connection, ids),
                        pauseTable.readAll(connection),
                        HeldPatterns.read(connection, release, subscription.name()));
            });
        } catch (SQLException e) {
            return ids.stream().map(id -> report(null, failed(id, e))).toList();
        }
        snapshot.events().values().forEach(FastPath::requireNoOrderingKey);
        List<Dispatched> all = new ArrayList<>();
        for (UUID id : ids) {
            if (Thread.currentThread().isInterrupted()) {
                metrics.recordFastPath(Outcome.FAILED);
                all.add(failed(id, "the calling thread was interrupted before the handler started"));
                continue;
            }
            OutboxRow event = snapshot.events().get(id);
            Dispatched dispatched =
                    event == null ? withOutcome(id, Outcome.NOT_FOUND) : dispatchOne(connections, event, snapshot);
            all.add(report(event, dispatched));
        }
        return List.copyOf(all);
    }

    @Override
    public void close() {
        watchdog.close();
    }

    private static void requireNoOrderingKey(OutboxRow event) {
        if (event.orderingKey() != null) {
            throw new IllegalArgumentException(
                    ("event %s (%s) has an ordering key: on the fast path it would overtake earlier events of its key. Leave "
                                    + "it to its subscription, or publish it without a key")
                            .formatted(event.id(), event.name()));
        }
    }

    private Dispatched dispatchOne(DataSource connections, OutboxRow event, Snapshot snapshot) {
        UUID id = event.id();
        String eventName = event.name();
        ChannelHandlers handlers = runner.channel().handlers();
        boolean hasHandler = handlers.find(EventContent.of(event)).isPresent()
                && NamePattern.best(subscription.missing().switchedOff().keySet(), eventName)
                        .isEmpty();
        if (event.version().isEmpty() || !hasHandler) {
            return withOutcome(id, Outcome.NOT_TAKEN);
        }
        if (pauseTable.isPaused(snapshot.pauses(), eventName, event.origin().tenantId())
                || limits.isLimited(eventName)
                || snapshot.patterns().holds(event)) {
            return withOutcome(id, Outcome.WAITING);
        }
        ConnectionCallback<Dispatched> run = connection -> {
            Optional<Loaded> loaded = load(connection, id);
            if (loaded.isEmpty()) {
                return withOutcome(id, Outcome.NOT_FOUND);
            }
            return loaded.get().mayRun()
                    ? toDispatched(
                            id, runner.run(connection, request(loaded.get().row())))
                    : withOutcome(id, Outcome.NOT_TAKEN);
        };
        Optional<Transactions> manager = handlers.handlers().transactions();
        try {
            if (manager.isEmpty()) {
                return withConnection(connections, run);
            }
            Optional<Loaded> loaded = read(connections, connection -> load(connection, id));
            if (loaded.isEmpty() || !loaded.get().mayRun()) {
                return withOutcome(id, loaded.isEmpty() ? Outcome.NOT_FOUND : Outcome.NOT_TAKEN);
            }
            return toDispatched(
                    id,
                    runner.runManaged(
                            manager.get(), connections, request(loaded.get().row())));
        } catch (SQLException e) {
            return failed(id, e);
        }
    }

    /** @param mayRun false if the event is left to the router, which delivers it as it was inserted or makes its dead letter */
    private record Loaded(OutboxRow row, boolean mayRun) {}

    private Optional<Loaded> load(Connection connection, UUID id) throws SQLException {
        OutboxRow row = outbox.find(connection, id).orElse(null);
        return row == null
                ? Optional.empty()
                : Optional.of(new Loaded(
                        row,
                        row.forHandler(contracts).isPresent()
                                && !outbox.mayBeScrubbed(
                                        connection,
                                        row,
                                        runner.channel().secrets().current().erased())));
    }

    /** Builds the same request as a first delivery through Kafka. */
    private ClaimRequest request(OutboxRow event) {
        return new ClaimRequest(
                event.id(), ceSource, null, NO_PLACE, 0, OptionalLong.empty(), false, EventContent.of(event));
    }

    private static Dispatched toDispatched(UUID id, SingleRowRunner.RunResult result) {
        return switch (result.claim().verdict()) {
            case RUN ->
                result.isUnsuccessful()
                        ? failed(id, result.error().orElse("the connection was lost"))
                        : withOutcome(id, Outcome.HANDLED);
            case SETTLED -> withOutcome(id, result.claim().requireRow().isDead() ? Outcome.WAITING : Outcome.DUPLICATE);
            case BUSY -> withOutcome(id, Outcome.RUNNING);
            case REPEAT, DEAD, EARLY, EXPIRED, BEHIND, UNSEEN, GONE -> withOutcome(id, Outcome.WAITING);
        };
    }

    private static Dispatched withOutcome(UUID id, Outcome outcome) {
        return new Dispatched(id, outcome, Optional.empty());
    }

    private static Dispatched failed(UUID id, String error) {
        return new Dispatched(id, Outcome.FAILED, Optional.of(error));
    }

    private static Dispatched failed(UUID id, SQLException error) {
        return failed(id, "SQLSTATE " + error.getSQLState() + ": " + error.getMessage());
    }

    private Dispatched report(@Nullable OutboxRow event, Dispatched dispatched) {
        metrics.recordFastPath(dispatched.outcome());
        if (dispatched.outcome() == Outcome.FAILED) {
            LOG.info(
                    "Event of {} failed on the fast path and is left to the subscription: rowId={} name={} error={}",
                    subscription.name(),
                    dispatched.id(),
                    event == null ? "" : SafeText.of(event.name()),
                    SafeText.of(dispatched.error().orElse("").replaceAll("(?s):.*", "")));
        }
        return dispatched;
    }

    /** The events, paused names and held patterns, read once before dispatching starts. */
    private record Snapshot(Map<UUID, OutboxRow> events, Map<String, PauseEntry> pauses, HeldPatterns patterns) {}

    private interface ConnectionCallback<T> {
        T apply(Connection connection) throws SQLException;
    }

    /** Reads outside the caller's transaction. */
    private <T> T read(DataSource connections, ConnectionCallback<T> query) throws SQLException {
        Optional<Transactions> enlisting =
                runner.channel().handlers().handlers().transactions().filter(Transactions::enlistsConnections);
        if (enlisting.isEmpty()) {
            return withConnection(connections, query);
        }
        try (Transactions.Transaction transaction = enlisting.get().begin(connections)) {
            return query.apply(transaction.connection());
        }
    }

    /** Rolls back any uncommitted work. Uses READ COMMITTED, because each statement of a claim needs a new snapshot. */
    private static <T> T withConnection(DataSource connections, ConnectionCallback<T> work) throws SQLException {
        Connection connection = connections.getConnection();
        try {
            boolean autoCommit = connection.getAutoCommit();
            try {
                connection.setAutoCommit(false);
                // JDBC's setter would change the session, which a pooler shares. The second mode makes the
                // statement fail in a transaction that the caller has begun.
                Sql.run(connection, "SET TRANSACTION ISOLATION LEVEL READ COMMITTED, NOT DEFERRABLE");
                return work.apply(connection);
            } finally {
                cleanUpQuietly(() -> {
                    connection.rollback();
                    connection.setAutoCommit(autoCommit);
                });
            }
        } finally {
            cleanUpQuietly(connection);
        }
    }

    /** A cleanup failure must not change a committed result. The data source detects broken connections itself. */
    private static void cleanUpQuietly(AutoCloseable step) {
        try {
            step.close();
        } catch (Exception e) {
            LOG.debug("Failed to reset or close a borrowed connection", e);
        }
    }
}
