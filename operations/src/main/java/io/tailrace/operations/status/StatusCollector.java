package io.tailrace.operations.status;

import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.offsets.GroupProgress;
import io.tailrace.kafka.offsets.PartitionBacklog;
import io.tailrace.kafka.read.CompactedTopicReader;
import io.tailrace.kafka.read.ScanLimit;
import io.tailrace.kafka.read.TopicScanner;
import io.tailrace.kafka.subscription.Enrollment;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.deadletter.DeadLetterSummary;
import io.tailrace.operations.deadletter.DeadLetterSurvey;
import io.tailrace.operations.progress.KafkaProgress;
import io.tailrace.operations.progress.UnreadEvents;
import io.tailrace.operations.replay.DeadLetterAdmin;
import io.tailrace.operations.trace.RowTracer;
import io.tailrace.operations.trace.WaitingKey;
import io.tailrace.operations.work.PauseAdmin;
import io.tailrace.operations.work.PendingCommands;
import io.tailrace.postgres.Sql;
import io.tailrace.postgres.format.Lsn;
import io.tailrace.postgres.format.PositionJson;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/**
 * Collects the data for {@code tailrace status}: replication slots, engine positions, consumer lag, and command and
 * dead letter counts. Queries PostgreSQL and Kafka directly, so it works while Tailrace is down. An unreachable server
 * yields a partial report. Thread-safe.
 */
public final class StatusCollector {

    private static final Duration KAFKA_TIMEOUT = Duration.ofSeconds(10);

    private static final Duration READ_TIMEOUT = Duration.ofSeconds(15);

    private static final Duration SCAN_LIMIT = Duration.ofSeconds(5);

    private static final String ROUTER = "router";

    private static final String SLOT_STATE = """
            SELECT slot_name, active, wal_status, confirmed_flush_lsn::text,
                   pg_wal_lsn_diff(pg_current_wal_lsn(), confirmed_flush_lsn)::bigint,
                   pg_wal_lsn_diff(pg_current_wal_lsn(), restart_lsn)::bigint, safe_wal_size,
                   to_jsonb(s) ->> 'failover'
            FROM pg_replication_slots s WHERE slot_name = ?""";

    private final TailraceConfig config;
    private final KafkaConfig kafka;
    private final Duration readTimeout;
    private final Clock clock;

    public StatusCollector(TailraceConfig config, Clock clock) {
        this.config = config;
        this.kafka = ClientSettings.withShortTimeouts(config.kafka(), KAFKA_TIMEOUT);
        this.readTimeout = ClientSettings.callTimeout(config.kafka(), READ_TIMEOUT);
        this.clock = clock;
    }

    /**
     * The status of a namespace. Each reading has a value or an error.
     *
     * @param sources in configuration order
     * @param deadLetters by channel
     * @param eventKeys the keys whose events wait in the router
     */
    public record StatusReport(
            List<SourceStatus> sources,
            Reading<List<Lag>> lags,
            Map<String, Reading<DeadLetterSummary>> deadLetters,
            Reading<WaitingKey.Listing> eventKeys,
            StoppedKeyCount stoppedKeys) {

        /** Returns the errors of all readings, each once. */
        public List<String> problems() {
            List<Reading<?>> all = new ArrayList<>();
            sources.forEach(each -> all.addAll(List.of(each.slot(), each.commands(), each.pauses(), each.position())));
            all.addAll(List.of(lags, eventKeys));
            all.addAll(deadLetters.values());
            return all.stream()
                    .flatMap(each -> each.error().stream())
                    .distinct()
                    .toList();
        }
    }

    /**
     * The status of one source database.
     *
     * @param slot empty if the slot does not exist
     * @param position empty before the engine's first start
     * @param pauses by channel; omits channels without a pause
     */
    public record SourceStatus(
            String name,
            Reading<Optional<SlotState>> slot,
            Reading<Optional<Position>> position,
            Reading<PendingCommands.Survey> commands,
            Reading<Map<String, List<PauseAdmin.Pause>>> pauses) {

        /** Empty also if the read has failed. */
        public Optional<SlotState> knownSlot() {
            return slot.value().flatMap(Function.identity());
        }

        /** Empty also if the read has failed. */
        public Optional<Position> knownPosition() {
            return position.value().flatMap(Function.identity());
        }

        /** Returns the bytes of WAL after the last commit that is in Kafka, or empty if the slot or position is unknown. */
        public Optional<Long> positionLagBytes() {
            OptionalLong commit = PositionJson.findCommitLsn(
                    knownPosition().map(Position::json).orElse(""));
            if (commit.isEmpty()) {
                return Optional.empty();
            }
            // The position is read after the slot, so it may be ahead.
            return knownSlot()
                    .flatMap(state -> state.confirmedLsn()
                            .map(confirmed ->
                                    Math.max(0, Lsn.parse(confirmed) + state.lagBytes() - commit.getAsLong())));
        }
    }

