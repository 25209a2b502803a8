package io.tailrace.operations.verify;

import io.tailrace.contract.Plural;
import io.tailrace.contract.StopSignal;
import io.tailrace.contract.config.InboundConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.kafka.client.KafkaErrors;
import io.tailrace.kafka.topic.Horizon;
import io.tailrace.kafka.topic.PartitionHistory;
import io.tailrace.kafka.topic.PartitionHistory.StoredCount;
import io.tailrace.operations.OperationFailedException;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.RecordCounts;
import io.tailrace.operations.WorkThrottle;
import io.tailrace.operations.verify.VerifyReport.Gap;
import java.io.UncheckedIOException;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.LongUnaryOperator;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.InterruptException;

/**
 * Accounts for each row that one source inserted, captured or delivered in a time window, and for the older rows that
 * wait or are dead. It changes nothing, and the parts may run, lag or be down meanwhile.
 *
 * <p>A row is missing only if the responsible part has provably passed it, and two rounds find it nowhere. Its age never
 * decides. Each round reads the tables, then the topics, then the state of commands and inbox rows. Not thread-safe.
 */
public final class Verifier {

    /** Lets the newest rows reach Kafka, so that a healthy system rarely needs a second round. */
    private static final Duration SETTLE_TIME = Duration.ofSeconds(1);

    /** What is written during the pauses of the tables' stage must be read too, so they get this part of the window. */
    private static final int WINDOW_PER_TABLE_PAUSES = 5;

    private static final Gap OTHER_IDS = new Gap(
            "the outbox has ids that are not ordered by time, and only its last pages were searched for such events that the engine did not capture. Add --scan to read the whole table",
            true);

    private final TailraceConfig config;
    private final OperatorDatabase database;
    private final InstantSource clock;
    private final Progress progress;
    private final WorkThrottle pace;
    private final boolean takesUnfinished;
    private final Supplier<Optional<String>> engineRefusal;

    /** Creates a verifier that knows no refusals, and so waits for any engine that is behind. */
    public Verifier(TailraceConfig config, InstantSource clock, Consumer<String> progress) {
        this(config, clock, progress, Optional::empty);
    }

    /**
     * @param config restricted to one source
     * @param progress receives a line for each stage, and every two seconds within a long one
     * @param engineRefusal returns why an engine cannot start; asked only if rows wait for it and none streams
     */
    public Verifier(
            TailraceConfig config,
            InstantSource clock,
            Consumer<String> progress,
            Supplier<Optional<String>> engineRefusal) {
        this(config, clock, progress, engineRefusal, new WorkThrottle(Duration.ZERO), new StopSignal(), true);
    }

    /**
     * Creates a verifier for one run in the background, which pauses between small steps. It keeps to the window, so that
     * its work is bounded; upkeep finds older rows when they are overdue.
     *
     * @param stop ends a pause, and with it the run
     */
    public Verifier(
            TailraceConfig config, InstantSource clock, Consumer<String> progress, WorkThrottle pace, StopSignal stop) {
        this(config, clock, progress, Optional::empty, pace, stop, false);
    }

    private Verifier(
            TailraceConfig config,
            InstantSource clock,
            Consumer<String> progress,
            Supplier<Optional<String>> engineRefusal,
            WorkThrottle pace,
            StopSignal stop,
            boolean takesUnfinished) {
        this.pace = pace;
        this.takesUnfinished = takesUnfinished;
        this.engineRefusal = engineRefusal;
        this.config = config;
        this.database = new OperatorDatabase(config.source());
        this.clock = clock;
        this.progress = new Progress(progress, pace, stop);
    }

    /**
     * A server that fails ends the verification with a gap, not with an exception.
     *
     * @throws InterruptException if the thread is interrupted
     */
    public VerifyReport run(VerifyRequest request) {
        Tally tally = new Tally(config.channels());
        long now = clock.millis();
        long since = retained(millis(request.window().since()), now, tally);
        long until = millis(request.window().until());
        long records = 0;
        long end = Math.min(now, until);
        try (WindowReader reader = new WindowReader(config.kafka(), request.patience(), clock, progress)) {
            requireInUse();
            lookAtWindow(since, until, request, reader, tally);
            Optional<Gap> engineGap = tally.needsEngine() ? awaitEngine(request) : Optional.empty();
            // Most suspects only waited for the engine, and the last round reads many times as much as a short window.
            if (tally.needsEngine() && now - since < VerifyRound.LAST_MARGIN.toMillis()) {
                try (VerifyRound narrow = VerifyRound.narrow(since, until, request, tally.suspects())) {
                    lookAgain(narrow, request, reader, engineGap, tally);
                }
            }
            if (!tally.suspects().isEmpty()) {
                try (VerifyRound last = VerifyRound.last(since, until, tally.suspects(), tally.hasInboxSuspects())) {
                    lookAgain(last, request, reader, engineGap, tally);
                }
            }
            remarkDroppedRecords(Math.max(0, since), end, tally);
            records = reader.recordsRead();
        } catch (InterruptException e) {
            throw e;
        } catch (KafkaException | OperationFailedException | UncheckedIOException e) {
            tally.add(new Gap("the verification ended early, so its counts are incomplete: " + describe(e), false));
            end = since;
        }
        return tally.report(config.source().name(), request.window(), since, end, records);
    }

