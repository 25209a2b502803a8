package io.tailrace.operations.upkeep;

import io.micrometer.core.instrument.MeterRegistry;
import io.tailrace.broker.Failures;
import io.tailrace.broker.KafkaErrors;
import io.tailrace.contract.Health;
import io.tailrace.contract.Health.State;
import io.tailrace.contract.Part;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.failure.FailureKind;
import io.tailrace.contract.name.Topics;
import io.tailrace.operations.OperationFailed;
import io.tailrace.operations.upkeep.UpkeepMetrics.Job;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import org.apache.kafka.common.KafkaException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the background jobs of one source: dispatching lost rows again, and deleting expired rows and dead letters.
 *
 * <p>Run one beside every executor; a database lock keeps one instance active. The jobs share one thread. A job is
 * retried within a minute after a transient failure, and at its normal interval after any other. Failures never make
 * the process unready. Single use; thread-safe.
 */
public final class Upkeep implements Part {

    private static final Logger LOG = LoggerFactory.getLogger(Upkeep.class);

    /** The delay after an outage, lock conflict or timeout. */
    private static final Duration AFTER_FAILURE = Duration.ofMinutes(1);

    private static final Set<FailureKind> MAY_END_SOON =
            EnumSet.of(FailureKind.PASSING, FailureKind.CONFLICT, FailureKind.TIMEOUT);

    private static final Duration LEAVE = Duration.ofSeconds(1);

    private final String source;
    private final Rhythm rhythm;
    private final Duty duty;
    private final UpkeepMetrics metrics;
    private final List<Reconciler> reconcilers = new ArrayList<>();
    private final Retention retention;
    private final CountDownLatch stopping = new CountDownLatch(1);
    private final Waiting waiting = Waiting.unless(stopping);
    private final Thread thread;

    // Accessed only by the upkeep thread.
    private final Map<Job, Long> dueNanos = new EnumMap<>(Job.class);
    private final Set<Job> failing = EnumSet.noneOf(Job.class);

    private volatile State state = State.NEW;
    private volatile boolean onDuty;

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
        this.duty = new Duty(config.source(), shorter(rhythm.every(), rhythm.everyRetention()));
        List<String> everyX = new ArrayList<>(List.of(Topics.EVENTS, Topics.COMMANDS));
        everyX.addAll(config.subscriptionNames());
        this.metrics = new UpkeepMetrics(registry, source, everyX, () -> onDuty);
        reconcilers.add(new Reconciler(config, Topics.COMMANDS, rhythm.overdue(), metrics, clock));
        for (String subscription : config.subscriptionNames()) {
            reconcilers.add(new Reconciler(config, subscription, rhythm.overdue(), metrics, clock));
        }
        this.retention = new Retention(config, metrics, clock);
        this.thread = new Thread(this::run, "tailrace-upkeep-" + source);
        this.thread.setDaemon(true);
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
        thread.start();
    }

    @Override
    public Health health() {
        return new Health(state, "");
    }

    @Override
    public void close() {
        stopping.countDown();
        synchronized (this) {
            boolean ran = state == State.READY;
            state = State.STOPPED;
            if (!ran) {
                return;
            }
        }
        try {
            thread.join(LEAVE.toMillis());
            // The thread may be blocked on a server. The next pass of any instance repeats its work.
            thread.interrupt();
            thread.join(LEAVE.toMillis());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void run() {
        long now = System.nanoTime();
        dueNanos.put(Job.RECONCILE, now + rhythm.first().toNanos());
        dueNanos.put(Job.RETENTION, now + rhythm.firstRetention().toNanos());
        try (duty) {
            while (waiting.forTime(untilNext())) {
                for (Job job : Job.values()) {
                    if (left(job) <= 0) {
                        attempt(job);
                    }
                }
            }
        } finally {
            onDuty = false;
        }
    }

    private long left(Job job) {
        return dueNanos.getOrDefault(job, 0L) - System.nanoTime();
    }

    private Duration untilNext() {
        long nanos = Math.min(left(Job.RECONCILE), left(Job.RETENTION));
        return Duration.ofNanos(Math.max(0, nanos)).plusMillis(1);
    }

    private void attempt(Job job) {
        Duration again = job == Job.RECONCILE ? rhythm.every() : rhythm.everyRetention();
        long begun = System.nanoTime();
        try {
            Optional<Connection> session = duty.take();
            if (session.isPresent()) {
                if (!onDuty) {
                    LOG.info("Acquired the upkeep lock; this instance now runs upkeep: source={}", source);
                }
                onDuty = true;
                pass(job, session.get());
                metrics.took(job, Duration.ofNanos(System.nanoTime() - begun));
            } else {
                offDuty();
                // The lock holder may stop at any time, so retry the rarer job at the shorter interval too.
                again = shorter(again, rhythm.every());
            }
            if (failing.remove(job)) {
                LOG.info("Upkeep job recovered: source={} job={}", source, job.text());
            }
        } catch (SQLException | KafkaException | OperationFailed outage) {
            again = failed(job, again, outage);
        } catch (RuntimeException bug) {
            LOG.error("Unexpected error in upkeep job; it will be retried: source={} job={}", source, job.text(), bug);
            again = failed(job, again, bug);
        }
        dueNanos.put(job, System.nanoTime() + again.toNanos());
    }

    private void pass(Job job, Connection session) throws SQLException {
        switch (job) {
            case RECONCILE -> {
                for (Reconciler each : reconcilers) {
                    each.pass(session, waiting);
                }
            }
            case RETENTION -> retention.pass(session, waiting);
        }
    }

    private void offDuty() {
        onDuty = false;
        metrics.offDuty();
    }

    private Duration failed(Job job, Duration again, Exception why) {
        metrics.failed(job);
        // After a retention failure the overdue gauges stay valid, as long as this instance holds the lock.
        if (job == Job.RECONCILE || !duty.isHeld()) {
            duty.close();
            offDuty();
        }
        if (failing.add(job) && stopping.getCount() > 0) {
            LOG.warn(
                    "Upkeep job failed and will be retried: source={} job={} {}",
                    source,
                    job.text(),
                    describe(why) + KafkaErrors.advice(why));
        }
        return afterFailure(again, why);
    }

    /** An undefined column (42703) or table (42P01) means that the schema is older than this release. */
    static String describe(Exception why) {
        boolean isOldSchema = why instanceof SQLException sql
                && ("42703".equals(sql.getSQLState()) || "42P01".equals(sql.getSQLState()));
        return isOldSchema ? "the schema is too old, run tailrace db migrate: " + why : why.toString();
    }

    /**
     * Retries early only after transient failures. Repeating a full scan every minute would not fix a missing
     * privilege.
     */
    static Duration afterFailure(Duration usual, Exception why) {
        return Failures.kindOf(why).filter(MAY_END_SOON::contains).isPresent() ? shorter(usual, AFTER_FAILURE) : usual;
    }

    private static Duration shorter(Duration one, Duration other) {
        return one.compareTo(other) < 0 ? one : other;
    }
}
