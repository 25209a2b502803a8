package io.tailrace.engine;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.engine.StartSteps.Step;
import io.tailrace.engine.capture.ChangeMapper;
import io.tailrace.engine.log.CommittedOffsets;
import io.tailrace.engine.log.DebeziumSettings;
import io.tailrace.engine.log.LogStream;
import io.tailrace.engine.publish.BatchPublisher;
import io.tailrace.engine.publish.BatchWatcher;
import io.tailrace.engine.publish.EngineTopics;
import io.tailrace.engine.publish.Progress;
import io.tailrace.engine.publish.RawProducer;
import io.tailrace.engine.publish.RawSettings;
import io.tailrace.engine.publish.ResumeCursor;
import io.tailrace.engine.source.Assessment;
import io.tailrace.engine.source.Lease;
import io.tailrace.engine.source.Position;
import io.tailrace.engine.source.Preflight;
import io.tailrace.engine.source.Preflight.Gap;
import io.tailrace.engine.source.Preflight.Problem;
import io.tailrace.engine.source.SlotWatch;
import io.tailrace.engine.source.Source;
import io.tailrace.engine.source.SourceFacts;
import io.tailrace.engine.source.SourceFacts.Owner;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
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
 * <li>The previous holder's walsender is terminated and its producer fenced, so it can no longer confirm or commit.
 * <li>The position is read. The previous holder's last transaction is committed or aborted by now.
 * <li>The preflight check compares source and position.
 * <li>Streaming starts.
 * </ol>
 */
final class EngineRun {

    private static final Logger LOG = LoggerFactory.getLogger(EngineRun.class);

    /** How long a stop waits for the current batch before it aborts the transaction. */
    private static final Duration BATCH_PATIENCE = Duration.ofSeconds(2);

    /** Interval of status updates to the server, unless {@code wal_sender_timeout} requires a shorter one. */
    private static final Duration STATUS_INTERVAL = Duration.ofSeconds(10);

    private final TailraceConfig config;
    private final Source source;
    private final Preflight preflight;
    private final SlotWatch watch;
    private final Progress progress;
    private final EngineMetrics metrics;
    private final StartSteps steps;
    private final BatchWatcher watcher;
    private final CompletableFuture<String> ended = new CompletableFuture<>();

    private @Nullable RawProducer producer;

    private @Nullable BatchPublisher publisher;
    private volatile @Nullable LogStream stream;

    EngineRun(
            TailraceConfig config,
            Source source,
            SlotWatch watch,
            Progress progress,
            EngineMetrics metrics,
            BatchWatcher watcher) {
        this.config = config;
        this.source = source;
        this.preflight = Preflight.of(config);
        this.watch = watch;
        this.progress = progress;
        this.metrics = metrics;
        this.steps = new StartSteps(metrics);
        this.watcher = watcher;
    }

    /** Thrown when the start fails for a temporary reason and should be retried. */
    static final class NotNow extends RuntimeException {

        private static final long serialVersionUID = 1L;

        NotNow(String reason) {
            super(reason);
        }
    }

    /**
     * Executes the startup steps and returns once Debezium is started.
     *
     * @throws StartRefused if streaming would lose or duplicate rows
     * @throws NotNow if the start should be retried
     */
    void start(Lease lease) throws SQLException {
        // Ownership is checked first: a refused engine must not create topics.
        judge(withoutPosition(source.facts()));
        steps.done(Step.PREFLIGHT);
        EngineTopics topics = new EngineTopics(config);
        EngineTopics.Ids ids = topics.ensure(config.topics().autoCreate());
        steps.done(Step.TOPICS);
        // A process that was paused until now may have lost the lease. It could not duplicate rows, but it would
        // terminate its successor's stream and fence its producer.
        lease.confirm();
        if (!source.freeSlot()) {
            throw new NotNow("slot " + config.slot() + " is still in use by a backend that could not be terminated");
        }
        steps.done(Step.SLOT);
        RawProducer raw = topics.producer();
        producer = raw;
        raw.begin();
        steps.done(Step.FENCE);
        Optional<Position> last = topics.lastPosition(ids);
        steps.done(Step.POSITION);
        // Read again: the previous holder could advance slot and position until it was terminated and fenced.
        SourceFacts facts = source.facts(last);
        Position from = decide(preflight.assess(facts, last, ids.rawEvents(), ids.rawCommands()), raw)
                .dated(progress.databaseNowMicros() / 1_000);
        source.markStarted();
        source.storeRecordLimit(
                RawProducer.largestRecord(config.kafka(), config.topics().maxMessageBytes()));
        steps.done(Step.JUDGE);
        // The server does not report skipped rows. The next run's preflight check evaluates the change.
        watch.onPublicationChange(
                from.ties().publicationVersion(),
                () -> ended.complete("the publication was altered and is checked again"));
        stream(raw, from, Duration.ofMillis(facts.walSenderTimeoutMs()));
        // Otherwise the engine of an idle database would not be ready before the next periodic heartbeat.
        source.heartbeat();
        LOG.info("Streaming: slot={} position={} found={}", config.slot(), from.text(), last.isPresent());
    }