    /** A cluster that the namespace has left lacks all later rows, and one that it is entering lacks the earlier ones. */
    private void requireInUse() {
        PartitionHistory.readIfAllowed(config)
                .stored()
                .flatMap(StoredCount::refusal)
                .ifPresent(reason -> {
                    throw new OperationFailedException(reason);
                });
    }

    private void remarkDroppedRecords(long since, long until, Tally tally) {
        Map<String, RecordCounts> counts = RecordCounts.byTopic(config, database, since, until);
        for (InboundConfig inbound : InboundConfig.of(config)) {
            for (String topic : inbound.topics()) {
                counts.getOrDefault(topic, RecordCounts.NONE)
                        .text(inbound.name())
                        .ifPresent(text -> tally.remark("received from " + topic + ": " + text));
            }
        }
    }

    /** The margin for a window that {@link #shorten} has chosen. Under load, a whole minute would exceed any bound. */
    public static Duration shortMargin(Duration window) {
        return Collections.min(List.of(window.dividedBy(10), VerifyRequest.DEFAULT_MARGIN));
    }

    /**
     * Returns the start of the longest window, within the given one, in which no table and no stage of topics has more
     * records than this, including its {@link #shortMargin}.
     */
    public Instant shorten(Instant since, long maxRecords) {
        try (WindowReader reader = new WindowReader(config.kafka(), Duration.ZERO, clock, progress)) {
            long now = clock.millis();
            LongUnaryOperator readFrom =
                    span -> now - span - shortMargin(Duration.ofMillis(span)).toMillis();
            long whole = now - since.toEpochMilli();
            long rowsFrom = withTables(tables -> tables.startOfNewest(maxRecords, readFrom.applyAsLong(whole), now));
            long length = whole;
            while (length > 0
                    && (readFrom.applyAsLong(length) < rowsFrom
                            || !fits(reader, readFrom.applyAsLong(length), maxRecords))) {
                length = length * 3 / 4;
            }
            return length == whole ? since : Instant.ofEpochMilli(now - length);
        }
    }

    /** A router that catches up, or a replay, writes many records while the raw topics get few. */
    private boolean fits(WindowReader reader, long from, long maxRecords) {
        Topics topics = config.topicNames();
        return Stream.of(
                        List.of(topics.rawEvents(), topics.rawCommands()),
                        List.of(topics.auditFeed()),
                        List.of(topics.retry(Topics.EVENTS)))
                .allMatch(stage -> reader.countSince(stage, from) <= maxRecords);
    }

    private void lookAtWindow(long since, long until, VerifyRequest request, WindowReader reader, Tally tally) {
        if (request.sliceSize() == 0) {
            try (VerifyRound first = VerifyRound.first(since, until, request)) {
                lookAtAll(first, request, reader, tally);
            }
            return;
        }
        Survey survey = new Survey(request.sliceSize());
        try (VerifyRound whole = VerifyRound.survey(since, until, request, survey)) {
            lookAtAll(whole, request, reader, tally);
        }
        for (Survey.Slice slice : survey.slices()) {
            try (VerifyRound part = VerifyRound.slice(since, until, request, survey, slice)) {
                lookAtAll(part, request, reader, tally);
            }
        }
    }

