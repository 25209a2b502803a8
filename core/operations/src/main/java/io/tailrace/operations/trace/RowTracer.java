package io.tailrace.operations.trace;

import io.tailrace.broker.client.ClientSettings;
import io.tailrace.broker.client.KafkaClients;
import io.tailrace.broker.client.KafkaErrors;
import io.tailrace.broker.client.KafkaHeaders;
import io.tailrace.broker.deadletter.DeadLetterIds;
import io.tailrace.broker.offsets.GroupProgress;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.CommitTime;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.RowName;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.PayloadForm;
import io.tailrace.contract.redact.Secrets;
import io.tailrace.operations.OperationFailedException;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.StoredEvent;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.replay.DeadLetterAdmin;
import io.tailrace.operations.trace.RowProgress.State;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;

/**
 * Finds the delivery history of an event or command by its id, and lists the ordering keys that have waiting rows. A
 * server that fails leaves a gap in the result instead of an exception. Keep the instance: it reads the router's
 * changelog once and then follows it. Thread-safe.
 */
public final class RowTracer {

    private static final Duration KAFKA_TIMEOUT = Duration.ofSeconds(5);

    /** Searches start this much earlier, because the clocks of the parts differ. */
    private static final Duration CLOCK_SKEW = Duration.ofSeconds(1);

    private final TailraceConfig config;
    private final DeadLetterAdmin letters;
    private final Function<SourceConfig, OperatorDatabase> databases;
    private final EventLanes lanes;
    private final Map<String, TableRows> tables = new ConcurrentHashMap<>();

    public RowTracer(TailraceConfig config, DeadLetterAdmin letters) {
        this(config, letters, OperatorDatabase::forConsole);
    }

    public RowTracer(
            TailraceConfig config, DeadLetterAdmin letters, Function<SourceConfig, OperatorDatabase> databases) {
        this.databases = databases;
        this.config = config.with(ClientSettings.withShortTimeouts(config.kafka(), KAFKA_TIMEOUT));
        this.letters = letters;
        this.lanes = new EventLanes(this.config);
    }

    static Duration readTimeout(TailraceConfig config) {
        return ClientSettings.callTimeout(config.kafka(), KAFKA_TIMEOUT);
    }

    /** Lists the waiting keys of all channels and sources, or only those equal to {@code key}. */
    public WaitingKey.Listing keys(Optional<String> key) {
        List<String> gaps = new ArrayList<>();
        List<WaitingKey.Listing> parts = new ArrayList<>(List.of(new WaitingKey.Listing(List.of(), gaps)));
        config.sources().forEach(source -> attempt(source.name(), gaps, () -> parts.add(tableKeys(source, key))));
        attempt("the router's waiting events", gaps, () -> parts.add(eventKeys(key)));
        return WaitingKey.Listing.merge(parts);
    }

    /** The part of {@link #keys} for one source's commands and subscriptions. Throws if the database fails. */
    public WaitingKey.Listing tableKeys(SourceConfig source, Optional<String> key) {
        List<String> gaps = new ArrayList<>();
        return new WaitingKey.Listing(tables(source).keys(key, gaps), gaps);
    }

    /** The part of {@link #keys} for events in the router. Throws if Kafka fails. */
    public WaitingKey.Listing eventKeys(Optional<String> key) {
        List<String> gaps = new ArrayList<>();
        return new WaitingKey.Listing(lanes.keys(key, gaps), gaps);
    }

    /** Returns the topic that {@link #eventKeys} reads. */
    public String eventKeysTopic() {
        return lanes.topic();
    }

    private TableRows tables(SourceConfig source) {
        return tables.computeIfAbsent(source.name(), any -> new TableRows(config.of(source), databases.apply(source)));
    }

    /**
     * @param id a row id or a letter id
     * @param withPayload whether to include the payload, the application's header values and whole errors
     */
    public RowTrace trace(String id, boolean withPayload) {
        Lookup lookup = new Lookup(DeadLetterIds.rowId(id.strip()));
        lookup.run();
        Secrets secrets = config.redact().secrets();
        return new RowTrace(
                lookup.id,
                lookup.rows.stream()
                        .map(row -> row.redact(secrets, withPayload))
                        .toList(),
                lookup.gaps);
    }

    private boolean attempt(String subject, List<String> gaps, Runnable read) {
        try {
            read.run();
            return true;
        } catch (KafkaException | OperationFailedException e) {
            String cause = e instanceof KafkaException ? KafkaErrors.describe(e, config.kafka()) : e.getMessage();
            gaps.add("Cannot read " + subject + ": " + cause);
            return false;
        }
    }

