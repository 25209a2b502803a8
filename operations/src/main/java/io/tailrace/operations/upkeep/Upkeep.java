package io.tailrace.operations.upkeep;

import io.micrometer.core.instrument.MeterRegistry;
import io.tailrace.contract.BackgroundLoop;
import io.tailrace.contract.Deadline;
import io.tailrace.contract.Health;
import io.tailrace.contract.Health.State;
import io.tailrace.contract.Part;
import io.tailrace.contract.StopSignal;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.failure.FailureKind;
import io.tailrace.contract.name.Topics;
import io.tailrace.kafka.client.FailureKinds;
import io.tailrace.kafka.client.KafkaErrors;
import io.tailrace.operations.CopyGuard;
import io.tailrace.operations.Discovery;
import io.tailrace.operations.OperationFailedException;
import io.tailrace.operations.WorkThrottle;
import io.tailrace.operations.upkeep.UpkeepMetrics.Job;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.KafkaException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the background jobs of one source: dispatching lost rows again, deleting expired rows and dead letters, and
 * verifying recent rows.
 *
 * <p>Run one beside every executor; a database lock keeps one instance active. The first two jobs share one thread. A job is
 * retried within a minute after a transient failure, and at its normal interval after any other. Failures never make
 * the process unready. Each job is {@linkplain WorkThrottle spread} over a part of its interval. Single use; thread-safe.
 */
public final class Upkeep implements Part {

    private static final Logger LOG = LoggerFactory.getLogger(Upkeep.class);

    /** The delay after an outage, lock conflict or timeout. */
    private static final Duration RETRY_DELAY = Duration.ofMinutes(1);

    private static final Set<FailureKind> TRANSIENT_FAILURES =
            EnumSet.of(FailureKind.TRANSIENT, FailureKind.CONFLICT, FailureKind.TIMEOUT);

    /** The pauses of a search for overdue rows take at most its interval divided by this. */
    private static final int SEARCH_SPREAD = 3;

    private static final Duration JOIN_TIMEOUT = Duration.ofSeconds(1);

    private final String source;
    private final Rhythm rhythm;
    private final UpkeepLock lock;
    private final CopyGuard copyGuard;
    private final UpkeepMetrics metrics;
    private final LostRowReconciler commands;
    private final TailraceConfig config;
    private final InstantSource clock;
    private final BackgroundLoop jobLoop;
    private final StopSignal stop;
    private final StorageWatch storage;
    private final VerifyJob verification;
    private final BackgroundLoop verifyLoop;

    // After the start, accessed only by the upkeep thread.
    private final Map<String, LostRowReconciler> subscriptions = new LinkedHashMap<>();
    private final RetentionSchedule retention;
    private final UnusedRoutes unusedRoutes;
    private final Map<Job, Deadline> due = new EnumMap<>(Job.class);
    private final Set<Job> failing = EnumSet.noneOf(Job.class);

    private volatile State state = State.NEW;
    private volatile boolean active;

    /** Uses the default schedule. Opens no connection before {@link #start}. */
    public Upkeep(TailraceConfig config, MeterRegistry registry, InstantSource clock) {
        this(config, Rhythm.of(config), registry, clock);
    }

    /**
     * Uses a custom schedule.
     *
     * @param config restricted to one source
     */
    public Upkeep(TailraceConfig config, Rhythm rhythm, MeterRegistry registry, InstantSource clock) {
        this.source = config.source().name();
        this.rhythm = rhythm;
        this.lock = new UpkeepLock(config.source(), min(rhythm.every(), rhythm.everyRetention()));
        this.copyGuard = new CopyGuard(config);
        this.metrics = new UpkeepMetrics(registry, source, config.channels(), () -> active);
        this.commands = new LostRowReconciler(config, Topics.COMMANDS, rhythm.overdue(), metrics, clock);
        this.storage = new StorageWatch(config.source().tables(), metrics);
        this.config = config;
        this.clock = clock;
        serveSubscriptions(config);
        this.jobLoop = BackgroundLoop.paced(
                        "tailrace-upkeep-" + source, RETRY_DELAY, this::runDueJobs, this::logUnexpected)
                .whenEnded(this::releaseLock);
        this.stop = jobLoop.stopSignal();
        this.retention = new RetentionSchedule(
                rhythm.everyRetention(),
                metrics,
                pace -> new RetentionJob(
                        Discovery.RUNNING.complete(config), metrics, clock, new TableScanner(stop, pace)));
        this.unusedRoutes = new UnusedRoutes(config);
        this.verification = new VerifyJob(config, metrics, clock);
        this.verifyLoop = BackgroundLoop.paced(
                "tailrace-verify-" + source,
                RETRY_DELAY,
                () -> verification.runStep(() -> active, stop),
                this::logUnexpected);
    }

    @Override
    public String name() {
        return "upkeep";
    }

    @Override
    public synchronized void start() {
        if (state != State.NEW) {
            throw new IllegalStateException("Upkeep can be started only once; create a new instance");
        }
        state = State.READY;
        due.put(Job.RECONCILE, Deadline.after(rhythm.first()));
        due.put(Job.RETENTION, Deadline.after(rhythm.firstRetention()));
        jobLoop.startAfter(untilNextJob());
        if (verification.isEnabled()) {
            verifyLoop.startAfter(verification.idleDelay());
        }
    }

    @Override
    public Health health() {
        return new Health(state, "");
    }