    /** Records the end of the startup, when the first row or heartbeat has been processed. */
    void arrived() {
        steps.done(Step.STREAM);
        LOG.info("Engine startup completed: slot={} {}", config.slot(), steps.text());
    }

    /** Completes with the reason for ending the run. The caller may complete it too. */
    CompletableFuture<String> ended() {
        return ended;
    }

    /**
     * Stops whichever components were started.
     *
     * @return whether the slot has been released
     */
    boolean stop(Duration patience) throws InterruptedException {
        long deadline = System.nanoTime() + patience.toNanos();
        boolean stopped = true;
        try {
            if (publisher != null && !publisher.stop(shorter(BATCH_PATIENCE, patience.dividedBy(2)))) {
                LOG.info(
                        "The current batch did not finish in time for the stop; its transaction is aborted: slot={}",
                        config.slot());
                closeProducer();
            }
            if (stream != null) {
                stopped = stream.stop(Duration.ofNanos(Math.max(1, deadline - System.nanoTime())));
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
    private List<Problem> withoutPosition(SourceFacts facts) {
        boolean started = facts.owner().map(Owner::started).orElse(false);
        return preflight.problems(facts).stream()
                .filter(problem -> !started || problem.gap() == Gap.NONE)
                .toList();
    }

    private Position decide(Assessment found, RawProducer raw) throws SQLException {
        // Gaps are stored because they become invisible once the WAL has grown or the publication is repaired.
        Optional<String> logGap = found.gap(Gap.LOG);
        if (logGap.isPresent()) {
            source.storeRefusal(logGap.get());
        }
        // Only if the server matches the position: another server's publication is irrelevant to it.
        found.last()
                .filter(last ->
                        found.next().isPresent() && last.ties().refusal().isEmpty())
                .flatMap(last ->
                        found.gap(Gap.PUBLICATION).map(last.ties()::refused).map(last::tiedTo))
                .ifPresent(raw::commit);
        judge(found.problems());
        Position from = found.next().orElseThrow();
        // Committed before the first row. From now on a missing position counts as lost, and this version of the
        // publication is the baseline for detecting changes.
        if (found.last().filter(last -> last.ties().equals(from.ties())).isEmpty()) {
            raw.commit(from);
        }
        return from;
    }

    private void stream(RawProducer raw, Position from, Duration walSenderTimeout) {

        BatchPublisher batches = new BatchPublisher(
                new ChangeMapper(RawSettings.of(config, from.epoch())),
                new ResumeCursor(from),
                raw,
                progress,
                metrics::batch,
                watcher,
                System::nanoTime);
        publisher = batches;
        Properties settings = DebeziumSettings.of(
                config.source(),
                config.engine(),
                config.slot(),
                config.publication(),
                CommittedOffsets.class.getName(),
                source.heartbeatQuery());

        // While the queue is full, only these status updates keep the connection alive.
        settings.setProperty(
                "status.update.interval.ms",
                Long.toString(
                        shorter(STATUS_INTERVAL, walSenderTimeout.dividedBy(3)).toMillis()));
        progress.runBegins();
        LogStream log = new LogStream(batches::committed, settings, batches);
        stream = log;
        var unused = log.ended().thenAccept(cause -> ended.complete(Causes.describe(cause)));
        log.start();
    }

    private static void judge(List<Problem> problems) {
        if (problems.isEmpty()) {
            return;
        }
        List<String> refusals = problems.stream()
                .filter(problem -> !problem.passing())
                .map(Problem::text)
                .toList();
        if (!refusals.isEmpty()) {
            throw new StartRefused(refusals);
        }
        throw new NotNow(problems.stream().map(Problem::text).collect(Collectors.joining("; ")));
    }

    private void closeProducer() {
        if (producer != null) {
            producer.close();
        }
    }

    private static Duration shorter(Duration one, Duration other) {
        return one.compareTo(other) < 0 ? one : other;
    }
}
