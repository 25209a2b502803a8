package io.tailrace.operations.verify;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.CommitTime;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.header.Received;
import io.tailrace.contract.name.OperationsKey;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.PayloadForm;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.kafka.deadletter.DeadLetterIds;
import io.tailrace.kafka.store.LaneKey;
import io.tailrace.kafka.store.RawRecord;
import io.tailrace.kafka.store.RowState;
import io.tailrace.kafka.store.StoredRow;
import io.tailrace.kafka.store.StoredRowPrefix;
import io.tailrace.kafka.subscription.Enrollment;
import io.tailrace.kafka.subscription.Enrollments;
import io.tailrace.kafka.topic.PartitionHistory;
import io.tailrace.kafka.topic.RecordedDestinations;
import io.tailrace.operations.ExpiryRecord;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.StoredValues;
import io.tailrace.operations.verify.Fact.Kind;
import io.tailrace.operations.verify.VerifyReport.Gap;
import io.tailrace.operations.verify.WindowReader.Coverage;
import io.tailrace.operations.verify.WindowReader.Range;
import java.time.Instant;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.AuthorizationException;

/**
 * Turns the topics of one source into facts.
 *
 * <p>Rows move while the topics are read, so the order matters. The enrollments and the groups' offsets come first. The
 * topics follow in the direction in which rows travel, and each one's end is taken only when its turn comes. A row leaves
 * one place and reaches the next in one transaction, or before an offset is committed. So a row that has left a topic that
 * was already read is found in a later one, or in a record beyond the offsets. Single use.
 */
final class TopicEvidence {

    /** Stands in for the row id, which a tombstone of the changelog lacks. */
    private static final UUID NO_ID = new UUID(0, 0);

    private final TailraceConfig config;
    private final Topics topics;
    private final String ceSource;
    private final String rawEvents;
    private final WindowReader reader;
    private final VerifyRound round;
    private final Destinations destinations;
    private final PartitionHistory partitions;
    private final DeletedRawRecords deletedRaw;
    private final Map<String, Coverage> coverage = new HashMap<>();

    private final Map<String, Gap> blindSpots = new HashMap<>();

    private final Map<String, Map<TopicPartition, Long>> finishedByExecutors = new HashMap<>();
    private final Map<String, Subscriber> subscribers = new LinkedHashMap<>();
    private final Map<String, Long> foreignRecords = new TreeMap<>();

    TopicEvidence(TailraceConfig config, WindowReader reader, VerifyRound round, Destinations destinations) {
        this.config = config;
        this.topics = config.topicNames();
        this.ceSource = config.ceSource();
        this.rawEvents = topics.rawEvents();
        this.reader = reader;
        this.round = round;
        this.destinations = destinations;
        this.partitions = PartitionHistory.readIfAllowed(config);
        this.deletedRaw = new DeletedRawRecords(ceSource, partitions);
    }

    /** @param beforeTopics gets the topics through which rows move, in their order, once the groups' offsets are read */
    void read(Consumer<List<String>> beforeTopics) {
        Map<String, Enrollment> enrollments = readEnrollments();
        config.subscriptions()
                .forEach(each -> subscribers.put(
                        each.name(), new Subscriber(each, Optional.ofNullable(enrollments.get(each.name())))));
        Map<TopicPartition, Long> routed = reader.finishedBy(config.namespace().routerApplicationId());
        List<String> handled = config.channels().stream()
                .filter(each -> !each.equals(Topics.EVENTS))
                .toList();
        handled.forEach(channel -> finishedByExecutors.put(channel, readOffsets(channel)));
        beforeTopics.accept(TopicOrder.of(config, destinations));

        if (round.hasOlderRows()) {
            readUnreadBeforeWindow(routed);
        }
        readRaw(rawEvents, Topics.EVENTS, routed);
        if (coverage.getOrDefault(rawEvents, Coverage.NO_TOPIC).exists() && !blindSpots.containsKey(Topics.EVENTS)) {
            deletedRaw.setLogStarts(reader.logStarts(rawEvents));
        }
        readRaw(topics.rawCommands(), Topics.COMMANDS, routed);
        readStore(StoredRowPrefix.changelog(config.namespace()), round.readLanesFrom(), this::waitingRow);
        readStore(TopicOrder.dueChangelog(config), round.readStateFrom(Topics.COMMANDS), this::scheduledCommand);
        config.channels().forEach(this::readDeadLetters);
        config.channels().forEach(channel -> readUnread(topics.retry(channel), channel, routed));
        readUnread(topics.commands(), Topics.COMMANDS, finishedBy(Topics.COMMANDS));
        handled.forEach(channel -> readUnread(topics.redelivery(channel), channel, finishedBy(channel)));
        readOperations();
        readAuditFeed();
        readStream();
        destinations.all().forEach(this::readDestination);
    }

