package io.tailrace.engine;

import io.tailrace.contract.BackgroundLoop;
import io.tailrace.contract.Deadline;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.engine.StartupTimer.StartupStep;
import io.tailrace.engine.debezium.CommittedOffsetStore;
import io.tailrace.engine.debezium.DebeziumSettings;
import io.tailrace.engine.debezium.WalStream;
import io.tailrace.engine.mapping.ChangeMapper;
import io.tailrace.engine.mapping.MessageSignatures;
import io.tailrace.engine.mapping.SecretLabeler;
import io.tailrace.engine.mapping.TakerLabeler;
import io.tailrace.engine.position.WalPosition;
import io.tailrace.engine.preflight.PreflightCheck;
import io.tailrace.engine.preflight.PreflightCheck.GapKind;
import io.tailrace.engine.preflight.PreflightCheck.Problem;
import io.tailrace.engine.preflight.PreflightResult;
import io.tailrace.engine.preflight.RecoveryAdvice;
import io.tailrace.engine.preflight.SourceState;
import io.tailrace.engine.preflight.SourceState.Owner;
import io.tailrace.engine.publish.BatchListener;
import io.tailrace.engine.publish.BatchPublisher;
import io.tailrace.engine.publish.CaptureProgress;
import io.tailrace.engine.publish.CaptureSettingsFactory;
import io.tailrace.engine.publish.DueHeartbeats;
import io.tailrace.engine.publish.EngineTopics;
import io.tailrace.engine.publish.ExternalProducer;
import io.tailrace.engine.publish.RawProducer;
import io.tailrace.engine.publish.ResumeCursor;
import io.tailrace.engine.publish.RivalEngineCheck;
import io.tailrace.engine.source.SlotLease;
import io.tailrace.engine.source.SlotMonitor;
import io.tailrace.engine.source.SourceDatabase;
import io.tailrace.engine.source.SynchronousStandbys;
import io.tailrace.kafka.topic.RawCompression;
import io.tailrace.postgres.SessionPurpose;
import io.tailrace.postgres.Sessions;
import io.tailrace.postgres.StandbyNames;
import io.tailrace.schema.Declarations;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One streaming attempt of the engine, from acquiring the lease to the first failure or a stop. Single use: the next
 * run resumes at the position stored in Kafka. The order of the startup steps makes that safe:
 *
 * <ol>
 * <li>The caller acquires the lease before anything is modified.
 * <li>The engine of another database, which that lease does not exclude, must be silent.
 * <li>The previous holder's walsender is terminated and its producer fenced, so it can no longer confirm or commit.
 * <li>The position is read. The previous holder's last transaction is committed or aborted by now.
 * <li>The preflight check compares source and position.
 * <li>Streaming starts.
 * </ol>
 */
final class EngineRun {

    private static final Logger LOG = LoggerFactory.getLogger(EngineRun.class);

    /** How long a stop waits for the current batch before it aborts the transaction. */
    private static final Duration BATCH_STOP_TIMEOUT = Duration.ofSeconds(2);

    /** Interval of status updates to the server, unless {@code wal_sender_timeout} requires a shorter one. */
    private static final Duration STATUS_INTERVAL = Duration.ofSeconds(10);

    private static final String PLANNED_END = "";

    /** A run that may not confirm lasts at least this many times its own startup. */
    private static final int STARTUPS_PER_ADVANCE = 5;

    private final TailraceConfig config;
    private final SourceDatabase source;
    private final PreflightCheck preflight;
    private final SlotMonitor slotMonitor;
    private final CaptureProgress progress;
    private final EngineMetrics metrics;
    private final StartupTimer startupTimer;
    private final BatchListener listener;
    private final CompletableFuture<String> ended = new CompletableFuture<>();

