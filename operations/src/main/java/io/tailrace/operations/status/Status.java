package io.tailrace.operations.status;

import io.tailrace.broker.Ask;
import io.tailrace.broker.Clients;
import io.tailrace.broker.CompactedTopic;
import io.tailrace.broker.KafkaErrors;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.operations.Database;
import io.tailrace.operations.OperationFailed;
import io.tailrace.operations.command.Command;
import io.tailrace.operations.command.Commands;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.HaltedKeys;
import io.tailrace.operations.deadletter.Halts;
import io.tailrace.operations.deadletter.LetterTopic;
import io.tailrace.operations.deadletter.Selection;
import io.tailrace.postgres.Sql;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.KafkaException;

/**
 * Collects the data for {@code tailrace status}: replication slots, engine positions, consumer lag, and command and
 * dead letter counts. Queries PostgreSQL and Kafka directly, so it works while Tailrace is down. An unreachable server
 * yields a partial report. Thread-safe.
 */
public final class Status {

    /** This and the following constants are the keys of {@link Report#unknown}. */
    public static final String SLOT = "slot";

    public static final String COMMANDS = "commands";
    public static final String POSITION = "position";
    public static final String LAGS = "lags";
    public static final String DEAD_LETTERS = "deadLetters";
    public static final String HALTED_KEYS = "haltedKeys";

    private static final Duration PATIENCE = Duration.ofSeconds(15);

    private static final String SLOT_STATE = """
            SELECT slot_name, active, wal_status, confirmed_flush_lsn::text,
                   pg_wal_lsn_diff(pg_current_wal_lsn(), confirmed_flush_lsn)::bigint,
                   pg_wal_lsn_diff(pg_current_wal_lsn(), restart_lsn)::bigint, safe_wal_size,
                   to_jsonb(s) ->> 'failover'
            FROM pg_replication_slots s WHERE slot_name = ?""";

    private static final String DUE =
            "SELECT count(*) FROM %s WHERE status = 'PENDING' AND run_at <= now() AND coalesce(not_before, run_at) <= now()";

    private final TailraceConfig config;
    private final KafkaConfig kafka;
    private final Clock clock;

    public Status(TailraceConfig config, Clock clock) {
        this.config = config;
        this.kafka = impatient(config.kafka());
        this.clock = clock;
    }

    /**
     * The status of a namespace.
     *
     * @param sources in configuration order
     * @param deadLetters counts by channel, then by reason
     * @param haltedKeys the number of dead letters that stop their key
     * @param unknown the items that could not be read, each with a short reason; their empty values do not mean absence
     * @param problems the error messages, including those of all sources
     */
    public record Report(
            List<OfSource> sources,
            List<Lag> lags,
            Map<String, Map<String, Long>> deadLetters,
            long haltedKeys,
            Map<String, String> unknown,
            List<String> problems) {}