    private void lookAtAll(VerifyRound round, VerifyRequest request, WindowReader reader, Tally tally) {
        Destinations destinations = new Destinations(config, request);
        pace.allow(Duration.ofMillis(Math.min(round.until(), clock.millis()) - round.since())
                .dividedBy(WINDOW_PER_TABLE_PAUSES));
        progress.stage("reading the tables of " + config.source().name());
        withTables(tables -> {
            if (!tables.readInserted(
                    Topics.EVENTS,
                    round,
                    clock.millis(),
                    request.scanBytes(),
                    row -> addRow(row, round, destinations))) {
                tally.add(OTHER_IDS);
            } else if (!InboundConfig.of(config).isEmpty() && tables.isOutboxLargerThan(request.scanBytes())) {
                tally.remark(
                        "only the last %d MiB of the outbox were searched for events that were received late and that the engine did not capture, because they keep their sender's older ids. Add --scan to read the whole table"
                                .formatted(request.scanBytes() >> 20));
            }
            if (!tables.readInserted(Topics.COMMANDS, round, clock.millis(), request.scanBytes(), round::add)) {
                tally.missesCommands();
                tally.remark(
                        "only the last %d MiB of the command table were searched for commands that the engine did not capture, because it has ids that are not ordered by time. Upkeep dispatches any others once they are 15 minutes overdue; --scan finds them now"
                                .formatted(request.scanBytes() >> 20));
            }
            if (takesUnfinished) {
                new UnfinishedRows(tables, config, round).addAll(request.scanBytes(), tally);
            }
            tables.movedTableProblems().forEach(problem -> tally.add(new Gap(problem, true)));
            for (String topic : tables.refusedTopics()) {
                String text = "the events of topic %s are not received, because it is refused. See: tailrace status";
                tally.add(new Gap(text.formatted(topic), true));
            }
            return new EngineWait(tables, config, progress).await(SETTLE_TIME, () -> false);
        });
        new MissedRows(config).report(round, tally);
        // A row that the engine has not reached becomes a suspect. Only then is it worth waiting for the engine.
        TopicEvidence topics = judge(round, reader, destinations, Optional.empty(), tally);
        topics.foreignRecords()
                .forEach((topic, count) -> tally.remark(
                        "not judged, for lack of a ce_id: %s of %s".formatted(Plural.of(count, "record"), topic)));
    }

    /** Returns a gap if the engine has not passed the rows that are committed now. */
    private Optional<Gap> awaitEngine(VerifyRequest request) {
        EngineRefusal refusal = new EngineRefusal(engineRefusal);
        boolean hasPassed = withTables(
                tables -> new EngineWait(tables, config, progress).awaitTwice(request.patience(), refusal::exists));
        return hasPassed ? Optional.empty() : Optional.of(refusal.gap());
    }

    private void lookAgain(
            VerifyRound round, VerifyRequest request, WindowReader reader, Optional<Gap> engineGap, Tally tally) {
        Destinations destinations = new Destinations(config, request);
        progress.stage("taking another look at " + Plural.of(tally.suspects().size(), "id"));
        withTables(tables -> {
                    if (takesUnfinished) {
                        new UnfinishedRows(tables, config, round).add(tally.suspects());
                    }
                    return tables.readById(round, tally.suspects());
                })
                .forEach(row -> addRow(row, round, destinations));
        judge(round, reader, destinations, engineGap, tally);
    }

    private static void addRow(Fact row, VerifyRound round, Destinations destinations) {
        round.add(row);
        if (row.channel().equals(Topics.EVENTS)) {
            destinations.addRoutesOf(row);
        }
    }

    private TopicEvidence judge(
            VerifyRound round, WindowReader reader, Destinations destinations, Optional<Gap> engineGap, Tally tally) {
        progress.stage("reading the topics");
        TopicEvidence topics = new TopicEvidence(config, reader, round, destinations);
        topics.read(inOrder -> beginReading(round, inOrder, reader));
        tally.keepRecoveryAfter(topics.deletedRaw().newestCommit());
        JudgingContext context = topics.context(engineGap, horizon());
        // A topic that cannot be read may hide a double, or rows that nothing else names.
        config.channels().forEach(channel -> context.blindSpot(channel).ifPresent(tally::add));
        progress.stage("comparing");
        LongAdder judged = new LongAdder();
        return withTables(tables -> {
            try (SharedIds shared = new SharedIds(config, round, tables, progress)) {
                round.drain(facts -> {
                    Map<UUID, List<Fact>> byId = facts.stream().collect(Collectors.groupingBy(Fact::id));
                    tables.addScrubbed(byId);
                    judgeBatch(round, byId, StoredPayload.read(tables, facts), tables, context, shared)
                            .forEach((id, outcomes) ->
                                    tally.add(round, id, outcomes, accepted(byId.getOrDefault(id, List.of()))));
                    judged.add(byId.size());
                    progress.afterRows(byId.size());
                    progress.tick(() -> Plural.of(judged.sum(), "id"));
                });
            }
            return topics;
        });
    }

    private Optional<Instant> horizon() {
        try {
            return Horizon.read(config).map(Horizon::time);
        } catch (AuthorizationException _) {
            // Reading the topics has reported that, and no row is found missing meanwhile.
            return Optional.empty();
        }
    }

