package io.tailrace.engine;

import io.tailrace.broker.AddedPartitions;
import io.tailrace.broker.ClientSettings;
import io.tailrace.broker.Clients;
import io.tailrace.broker.TopicCatalog;
import io.tailrace.broker.TopicKeeper;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.engine.StartSteps.Step;
import io.tailrace.engine.capture.ChangeMapper;
import io.tailrace.engine.log.DebeziumSettings;
import io.tailrace.engine.log.LogStream;
import io.tailrace.engine.publish.BatchPublisher;
import io.tailrace.engine.publish.BatchWatcher;
import io.tailrace.engine.publish.CommittedOffsets;
import io.tailrace.engine.publish.PositionTopic;
import io.tailrace.engine.publish.RawProducer;
import io.tailrace.engine.publish.RawSettings;
import io.tailrace.engine.publish.ResumeCursor;
import io.tailrace.engine.source.Lease;
import io.tailrace.engine.source.Position;
import io.tailrace.engine.source.Preflight;
import io.tailrace.engine.source.Preflight.Gap;
import io.tailrace.engine.source.Preflight.Problem;
import io.tailrace.engine.source.Preflight.Start;
import io.tailrace.engine.source.Source;
import io.tailrace.engine.source.SourceFacts;
import io.tailrace.engine.source.SourceFacts.Owner;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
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

    /** A broker that is down is an outage to be shown, not one to be sat out in a call. */
    private static final int ADMIN_REQUEST_MS = 5_000;

    private final TailraceConfig config;
    private final Source source;
    private final Preflight preflight;
    private final PublicationWatch publication;
    private final EngineMetrics metrics;
    private final StartSteps steps;
    private final BatchWatcher watcher;
    private final CompletableFuture<Optional<Throwable>> ended = new CompletableFuture<>();

    private @Nullable RawProducer producer;
    private CommittedOffsets.@Nullable Desk desk;
    private @Nullable BatchPublisher publisher;
    private volatile @Nullable LogStream stream;

    EngineRun(
            TailraceConfig config,
            Source source,
            Preflight preflight,
            PublicationWatch publication,
            EngineMetrics metrics,
            BatchWatcher watcher) {
        this.publication = Objects.requireNonNull(publication);
        this.config = Objects.requireNonNull(config);
        this.source = Objects.requireNonNull(source);
        this.preflight = Objects.requireNonNull(preflight);
        this.metrics = Objects.requireNonNull(metrics);
        this.steps = new StartSteps(metrics);
        this.watcher = Objects.requireNonNull(watcher);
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
        Map<String, String> topicIds = ensureTopics(config, config.topics().autoCreate());
        steps.done(Step.TOPICS);
        // A process that stood still until here would end a healthy stream and fence a healthy producer. It could
        // double nothing, but it would disturb.
        lease.confirm();
        if (!source.freeSlot()) {
            throw new NotNow("slot " + config.slot() + " is still in use by a backend that does not end");
        }
        steps.done(Step.SLOT);
        Topics topics = config.topicNames();
        PositionTopic positions = new PositionTopic(config.kafka(), topics.positions(), config.slot());
        int maxMessageBytes = config.topics().maxMessageBytes();
        RawProducer raw = new RawProducer(
                config.kafka(),
                config.namespace().engineTransactionalId(config.slot()),
                maxMessageBytes,
                config.topics().partitions(),
                positions);
        producer = raw;
        raw.begin();
        steps.done(Step.FENCE);
        Optional<Position> last = positions.lastWritten().map(PositionTopic.Written::dated);
        steps.done(Step.POSITION);
        // Read again: until the producer was fenced and the slot freed, a former holder could move both.
        SourceFacts facts = source.facts(last);
        Position from = decide(facts, last, topicIds, raw);
        source.markStarted();
        source.storeRecordLimit(RawProducer.largestRecord(config.kafka(), maxMessageBytes));
        steps.done(Step.JUDGE);
        publication.begins(from.ties().publicationVersion());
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

    /** Completes when the run has ended by itself, with what ended it. */
    CompletionStage<Optional<Throwable>> ended() {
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
            if (desk != null) {
                desk.close();
            }
        }
        return stopped;
    }

    /** Whether Debezium was begun, which holds the slot until it has stopped. */
    boolean mayHoldSlot() {
        return stream != null;
    }

    /** Makes the topics of the engine, or only verifies them; gives the ids of the raw ones by name. */
    static Map<String, String> ensureTopics(TailraceConfig config, boolean make) {
        TopicCatalog catalog = new TopicCatalog(config.topicNames(), config.topics());
        Map<String, Object> settings = ClientSettings.admin(config.kafka());
        settings.put(AdminClientConfig.REQUEST_TIMEOUT_MS_CONFIG, ADMIN_REQUEST_MS);
        settings.put(AdminClientConfig.DEFAULT_API_TIMEOUT_MS_CONFIG, 2 * ADMIN_REQUEST_MS);
        try (Admin admin = Clients.admin(settings)) {
            TopicKeeper keeper = new TopicKeeper(admin, config.kafka().bootstrapServers(), make);
            new AddedPartitions(admin, config).ensure(keeper, catalog.engine(), List.of());
            return keeper.ids(
                    List.of(catalog.rawEvents().name(), catalog.rawCommands().name()));
        }
    }

    /** What can be judged before the position is known. A gap is judged with it, if there is one, to be written down there. */
    private List<Problem> withoutPosition(SourceFacts facts) {
        boolean started = facts.owner().map(Owner::started).orElse(false);
        return preflight.problems(facts).stream()
                .filter(problem -> !started || problem.gap() == Gap.NONE)
                .toList();
    }

    private Position decide(SourceFacts facts, Optional<Position> last, Map<String, String> topicIds, RawProducer raw)
            throws SQLException {
        String events = topicIds.getOrDefault(config.topicNames().rawEvents(), "");
        String commands = topicIds.getOrDefault(config.topicNames().rawCommands(), "");
        Start start = preflight.start(facts, last, events, commands);
        List<Problem> problems = new ArrayList<>(preflight.problems(facts));
        if (start instanceof Start.Refused refused) {
            problems.addAll(refused.problems());
        }
        // Gaps are stored: a log that has grown and a publication that is complete again look healthy.
        Optional<String> logGap = first(problems, Gap.LOG);
        if (logGap.isPresent()) {
            source.storeRefusal(logGap.get());
        }
        // The publication of a wrong server says nothing about the position.
        last.filter(position -> position.ties().refusal().isEmpty())
                .filter(position -> preflight
                        .despitePublication(facts, position, events, commands)
                        .isPresent())
                .flatMap(position -> first(problems, Gap.PUBLICATION)
                        .map(position.ties()::refused)
                        .map(position::tiedTo))
                .ifPresent(raw::commit);
        judge(problems);
        if (start instanceof Start.Resume resume) {
            retie(last.orElseThrow(), resume.from(), raw);
            return resume.from();
        }
        if (start instanceof Start.Seed seed) {
            // Written down before the first row: from now on a missing position is a lost one.
            raw.commit(seed.from());
            return seed.from();
        }
        throw new IllegalStateException("refused without a problem");
    }

    private static Optional<String> first(List<Problem> problems, Gap gap) {
        return problems.stream()
                .filter(problem -> problem.gap() == gap)
                .map(Problem::text)
                .findFirst();
    }

    /** Commits a new version of the publication at once: the next change is compared with it. */
    private void retie(Position last, Position from, RawProducer raw) {
        String before = last.ties().publicationVersion();
        if (before.equals(from.ties().publicationVersion())) {
            return;
        }
        raw.commit(from);
        if (!before.isEmpty()) {
            LOG.warn(
                    "Publication {} has a new owner or an altered table; the engine continues. If the table left the publication"
                            + " in an earlier transaction, rows were skipped: tailrace engine recover --from-table --dry-run counts them",
                    config.publication());
        }
    }

    private void stream(RawProducer raw, Position from, Duration walSenderTimeout) {
        CommittedOffsets.Desk laidDown = new CommittedOffsets.Desk(from);
        desk = laidDown;
        BatchPublisher batches = new BatchPublisher(
                new ChangeMapper(RawSettings.of(config, from.epoch())),
                new ResumeCursor(from),
                raw,
                laidDown,
                metrics,
                watcher);
        publisher = batches;
        Properties settings = DebeziumSettings.of(
                config.source(),
                config.engine(),
                config.slot(),
                config.publication(),
                CommittedOffsets.class.getName(),
                source.heartbeatQuery());
        laidDown.options().forEach(settings::setProperty);
        // While the queue is full nothing else answers the server.
        settings.setProperty(
                "status.update.interval.ms",
                Long.toString(
                        shorter(STATUS_INTERVAL, walSenderTimeout.dividedBy(3)).toMillis()));
        metrics.runBegins();
        LogStream log = new LogStream(from, settings, batches);
        stream = log;
        var unused = log.ended().thenAccept(ended::complete);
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
