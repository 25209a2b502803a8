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
 * One life of the engine, from the lease to the first failure. Single use: whatever goes wrong ends it, and the next one begins at
 * the position in Kafka. The order of the steps is what makes that safe:
 *
 * <ol>
 *   <li>the lease is held before anything is touched (the caller's);
 *   <li>the slot is freed of a former holder, the producer fenced: from here on nobody else can confirm or commit;
 *   <li>the position is read, to the end: what a former holder had under way is decided by now;
 *   <li>the pre-flight judges source and position together;
 *   <li>only then does the log flow.
 * </ol>
 */
final class EngineRun {

    private static final Logger LOG = LoggerFactory.getLogger(EngineRun.class);

    /** What a batch gets to end in order before its transaction is broken off. */
    private static final Duration BATCH_PATIENCE = Duration.ofSeconds(2);

    /** How often the server hears from its reader, unless {@code wal_sender_timeout} asks for more. */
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

    /** Something it needs is down or not ready; it passes by itself. */
    static final class NotNow extends RuntimeException {

        private static final long serialVersionUID = 1L;

        NotNow(String reason) {
            super(reason);
        }
    }

    /**
     * Goes through the steps and returns when the log flows.
     *
     * @throws StartRefused when going on would lose or double rows
     * @throws NotNow when waiting is right
     */
    void start(Lease lease) throws SQLException {
        // First whose tables these are: an engine that is refused must leave no topics behind.
        judge(withoutPosition(source.facts()));
        steps.done(Step.PREFLIGHT);
        EngineTopics topics = new EngineTopics(config);
        EngineTopics.Ids ids = topics.ensure(config.topics().autoCreate());
        steps.done(Step.TOPICS);
        // A process that stood still until here would end a healthy stream and fence a healthy producer. It could
        // double nothing, but it would disturb.
        lease.confirm();
        if (!source.freeSlot()) {
            throw new NotNow("slot " + config.slot() + " is still in use by a backend that does not end");
        }
        steps.done(Step.SLOT);
        RawProducer raw = topics.producer();
        producer = raw;
        raw.begin();
        steps.done(Step.FENCE);
        Optional<Position> last = topics.lastPosition(ids);
        steps.done(Step.POSITION);
        // Read again: until the producer was fenced and the slot freed, a former holder could move both.
        SourceFacts facts = source.facts(last);
        Position from = decide(preflight.assess(facts, last, ids.rawEvents(), ids.rawCommands()), raw)
                .dated(progress.databaseNowMicros() / 1_000);
        source.markStarted();
        source.storeRecordLimit(
                RawProducer.largestRecord(config.kafka(), config.topics().maxMessageBytes()));
        steps.done(Step.JUDGE);
        // The server does not report skipped rows. The pre-flight of the next run judges the change.
        watch.onPublicationChange(
                from.ties().publicationVersion(),
                () -> ended.complete("the publication was altered and is checked again"));
        stream(raw, from, Duration.ofMillis(facts.walSenderTimeoutMs()));
        // An idle log would show only at the next beat that it flows.
        source.heartbeat();
        LOG.info("Streaming: slot={} position={} found={}", config.slot(), from.text(), last.isPresent());
    }

    /** Something has come all the way: the start is over. */
    void arrived() {
        steps.done(Step.STREAM);
        LOG.info("Rows flow: slot={} {}", config.slot(), steps.text());
    }

    /** Completes with the reason for ending the run. The caller may complete it too. */
    CompletableFuture<String> ended() {
        return ended;
    }

    /**
     * Stops everything that was begun, in the reverse order, whatever state it is in.
     *
     * @return whether the slot has been let go
     */
    boolean stop(Duration patience) throws InterruptedException {
        long deadline = System.nanoTime() + patience.toNanos();
        boolean stopped = true;
        try {
            if (publisher != null && !publisher.stop(shorter(BATCH_PATIENCE, patience.dividedBy(2)))) {
                LOG.info(
                        "A batch is under way and does not end; its transaction is broken off: slot={}", config.slot());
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

    /** Whether Debezium was begun, which holds the slot until it has stopped. */
    boolean mayHoldSlot() {
        return stream != null;
    }

    /** What can be judged before the position is known. A gap is judged with it, if there is one, to be written down there. */
    private List<Problem> withoutPosition(SourceFacts facts) {
        boolean started = facts.owner().map(Owner::started).orElse(false);
        return preflight.problems(facts).stream()
                .filter(problem -> !started || problem.gap() == Gap.NONE)
                .toList();
    }

    private Position decide(Assessment found, RawProducer raw) throws SQLException {
        // Gaps are stored: a log that has grown and a publication that is complete again look healthy.
        Optional<String> logGap = found.gap(Gap.LOG);
        if (logGap.isPresent()) {
            source.storeRefusal(logGap.get());
        }
        // The publication of a wrong server says nothing about the position.
        found.last()
                .filter(last ->
                        found.next().isPresent() && last.ties().refusal().isEmpty())
                .flatMap(last ->
                        found.gap(Gap.PUBLICATION).map(last.ties()::refused).map(last::tiedTo))
                .ifPresent(raw::commit);
        judge(found.problems());
        Position from = found.next().orElseThrow();
        // Committed before the first row: from now on a missing position is a lost one, and changes compare with this
        // publication.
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

        // While the queue is full nothing else answers the server.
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