    private boolean amongStandbys;
    private @Nullable RawProducer producer;
    private @Nullable BackgroundLoop topicWatch;
    private @Nullable DueHeartbeats dueHeartbeats;
    private @Nullable Declarations declaration;
    private @Nullable BatchPublisher publisher;
    private volatile @Nullable WalStream stream;

    EngineRun(
            TailraceConfig config,
            SourceDatabase source,
            SlotMonitor slotMonitor,
            CaptureProgress progress,
            EngineMetrics metrics,
            BatchListener listener) {
        this.config = config;
        this.source = source;
        this.preflight = PreflightCheck.of(config);
        this.slotMonitor = slotMonitor;
        this.progress = progress;
        this.metrics = metrics;
        this.startupTimer = new StartupTimer(metrics);
        this.listener = listener;
    }

    /** Thrown when the start fails for a temporary reason and should be retried. */
    static final class RetriableStartException extends RuntimeException {

        private static final long serialVersionUID = 1L;

        RetriableStartException(String reason) {
            super(reason);
        }
    }

    /**
     * Executes the startup steps and returns once Debezium is started.
     *
     * @param external replaces the engine's own producer
     * @param isFirst whether the engine has neither streamed, stood by nor waited before
     * @throws StartRefused if streaming would lose or duplicate rows
     * @throws RetriableStartException if the start should be retried
     */
    void start(SlotLease lease, Optional<ExternalProducer> external, boolean isFirst) throws SQLException {
        // Ownership is checked first: a refused engine must not create topics.
        SourceState before = source.readState();
        requireNoProblems(problemsBeforePosition(before));
        source.mixedData().ifPresent(reason -> {
            throw new StartRefused(reason);
        });
        startupTimer.complete(StartupStep.PREFLIGHT);
        EngineTopics topics = new EngineTopics(config);
        EngineTopics.TopicIds ids = topics.ensure(config.topics().autoCreate());
        RawCompression compression = topics.compression();
        requireNoRival(!isFirst && before.slot().isPresent());
        startupTimer.complete(StartupStep.TOPICS);
        // A process that was paused until now may have lost the lease. It could not duplicate rows, but it would
        // terminate its successor's stream and fence its producer.
        lease.verifyHeld();
        if (!source.freeSlot()) {
            throw new RetriableStartException(
                    "slot " + config.slot() + " is still in use by a backend that could not be terminated");
        }
        startupTimer.complete(StartupStep.SLOT);
        RawProducer rawProducer = topics.createProducer(compression);
        producer = rawProducer;
        external.ifPresent(rawProducer::use);
        rawProducer.initTransactions();
        startupTimer.complete(StartupStep.FENCE);
        Optional<WalPosition> last = rawProducer.takeOverPosition(ids);
        startupTimer.complete(StartupStep.POSITION);
        // Read again: the previous holder could advance slot and position until it was terminated and fenced.
        SourceState facts = source.readVerifiedState(last, Duration.ZERO);
        WalPosition from = resolveStartPosition(
                        preflight.assess(facts, last, ids.rawEvents(), ids.rawCommands()), rawProducer)
                .withDefaultTimes(progress.databaseNowMicros() / 1_000);
        source.markStarted();
        source.endUnmarkedScrubs();
        avoidStandingIn(from);
        int maxRecordBytes = topics.maxRecordBytes(compression);
        source.storeRecordLimit(maxRecordBytes);
        startupTimer.complete(StartupStep.JUDGE);
        // The server does not report skipped rows. The next run's preflight check evaluates the change.
        slotMonitor.onPublicationChange(
                from.resourceIds().publicationVersion(),
                () -> ended.complete("the publication or a partition was altered and is checked again"));
        topicWatch = topics.watch(ids, () -> ended.complete("a topic was deleted, so the topics are checked again"));
        progress.dueTimes().continueAt(last);
        // A commit would otherwise wait for an unavailable synchronous standby.
        declaration = new Declarations(
                config,
                Sessions.of(config.source(), SessionPurpose.ENGINE).dataSource("SET synchronous_commit = local"));
        declaration.start();
        String heartbeatQuery = source.heartbeatQuery();
        startStream(rawProducer, from, maxRecordBytes, facts, heartbeatQuery);
        dueHeartbeats = new DueHeartbeats(source.scheduledCommands(heartbeatQuery), progress, config.slot()).start();
        // Otherwise the engine of an idle database would not be ready before the next periodic heartbeat.
        source.writeHeartbeat();
        LOG.info(
                "Streaming changes from PostgreSQL to Kafka: slot={} position={} found={}",
                config.slot(),
                from.toJson(),
                last.isPresent());
    }