    /** Call it after {@link #read}. */
    JudgingContext context(Optional<Gap> engineGap, Optional<Instant> horizon) {
        return new JudgingContext(
                round.since(),
                round.until(),
                round.isFirst(),
                destinations,
                coverage,
                blindSpots,
                finishedByExecutors,
                subscribers,
                engineGap,
                horizon);
    }

    private Map<TopicPartition, Long> finishedBy(String channel) {
        return finishedByExecutors.getOrDefault(channel, Map.of());
    }

    DeletedRawRecords deletedRaw() {
        return deletedRaw;
    }

    /** The number of records without a row id in each destination. */
    Map<String, Long> foreignRecords() {
        return foreignRecords;
    }

    private String group(String channel) {
        return config.namespace().executorGroup(channel, config.source().name());
    }

    private Map<String, Enrollment> readEnrollments() {
        try {
            return config.subscriptions().isEmpty() ? Map.of() : new Enrollments(config).read();
        } catch (AuthorizationException _) {
            // Reading the operations topic reports that.
            return Map.of();
        }
    }

    private Map<TopicPartition, Long> readOffsets(String channel) {
        try {
            return reader.finishedBy(group(channel));
        } catch (AuthorizationException _) {
            blindSpots.put(
                    channel,
                    new Gap("group %s may not be described. Grant Describe on it".formatted(group(channel)), true));
            return Map.of();
        }
    }

    private void read(Range range, List<String> heldChannels, Consumer<ConsumerRecord<byte[], byte[]>> visitor) {
        Coverage result = reader.read(range, visitor);
        coverage.put(range.topic(), result);
        if (result.since() == Long.MAX_VALUE) {
            heldChannels.forEach(channel -> blindSpots.putIfAbsent(channel, result.gap()));
        }
    }

    private Range window(String topic, boolean keepsRows) {
        return new Range(topic, round.readFrom(), Map.of(), keepsRows, round::nextOffset);
    }

    private void readRaw(String topic, String channel, Map<TopicPartition, Long> routed) {
        // The raw commands also carry the actions on inbox rows.
        read(
                window(topic, true),
                channel.equals(Topics.EVENTS) ? List.of(channel) : List.copyOf(finishedByExecutors.keySet()),
                record -> {
                    Headers headers = KafkaHeaders.fromKafka(record.headers());
                    boolean isAction =
                            headers.kind().filter(RecordKind.CONTROL::equals).isPresent();
                    if (!isAction) {
                        Kind kind = Kind.ofRaw(channel, headers);
                        fact(kind, channel, record, headers).ifPresent(fact -> {
                            round.add(fact.with(Fact.Content.of(headers, fact.version(), record.value())));
                            if (channel.equals(Topics.EVENTS)) {
                                destinations.addRoutesOf(fact);
                            }
                        });
                        noteHistory(record, headers);
                        if (kind != Kind.RAW_MOVED && channel.equals(Topics.EVENTS) && headers.has(PayloadForm.NULL)) {
                            fact(Kind.EMPTY_RAW, channel, record, headers).ifPresent(round::add);
                        }
                    }
                    if (record.offset() >= routed.getOrDefault(new TopicPartition(topic, record.partition()), 0L)) {
                        String target =
                                isAction ? headers.text(HeaderName.SUBSCRIPTION).orElse(channel) : channel;
                        fact(Kind.UNREAD, target, record, headers).ifPresent(round::add);
                    }
                });
    }