    /** The last round decides on an alarm. It makes no pauses, so that it is prompt and sees the topics as they are now. */
    private void beginReading(VerifyRound round, List<String> topics, WindowReader reader) {
        boolean isPaced = pace.hasBudget() && !round.isLast();
        reader.pinEnds(isPaced ? topics : List.of());
        if (isPaced) {
            pace.allowRest();
        } else {
            pace.allow(Duration.ZERO);
        }
    }

    private Map<UUID, List<Outcome>> judgeBatch(
            VerifyRound round,
            Map<UUID, List<Fact>> all,
            Map<UUID, StoredPayload> payloads,
            Tables tables,
            JudgingContext context,
            SharedIds shared)
            throws SQLException {
        EventJudge events = new EventJudge(context, config.topicNames().rawEvents());
        HandlerJudge handlers = new HandlerJudge(context, config.topicNames().rawCommands());
        Map<UUID, List<Outcome>> outcomes = new HashMap<>();
        Map<UUID, List<Fact>> byId = new HashMap<>();
        all.forEach((id, facts) -> {
            List<Fact> recent =
                    facts.stream().filter(fact -> !round.isOlderEvent(fact)).toList();
            List<Outcome> found =
                    new ArrayList<>(events.judge(ofEvents(recent), Optional.ofNullable(payloads.get(id))));
            if (found.isEmpty() && round.takesUnfinished()) {
                events.judgeOlder(ofEvents(facts)).ifPresent(found::add);
            }
            byId.put(id, recent);
            outcomes.put(id, found);
        });
        for (String channel : config.channels()) {
            if (!channel.equals(Topics.EVENTS)) {
                Map<UUID, Fact> subjects = new HashMap<>();
                byId.forEach((id, facts) -> handlers.subject(channel, facts).ifPresent(fact -> subjects.put(id, fact)));
                List<UUID> open = subjects.keySet().stream()
                        .filter(id -> !HandlerJudge.wasCompleted(channel, byId.getOrDefault(id, List.of())))
                        .toList();
                Map<UUID, HandledRow> rows = tables.states(channel, open);
                Map<UUID, Set<Fact.Content>> inDoubt = shared.read(channel, rows, byId);
                subjects.forEach((id, subject) -> {
                    List<Fact> facts = byId.getOrDefault(id, List.of());
                    HandledRow row = rows.get(id);
                    Set<Fact.Content> known = inDoubt.get(id);
                    Objects.requireNonNull(outcomes.get(id))
                            .addAll(
                                    row == null || known == null
                                            ? List.of(handlers.judge(channel, subject, facts, row))
                                            : handlers.judgeShared(channel, subject, facts, row, known));
                });
            }
        }
        return outcomes;
    }

    private static List<Fact> ofEvents(List<Fact> facts) {
        return facts.stream()
                .filter(fact -> fact.channel().equals(Topics.EVENTS))
                .toList();
    }

    private static Set<String> accepted(List<Fact> facts) {
        return Fact.select(facts, Fact.Kind.ACCEPTED).stream()
                .map(fact -> ((Fact.Acceptance) fact.detail()).text())
                .collect(Collectors.toSet());
    }

    private interface TableWork<T> {
        T apply(Tables tables) throws SQLException;
    }

    /** Each stage has a connection of its own, so that none is idle while the topics are read. */
    private <T> T withTables(TableWork<T> work) {
        return database.call("reading the tables", connection -> work.apply(new Tables(connection, config, progress)));
    }

    /** An inbox row that was purged would look like an event that was skipped. The margin allows for a long run. */
    private long retained(long since, long now, Tally tally) {
        Duration retention = config.retention().done();
        long oldest = now - retention.toMillis() / 20 * 19;
        if (retention.isZero() || since >= oldest) {
            return since;
        }
        tally.remark("the window begins at %s, because older rows may have been purged (retention.done)"
                .formatted(Instant.ofEpochMilli(oldest).truncatedTo(ChronoUnit.SECONDS)));
        return oldest;
    }

    private static long millis(Instant instant) {
        return instant.isBefore(Instant.EPOCH)
                ? 0
                : instant.getEpochSecond() > Integer.MAX_VALUE * 100L ? Long.MAX_VALUE : instant.toEpochMilli();
    }

    private String describe(RuntimeException error) {
        if (error instanceof UncheckedIOException) {
            return "cannot write to %s (%s). Make room there, or choose a shorter window"
                    .formatted(System.getProperty("java.io.tmpdir"), error.getMessage());
        }
        return error.getMessage() + KafkaErrors.advice(error);
    }
}