    /** Records the end of the startup, when the first row or heartbeat has been processed. */
    void completeStartup() {
        startupTimer.complete(StartupStep.STREAM);
        LOG.info("Engine startup completed: slot={} {}", config.slot(), startupTimer.text());
        if (amongStandbys) {
            // Counted from the first progress and scaled by the startup, so that even a slow run achieves something.
            long millis = Math.max(
                    config.engine().heartbeatInterval().toMillis() * StandbyNames.HEARTBEATS_PER_ADVANCE,
                    startupTimer.total().toMillis() * STARTUPS_PER_ADVANCE);
            var _ = ended.completeOnTimeout(PLANNED_END, millis, TimeUnit.MILLISECONDS);
        }
    }

    /** Completes with the failure that ends the run, or an empty text for a planned end. The caller may complete it too. */
    CompletableFuture<String> ended() {
        return ended;
    }

    /**
     * Stops whichever components were started.
     *
     * @return whether the slot has been released
     */
    boolean stop(Duration timeout) throws InterruptedException {
        Deadline deadline = Deadline.after(timeout);
        boolean stopped = true;
        if (topicWatch != null) {
            topicWatch.stopNow();
        }
        if (declaration != null) {
            declaration.close();
        }
        if (dueHeartbeats != null) {
            dueHeartbeats.close();
        }
        try {
            if (publisher != null && !publisher.stop(min(BATCH_STOP_TIMEOUT, timeout.dividedBy(2)))) {
                LOG.info(
                        "The engine stops before its last batch is in Kafka; the batch is"
                                + " aborted and published by the next engine that runs: slot={}",
                        config.slot());
                closeProducer();
            }
            if (stream != null) {
                stopped = stream.stop(deadline.remaining());
            }
        } finally {
            closeProducer();
        }
        return stopped;
    }

    /** Whether Debezium was started. It holds the slot until it has stopped. */
    boolean mayHoldSlot() {
        return stream != null;
    }

    /**
     * The problems to report before the position is read. If a position exists, gaps are deferred so that they can be
     * stored with it.
     */
    private List<Problem> problemsBeforePosition(SourceState facts) {
        boolean started = facts.owner().map(Owner::started).orElse(false);
        return preflight.problems(facts).stream()
                .filter(problem -> !started || problem.gap() == GapKind.NONE)
                .toList();
    }

    /** After a failover the former primary may live on for a while. A refusal would end the engine that has to take over. */
    private void requireNoRival(boolean mayBeFailover) throws SQLException {
        try {
            new RivalEngineCheck(config).beforeStart();
        } catch (StartRefused rival) {
            throw mayBeFailover ? new RetriableStartException(String.valueOf(rival.getMessage())) : rival;
        }
    }

    /** See {@link SynchronousStandbys}. Only an idle slot can be advanced, so such a run ends after a while. */
    private void avoidStandingIn(WalPosition from) throws SQLException {
        SynchronousStandbys standbys = source.synchronousStandbys();
        amongStandbys = standbys.includeEngine();
        slotMonitor.onStandbysChange(amongStandbys, () -> ended.complete(PLANNED_END));
        if (amongStandbys) {
            standbys.advanceSlot(from.commitLsn());
        }
    }

