package io.tailrace.engine;

import io.micrometer.core.instrument.MeterRegistry;
import io.tailrace.broker.KafkaCheck;
import io.tailrace.contract.Health;
import io.tailrace.contract.Part;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.engine.EngineRun.NotNow;
import io.tailrace.engine.publish.BatchWatcher;
import io.tailrace.engine.publish.Progress;
import io.tailrace.engine.source.Lease;
import io.tailrace.engine.source.Preflight;
import io.tailrace.engine.source.SlotWatch;
import io.tailrace.engine.source.Source;
import io.tailrace.engine.source.SourceConnections;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies outbox and command rows from PostgreSQL's WAL to the raw Kafka topics, exactly once.
 *
 * <p>The work is done by one {@link EngineRun} at a time. A failed run is closed and replaced after an exponential
 * backoff. Nothing is retried within a run, because Debezium drops the batch that it retries.
 *
 * <p>Any number of engines may be started for one source. The lease holder streams; the others are read-only standbys.
 *
 * <p>Thread-safe. One thread supervises; Debezium, the producer and the lease have their own threads.
 */
public final class CdcEngine implements Part {

    private static final Logger LOG = LoggerFactory.getLogger(CdcEngine.class);

    private static final Duration STANDBY_PAUSE = Duration.ofMillis(250);

    private static final Duration FIRST_PAUSE = Duration.ofMillis(500);

    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(15);

    /** How long {@link #start} blocks. An outage is detected sooner; a slower start continues in the background. */
    private static final Duration START_PATIENCE = Duration.ofSeconds(20);

    /** A run that lasted this long started successfully, so its failure resets the backoff. */
    private static final Duration SETTLED = Duration.ofSeconds(30);

    /** Added to the stop timeout for everything other than Debezium. */
    private static final Duration STOP_MARGIN = Duration.ofMillis(500);

    private static final Duration STOP_LOOK = Duration.ofMillis(100);

    /** Exit code of a process that was halted because Debezium did not stop. The process should be restarted. */
    public static final int HALT_STATUS = 70;

    private static final Runnable HALT = () -> Runtime.getRuntime().halt(HALT_STATUS);

    private final TailraceConfig config;
    private final EngineMetrics metrics;
    private final Runnable halt;
    private final BatchWatcher watcher;
    private final SourceConnections connections;
    private final Progress progress;
    private final Source source;
    private final Thread supervisor;
    private final CountDownLatch closing = new CountDownLatch(1);
    private final AtomicBoolean started = new AtomicBoolean();
    private final CompletableFuture<Boolean> firstOutcome = new CompletableFuture<>();

    // Guards the flag below. The supervisor may be interrupted in a call that an outage can block, but never while it
    // stops a run gracefully.
    private final Object interruption = new Object();
    private boolean interruptible;

    private final EngineState state;
    private final Lease.Candidate candidate;
    private final SlotWatch watch;
    private final Rehearsal rehearsal;

    /** Whether the caller of {@link #start} still waits for the first outcome. */
    private volatile boolean awaited = true;

    // Lets close() check whether a run may still hold the slot.
    private volatile @Nullable EngineRun current;

    /** Creates an engine that halts the JVM if Debezium does not stop in time. */
    public CdcEngine(TailraceConfig config, MeterRegistry registry, Clock clock) {
        this(config, registry, clock, BatchWatcher.NOBODY);
    }

    /** Creates an engine that also reports each step of each batch to a listener. */
    public CdcEngine(TailraceConfig config, MeterRegistry registry, Clock clock, BatchWatcher watcher) {
        this(config, registry, clock, HALT, watcher, EngineState.SHORTEST_SILENCE);
    }

    /**
     * Creates an engine with a custom action for the case that Debezium does not stop.
     *
     * @param halt called if Debezium still runs after the stop timeout. Debezium then keeps the slot regardless of the
     *     server's timeouts, so another engine can take over only after this process exits.
     */
    public CdcEngine(TailraceConfig config, MeterRegistry registry, Clock clock, Runnable halt) {
        this(config, registry, clock, halt, BatchWatcher.NOBODY, EngineState.SHORTEST_SILENCE);
    }