    /** A tombstone names no row, so the changelog is first sorted by its own keys. */
    private void readStore(String topic, long from, Function<ConsumerRecord<byte[], byte[]>, Optional<Fact>> decoder) {
        try (Ledger changes = new Ledger(fact -> ((Fact.StoreKey) fact.detail()).hash(), Ledger.MEMORY_BYTES)) {
            read(new Range(topic, from, Map.of(), false), config.channels(), record -> {
                if (record.key() != null) {
                    Optional<Fact> stored = record.value() == null ? Optional.empty() : decoder.apply(record);
                    long key = UUID.nameUUIDFromBytes(record.key()).getMostSignificantBits() + record.partition();
                    changes.add(stored.orElseGet(() -> Fact.of(NO_ID, Kind.RELEASED, "", "", 0))
                            .with(new Fact.StoreKey(key)));
                }
            });
            changes.drain(facts -> {
                Map<Fact.Detail, Fact> last = new HashMap<>();
                facts.forEach(fact -> last.put(fact.detail(), fact));
                last.values().stream()
                        .filter(fact -> fact.kind() == Kind.STORED)
                        .forEach(round::add);
            });
        }
    }

    private Optional<Fact> waitingRow(ConsumerRecord<byte[], byte[]> record) {
        String channel = StoredValues.changelogKey(record, LaneKey::read).channel();
        StoredRow row = StoredValues.changelogValue(record, StoredRow::read);
        // A lane repeats a dispatch that gets no reply, but a stopped row leaves it only by its dead letter.
        if (row.prefix().state() == RowState.STOPPED) {
            return Optional.empty();
        }
        Headers headers =
                row.record().headers().with(HeaderName.SEQ, row.prefix().place().text());
        return fact(Kind.STORED, channel, record, headers);
    }

    /** After its format version, the value holds the command's record, or nothing for the timer of a lane. */
    private Optional<Fact> scheduledCommand(ConsumerRecord<byte[], byte[]> record) {
        return StoredValues.changelogValue(
                record,
                in -> in.readVersion(1, "a scheduled command").isAtEnd()
                        ? Optional.empty()
                        : fact(
                                Kind.STORED,
                                Topics.COMMANDS,
                                record,
                                RawRecord.read(in).headers()));
    }

    private void readDeadLetters(String channel) {
        long from = switch (channel) {
            case Topics.EVENTS -> round.readUnlistedFrom();
            case Topics.COMMANDS -> round.readStateFrom(channel);
            default -> round.readInboxStateFrom(channel);
        };
        read(new Range(topics.deadLetters(channel), from, Map.of(), false), List.of(channel), record -> {
            Headers headers = KafkaHeaders.fromKafka(record.headers());
            if (record.value() != null) {
                fact(Kind.DEAD_LETTER, channel, record, headers).ifPresent(round::add);
            } else if (record.key() != null) {
                addEnd(Kind.TOMBSTONE, channel, Bytes.of(record.key()).utf8(), record);
            }
        });
    }

    private void readUnread(String topic, String channel, Map<TopicPartition, Long> finished) {
        read(new Range(topic, round.readStateFrom(channel), finished, false), List.of(channel), record -> {
            Headers headers = KafkaHeaders.fromKafka(record.headers());
            // The other records of the events' retry topic are notices, which deliver nothing.
            if (!channel.equals(Topics.EVENTS)
                    || headers.kind().filter(RecordKind.REPLAY::equals).isPresent()) {
                fact(Kind.UNREAD, channel, record, headers).ifPresent(round::add);
            }
        });
    }

    /** After a long outage, an old row's record may lie in a topic that is otherwise read only for the window. */
    private void readUnreadBeforeWindow(Map<TopicPartition, Long> routed) {
        readUnreadBeforeWindow(topics.rawCommands(), Topics.COMMANDS, routed, _ -> true);
        subscribers.forEach((channel, subscriber) -> {
            if (round.hasOlderRows(channel) && subscriber.readsStream()) {
                readUnreadBeforeWindow(
                        topics.subscriptionStream(), channel, finishedBy(channel), subscriber::isAddressed);
            }
        });
    }