    /**
     * The state of the engine's replication slot.
     *
     * @param walStatus {@code reserved}, {@code extended}, {@code unreserved} or {@code lost}
     * @param lagBytes WAL written and not yet confirmed
     * @param retainedBytes WAL that the server retains for the slot
     * @param safeBytes WAL that can still be written before the slot may be invalidated; empty if unlimited
     * @param failover whether the slot is synchronized to standbys; empty before PostgreSQL 17
     */
    public record SlotState(
            String name,
            boolean active,
            String walStatus,
            Optional<String> confirmedLsn,
            long lagBytes,
            long retainedBytes,
            Optional<Long> safeBytes,
            Optional<Boolean> failover) {}

    /**
     * The WAL position that the engine has stored in Kafka.
     *
     * @param ageMs the age of the record; a running engine rewrites it with every heartbeat
     */
    public record Position(String json, long ageMs) {}

    /**
     * The lag of a consumer group on a topic.
     *
     * @param maxRecords the offsets from the first unfinished record to the end of each partition. This is an upper
     *     bound, because transaction markers, aborted records and the events of other subscriptions after that record
     *     also take offsets
     */
    public record Lag(String reader, String topic, long maxRecords) {}

    public StatusReport collect() {
        return collect(_ -> Optional.empty(), Optional.empty());
    }

    /**
     * Collects the status, skipping servers that are already known to be unusable.
     *
     * @param sourceProblem returns the known error of a source, which is copied to the report
     * @param kafkaProblem the known error of Kafka, which is copied to the report
     */
    public StatusReport collect(
            Function<TailraceConfig, Optional<String>> sourceProblem, Optional<String> kafkaProblem) {
        var startedSurvey = Reading.start(kafkaProblem, () -> DeadLetterSurvey.read(config, clock));
        List<Supplier<SourceStatus>> started = new ArrayList<>();
        for (TailraceConfig one : config.eachSource()) {
            started.add(source(one, sourceProblem.apply(one), kafkaProblem));
        }
        Reading<List<Lag>> lags = Reading.attempt(kafkaProblem, this::lags);
        Reading<WaitingKey.Listing> eventKeys = lags.attempt(this::eventKeys);
        Reading<DeadLetterSurvey> survey = startedSurvey.get();
        Map<String, Reading<DeadLetterSummary>> deadLetters = new TreeMap<>();
        config.channels().forEach(channel -> deadLetters.put(channel, survey.attempt(all -> all.of(channel))));
        List<SourceStatus> sources = started.stream().map(Supplier::get).toList();
        return new StatusReport(
                sources, lags, deadLetters, eventKeys, StoppedKeyCount.read(config, sources, deadLetters, eventKeys));
    }

    /** The first router creates the changelog, so it may be missing until a router has committed an offset. */
    private WaitingKey.Listing eventKeys(List<Lag> lags) {
        try {
            return new RowTracer(config, new DeadLetterAdmin(config)).eventKeys(Optional.empty());
        } catch (UnknownTopicOrPartitionException e) {
            if (lags.stream().anyMatch(lag -> lag.reader().equals(ROUTER))) {
                throw e;
            }
            return new WaitingKey.Listing(List.of(), List.of());
        }
    }

    /** Scans the command table on another thread, because that takes seconds in which Kafka can be read. */
    private Supplier<SourceStatus> source(TailraceConfig one, Optional<String> problem, Optional<String> kafkaProblem) {
        SourceConfig source = one.source();
        OperatorDatabase database = new OperatorDatabase(source);
        var commands = Reading.start(problem, new PendingCommands(source, database, SCAN_LIMIT)::survey);
        Reading<Optional<SlotState>> slot = Reading.attempt(problem, () -> slot(one, database));
        Reading<Optional<Position>> position = Reading.attempt(kafkaProblem, () -> position(one.slot()));
        Reading<Map<String, List<PauseAdmin.Pause>>> pauses = Reading.attempt(
                problem,
                () -> new TreeMap<>(PauseAdmin.byChannel(
                        source, KafkaProgress.executorChannels(one), database, OptionalInt.empty())));
        return () -> new SourceStatus(source.name(), slot, position, commands.get(), pauses);
    }