    @Override
    public void close() {
        jobLoop.stop();
        verifyLoop.stop();
        synchronized (this) {
            boolean wasStarted = state == State.READY;
            state = State.STOPPED;
            if (!wasStarted) {
                return;
            }
        }
        // A verification changes nothing, so it need not finish.
        verifyLoop.stopNow();
        jobLoop.join(JOIN_TIMEOUT);
        // The thread may be blocked on a server. The next pass of any instance repeats its work.
        jobLoop.stopNow();
        jobLoop.join(JOIN_TIMEOUT);
        verifyLoop.join(JOIN_TIMEOUT);
    }

    private Duration runDueJobs() {
        unusedRoutes.check();
        for (Job job : Job.values()) {
            if (Objects.requireNonNull(due.get(job)).isExpired()) {
                runJob(job);
            }
        }
        return untilNextJob();
    }

    private Duration untilNextJob() {
        return due.values().stream()
                .map(Deadline::remaining)
                .reduce(Upkeep::min)
                .orElseThrow();
    }

    private void releaseLock() {
        lock.close();
        active = false;
    }

    private void logUnexpected(Throwable bug) {
        LOG.error("Unexpected error in upkeep; it will be retried: source={}", source, bug);
    }

    private void runJob(Job job) {
        Duration delay = job == Job.RECONCILE ? rhythm.every() : rhythm.everyRetention();
        try {
            Optional<Connection> session = lock.tryAcquire();
            if (session.isPresent()) {
                copyGuard.check(session.get());
                if (!active) {
                    LOG.info(
                            "This instance now runs upkeep, which deletes old finished"
                                    + " rows and sends lost ones again: source={}",
                            source);
                }
                active = true;
                delay = job == Job.RECONCILE ? reconcile(session.get()) : retention.runTurn(session.get());
            } else {
                retention.abandon();
                deactivate();
                // The lock holder may stop at any time, so retry the rarer job at the shorter interval too.
                delay = min(delay, rhythm.every());
            }
            boolean hasEnded = job == Job.RECONCILE || !retention.hasUnfinishedPass();
            if (hasEnded && failing.remove(job)) {
                LOG.info(
                        "A periodic maintenance job works again after a failure: source={} job={}", source, job.text());
            }
        } catch (SQLException | KafkaException | OperationFailedException e) {
            delay = handleFailure(job, delay, e);
        } catch (RuntimeException | Error bug) {
            LOG.error("Unexpected error in upkeep job; it will be retried: source={} job={}", source, job.text(), bug);
            delay = handleFailure(job, delay, bug);
        }
        due.put(job, Deadline.after(delay));
    }

    /** Checks every channel, even if one fails, and then throws the first failure. Returns the delay until the next pass. */
    private Duration reconcile(Connection session) throws SQLException {
        long startNanos = System.nanoTime();
        WorkThrottle pace = new WorkThrottle(rhythm.every().dividedBy(SEARCH_SPREAD));
        TableScanner search = new TableScanner(stop, pace);
        IndependentSteps steps = new IndependentSteps(stop);
        steps.run(() -> LostRowReconciler.runPasses(List.of(commands), session, search));
        steps.run(this::discoverSubscriptions);
        steps.run(() -> LostRowReconciler.runPasses(List.copyOf(subscriptions.values()), session, search));
        steps.run(() -> storage.measureTables(session));
        steps.throwFirstFailure();
        metrics.recordDuration(Job.RECONCILE, Duration.ofNanos(System.nanoTime() - startNanos));
        return rhythm.every().minus(pace.paused());
    }

    /** Only one process runs upkeep, so it must also serve the subscriptions that other applications have brought. */
    private void discoverSubscriptions() {
        TailraceConfig all;
        try {
            all = Discovery.RUNNING.complete(config);
        } catch (KafkaException e) {
            LOG.debug("Cannot read the subscriptions of other processes; keeping those of the last pass", e);
            return;
        }
        serveSubscriptions(all);
        metrics.retainOverdue(all.channels());
        storage.checkTopics(all);
    }

    private void serveSubscriptions(TailraceConfig all) {
        subscriptions.keySet().retainAll(all.subscriptionNames());
        for (String name : all.subscriptionNames()) {
            subscriptions.computeIfAbsent(
                    name, _ -> new LostRowReconciler(all, name, rhythm.overdue(), metrics, clock));
        }
    }

    private void deactivate() {
        active = false;
        metrics.resetGauges();
    }

    private Duration handleFailure(Job job, Duration delay, Throwable error) {
        metrics.recordFailure(job);
        // After a retention failure the overdue gauges stay valid, as long as this instance holds the lock.
        if (job == Job.RECONCILE || !lock.isHeld()) {
            lock.close();
            deactivate();
        }
        if (failing.add(job) && !stop.isStopped()) {
            LOG.warn(
                    "Upkeep job failed and will be retried: source={} job={} {}",
                    source,
                    job.text(),
                    error + KafkaErrors.advice(error));
        }
        return retryDelay(delay, error);
    }

    /**
     * Retries early only after transient failures. Repeating a full scan every minute would not fix a missing
     * privilege.
     */
    static Duration retryDelay(Duration interval, Throwable error) {
        return FailureKinds.kindOf(error).filter(TRANSIENT_FAILURES::contains).isPresent()
                ? min(interval, RETRY_DELAY)
                : interval;
    }

    private static Duration min(Duration one, Duration other) {
        return one.compareTo(other) < 0 ? one : other;
    }
}