    /**
     * The status of one source database.
     *
     * @param slot empty if the slot does not exist
     * @param position empty before the engine's first start
     * @param dueCommands the number of pending commands that are due
     * @param unknown as in {@link Report}
     */
    public record OfSource(
            String name,
            Optional<SlotState> slot,
            Optional<Position> position,
            Map<Command.Status, Long> commands,
            long dueCommands,
            Map<String, String> unknown) {

        private static final Pattern COMMIT = Pattern.compile("\"lsnCommit\":\"([0-9A-F]+)/([0-9A-F]+)\"");

        /** Returns the bytes of WAL after the last commit that is in Kafka, or empty if the slot or position is unknown. */
        public Optional<Long> positionLagBytes() {
            Matcher commit = COMMIT.matcher(position.map(Position::json).orElse(""));
            if (!commit.find()) {
                return Optional.empty();
            }
            long known = lsn(commit.group(1), commit.group(2));
            return slot.flatMap(seen -> seen.confirmedLsn().map(text -> {
                String[] halves = text.split("/", 2);
                // The position is read after the slot, so it may be ahead.
                return Math.max(0, lsn(halves[0], halves[1]) + seen.lagBytes() - known);
            }));
        }

        private static long lsn(String high, String low) {
            return Long.parseLong(high, 16) << 32 | Long.parseLong(low, 16);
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
     * @param mostRecords end offsets minus committed offsets. This is an upper bound, because transaction markers and
     *     aborted records also take offsets; an idle group may show 1 per partition
     */
    public record Lag(String reader, String topic, long mostRecords) {}

    public Report look() {
        return look(source -> Optional.empty(), Optional.empty());
    }

    /**
     * Collects the status, skipping servers that are already known to be unusable.
     *
     * @param sourceProblem returns the known error of a source, which is copied to the report
     * @param kafkaProblem the known error of Kafka, which is copied to the report
     */
    public Report look(Function<TailraceConfig, Optional<String>> sourceProblem, Optional<String> kafkaProblem) {
        List<String> problems = new ArrayList<>();
        Optional<String> noKafka = kafkaProblem.map(message -> "Kafka cannot be used");
        List<OfSource> sources = config.eachSource().stream()
                .map(one -> source(one, sourceProblem.apply(one), noKafka, problems))
                .toList();
        kafkaProblem.ifPresent(problems::add);
        Looking looking = new Looking(problems);
        List<Lag> lags = looking.at(LAGS, noKafka, this::lags, List.of());
        Map<String, Map<String, Long>> deadLetters = new TreeMap<>();
        long halted = 0;
        for (String x : everyX()) {
            Optional<List<DeadLetter>> letters = looking.at(
                    DEAD_LETTERS, noKafka, () -> Optional.of(deadLetters(x)), Optional.<List<DeadLetter>>empty());
            letters.ifPresent(all -> deadLetters.put(x, byReason(all)));
            if (letters.isEmpty()) {
                looking.unknown.put(HALTED_KEYS, "the dead letters could not be read");
            } else {
                halted += looking.at(HALTED_KEYS, noKafka, () -> halted(letters.get(), looking), 0L);
            }
        }
        return new Report(sources, lags, deadLetters, halted, looking.unknown, List.copyOf(problems));
    }

    private List<String> everyX() {
        return Stream.concat(Stream.of(Topics.EVENTS, Topics.COMMANDS), config.subscriptionNames().stream())
                .toList();
    }

    private OfSource source(
            TailraceConfig one, Optional<String> problem, Optional<String> noKafka, List<String> problems) {
        problem.ifPresent(problems::add);
        Optional<String> noSource = problem.map(message -> "PostgreSQL cannot be used");
        Looking looking = new Looking(problems);

        return new OfSource(
                one.source().name(),
                looking.at(SLOT, noSource, () -> slot(one), Optional.empty()),
                looking.at(POSITION, noKafka, () -> position(one.slot()), Optional.empty()),
                looking.at(COMMANDS, noSource, () -> new Commands(one.source()).count(Optional.empty()), Map.of()),
                looking.at(COMMANDS, noSource, () -> dueCommands(one.source()), 0L),
                looking.unknown);
    }

    private static Optional<SlotState> slot(TailraceConfig one) {
        Sql.RowMapper<SlotState> state = row -> new SlotState(
                row.getString(1),
                row.getBoolean(2),
                row.getString(3),
                Optional.ofNullable(row.getString(4)),
                row.getLong(5),
                row.getLong(6),
                Optional.ofNullable(row.getObject(7, Long.class)),
                Optional.ofNullable(row.getString(8)).map(Boolean::valueOf));

        return new Database(one.source())
                .call(
                        "reading the replication slot",
                        connection -> Sql.first(connection, SLOT_STATE, state, one.slot()));
    }

    private static long dueCommands(SourceConfig source) {
        String sql = DUE.formatted(source.tables().qualified(source.tables().internalCommand()));
        return new Database(source).one("counting due commands", sql, row -> row.getLong(1));
    }

    private List<Lag> lags() {
        List<Lag> lags = new ArrayList<>();
        try (Admin admin = Clients.admin(kafka)) {
            for (SourceConfig source : config.sources()) {
                String reader = config.sources().size() == 1 ? "executor" : "executor of " + source.name();
                lags.addAll(lags(admin, reader, config.namespace().executorGroup(Topics.COMMANDS, source.name())));
                for (String x : config.subscriptionNames()) {
                    lags.addAll(
                            lags(admin, reader + " of " + x, config.namespace().executorGroup(x, source.name())));
                }
            }
            lags.addAll(lags(admin, "router", config.namespace().routerApplicationId()));
        }
        return lags;
    }

    private static List<Lag> lags(Admin admin, String reader, String group) {
        var committed = Ask.committed(admin, group);
        var ends = Ask.offsets(admin, committed.keySet(), OffsetSpec.latest());
        Map<String, Long> byTopic = new TreeMap<>();
        committed.forEach((partition, at) -> byTopic.merge(
                partition.topic(), Math.max(0, ends.getOrDefault(partition, 0L) - at.offset()), Long::sum));
        return byTopic.entrySet().stream()
                .map(topic -> new Lag(reader, topic.getKey(), topic.getValue()))
                .toList();
    }

    private Optional<Position> position(String slot) {
        return new CompactedTopic(kafka, config.topicNames().positions())
                .read(Bytes.utf8(slot), PATIENCE)
                .map(live -> new Position(live.value().utf8(), clock.millis() - live.timestampMs()));
    }

    private List<DeadLetter> deadLetters(String x) {
        CompactedTopic topic = new CompactedTopic(kafka, config.topicNames().deadLetters(x));
        return new LetterTopic(topic, x, PATIENCE).withoutPayloads(Selection.ALL);
    }

    private static Map<String, Long> byReason(List<DeadLetter> letters) {
        Map<String, Long> counts = new TreeMap<>();
        letters.forEach(letter -> counts.merge(letter.reason(), 1L, Long::sum));
        return counts;
    }

    private long halted(List<DeadLetter> letters, Looking looking) {
        HaltedKeys keys = new HaltedKeys(config);
        // After an earlier failure, avoid waiting for the database again.
        Halts seen = looking.problems.isEmpty() ? keys.look(letters) : keys.ofLanes(letters);
        if (!seen.isComplete()) {
            looking.unknown.put(
                    HALTED_KEYS,
                    "%d or more, the check was incomplete"
                            .formatted(seen.byRow().size()));
        }
        return seen.byRow().size();
    }

    /** Runs status queries and records their failures instead of throwing. */
    private static final class Looking {
        private final List<String> problems;
        private final Map<String, String> unknown = new TreeMap<>();

        Looking(List<String> problems) {
            this.problems = problems;
        }

        <T> T at(String what, Optional<String> notAsked, Supplier<T> seen, T otherwise) {
            if (notAsked.isPresent()) {
                unknown.put(what, notAsked.get());
                return otherwise;
            }
            try {
                return seen.get();
            } catch (OperationFailed | KafkaException outOfReach) {
                unknown.put(what, "see below");
                problems.add(outOfReach.getMessage() + KafkaErrors.advice(outOfReach));
                return otherwise;
            }
        }
    }

    /** Shortens Kafka's default timeouts, so that an outage does not delay the report by minutes. */
    private static KafkaConfig impatient(KafkaConfig kafka) {
        Map<String, String> properties = new HashMap<>(kafka.properties());
        properties.putIfAbsent("default.api.timeout.ms", "10000");
        properties.putIfAbsent("request.timeout.ms", "5000");
        return new KafkaConfig(kafka.bootstrapServers(), properties, kafka.fromFiles());
    }
}