    /** Reads the replication slot of a source; empty if it does not exist. */
    static Optional<SlotState> slot(TailraceConfig sourceConfig, OperatorDatabase database) {
        Sql.RowMapper<SlotState> state = row -> new SlotState(
                row.getString(1),
                row.getBoolean(2),
                row.getString(3),
                Optional.ofNullable(row.getString(4)),
                row.getLong(5),
                row.getLong(6),
                Optional.ofNullable(row.getObject(7, Long.class)),
                Optional.ofNullable(row.getString(8)).map(Boolean::valueOf));

        return database.call(
                "reading the replication slot",
                connection -> Sql.first(connection, SLOT_STATE, state, sourceConfig.slot()));
    }

    private List<Lag> lags() {
        List<Lag> lags = new ArrayList<>();
        try (Admin admin = KafkaClients.admin(kafka);
                TopicScanner scanner = TopicScanner.forPeeking(kafka)) {
            ScanLimit limit = ScanLimit.total(KAFKA_TIMEOUT);
            for (TailraceConfig source : config.with(kafka).eachSource()) {
                String name = source.source().name();
                String reader = config.sources().size() == 1 ? "executor" : "executor of " + name;
                lags.addAll(
                        lagsOf(reader, config.namespace().executorGroup(Topics.COMMANDS, name), admin, scanner, limit));
                Map<String, Enrollment> enrolled =
                        config.subscriptions().isEmpty() ? Map.of() : UnreadEvents.enrollments(source);
                for (String channel : config.subscriptionNames()) {
                    String label = reader + " of " + channel;
                    Enrollment enrollment = enrolled.get(channel);
                    lags.addAll(
                            enrollment == null
                                    ? lagsOf(
                                            label,
                                            config.namespace().executorGroup(channel, name),
                                            admin,
                                            scanner,
                                            limit)
                                    : lagsOf(
                                            label,
                                            UnreadEvents.of(admin, source, channel, enrollment),
                                            admin,
                                            scanner,
                                            limit));
                }
            }
            lags.addAll(lagsOf(ROUTER, config.namespace().routerApplicationId(), admin, scanner, limit));
        }
        return lags;
    }

    private static List<Lag> lagsOf(String reader, String group, Admin admin, TopicScanner scanner, ScanLimit limit) {
        GroupProgress progress = GroupProgress.read(admin, group);
        Map<TopicPartition, Long> from = progress.finishedUpTo();
        Map<TopicPartition, Long> ends = AdminCalls.listOffsets(admin, from.keySet(), OffsetSpec.latest());
        GroupProgress behind =
                progress.only(partition -> from.getOrDefault(partition, 0L) < ends.getOrDefault(partition, 0L));
        return lagByTopic(reader, progress, ends, () -> behind.backlog(scanner, limit));
    }

    private static List<Lag> lagsOf(
            String reader, UnreadEvents unread, Admin admin, TopicScanner scanner, ScanLimit limit) {
        Map<TopicPartition, Long> ends = unread.limit(
                AdminCalls.listOffsets(admin, unread.progress().partitions().keySet(), OffsetSpec.latest()));
        return lagByTopic(reader, unread.progress(), ends, () -> unread.backlog(admin, scanner, limit));
    }

    /** @param ends the high watermarks, so that the records behind a hanging transaction show as lag */
    private static List<Lag> lagByTopic(
            String reader,
            GroupProgress progress,
            Map<TopicPartition, Long> ends,
            Supplier<Map<TopicPartition, PartitionBacklog>> backlogs) {
        Map<TopicPartition, Long> from = new HashMap<>(progress.finishedUpTo());
        try {
            backlogs.get().forEach((partition, backlog) -> from.put(partition, backlog.firstOffset()));
        } catch (AuthorizationException | TimeoutException _) {
            // The committed offsets also give an upper bound, and need no right to read the topics.
        }
        Map<String, Long> byTopic = new TreeMap<>();
        from.forEach((partition, offset) ->
                byTopic.merge(partition.topic(), Math.max(0, ends.getOrDefault(partition, 0L) - offset), Long::sum));
        return byTopic.entrySet().stream()
                .map(each -> new Lag(reader, each.getKey(), each.getValue()))
                .toList();
    }

    private Optional<Position> position(String slot) {
        return new CompactedTopicReader(kafka, config.topicNames().positions())
                .read(Bytes.utf8(slot), readTimeout)
                .map(live -> new Position(live.value().utf8(), clock.millis() - live.timestampMs()));
    }
}