    /** @param shortestSilence lower bound of the stall timeout, regardless of the heartbeat interval */
    CdcEngine(
            TailraceConfig config,
            MeterRegistry registry,
            Clock clock,
            Runnable halt,
            BatchWatcher watcher,
            Duration shortestSilence) {
        this.config = Objects.requireNonNull(config);
        this.halt = Objects.requireNonNull(halt);
        this.watcher = Objects.requireNonNull(watcher);
        this.connections = new SourceConnections(config.source());
        Preflight preflight = Preflight.of(config);
        this.source = new Source(connections, preflight);
        this.watch = new SlotWatch(connections, preflight, clock);
        this.progress = new Progress(clock, watch::figures);
        this.state = new EngineState(config.slot(), config.engine(), progress, shortestSilence);
        this.metrics = new EngineMetrics(registry, config.slot(), progress, state::health);
        this.candidate = new Lease.Candidate(connections, config.slot());
        this.rehearsal = new Rehearsal(config, source);
        this.supervisor = new Thread(this::supervise, "tailrace-engine-" + config.slot());
    }

    @Override
    public String name() {
        return "engine";
    }

    @Override
    public void start() {
        KafkaCheck.require(config.kafka());
        if (!started.compareAndSet(false, true) || isClosing()) {
            throw new IllegalStateException("an engine can be started only once, and not after close()");
        }
        state.become(Health.State.STARTING, "");
        watch.start(config.engine().heartbeatInterval());
        supervisor.start();
        try {
            firstOutcome.get(START_PATIENCE.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException e) {
            throw e.getCause() instanceof StartRefused refused ? refused : new IllegalStateException(e.getCause());
        } catch (TimeoutException stillTrying) {
            awaited = false;
            LOG.warn("The engine is slow to start; the start continues in the background: slot={}", config.slot());
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public Health health() {
        return rehearsal.addResult(state.health());
    }

    @Override
    public void close() {
        closing.countDown();
        if (!started.get()) {
            state.become(Health.State.STOPPED, "");
            return;
        }
        try {
            awaitStop();
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        } finally {
            // Closed last: the slot of a failed engine retains WAL, and the metrics must keep showing that.
            watch.close();
            connections.abort();
        }
    }

    private void awaitStop() throws InterruptedException {
        long deadline = System.nanoTime()
                + config.engine().stopTimeout().plus(STOP_MARGIN).toNanos();
        do {
            // Aborts calls that an outage blocks. Repeated, because a call may swallow an interrupt.
            synchronized (interruption) {
                if (interruptible) {
                    connections.abort();
                    supervisor.interrupt();
                }
            }
            supervisor.join(STOP_LOOK.toMillis());
        } while (supervisor.isAlive() && System.nanoTime() - deadline < 0);
        EngineRun run = current;
        if (supervisor.isAlive() && run != null && run.mayHoldSlot()) {
            haltNow("the engine");
        } else if (supervisor.isAlive()) {
            LOG.warn(
                    "The engine did not stop in time; its thread is abandoned and does not hold the slot: slot={}",
                    config.slot());
        }
    }

    private void supervise() {
        Duration pause = FIRST_PAUSE;
        try {
            while (!isClosing()) {
                long began = System.nanoTime();
                String failure = attempt();
                if (isClosing()) {
                    break;
                }
                if (!failure.isEmpty()) {
                    state.become(Health.State.WAITING, failure);
                    firstOutcome.complete(true);
                    if (System.nanoTime() - began > SETTLED.toNanos()) {
                        pause = FIRST_PAUSE;
                    }
                    metrics.rebuild();
                    sleep(pause);
                    pause = pause.multipliedBy(2).compareTo(LONGEST_PAUSE) < 0 ? pause.multipliedBy(2) : LONGEST_PAUSE;
                } else {
                    pause = FIRST_PAUSE;
                    sleep(STANDBY_PAUSE);
                }
            }
            state.become(Health.State.STOPPED, "");
        } catch (StartRefused refused) {
            state.giveUp(String.valueOf(refused.getMessage()), awaited && !firstOutcome.isDone());
            firstOutcome.completeExceptionally(refused);
        } catch (RuntimeException | Error bug) {
            LOG.error("The engine stopped after an unexpected error; restart the process: slot={}", config.slot(), bug);
            state.become(Health.State.FAILED, bug.toString());
            firstOutcome.completeExceptionally(bug);
        } finally {
            candidate.close();
            firstOutcome.complete(true);
        }
    }

    /** Executes one run under the lease. Returns why it ended; empty if another engine holds the lease. */
    private String attempt() {
        try {
            beInterruptible(true);
            Optional<Lease> taken = candidate.tryTake();
            if (taken.isEmpty()) {
                standBy();
                return "";
            }
            try (Lease lease = taken.get()) {
                metrics.lease(true);
                return run(lease);
            } finally {
                metrics.lease(false);
            }
        } catch (SQLException e) {
            return sqlFailure(e);
        } finally {
            beInterruptible(false);
        }
    }

    private void standBy() {
        String holder = "another engine holds the lease of slot " + config.slot();
        if (state.health().state() != Health.State.STANDBY) {
            state.become(Health.State.STANDBY, holder);
            firstOutcome.complete(true);
        }
        // The check is repeated until it passes. Until then the health detail shows why a takeover would fail.
        rehearsal
                .look()
                .ifPresent(obstacle -> state.become(
                        Health.State.STANDBY,
                        obstacle.isEmpty() ? holder : holder + "; this standby could not take over: " + obstacle));
    }

    private String run(Lease lease) {
        EngineRun run = new EngineRun(config, source, watch, progress, metrics, watcher);
        current = run;
        try {
            state.become(Health.State.STARTING, "");
            run.start(lease);
            beInterruptible(false);
            state.become(Health.State.STARTING, "slot " + config.slot() + ": resuming from the last position");
            firstOutcome.complete(true);
            return awaitEnd(run, lease);
        } catch (NotNow notNow) {
            return String.valueOf(notNow.getMessage());
        } catch (SQLException e) {
            return sqlFailure(e);
        } catch (StartRefused refused) {
            throw refused;
        } catch (RuntimeException e) {
            LOG.debug("Engine run failed to start: slot={}", config.slot(), e);
            return Causes.describe(e, config.kafka());
        } finally {
            beInterruptible(false);
            stop(run);
        }
    }

    private String awaitEnd(EngineRun run, Lease lease) {
        CompletableFuture<String> end = run.ended();
        var unusedLease = lease.lost().thenAccept(cause -> end.complete("the lease is lost: " + cause));

        Silence silence = new Silence(config.slot(), state.silence(), this::heartbeat, state);
        boolean arrived = false;
        while (!isClosing()) {
            try {
                return end.get(100, TimeUnit.MILLISECONDS);
            } catch (TimeoutException stillRunning) {
                if (!arrived && progress.hasArrived()) {
                    arrived = true;
                    run.arrived();
                    state.become(Health.State.READY, "");
                }
                silence.look(Silence.Run.of(progress), System.nanoTime()).ifPresent(end::complete);
            } catch (ExecutionException | InterruptedException e) {
                return e.toString();
            }
        }
        return "stopped";
    }

    private void heartbeat() throws SQLException {
        beInterruptible(true);
        try {
            source.heartbeat();
        } finally {
            beInterruptible(false);
        }
    }

    private void stop(EngineRun run) {
        try {
            if (!run.stop(config.engine().stopTimeout())) {
                haltNow("Debezium");
                return;
            }
            current = null;
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private void haltNow(String what) {
        LOG.error(
                "{} has not stopped within {} s and still holds the slot; the process is halted: slot={}",
                what,
                config.engine().stopTimeout().toSeconds(),
                config.slot());
        halt.run();
    }

    /** An error that needs an operator refuses the first start. Later it is retried, as for a password rotation. */
    private String sqlFailure(SQLException e) {
        if (Causes.needsSomebody(e) && !firstOutcome.isDone()) {
            throw Causes.refused(config.source(), e);
        }
        return Causes.describe(config.source(), e);
    }

    private void beInterruptible(boolean may) {
        synchronized (interruption) {
            interruptible = may;
            if (!may) {
                // Clears a late interrupt, which would disturb the graceful stop that follows.
                var unused = Thread.interrupted();
            }
        }
    }

    private boolean isClosing() {
        return closing.getCount() == 0;
    }

    private void sleep(Duration pause) {
        try {
            var unused = closing.await(pause.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException interrupted) {
            closing.countDown();
        }
    }
}
