package io.tailrace.executor.pause;

import io.tailrace.contract.Daemons;
import io.tailrace.contract.SafeText;
import io.tailrace.contract.config.ExecutorConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.BreakerScope;
import io.tailrace.contract.record.PauseKind;
import io.tailrace.executor.claim.Claim;
import io.tailrace.executor.claim.RowDecision;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.metrics.ExecutorMetrics;
import io.tailrace.executor.pause.CircuitBreakers.Row;
import io.tailrace.executor.pause.PauseTable.AppliedPause;
import io.tailrace.executor.pause.PauseTable.PauseEntry;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks which command or event names are paused, and decides whether a claimed row may run.
 *
 * <p>The {@code pause} table is authoritative. It is cached, so rows of other names need no query. A row whose name is
 * cached as paused rechecks the table in its own transaction.
 *
 * <p>Every second a timer refreshes the cache, resumes names whose missing handler this executor has, sends circuit
 * breaker probes, and dispatches the rows of resumed names. Any number of executors may do so concurrently.
 *
 * <p>The pause of a missing handler stores the end of its timeout as the time of its probe. So the database's clock
 * decides for all executors, and a restart does not reset the timeout. Events that may be set aside have no timeout, but a
 * {@link SetAsideTimer}. Thread-safe.
 */