    /** The reads of one trace. */
    private final class Lookup {
        final List<RowFacts> rows = new ArrayList<>();
        final List<String> gaps = new ArrayList<>();
        private final Optional<UUID> uuid;
        private final String id;

        Lookup(String text) {
            uuid = OperatorDatabase.parseUuid(text);
            id = uuid.map(UUID::toString).orElse(text);
        }

        void run() {
            Set<String> readSources = new HashSet<>();
            for (TailraceConfig source : config.eachSource()) {
                attempt(source.ceSource(), gaps, () -> {
                    uuid.ifPresent(value -> rows.addAll(tables(source.source()).find(value, gaps)));
                    readSources.add(source.ceSource());
                });
            }
            attempt("Kafka", gaps, this::readKafka);
            rows.stream()
                    .filter(row -> row.kind.equals(Topics.EVENTS))
                    .forEach(row ->
                            addSubscriptions(row, readSources.contains(row.source) ? State.UNRECORDED : State.UNKNOWN));
        }

        private void readKafka() {
            try (Admin admin = KafkaClients.admin(config.kafka());
                    TopicSearch search = new TopicSearch(config, admin, readTimeout(config))) {
                // Offsets, lanes, dead letters, audit feed: in this order, a row that moves on meanwhile is still seen.
                var routed = GroupProgress.read(admin, config.namespace().routerApplicationId())
                        .finishedUpTo();
                int earlierGaps = gaps.size();
                boolean isCommand = !rows.isEmpty() && rows.stream().allMatch(row -> row.kind.equals(Topics.COMMANDS));
                if (!isCommand) {
                    attempt("the router's waiting events", gaps, () -> lanes.find(id, gaps, this::addWaiting));
                }
                DeadLetterFilter filter = DeadLetterFilter.ofRows(Set.of(id));
                for (String channel : isCommand ? List.of(Topics.COMMANDS) : config.channels()) {
                    attempt(
                            "the dead letters of " + channel,
                            gaps,
                            () -> letters.list(channel, filter).forEach(this::addLetter));
                }
                State passed = gaps.size() == earlierGaps ? State.PASSED : State.UNKNOWN;
                for (String kind : List.of(Topics.EVENTS, Topics.COMMANDS)) {
                    if (rows.isEmpty()) {
                        search.find(rawTopic(kind), Optional.empty(), searchStart(Stream.of()), this::isRow)
                                .map(Lookup::copy)
                                .ifPresent(copy -> row(
                                                copy.headers()
                                                        .text(HeaderName.CE_SOURCE)
                                                        .orElse(""),
                                                kind)
                                        .copies
                                        .add(copy));
                    }
                }
                rows.forEach(row -> searchTopics(search, row, raw -> {
                    var next = routed.get(new TopicPartition(raw.topic(), raw.partition()));
                    return next != null && next > raw.offset() ? passed : State.UNROUTED;
                }));
            }
        }

        private void searchTopics(
                TopicSearch search, RowFacts row, Function<ConsumerRecord<?, ?>, State> stateByOffset) {
            RowFacts.Channel facts = row.channel(row.kind);
            Optional<String> key =
                    Optional.of(row.header(HeaderName.CE_PARTITIONKEY).orElse(id));
            Predicate<Headers> isWanted = headers -> isRow(headers)
                    && headers.text(HeaderName.CE_SOURCE).orElse("").equals(row.source);
            Instant from = searchStart(facts.steps.values().stream());
            var raw = search.find(rawTopic(row.kind), key, from, isWanted);
            raw.ifPresent(record -> {
                row.copies.add(copy(record));
                addCommit(row);
                facts.step(
                        "Captured in %s, partition %s, offset %s"
                                .formatted(record.topic(), record.partition(), record.offset()),
                        time(record));
            });
            if (row.kind.equals(Topics.EVENTS) && facts.progress.state() == State.UNKNOWN) {
                facts.progress = RowProgress.of(raw.map(stateByOffset).orElse(State.UNKNOWN));
                Instant captured = raw.flatMap(Lookup::time)
                        .map(at -> at.minus(CLOCK_SKEW))
                        .orElse(from);
                search.find(config.topicNames().auditFeed(), key, captured, isWanted)
                        .ifPresent(record -> {
                            // The router has redacted this copy, possibly by rules that this process lacks.
                            row.copies.add(0, copy(record));
                            facts.progress = RowProgress.of(State.DELIVERED);
                            facts.step(
                                    "Delivered to "
                                            + row.header(HeaderName.DESTINATION).orElse(""),
                                    time(record));
                        });
            }
            addCommit(row);
            if (raw.isEmpty() && facts.progress.state() == State.UNKNOWN) {
                gaps.add(
                        "The row is not in the searched part of %s. The engine may not have captured it yet; see tailrace status."
                                .formatted(rawTopic(row.kind)));
            }
        }