    private void readUnreadBeforeWindow(
            String topic, String channel, Map<TopicPartition, Long> finished, Predicate<Headers> isWanted) {
        read(new Range(topic, 0, finished, false), List.of(channel), record -> {
            if (record.timestamp() < round.readFrom()) {
                Headers headers = KafkaHeaders.fromKafka(record.headers());
                if (isWanted.test(headers)) {
                    fact(Kind.UNREAD, headers.text(HeaderName.SUBSCRIPTION).orElse(channel), record, headers)
                            .ifPresent(round::add);
                }
            }
        });
    }

    /** The topic is compacted, and a destination may have been recorded long ago, so all of it is read. */
    private void readOperations() {
        String accepted = VerifyRecords.acceptedPrefix(config);
        read(new Range(topics.operations(), 0, Map.of(), false), config.channels(), record -> {
            if (record.key() == null || record.value() == null) {
                return;
            }
            String key = Bytes.of(record.key()).utf8();
            if (key.startsWith(accepted)) {
                String[] parts = key.substring(accepted.length()).split("/", 2);
                OperatorDatabase.parseUuid(parts[0])
                        .filter(_ -> record.timestamp() >= round.readUnlistedFrom())
                        .ifPresent(id -> round.add(Fact.of(id, Kind.ACCEPTED, Topics.EVENTS, "", record.timestamp())
                                .with(new Fact.Acceptance(parts[parts.length - 1]))));
            } else if (key.startsWith(RecordedDestinations.PREFIX)) {
                // An event without an audit record may have followed an earlier route. That is rare, so only suspects
                // are sought there.
                if (!round.isFirst()) {
                    destinations.addRecorded(key.substring(RecordedDestinations.PREFIX.length()), record.timestamp());
                }
            } else if (key.startsWith(OperationsKey.CLEARED.prefix())) {
                addDiscard(key.split("/", -1), record);
            }
        });
    }

    /** A subscription that was forgotten, and is added again under its name, starts anew. */
    private void addDiscard(String[] key, ConsumerRecord<byte[], byte[]> record) {
        if (key.length > 2
                && record.timestamp()
                        >= (subscribers.containsKey(key[1]) ? round.readInboxStateFrom(key[1]) : round.readFrom())
                && !Bytes.of(record.value()).utf8().split(" by=", 2)[0].contains("subscription forgotten")) {
            addEnd(Kind.CLEARED, key[1], key[2], record);
            if (ExpiryRecord.matches(record)) {
                addEnd(Kind.EXPIRED, key[1], key[2], record);
            }
        }
    }

    /** The end of a dead letter has the row id in its key. That of an older release has no headers. */
    private void addEnd(Kind kind, String channel, String letterKey, ConsumerRecord<byte[], byte[]> record) {
        Headers headers = KafkaHeaders.fromKafka(record.headers());
        String source = headers.text(HeaderName.CE_SOURCE)
                .filter(text -> !text.isEmpty())
                .orElse(ceSource);
        Headers named =
                headers.with(HeaderName.CE_ID, DeadLetterIds.rowId(letterKey)).with(HeaderName.CE_SOURCE, source);
        fact(kind, channel, record, named).ifPresent(round::add);
    }

    /** The audit feed only says where to look. It never proves a delivery. */
    private void readAuditFeed() {
        read(window(topics.auditFeed(), false), List.of(Topics.EVENTS), record -> {
            Headers headers = KafkaHeaders.fromKafka(record.headers());
            String named = headers.text(HeaderName.DESTINATION).orElse("");
            if (!named.isEmpty() && record.key() != null) {
                fact(Kind.AUDIT, Topics.EVENTS, record, headers).ifPresent(fact -> {
                    Optional<Place> seq = headers.place(HeaderName.SEQ);
                    List<String> sentTo = List.of(named.split(",", -1));
                    round.add(fact.with(new Fact.SentTo(sentTo))
                            .at(
                                    rawEvents,
                                    seq.map(place -> partitions.rawPartition(ceSource, record.key(), place))
                                            .orElse(0),
                                    seq.map(Place::offset).orElse(-1L)));
                    destinations.addRoutesOf(fact);
                    sentTo.forEach(destinations::add);
                });
                noteHistory(record, headers);
            }
        });
    }

