package io.tailrace.console.pages;

import io.tailrace.console.data.Backend;
import io.tailrace.console.data.Snapshot;
import io.tailrace.console.web.Visit;
import io.tailrace.contract.Deadline;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.deadletter.DeadLetterSummary;
import io.tailrace.operations.history.History;
import io.tailrace.operations.inbound.InboundTopic;
import io.tailrace.operations.progress.IdleSubscription;
import io.tailrace.operations.progress.KafkaProgress;
import io.tailrace.operations.progress.KafkaWatch;
import io.tailrace.operations.status.BacklogBlockers;
import io.tailrace.operations.status.Reading;
import io.tailrace.operations.status.Readings;
import io.tailrace.operations.trace.WaitingKey;
import io.tailrace.operations.verify.VerifyRecords;
import io.tailrace.operations.work.PauseAdmin;
import io.tailrace.operations.work.PendingCommands;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Supplies the home page's verdict from the snapshots that all pages share. Serves one visit. */
record CachedReadings(TailraceConfig config, Backend backend, RowPages rows, Visit visit) implements Readings {

    @Override
    public <T> Reading<T> fromDatabase(SourceConfig source, List<?> key, Function<OperatorDatabase, T> read) {
        OperatorDatabase database = backend.database(source);
        return current(backend.fromDatabase(source, key, () -> read.apply(database)));
    }

    /** The key has the subscriptions, so that a new one is never judged by progress that lacks it. */
    @Override
    public Reading<KafkaProgress> progress() {
        return current(flow(backend, config));
    }

    /** A snapshot repeats its read, which must then use the progress of that time. */
    @Override
    public Reading<BacklogBlockers> holds(SourceConfig source) {
        return current(backend.fromDatabase(
                source, List.of("holds", config.subscriptions()), holdsOf(backend, config, source)));
    }

    @Override
    public Reading<Optional<History>> history() {
        return lastHour()
                .map(read -> Optional.of(read).filter(_ -> config.topics().history()));
    }

    Reading<History> lastHour() {
        return current(HistoryPage.lastHour(backend));
    }

    @Override
    public Reading<WaitingKey.Listing> eventKeys() {
        return current(rows.eventKeys());
    }

    @Override
    public Reading<DeadLetterSummary> deadLetters(String channel) {
        return current(backend.letterCounts(config)).attempt(all -> all.of(channel));
    }

    @Override
    public Reading<WaitingKey.Listing> tableKeys(SourceConfig source) {
        return current(rows.tableKeys(source));
    }

    @Override
    public Reading<Map<String, List<PauseAdmin.Pause>>> pauses(SourceConfig source) {
        return current(NamesPage.pauses(backend, source))
                .map(all -> all.stream()
                        .collect(Collectors.groupingBy(
                                NamesPage.PausedName::channel,
                                Collectors.mapping(NamesPage.PausedName::pause, Collectors.toList()))));
    }

    @Override
    public Reading<PendingCommands.Scan<PendingCommands.NameCounts>> commands(SourceConfig source) {
        return current(CommandPages.counts(backend, source));
    }

    @Override
    public Reading<List<String>> topicRisks() {
        return current(backend.fromTopic(
                config.topicNames().operations(), List.of("topic risks"), backend.watch()::storedTopicRisks));
    }

    @Override
    public Reading<VerifyRecords.State> verification(SourceConfig source) {
        return current(backend.fromTopic(
                config.topicNames().operations(),
                List.of("verification", source.name()),
                new VerifyRecords(config.of(source))::read));
    }

    @Override
    public Reading<List<InboundTopic>> inbound(SourceConfig source) {
        KafkaWatch watch = backend.watch();
        OperatorDatabase database = backend.database(source);
        return current(backend.fromKafka(List.of("inbound", source.name()), () -> watch.inbound(source, database)));
    }

    @Override
    public Reading<List<IdleSubscription>> idleSubscriptions(SourceConfig source, List<String> except) {
        KafkaWatch watch = backend.watch();
        return fromDatabase(
                source, List.of("idle", except), database -> watch.idleSubscriptions(source, database, except));
    }

    /** Static, because a snapshot keeps its read, which must not keep this visit. */
    private static Snapshot<KafkaProgress> flow(Backend backend, TailraceConfig config) {
        return backend.fromKafka(
                List.of("flow", config.subscriptions()), () -> backend.watch().progress(config));
    }

    private static Supplier<BacklogBlockers> holdsOf(Backend backend, TailraceConfig config, SourceConfig source) {
        return () -> flow(backend, config)
                .get(Deadline.after(Duration.ZERO))
                .value()
                .map(progress -> BacklogBlockers.read(config, source, progress, backend.database(source)))
                .orElse(BacklogBlockers.NONE);
    }

    /** A value from before a failed read, or from last evening, would mislead. The verdict shows the errors itself. */
    private <T> Reading<T> current(Snapshot<T> snapshot) {
        visit.tryRead(snapshot);
        Snapshot.State<T> state = snapshot.get(Deadline.after(Duration.ZERO));
        if (state.error().isPresent()) {
            return Reading.failed(state.error().get());
        }
        boolean isLeftOver = snapshot.isLeftOver(state);
        return visit.read(snapshot).filter(_ -> !isLeftOver).map(Reading::of).orElseGet(Reading::pending);
    }
}