public final class PauseManager implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(PauseManager.class);

    /** Determines how late a worker may notice a pause. */
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

    /** The number of rows dispatched per transaction. */
    private static final int DISPATCH_BATCH_SIZE = 1_000;

    /** A probe is abandoned if it has no result this long after the handler timeout. */
    private static final Duration PROBE_LEASE_MARGIN = Duration.ofSeconds(60);

    private final DataSource pool;
    private final PauseTable table;
    private final Host host;
    private final boolean isSubscription;
    private final ExecutorConfig config;
    private final String logSubject;
    private final ScheduledExecutorService timer = Daemons.timer("tailrace-executor-pauses", 1);

    private final CircuitBreakers breakers = new CircuitBreakers(System::nanoTime);
    private final BreakerPauses breakerPauses;

    /** Names resumed because this executor has their handler. Used only by the timer thread. */
    private final Map<String, ResumeBackoff> resumeBackoffs = new HashMap<>();

    /** Used only by the timer thread, as is the number of rebalances that the backoffs have seen. */
    private final SetAsideTimer setAsideTimer = new SetAsideTimer();

    private long rebalances;

    private final PauseUpdates updates = new PauseUpdates();

    /** Used only by the timer thread. */
    private final FailureStreak pollFailures = new FailureStreak();

    private volatile @Nullable Map<String, PauseEntry> cache;

    /**
     * What the pauses need to know of their executor.
     *
     * @param hasHandler tests whether it has a handler for a name
     * @param maySetAside tests whether its handlers and settings let the events of a name be set aside
     * @param isConsuming whether rows can reach its workers
     * @param rebalances counts the changes of its consumer group
     */
    public record Host(
            Predicate<String> hasHandler,
            Predicate<String> maySetAside,
            BooleanSupplier isConsuming,
            LongSupplier rebalances) {}

    /** The cache is loaded by {@link #start} or by the first claim. */
    public PauseManager(TailraceConfig config, String channel, DataSource pool, Host host, ExecutorMetrics metrics) {
        this.pool = pool;
        this.table = new PauseTable(config.source().tables(), channel);
        this.host = host;
        this.isSubscription = !channel.equals(Topics.COMMANDS);
        this.config = config.executor();
        this.logSubject = isSubscription ? "Events of " + channel : "Commands";
        this.breakerPauses = new BreakerPauses(breakers, table, this::cached, this::enqueue, logSubject);
        metrics.registerPauses(this::kindsByName);
    }

    public void start() {
        var _ = timer.scheduleWithFixedDelay(this::poll, 0, POLL_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
    }

    /**
     * Decides whether a claimed row runs, runs as a probe, or waits until a pause ends.
     *
     * @return empty if the row's handler is missing or switched off
     */
    public Optional<RowDecision> decide(Connection connection, Claim claim, Optional<CommandHandler> handler)
            throws SQLException {
        String name = claim.name();
        Map<String, PauseEntry> names = cache;
        if (names == null) {
            // A row may arrive before the first poll.
            names = updateCache(table.readAll(connection));
        }
        Optional<CommandHandler> enabled =
                handler.filter(_ -> config.switchedOffReason(name).isEmpty());
        Row row = Row.of(claim);
        List<String> open = new ArrayList<>();
        if (table.isPaused(names, name, row.tenant())) {
            List<AppliedPause> pauses = table.find(connection, name, row.tenant(), row.scopes());
            for (AppliedPause pause : pauses) {
                if (pause.entry().kind() == PauseKind.PAUSED) {
                    replaceProbe(claim.id(), pauses);
                }
                if (pause.entry().kind() == PauseKind.PAUSED || enabled.isEmpty()) {
                    return Optional.of(new RowDecision.Pause(pause.hold(), null));
                }
                if (claim.id().equals(pause.entry().probe())) {
                    return Optional.of(new RowDecision.RunHandler(enabled.get(), pause.hold()));
                }
                open.add(pause.hold());
            }
        }
        return open.isEmpty() || breakers.admits(row, open)
                ? enabled.map(found -> new RowDecision.RunHandler(found, null))
                : Optional.of(new RowDecision.Pause(open.getFirst(), null));
    }

    /** A breaker's probe may be a row of a paused tenant. The other tenants must not wait until it is abandoned. */
    private void replaceProbe(UUID pausedRow, List<AppliedPause> pauses) {
        pauses.stream()
                .filter(pause -> pausedRow.equals(pause.entry().probe()))
                .forEach(pause -> enqueue(connection -> table.postponeProbe(connection, pause.hold(), Duration.ZERO)));
    }

    /** Pauses a name that has no handler, in the transaction of a claim. */
    public void pauseForMissingHandler(Connection connection, String name) throws SQLException {
        Map<String, PauseEntry> names = cache;
        if (names == null || !names.containsKey(name)) {
            Duration timeout = waitsWithoutLimit(name) ? null : config.missingHandlerTimeout();
            table.pause(connection, name, PauseKind.MISSING, describeMissingHandler(name), timeout);
        }
    }

    /** Explains whether the name's handler is missing or switched off. */
    public String describeMissingHandler(String name) {
        String off = config.switchedOffReason(name).orElse(null);
        return off == null
                ? "no handler is registered for " + name
                : name + " is switched off" + (off.isBlank() ? "" : ": " + off);
    }

    /** Whether the last poll found no pause of this name and tenant, and the name is not switched off. */
    public boolean isKnownToRun(String name, @Nullable String tenant) {
        Map<String, PauseEntry> names = cache;
        return names != null
                && !table.isPaused(names, name, tenant)
                && config.switchedOffReason(name).isEmpty();
    }

    public BreakerPauses breakers() {
        return breakerPauses;
    }

    private Map<String, PauseEntry> cached() {
        return Objects.requireNonNullElse(cache, Map.of());
    }

    /** Waits up to a second for pending updates to be written. */
    @Override
    public void close() {
        timer.shutdown();
        try {
            timer.awaitTermination(1, TimeUnit.SECONDS);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
        timer.shutdownNow();
    }

    private boolean hasEnabledHandler(String name) {
        return host.hasHandler().test(name) && config.switchedOffReason(name).isEmpty();
    }

    /** Whether an event without a handler is set aside now. Asks the table, because a handler may just have returned. */
    public boolean setsAside(Connection connection, String name) throws SQLException {
        return host.maySetAside().test(name) && table.isSetAside(connection, name);
    }

    /** Whether a row without a handler waits for a deployment that has one. */
    public boolean mayWait(String name) {
        Map<String, PauseEntry> names = cached();
        return waitsWithoutLimit(name) || !(config.missingHandlerTimeout().isZero() || hasTimedOut(names.get(name)));
    }

    private static boolean hasTimedOut(@Nullable PauseEntry pause) {
        return pause != null && pause.kind() == PauseKind.MISSING && pause.probeDue() && !pause.isSetAside();
    }

    private boolean waitsWithoutLimit(String name) {
        return config.onMissingHandler() == ExecutorConfig.MissingHandler.WAIT
                || config.switchedOffReason(name).isPresent()
                || host.maySetAside().test(name);
    }

    /** Leaves out the names that are set aside, for which no row waits. */
    private Map<String, PauseKind> kindsByName() {
        Map<String, PauseEntry> names = new HashMap<>(cached());
        names.values().removeIf(PauseEntry::isSetAside);
        Map<String, PauseKind> kinds = new HashMap<>();
        names.forEach((name, pause) -> kinds.put(name, pause.kind()));
        return kinds;
    }

    private void enqueue(PauseUpdates.Update update) {
        if (updates.add(update)) {
            timer.execute(() -> {
                if (!updates.isEmpty()) {
                    poll();
                }
            });
        }
    }

    private void poll() {
        Connection connection;
        try {
            connection = pool.getConnection();
        } catch (SQLException | RuntimeException e) {
            LOG.debug("No database connection to read the paused command and event names; will retry", e);
            return;
        }
        try (connection) {
            reconcile(connection);
            if (pollFailures.recordSuccess()) {
                LOG.info(
                        "{}: the list of paused command and event names can be read from the database again",
                        logSubject);
            }
        } catch (SQLException | RuntimeException failed) {
            if (!timer.isShutdown() && pollFailures.recordFailure(failed)) {
                LOG.warn(
                        "{}: the list of paused command and event names cannot be read from the database,"
                                + " so rows of resumed names keep waiting; retrying every {} s: {}",
                        logSubject,
                        POLL_INTERVAL.toSeconds(),
                        failed.getMessage(),
                        failed);
            } else {
                LOG.debug("Failed to read the paused command and event names; will retry", failed);
            }
        }
    }

    /** A failure needs no recovery, because the next poll repeats every step. */
    private void reconcile(Connection connection) throws SQLException {
        updates.write(connection);
        long seen = host.rebalances().getAsLong();
        if (seen != rebalances) {
            // The executor that has paused a name again and again may have left.
            resumeBackoffs.clear();
            rebalances = seen;
        }
        int dispatched;
        do {
            // For each batch, because other executors would take a long silence for the lack of a handler.
            reviewPauses(connection);
            dispatched = table.dispatchResumed(connection, DISPATCH_BATCH_SIZE);
            connection.commit();
        } while (dispatched == DISPATCH_BATCH_SIZE && !timer.isShutdown());
    }

    private void reviewPauses(Connection connection) throws SQLException {
        Map<String, PauseEntry> names = updateCache(table.readAll(connection));
        connection.commit();
        breakers.expire();
        setAsideTimer.retain(names.keySet());
        for (Map.Entry<String, PauseEntry> pause : names.entrySet()) {
            if (isSubscription && pause.getValue().kind() == PauseKind.MISSING) {
                setAsideOrProlong(connection, pause.getKey(), pause.getValue());
            }
            resumeOrProbe(connection, pause.getKey(), pause.getValue(), names);
        }
    }

    private void setAsideOrProlong(Connection connection, String name, PauseEntry pause) throws SQLException {
        long now = System.nanoTime();
        if (host.maySetAside().test(name)) {
            if (!pause.isSetAside()
                    && setAsideTimer.hasWaited(name, pause, host.isConsuming().getAsBoolean(), now)
                    && table.setAside(connection, name, pause, describeSetAside(name))) {
                LOG.warn(
                        "{} with this name have had no handler for {} minutes, and are set aside as dead letters, so that"
                                + " their keys go on; 'tailrace status' says how to replay them or give them up: name={}",
                        logSubject,
                        SetAsideTimer.WAIT.toMinutes(),
                        SafeText.of(name));
            }
        } else if (pause.isSetAside()) {
            table.resume(connection, name, PauseKind.MISSING);
        } else if (setAsideTimer.isTimeToProlong(name, now)) {
            table.prolongWait(connection, name, pause);
        }
        connection.commit();
    }

    public static String describeSetAside(String name) {
        return "no running executor handles " + name + ", so its events are set aside";
    }

    private void resumeOrProbe(Connection connection, String name, PauseEntry pause, Map<String, PauseEntry> names)
            throws SQLException {
        if (pause.kind() == PauseKind.MISSING && hasEnabledHandler(name)) {
            resumeWithBackoff(connection, name);
        } else if (hasTimedOut(pause) && !waitsWithoutLimit(name)) {
            dispatchTimedOut(connection, name);
        } else if (pause.kind() == PauseKind.BROKEN && pause.probe() != null) {
            breakerPauses.applyEarlyProbe(connection, name, pause.probe());
        } else if (pause.kind() == PauseKind.BROKEN && !pause.probeDue() && breakers.needsProbe(name)) {
            table.postponeProbe(connection, name, Duration.ZERO);
        }
        if (pause.kind() == PauseKind.BROKEN && pause.probeDue() && couldRun(names, BreakerScope.parse(name))) {
            Optional<UUID> probe =
                    table.probe(connection, name, config.handlerTimeout().plus(PROBE_LEASE_MARGIN));
            probe.ifPresent(
                    id -> LOG.debug("Dispatched a circuit breaker probe: name={} rowId={}", SafeText.of(name), id));
        }
        connection.commit();
    }

    private boolean couldRun(Map<String, PauseEntry> names, BreakerScope scope) {
        String name = scope.name();
        PauseEntry own = names.get(name);
        return (own == null || own.kind() == PauseKind.BROKEN)
                && !table.isPausedByPattern(names, name, scope.tenant())
                && hasEnabledHandler(name);
    }

    /**
     * Dispatches waiting rows, so that their claims give them up. Only rows of resumed names can be dispatched, so the
     * pause is lifted and put back in one transaction. The database deletes it a minute after its last row.
     */
    private void dispatchTimedOut(Connection connection, String name) throws SQLException {
        if (table.resume(connection, name, PauseKind.MISSING)
                && table.dispatchResumed(connection, DISPATCH_BATCH_SIZE) > 0) {
            String note = describeMissingHandler(name) + "; missing-handler-timeout has passed";
            table.pause(connection, name, PauseKind.MISSING, note, Duration.ZERO);
        } else {
            connection.rollback();
        }
    }

    private void resumeWithBackoff(Connection connection, String name) throws SQLException {
        long now = System.nanoTime();
        ResumeBackoff before = resumeBackoffs.get(name);
        if ((before == null || before.hasElapsed(now)) && table.resume(connection, name, PauseKind.MISSING)) {
            resumeBackoffs.put(name, before == null ? ResumeBackoff.first(now) : before.next(now));
            LOG.info("{} that waited for a handler are resumed: name={}", logSubject, SafeText.of(name));
        }
    }

    /** Replaces the cache, and logs the names that were paused or resumed. */
    private synchronized Map<String, PauseEntry> updateCache(Map<String, PauseEntry> now) {
        Map<String, PauseEntry> before = cache == null ? Map.of() : cache;
        now.forEach((name, pause) -> {
            PauseEntry previous = before.get(name);
            if (previous == null || previous.kind() != pause.kind()) {
                LOG.info(
                        "{} with this name {}: name={} because={}",
                        logSubject,
                        pause.kind() == PauseKind.MISSING ? "wait for a handler" : "are paused",
                        SafeText.of(name),
                        pause.kind());
            }
        });
        Set<String> resumed = new HashSet<>(before.keySet());
        resumed.removeAll(now.keySet());
        resumed.forEach(breakers::recordClosed);
        resumed.forEach(
                name -> LOG.info("{} with this name are no longer paused: name={}", logSubject, SafeText.of(name)));
        cache = Map.copyOf(now);
        return now;
    }
}
