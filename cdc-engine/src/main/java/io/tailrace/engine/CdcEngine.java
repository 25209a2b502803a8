package io.tailrace.engine;

import io.micrometer.core.instrument.MeterRegistry;
import io.tailrace.contract.Deadline;
import io.tailrace.contract.Health;
import io.tailrace.contract.Part;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.StopSignal;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.engine.EngineRun.RetriableStartException;
import io.tailrace.engine.preflight.PreflightCheck;
import io.tailrace.engine.publish.BatchListener;
import io.tailrace.engine.publish.CaptureProgress;
import io.tailrace.engine.source.SlotLease;
import io.tailrace.engine.source.SlotMonitor;
import io.tailrace.engine.source.SourceConnections;
import io.tailrace.engine.source.SourceDatabase;
import io.tailrace.kafka.client.KafkaPropertiesValidator;
import io.tailrace.kafka.client.Shared;
import io.tailrace.kafka.client.SharedKafka;
import io.tailrace.kafka.history.HistoryRecorder;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.common.errors.AuthorizationException;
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

    private static final Duration LEASE_POLL_INTERVAL = Duration.ofMillis(250);

    private static final Duration INITIAL_BACKOFF = Duration.ofMillis(500);

    private static final Duration MAX_BACKOFF = Duration.ofSeconds(15);

    /** How long {@link #start} blocks. An outage is detected sooner; a slower start continues in the background. */
    private static final Duration START_TIMEOUT = Duration.ofSeconds(20);

    /** A run that lasted this long started successfully, so its failure resets the backoff. */
    private static final Duration BACKOFF_RESET_AFTER = Duration.ofSeconds(30);

    /** Added to the stop timeout for everything other than Debezium. */
    private static final Duration STOP_MARGIN = Duration.ofMillis(500);

    private static final Duration STOP_POLL_INTERVAL = Duration.ofMillis(100);

    /** Exit code of a process that was halted because Debezium did not stop. The process should be restarted. */
    public static final int HALT_STATUS = 70;

    private final TailraceConfig config;
    private final EngineMetrics metrics;
    private final EngineHooks hooks;
    private final SourceConnections connections;
    private final CaptureProgress progress;
    private final SourceDatabase source;
    private final Thread supervisor;
    private final StopSignal closing = new StopSignal();
    private final AtomicBoolean started = new AtomicBoolean();
    private final CompletableFuture<Boolean> firstOutcome = new CompletableFuture<>();

    private final InterruptGuard interrupts = new InterruptGuard();
    private final HistoryRecorder history;
    private final EngineState state;
    private final SlotLease.Candidate candidate;
    private final SlotMonitor slotMonitor;
    private final StandbyCheck standbyCheck;

    /** Whether the caller of {@link #start} still waits for the first outcome. */
    private volatile boolean callerWaiting = true;

    // Set until the run has stopped, because it may hold the slot.
    private volatile @Nullable EngineRun currentRun;

    /** Creates an engine that halts the JVM if Debezium does not stop in time. */
    public CdcEngine(TailraceConfig config, MeterRegistry registry, Clock clock) {
        this(config, registry, clock, BatchListener.NONE);
    }

    /** Creates an engine that also reports each step of each batch to a listener. */
    public CdcEngine(TailraceConfig config, MeterRegistry registry, Clock clock, BatchListener listener) {
        this(config, registry, clock, new EngineHooks(CdcEngine::haltJvm, listener, Optional.empty()));
    }

    /** Creates an engine with a custom {@linkplain EngineHooks#halt action} for the case that Debezium does not stop. */
    public CdcEngine(TailraceConfig config, MeterRegistry registry, Clock clock, Runnable halt) {
        this(config, registry, clock, new EngineHooks(halt, BatchListener.NONE, Optional.empty()));
    }

    public CdcEngine(TailraceConfig config, MeterRegistry registry, Clock clock, EngineHooks hooks) {
        this(config, registry, clock, hooks, EngineState.MIN_STALL_TIMEOUT);
    }

    /** @param minStallTimeout lower bound of the stall timeout, regardless of the heartbeat interval */
    CdcEngine(TailraceConfig config, MeterRegistry registry, Clock clock, EngineHooks hooks, Duration minStallTimeout) {
        this.config = Objects.requireNonNull(config);
        this.hooks = Objects.requireNonNull(hooks);
        this.connections = new SourceConnections(config.source());
        PreflightCheck preflight = PreflightCheck.of(config);
        this.source = new SourceDatabase(connections, preflight);
        this.slotMonitor =
                new SlotMonitor(connections, preflight, config.engine().heartbeatInterval(), clock);
        this.progress = new CaptureProgress(clock, slotMonitor::stats);
        this.state = new EngineState(config.slot(), config.engine(), progress, minStallTimeout);
        this.history = new HistoryRecorder(config, this);
        this.metrics = new EngineMetrics(registry, config.slot(), progress, this::ownHealth, history.activity());
        metrics.watchMovedTables(slotMonitor.movedTables()::count);
        this.candidate = new SlotLease.Candidate(connections, config.slot());
        this.standbyCheck = new StandbyCheck(config, source, hooks.producer());
        this.supervisor = new Thread(this::supervise, "tailrace-engine-" + config.slot());
    }

    @Override
    public String name() {
        return "engine";
    }

    @Override
    public void start() {
        KafkaPropertiesValidator.requireValid(config.kafka());
        if (!started.compareAndSet(false, true) || closing.isStopped()) {
            throw new IllegalStateException("an engine can be started only once, and not after close()");
        }
        history.start(this::startSupervisor);
    }

    private void startSupervisor() {
        state.transitionTo(Health.State.STARTING, "");
        slotMonitor.start();
        supervisor.start();
        try {
            firstOutcome.get(START_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException e) {
            throw e.getCause() instanceof StartRefused refused ? refused : new IllegalStateException(e.getCause());
        } catch (TimeoutException stillTrying) {
            callerWaiting = false;
            LOG.warn("The engine is slow to start; the start continues in the background: slot={}", config.slot());
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public Health health() {
        return standbyCheck.addResult(ownHealth());
    }

    private Health ownHealth() {
        return slotMonitor.movedTables().addResult(state.health());
    }

    @Override
    public void close() {
        history.stop(this::stopSupervisor);
    }

    private void stopSupervisor() {
        closing.stop();
        if (!started.get()) {
            state.transitionTo(Health.State.STOPPED, "");
            return;
        }
        // A run that starts after this sees the signal by itself.
        EngineRun run = currentRun;
        if (run != null) {
            run.ended().complete("stopped");
        }
        try {
            awaitStop();
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        } finally {
            // Closed last: the slot of a failed engine retains WAL, and the metrics must keep showing that.
            slotMonitor.close();
            connections.abort();
        }
    }

    private void awaitStop() throws InterruptedException {
        Deadline deadline = Deadline.after(config.engine().stopTimeout().plus(STOP_MARGIN));
        do {
            // Aborts calls that an outage blocks. Repeated, because a call may swallow an interrupt.
            interrupts.ifAllowed(() -> {
                connections.abort();
                supervisor.interrupt();
            });
            supervisor.join(STOP_POLL_INTERVAL.toMillis());
        } while (supervisor.isAlive() && !deadline.isExpired());
        EngineRun run = currentRun;
        if (supervisor.isAlive() && run != null && run.mayHoldSlot()) {
            haltNow("the engine");
        } else if (supervisor.isAlive()) {
            LOG.warn(
                    "The engine did not stop in time; its thread is abandoned and does not hold the slot: slot={}",
                    config.slot());
        }
    }

    private void supervise() {
        Duration delay = INITIAL_BACKOFF;
        Shared<SharedKafka> clients = SharedKafka.hold(config.kafka());
        try (clients) {
            while (!closing.isStopped()) {
                long startNanos = System.nanoTime();
                String failure = acquireLeaseAndRun();
                if (currentRun != null) {
                    state.transitionTo(Health.State.FAILED, "Debezium did not stop; restart the process");
                    return;
                }
                if (closing.isStopped()) {
                    break;
                }
                if (!failure.isEmpty()) {
                    state.transitionTo(Health.State.WAITING, failure);
                    firstOutcome.complete(true);
                    if (System.nanoTime() - startNanos > BACKOFF_RESET_AFTER.toNanos()) {
                        delay = INITIAL_BACKOFF;
                    }
                    metrics.recordRestart();
                    sleep(delay);
                    delay = delay.multipliedBy(2).compareTo(MAX_BACKOFF) < 0 ? delay.multipliedBy(2) : MAX_BACKOFF;
                } else {
                    delay = INITIAL_BACKOFF;
                    sleep(LEASE_POLL_INTERVAL);
                }
            }
            state.transitionTo(Health.State.STOPPED, "");
        } catch (StartRefused refused) {
            state.fail(String.valueOf(refused.getMessage()), callerWaiting && !firstOutcome.isDone());
            firstOutcome.completeExceptionally(refused);
        } catch (RuntimeException | Error e) {
            LOG.error("The engine stopped after an unexpected error; restart the process: slot={}", config.slot(), e);
            state.transitionTo(Health.State.FAILED, e.toString());
            firstOutcome.completeExceptionally(e);
        } finally {
            candidate.close();
            firstOutcome.complete(true);
        }
    }

    /** Executes one run under the lease. Returns its failure; empty after a planned end, or without the lease. */
    private String acquireLeaseAndRun() {
        try {
            interrupts.allow();
            Optional<SlotLease> acquired = candidate.tryAcquire();
            if (acquired.isEmpty()) {
                standBy();
                return "";
            }
            try (SlotLease lease = acquired.get()) {
                metrics.setLeaseHeld(true);
                return run(lease);
            } finally {
                metrics.setLeaseHeld(false);
            }
        } catch (SQLException e) {
            return describeOrRefuse(e);
        } finally {
            interrupts.forbid();
        }
    }

    private void standBy() {
        String detail = "another engine holds the lease of slot " + config.slot();
        if (state.health().state() != Health.State.STANDBY) {
            state.transitionTo(Health.State.STANDBY, detail);
            firstOutcome.complete(true);
        }
        // The check is repeated until it passes. Until then the health detail shows why a takeover would fail.
        standbyCheck
                .poll()
                .ifPresent(problem -> state.transitionTo(
                        Health.State.STANDBY,
                        problem.isEmpty() ? detail : detail + "; this standby could not take over: " + problem));
    }

    private String run(SlotLease lease) {
        EngineRun run = new EngineRun(config, source, slotMonitor, progress, metrics, hooks.listener());
        currentRun = run;
        try {
            state.transitionTo(Health.State.STARTING, "");
            run.start(lease, hooks.producer(), !firstOutcome.isDone());
            interrupts.forbid();
            state.transitionTo(Health.State.STARTING, "slot " + config.slot() + ": resuming from the last position");
            firstOutcome.complete(true);
            return awaitEnd(run, lease);
        } catch (RetriableStartException notNow) {
            return String.valueOf(notNow.getMessage());
        } catch (SQLException e) {
            return describeOrRefuse(e);
        } catch (StartRefused refused) {
            // A check that Kafka has not allowed has found nothing, so it is treated like a refused login.
            if (firstOutcome.isDone() && refused.getCause() instanceof AuthorizationException) {
                return String.valueOf(refused.getMessage());
            }
            throw refused;
        } catch (RuntimeException e) {
            LOG.debug("Engine run failed to start: slot={}", config.slot(), e);
            return FailureMessages.describe(e, config.kafka());
        } finally {
            interrupts.forbid();
            stop(run);
        }
    }

    private String awaitEnd(EngineRun run, SlotLease lease) {
        CompletableFuture<String> end = run.ended();
        var unusedLease = lease.lost()
                .thenAccept(cause ->
                        end.complete("this engine stops reading the slot, because the lease is lost: " + cause));

        StallDetector stallDetector =
                new StallDetector(config.slot(), state.stallTimeout(), this::writeHeartbeat, state);
        boolean streaming = false;
        while (!closing.isStopped()) {
            try {
                return end.get(streaming ? 1_000 : 100, TimeUnit.MILLISECONDS);
            } catch (TimeoutException stillRunning) {
                if (!streaming && progress.hasReceived()) {
                    streaming = true;
                    run.completeStartup();
                    state.transitionTo(Health.State.READY, "");
                }
                stallDetector
                        .check(StallDetector.StreamSample.of(progress), System.nanoTime())
                        .ifPresent(end::complete);
            } catch (ExecutionException | InterruptedException e) {
                return e.toString();
            }
        }
        return "stopped";
    }

    private void writeHeartbeat() throws SQLException {
        interrupts.allow();
        try {
            source.writeHeartbeat();
        } finally {
            interrupts.forbid();
        }
    }

    private void stop(EngineRun run) {
        try {
            if (!run.stop(config.engine().stopTimeout())) {
                haltNow("Debezium");
                return;
            }
            currentRun = null;
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private static void haltJvm() {
        Runtime.getRuntime().halt(HALT_STATUS);
    }

    private void haltNow(String component) {
        LOG.error(
                "{} has not stopped within {} s and still holds the slot; the process must be restarted: slot={}",
                component,
                config.engine().stopTimeout().toSeconds(),
                config.slot());
        hooks.halt().run();
    }

    /** An error that needs an operator refuses the first start. Later it is retried, as for a password rotation. */
    private String describeOrRefuse(SQLException e) {
        if (FailureMessages.needsOperator(e) && !firstOutcome.isDone()) {
            throw FailureMessages.toRefusal(config.source(), e);
        }
        return FailureMessages.describe(config.source(), e);
    }

    private void sleep(Duration delay) {
        try {
            var _ = closing.isStoppedWithin(delay);
        } catch (InterruptedException interrupted) {
            closing.stop();
        }
    }
}
