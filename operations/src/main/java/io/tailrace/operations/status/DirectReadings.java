package io.tailrace.operations.status;

import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.client.ReplicationCheck.TooFewBrokers;
import io.tailrace.kafka.topic.TopicRisks;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.deadletter.DeadLetterSummary;
import io.tailrace.operations.history.History;
import io.tailrace.operations.history.HistoryReader;
import io.tailrace.operations.inbound.InboundTopic;
import io.tailrace.operations.progress.IdleSubscription;
import io.tailrace.operations.progress.KafkaProgress;
import io.tailrace.operations.progress.KafkaWatch;
import io.tailrace.operations.replay.DeadLetterAdmin;
import io.tailrace.operations.status.StatusCollector.SlotState;
import io.tailrace.operations.status.StatusCollector.SourceStatus;
import io.tailrace.operations.status.StatusCollector.StatusReport;
import io.tailrace.operations.trace.RowTracer;
import io.tailrace.operations.trace.WaitingKey;
import io.tailrace.operations.verify.VerifyRecords;
import io.tailrace.operations.work.PauseAdmin;
import io.tailrace.operations.work.PendingCommands;
import java.time.Clock;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.Admin;

/**
 * Supplies a verdict with what a {@link StatusReport} holds, and reads the rest from the servers, once. The constructor
 * starts the longer reads side by side. Not thread-safe.
 */
public final class DirectReadings implements Readings {

    private static final Duration HISTORY = Duration.ofMinutes(5);

    private final TailraceConfig config;

    private final StatusReport report;
    private final Function<SourceConfig, List<String>> refusals;
    private final Optional<TooFewBrokers> tooFewBrokers;
    private final Clock clock;
    private final Supplier<Reading<KafkaProgress>> progress;
    private final Supplier<Reading<Optional<History>>> history;
    private final Map<String, Supplier<Reading<WaitingKey.Listing>>> tableKeys = new HashMap<>();
    private final Map<List<?>, Reading<?>> kept = new HashMap<>();

    /** @param refusals gives the reasons why a source's engine would not start */
    public DirectReadings(
            TailraceConfig config,
            StatusReport report,
            Function<SourceConfig, List<String>> refusals,
            Optional<TooFewBrokers> tooFewBrokers,
            Clock clock) {
        this.config = config;

        this.report = report;
        this.refusals = refusals;
        this.tooFewBrokers = tooFewBrokers;
        this.clock = clock;
        RowTracer tracer = new RowTracer(config, new DeadLetterAdmin(config), OperatorDatabase::new);
        for (SourceConfig source : config.sources()) {
            tableKeys.put(
                    source.name(),
                    Reading.start(status(source).slot().error(), () -> tracer.tableKeys(source, Optional.empty())));
        }
        this.progress = Reading.start(report.lags().error(), () -> withWatch(KafkaWatch::progress));
        this.history = Reading.start(
                report.lags().error(),
                () -> config.topics().history()
                        ? Optional.of(new HistoryReader(config, clock).last(HISTORY))
                        : Optional.empty());
    }

    @Override
    public TailraceConfig config() {
        return config;
    }

    @Override
    @SuppressWarnings("unchecked") // A key names its read, and so its type.
    public <T> Reading<T> fromDatabase(SourceConfig source, List<?> key, Function<OperatorDatabase, T> read) {
        return (Reading<T>) kept.computeIfAbsent(
                List.of(source.name(), key),
                _ -> Reading.attempt(status(source).slot().error(), () -> read.apply(new OperatorDatabase(source))));
    }

    @Override
    public Reading<KafkaProgress> progress() {
        return progress.get();
    }

    @Override
    public Reading<Optional<History>> history() {
        return history.get();
    }

    @Override
    public Reading<WaitingKey.Listing> eventKeys() {
        return report.eventKeys();
    }

    @Override
    public Reading<DeadLetterSummary> deadLetters(String channel) {
        return Objects.requireNonNull(report.deadLetters().get(channel));
    }

    @Override
    public Reading<Optional<SlotState>> slot(SourceConfig source) {
        return status(source).slot();
    }

    @Override
    public Reading<WaitingKey.Listing> tableKeys(SourceConfig source) {
        return Objects.requireNonNull(tableKeys.get(source.name())).get();
    }

    @Override
    public Reading<Map<String, List<PauseAdmin.Pause>>> pauses(SourceConfig source) {
        return status(source).pauses();
    }

    @Override
    public Reading<PendingCommands.Scan<PendingCommands.NameCounts>> commands(SourceConfig source) {
        return status(source).commands().map(PendingCommands.Survey::names);
    }

    @Override
    public Reading<List<String>> topicRisks() {
        return fromKafka(() -> {
            try (Admin admin = KafkaClients.admin(config.kafka())) {
                return new TopicRisks(admin, config).all();
            }
        });
    }

    @Override
    public Reading<VerifyRecords.State> verification(SourceConfig source) {
        return fromKafka(new VerifyRecords(config.of(source))::read);
    }

    @Override
    public Reading<List<InboundTopic>> inbound(SourceConfig source) {
        return fromKafka(() -> withWatch(watch -> watch.inbound(source, new OperatorDatabase(source))));
    }

    @Override
    public Reading<List<IdleSubscription>> idleSubscriptions(SourceConfig source, List<String> except) {
        return fromDatabase(
                source,
                List.of("idle", except),
                database -> withWatch(watch -> watch.idleSubscriptions(source, database, except)));
    }

    @Override
    public List<String> engineRefusals(SourceConfig source) {
        return refusals.apply(source);
    }

    @Override
    public Optional<TooFewBrokers> tooFewBrokers() {
        return tooFewBrokers;
    }

    @Override
    public List<String> otherErrors() {
        return report.sources().stream()
                .flatMap(source -> source.position().error().stream())
                .toList();
    }

    private SourceStatus status(SourceConfig source) {
        return report.sources().get(config.sources().indexOf(source));
    }

    private <T> Reading<T> fromKafka(Supplier<T> read) {
        return Reading.attempt(report.lags().error(), read);
    }

    private <T> T withWatch(Function<KafkaWatch, T> read) {
        try (KafkaWatch watch = new KafkaWatch(config, clock)) {
            return read.apply(watch);
        }
    }
}