    /** The stream is the destination of a received event. For any other event, its record there is no delivery. */
    private void readStream() {
        read(window(topics.subscriptionStream(), true), List.copyOf(subscribers.keySet()), record -> {
            Headers headers = KafkaHeaders.fromKafka(record.headers());
            subscribers.forEach((channel, subscriber) -> {
                if (subscriber.isAddressed(headers)) {
                    fact(Kind.ADDRESSED, channel, record, headers).ifPresent(round::add);
                }
            });
            if (Received.of(headers).isPresent()) {
                addCopy(record, headers);
                noteHistory(record, headers);
            }
        });
    }

    private void readDestination(String topic) {
        read(window(topic, true), List.of(), record -> {
            Headers headers = KafkaHeaders.fromKafka(record.headers());
            if (headers.text(HeaderName.CE_ID).isEmpty() && round.contains(record.timestamp())) {
                foreignRecords.merge(topic, 1L, Long::sum);
            }
            addCopy(record, headers);
        });
    }

    private void addCopy(ConsumerRecord<byte[], byte[]> record, Headers headers) {
        boolean isResent = headers.text(HeaderName.LATE).isPresent()
                && headers.text(HeaderName.REPLAY_ID).isEmpty();
        fact(isResent ? Kind.RESENT_COPY : Kind.COPY, Topics.EVENTS, record, headers)
                .ifPresent(fact -> round.add(fact.with(Fact.Content.of(headers, fact.version(), record.value()))));
        if (record.value() == null || record.value().length == 0) {
            fact(Kind.EMPTY_COPY, Topics.EVENTS, record, headers).ifPresent(round::add);
        }
    }

    private void noteHistory(ConsumerRecord<byte[], byte[]> record, Headers headers) {
        if (Received.of(headers).filter(Received::isHistory).isPresent()) {
            fact(Kind.HISTORY, Topics.EVENTS, record, headers).ifPresent(round::add);
        }
    }

    /** Empty if the record is about another source, or about a row that this round leaves out. */
    private Optional<Fact> fact(Kind kind, String channel, ConsumerRecord<byte[], byte[]> record, Headers headers) {
        return headers.text(HeaderName.CE_SOURCE)
                .filter(ceSource::equals)
                .flatMap(_ -> headers.text(HeaderName.CE_ID))
                .flatMap(OperatorDatabase::parseUuid)
                .filter(round::includes)
                .map(id -> {
                    round.locate(id, record);
                    if (channel.equals(Topics.EVENTS)) {
                        deletedRaw.add(kind, headers);
                    }
                    String name = headers.text(HeaderName.CE_TYPE).orElse("");
                    String key = headers.text(HeaderName.CE_PARTITIONKEY).orElse("");
                    return new Fact(
                            id,
                            kind,
                            channel,
                            name,
                            round.version(name, headers.intValue(HeaderName.CE_EVENTVERSION)),
                            round.printable(key),
                            identity(headers, key, record),
                            record.topic(),
                            record.partition(),
                            record.offset(),
                            record.timestamp(),
                            CommitTime.of(headers).orElse(record.timestamp()),
                            headers.longValue(HeaderName.XID).orElse(0),
                            Fact.Detail.NONE);
                });
    }

    /** A place is unique within a raw partition, which the key determines. A raw record has only the epoch. */
    private long identity(Headers headers, String key, ConsumerRecord<byte[], byte[]> record) {
        boolean isRaw = record.topic().equals(rawEvents);
        return headers.text(HeaderName.SEQ)
                .flatMap(seq -> Place.parse(isRaw ? seq + ":" + record.offset() : seq))
                .map(place -> (place.packed() * 0x9E3779B97F4A7C15L + key.hashCode()) | Long.MIN_VALUE)
                .orElse(Fact.ANY);
    }
}
