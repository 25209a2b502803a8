package io.tailrace.executor.hold;

import io.tailrace.contract.Daemons;
import io.tailrace.contract.OneLine;
import io.tailrace.contract.config.ExecutorConfig;
import io.tailrace.contract.record.HoldKind;
import io.tailrace.executor.claim.HoldTable;
import io.tailrace.executor.claim.HoldTable.Held;
import io.tailrace.executor.metric.ExecutorMetrics;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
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
 * Thread-safe.
 */
public final class Holds implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Holds.class);

    /** Determines how late a worker may notice a pause. */
    private static final Duration EVERY = Duration.ofSeconds(1);

    /** The number of rows dispatched per transaction. */
    private static final int STEP = 1_000;

    private static final Duration SHORTEST_BREAK = Duration.ofSeconds(1);

    private static final Duration LONGEST_BREAK = Duration.ofMinutes(5);

    /** The delay after a probe's ordinary failure, which does not show whether the dependency is available. */
    private static final Duration AFTER_FAILURE = Duration.ofSeconds(10);

    /** A probe is abandoned if it has no result this long after the handler timeout. */
    private static final Duration BEYOND_TIMEOUT = Duration.ofSeconds(60);

    /** How long a run's outcome stays valid. A concurrent pause reaches the cache within this time. */
    private static final Duration REMEMBERED = Duration.ofSeconds(5);

    private static final int MOST_REMEMBERED = 1_000;

    private final DataSource pool;
    private final HoldTable table;
    private final Predicate<String> handled;
    private final ExecutorConfig config;
    private final String noun;
    private final ScheduledExecutorService timer;
    private final Map<String, Breaker> breakers = new HashMap<>();

    /** Names resumed because this executor has their handler. Used only by the timer thread. */
    private final Map<String, LetGo> resumeBackoffs = new HashMap<>();

    /** Outcomes of runs that may have been probes, oldest first. Guarded by itself. */
    private final Map<UUID, Ran> recentRuns = new LinkedHashMap<>() {
        @Override
        protected boolean removeEldestEntry(Map.Entry<UUID, Ran> eldest) {
            return size() > MOST_REMEMBERED;
        }
    };

    private record Ran(String name, boolean well, long atNanos) {}

    private final Learnt learnt = new Learnt();

    /** Used only by the timer thread. */
    private final Failing failing = new Failing();

    private volatile @Nullable Map<String, Held> known;

    /**
     * The cache is loaded by {@link #open} or by the first claim.
     *
     * @param handled tests whether this executor has a handler for a name
     * @param noun the subject of log messages, such as "Commands"
     */
    public Holds(
            DataSource pool,
            HoldTable table,
            Predicate<String> handled,
            ExecutorConfig config,
            ExecutorMetrics metrics,
            String noun) {
        this.pool = pool;
        this.table = table;
        this.handled = handled;
        this.config = config;
        this.noun = noun;
        this.timer = Daemons.timer("tailrace-executor-holds", 1);
        for (HoldKind kind : HoldKind.values()) {
            metrics.held(kind.text(), () -> count(kind));
        }
    }

    public void open() {
        timer.scheduleWithFixedDelay(this::watch, 0, EVERY.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Whether a claimed row may run. */
    public enum Verdict {
        RUN,
        /** The row runs, and a success resumes its name. */
        PROBE,
        /** The row waits until its name is resumed. */
        HELD,
        /** The row waits for an executor that has its handler. */
        MISSING,
        /** The row has no handler and must not wait. */
        UNHANDLED
    }

    public Verdict verdict(Connection claim, String name, UUID id, boolean hasHandler) throws SQLException {
        boolean answered = hasHandler && !config.switchedOff().containsKey(name);
        Map<String, Held> names = known;
        if (names == null) {
            // A row may arrive before the first poll.
            names = learn(table.all(claim));
        }
        Held held = table.isAmong(names, name) ? table.of(claim, name).orElse(null) : null;
        if (held == null || held.kind() == HoldKind.MISSING) {
            return answered ? Verdict.RUN : mayWait(name) ? Verdict.MISSING : Verdict.UNHANDLED;
        }
        return held.kind() == HoldKind.BROKEN && answered && id.equals(held.probe()) ? Verdict.PROBE : Verdict.HELD;
    }

    /** Pauses a name that has no handler, in the transaction of a claim. */
    public void missing(Connection claim, String name) throws SQLException {
        Map<String, Held> names = known;
        if (names == null || !names.containsKey(name)) {
            table.hold(claim, name, HoldKind.MISSING, whyNot(name), null);
        }
    }

    /** Explains whether the name's handler is missing or switched off. */
    public String whyNot(String name) {
        String off = config.switchedOff().get(name);
        return off == null
                ? "no handler is registered for " + name
                : name + " is switched off" + (off.isBlank() ? "" : ": " + off);
    }

    /** A handler reported an unavailable dependency. For a row without a key, {@code key} is its id. */
    public void unavailable(String name, String key, String because, Duration retryAfter, boolean probe) {
        Duration until = bounded(retryAfter);
        if (probe) {
            later(connection -> table.putOffProbe(connection, name, until));
        } else if (opens(name, key)) {
            later(connection -> {
                if (table.hold(connection, name, HoldKind.BROKEN, because, until)) {
                    LOG.warn(
                            "{} with this name are paused until a probe succeeds; a dependency is unavailable: name={} because={}, {}"
                                    + " times in a row",
                            noun,
                            OneLine.of(name),
                            OneLine.whole(because),
                            Breaker.OPENS_AFTER);
                }
            });
        }
    }

    public void succeeded(String name, boolean probe) {
        synchronized (breakers) {
            Breaker breaker = breakers.get(name);
            if (breaker != null) {
                breaker.succeeded();
            }
        }
        if (probe) {
            later(connection -> letRun(connection, name));
        }
    }

    private void letRun(Connection connection, String name) throws SQLException {
        if (table.release(connection, name, HoldKind.BROKEN)) {
            LOG.info("{} with this name are resumed after a successful probe: name={}", noun, OneLine.of(name));
        }
    }

    /** A probe failed for another reason than an unavailable dependency. */
    public void probeFailed(String name) {
        later(connection -> table.putOffProbe(connection, name, AFTER_FAILURE));
    }

    /** A row ran after waiting. It may be the probe of a pause that this executor has not read yet. */
    public void ran(String name, UUID id, boolean well) {
        Ran now = new Ran(name, well, System.nanoTime());
        synchronized (recentRuns) {
            recentRuns.remove(id);
            recentRuns.put(id, now);
        }
    }

    /** Waits up to a second for pending updates to be written. */
    @Override
    public void close() {
        timer.shutdown();
        try {
            timer.awaitTermination(1, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        timer.shutdownNow();
    }

    private boolean isAnswered(String name) {
        return handled.test(name) && !config.switchedOff().containsKey(name);
    }

    private boolean mayWait(String name) {
        return config.onMissingHandler() == ExecutorConfig.MissingHandler.WAIT
                || config.switchedOff().containsKey(name);
    }

    private int count(HoldKind kind) {
        Map<String, Held> names = known;
        return names == null
                ? 0
                : (int) names.values().stream()
                        .filter(held -> held.kind() == kind)
                        .count();
    }

    /** Called only for names with a handler, which bounds the number of breakers. */
    private boolean opens(String name, String key) {
        synchronized (breakers) {
            return breakers.computeIfAbsent(name, any -> new Breaker()).unavailable(key);
        }
    }

    private static Duration bounded(Duration wait) {
        return wait.compareTo(SHORTEST_BREAK) < 0
                ? SHORTEST_BREAK
                : wait.compareTo(LONGEST_BREAK) > 0 ? LONGEST_BREAK : wait;
    }

    private void later(Learnt.Word word) {
        learnt.add(word);
        timer.execute(this::watch);
    }

    private void watch() {
        Connection connection;
        try {
            connection = pool.getConnection();
        } catch (SQLException | RuntimeException down) {
            LOG.debug("No connection to poll paused names; will retry", down);
            return;
        }
        try (connection) {
            look(connection);
            if (failing.ends()) {
                LOG.info("{}: polling of paused names has recovered", noun);
            }
        } catch (SQLException | RuntimeException failed) {
            if (!timer.isShutdown() && failing.begins(failed)) {
                LOG.warn(
                        "{}: polling of paused names failed, so rows of resumed names are not dispatched; retrying every {} s: {}",
                        noun,
                        EVERY.toSeconds(),
                        failed.getMessage(),
                        failed);
            } else {
                LOG.debug("Failed to poll paused names; will retry", failed);
            }
        }
    }

    /** A failure needs no recovery, because the next poll repeats every step. */
    private void look(Connection connection) throws SQLException {
        learnt.write(connection);
        Map<String, Held> names = learn(table.all(connection));
        connection.commit();
        boolean isWhole = table.isWhole(names);
        for (Map.Entry<String, Held> name : names.entrySet()) {
            tend(connection, name.getKey(), name.getValue(), isWhole);
        }
        int woken;
        do {
            woken = table.wake(connection, STEP);
            connection.commit();
        } while (woken == STEP && !timer.isShutdown());
    }

    /** @param isWhole if true, no probe is sent because it could not run */
    private void tend(Connection connection, String name, Held held, boolean isWhole) throws SQLException {
        if (held.kind() == HoldKind.MISSING && isAnswered(name)) {
            letGo(connection, name);
        } else if (held.kind() == HoldKind.BROKEN && held.probe() != null) {
            listenFor(connection, name, held.probe());
        }
        if (held.kind() == HoldKind.BROKEN && held.probeDue() && !isWhole && isAnswered(name)) {
            Optional<UUID> probe =
                    table.probe(connection, name, config.handlerTimeout().plus(BEYOND_TIMEOUT));
            probe.ifPresent(
                    id -> LOG.debug("Dispatched a circuit breaker probe: name={} rowId={}", OneLine.of(name), id));
        }
        connection.commit();
    }

    /** Applies the outcome of a probe that ran before this executor knew of the open circuit breaker. */
    private void listenFor(Connection connection, String name, UUID probe) throws SQLException {
        Ran came;
        synchronized (recentRuns) {
            came = recentRuns.remove(probe);
        }
        if (came == null || !came.name().equals(name) || System.nanoTime() - came.atNanos() > REMEMBERED.toNanos()) {
            return;
        }
        if (came.well()) {
            letRun(connection, name);
        } else {
            table.putOffProbe(connection, name, AFTER_FAILURE);
        }
    }

    private void letGo(Connection connection, String name) throws SQLException {
        long now = System.nanoTime();
        LetGo before = resumeBackoffs.get(name);
        if ((before == null || before.isOver(now)) && table.release(connection, name, HoldKind.MISSING)) {
            resumeBackoffs.put(name, before == null ? LetGo.first(now) : before.again(now));
            LOG.info("{} that waited for a handler are resumed: name={}", noun, OneLine.of(name));
        }
    }

    /** Replaces the cache, and logs the names that were paused or resumed. */
    private synchronized Map<String, Held> learn(Map<String, Held> now) {
        Map<String, Held> before = known == null ? Map.of() : known;
        now.forEach((name, held) -> {
            Held was = before.get(name);
            if (was == null || was.kind() != held.kind()) {
                LOG.info("{} with this name are paused: name={} because={}", noun, OneLine.of(name), held.kind());
            }
        });
        Set<String> gone = new HashSet<>(before.keySet());
        gone.removeAll(now.keySet());
        gone.forEach(name -> LOG.info("{} with this name are no longer paused: name={}", noun, OneLine.of(name)));
        known = Map.copyOf(now);
        return now;
    }
}