    private WalPosition resolveStartPosition(PreflightResult result, RawProducer rawProducer) throws SQLException {
        // Gaps are stored because they become invisible once the WAL has grown or the publication is repaired.
        Optional<String> logGap = result.gap(GapKind.LOG);
        if (logGap.isPresent()) {
            source.storeRefusal(logGap.get());
        }
        // Only if the server matches the position: another server's publication is irrelevant to it.
        result.lastPosition()
                .filter(last -> result.resumePosition().isPresent()
                        && last.resourceIds().refusal().isEmpty())
                .flatMap(last -> result.gap(GapKind.PUBLICATION)
                        .map(last.resourceIds()::withRefusal)
                        .map(last::withResourceIds))
                .ifPresent(rawProducer::commit);
        requireNoProblems(result.problems());
        result.failoverWarning()
                .ifPresent(
                        warning -> LOG.warn("PostgreSQL's timeline has changed: {}: slot={}", warning, config.slot()));
        WalPosition from = result.resumePosition().orElseThrow();
        // Committed before the first row. From now on a missing position counts as lost, and this version of the
        // publication is the baseline for detecting changes.
        if (result.lastPosition()
                .filter(last -> last.resourceIds().equals(from.resourceIds()))
                .isEmpty()) {
            rawProducer.commit(from);
        }
        return from;
    }

    private void startStream(
            RawProducer rawProducer, WalPosition from, int maxRecordBytes, SourceState facts, String heartbeatQuery)
            throws SQLException {
        BatchPublisher batchPublisher = new BatchPublisher(
                new ChangeMapper(
                        CaptureSettingsFactory.of(config, from.epoch(), maxRecordBytes),
                        source.movedTables(),
                        new SecretLabeler(config.redact(), source.storedSecrets()),
                        new TakerLabeler(source.storedPatterns()),
                        new MessageSignatures(source.messageKeys(), metrics::recordRefusedMessage)),
                new ResumeCursor(from),
                rawProducer,
                progress,
                metrics::recordBatch,
                listener,
                System::nanoTime);
        publisher = batchPublisher;
        Properties settings = DebeziumSettings.of(
                config.source(),
                config.engine(),
                config.slot(),
                config.publication(),
                CommittedOffsetStore.class.getName(),
                heartbeatQuery);

        if (amongStandbys) {
            DebeziumSettings.confirmNothing(settings);
        }
        Duration walSenderTimeout = Duration.ofMillis(facts.walSenderTimeoutMs());
        // While the queue is full, only these status updates keep the connection alive.
        settings.setProperty(
                "status.update.interval.ms",
                Long.toString(
                        min(STATUS_INTERVAL, walSenderTimeout.dividedBy(3)).toMillis()));
        progress.onRunStart();
        // A configured poll interval replaces the publisher's pauses.
        WalStream.ChangeSink withoutPauses = changes -> batchPublisher.accept(changes);
        WalStream.ChangeSink sink = config.engine().pollInterval().isEmpty() ? batchPublisher : withoutPauses;
        WalStream walStream = new WalStream(batchPublisher::committed, facts.tables(), settings, sink);
        stream = walStream;
        var _ = walStream.ended().thenAccept(cause -> ended.complete(FailureMessages.describe(cause)));
        walStream.start();
    }

    private static void requireNoProblems(List<Problem> problems) {
        if (problems.isEmpty()) {
            return;
        }
        List<String> refusals = problems.stream()
                .filter(problem -> !problem.retriable())
                .map(Problem::text)
                .toList();
        if (!refusals.isEmpty()) {
            throw new StartRefused(RecoveryAdvice.once(refusals));
        }
        throw new RetriableStartException(problems.stream().map(Problem::text).collect(Collectors.joining("; ")));
    }

    private void closeProducer() {
        if (producer != null) {
            producer.close();
        }
    }

    private static Duration min(Duration one, Duration other) {
        return one.compareTo(other) < 0 ? one : other;
    }
}