        /** Prefers the time in a version 7 id, because an application can backdate {@code occurred_at}. */
        private Instant searchStart(Stream<Instant> known) {
            return uuid.filter(value -> value.version() == 7)
                    .map(value -> Instant.ofEpochMilli(value.getMostSignificantBits() >>> 16))
                    .or(() -> known.min(Comparator.naturalOrder()))
                    .orElse(Instant.EPOCH)
                    .minus(CLOCK_SKEW);
        }

        private void addWaiting(WaitingKey.Head waiting, WaitingKey queue) {
            RowFacts row = row(queue.source(), Topics.EVENTS);
            Headers.Builder headers = Headers.builder().put(HeaderName.CE_TYPE, waiting.name());
            queue.key().ifPresent(key -> headers.put(HeaderName.CE_PARTITIONKEY, key));
            row.copies.add(new StoredEvent(headers.build(), null));
            RowFacts.Channel facts = row.channel(Topics.EVENTS);
            facts.progress = waiting.progress();
            if (facts.progress.state() == State.RETRYING) {
                facts.failures(Optional.of(waiting.since()), Optional.empty());
            }
            facts.waitsIn(queue, id);
        }

        private void addLetter(DeadLetter letter) {
            RowFacts row =
                    row(letter.source(), letter.channel().equals(Topics.COMMANDS) ? Topics.COMMANDS : Topics.EVENTS);
            row.copies.add(
                    new StoredEvent(letter.headers(), letter.payload() == PayloadForm.INLINE ? letter.value() : null));
            RowFacts.Channel facts = row.channel(letter.channel());
            State state = facts.progress.state() == State.UNKNOWN ? State.DEAD : facts.progress.state();
            // The letter of a replayed command remains until the router removes it.
            if (state.isDead()) {
                String stack = letter.headers().text(HeaderName.ERROR_STACK).orElse("");
                String error =
                        (letter.errorClass().isEmpty() ? "" : letter.errorClass() + ": ") + letter.errorMessage();
                String whole = stack.startsWith(error) ? stack : (error + "\n" + stack).strip();
                facts.progress = new RowProgress(state, letter.reason(), Optional.empty(), letter.attempts(), whole);
                facts.letterId = Optional.of(letter.letterId());
                facts.failures(letter.firstFailedAt(), letter.failedAt());
            }
            String replays = letter.replayCount() == 0 ? "" : " again, after replay " + letter.replayCount();
            facts.step("Became a dead letter" + replays, Optional.of(Instant.ofEpochMilli(letter.writtenAtMs())));
        }

        private void addSubscriptions(RowFacts row, State state) {
            OptionalInt version = row.copies.get(0).headers().intValue(HeaderName.CE_EVENTVERSION);
            row.header(HeaderName.CE_TYPE)
                    .flatMap(name -> RowName.event(name).name())
                    .ifPresent(name -> {
                        for (SubscriptionConfig each : config.subscriptions()) {
                            if (!row.channels.containsKey(each.name())
                                    && each.takes(name, name.version(version).orElse(1))) {
                                row.channel(each.name()).progress = RowProgress.of(state);
                            }
                        }
                    });
        }

        private RowFacts row(String source, String kind) {
            for (RowFacts row : rows) {
                if (row.source.equals(source) && row.kind.equals(kind)) {
                    return row;
                }
            }
            rows.add(new RowFacts(source, kind));
            return rows.get(rows.size() - 1);
        }

        private boolean isRow(Headers headers) {
            return headers.text(HeaderName.CE_ID).equals(Optional.of(id))
                    && headers.text(HeaderName.CONTROL).isEmpty();
        }

        private String rawTopic(String kind) {
            Topics topics = config.topicNames();
            return kind.equals(Topics.EVENTS) ? topics.rawEvents() : topics.rawCommands();
        }

        private static void addCommit(RowFacts row) {
            LongStream times = row.copies.stream().flatMapToLong(copy -> CommitTime.of(copy.headers()).stream());
            row.channel(row.kind)
                    .step("Committed", times.mapToObj(Instant::ofEpochMilli).findFirst());
        }

        private static StoredEvent copy(ConsumerRecord<byte[], byte[]> record) {
            Bytes payload = StoredEvent.of(record).map(StoredEvent::payload).orElse(null);
            return new StoredEvent(KafkaHeaders.fromKafka(record.headers()), payload);
        }

        private static Optional<Instant> time(ConsumerRecord<?, ?> record) {
            return Optional.of(Instant.ofEpochMilli(record.timestamp()));
        }
    }
}
