package io.tailrace.operations.subscription;

import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.event.StoredEvent;
import io.tailrace.contract.header.CommitTime;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.RowName;
import io.tailrace.contract.record.PayloadForm;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.kafka.read.RawEventFetcher;
import io.tailrace.kafka.read.ScanLimit;
import io.tailrace.kafka.read.ScanResult;
import io.tailrace.kafka.read.TopicScanner;
import io.tailrace.kafka.subscription.RefusedEvents;
import io.tailrace.kafka.topic.PartitionHistory;
import io.tailrace.operations.OperationFailedException;
import io.tailrace.operations.TimeWindow;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Reads a subscription's events of one source from the raw topic, in order within each key. The raw topic precedes the
 * router's checks, so the scan leaves out the {@link RefusedEvents}. Not thread-safe.
 */
public final class RawEventScan implements AutoCloseable {

    private static final Duration READ_TIMEOUT = Duration.ofSeconds(60);

    /** A visitor may lock each event's key. PostgreSQL's lock table is small, and max.poll.records can be large. */
    private static final int BATCH_EVENTS = 500;

    /** A margin for the seek: record timestamps use the engine's clock, but the window uses the database's. */
    private static final Duration CLOCK_SKEW = Duration.ofHours(1);

    /** An event, and the inbox row that it has or would get. */
    public record Event(InboxRow row, StoredEvent content) {

        /** The headers with the whole {@code tailrace-seq}, by which a dead letter is identified. */
        public Headers placedHeaders() {
            return content.headers().with(HeaderName.SEQ, row.place().text());
        }
    }

    /** Receives events with distinct ids. */
    public interface BatchVisitor {
        void visit(List<Event> events) throws SQLException;
    }

    private final TailraceConfig config;
    private final SubscriptionConfig subscription;
    private final TopicScanner scanner;

    private final Map<TopicPartition, Long> lastEnds = new HashMap<>();
    private @Nullable RefusedEvents refused;
    private long omitted;

    public RawEventScan(TailraceConfig config, SubscriptionConfig subscription) {
        this.config = config;
        this.subscription = subscription;
        this.scanner = TopicScanner.strict(config.kafka());
    }

    /** Sets the events to leave out, which the first read would otherwise look up. */
    public void leaveOut(RefusedEvents events) {
        refused = events;
    }

    /** Returns the first retained offset of each partition. */
    List<Long> startOffsets() {
        List<TopicPartition> partitions = partitions();
        Map<TopicPartition, Long> offsets = scanner.beginningOffsets(partitions);
        return partitions.stream().map(each -> offsets.getOrDefault(each, 0L)).toList();
    }

    /**
     * Visits the events that were committed in the window, up to the present end of the topic. It must read
     * that far, because a recovery appends old events.
     *
     * @return the number of events that were left out, because their payload was too large for the topic
     * @throws OperationFailedException if the topic cannot be read
     */
    public long read(TimeWindow window, BatchVisitor visitor) throws SQLException {
        long since = window.since().isAfter(Instant.EPOCH.plus(CLOCK_SKEW))
                ? window.since().minus(CLOCK_SKEW).toEpochMilli()
                : 0;
        Map<TopicPartition, Long> ends = scanner.endOffsets(partitions());
        Map<TopicPartition, Long> from = new HashMap<>(ends);
        from.putAll(scanner.offsetsSince(ends.keySet(), since));
        return readRange(from, ends, window, visitor);
    }

    /** Visits the events of the window that have arrived since the last read began. */
    void readOn(TimeWindow window, BatchVisitor visitor) throws SQLException {
        readRange(Map.copyOf(lastEnds), scanner.endOffsets(lastEnds.keySet()), window, visitor);
    }

    private long readRange(
            Map<TopicPartition, Long> from, Map<TopicPartition, Long> ends, TimeWindow window, BatchVisitor visitor)
            throws SQLException {
        RefusedEvents leftOut = refused == null ? RefusedEvents.read(config) : refused;
        refused = leftOut;
        omitted = 0;
        lastEnds.putAll(ends);
        for (Map<TopicPartition, Long> group : PartitionHistory.read(config).inOrderOfGrowth(ends)) {
            ScanResult result = scanner.scanBatches(from, group, ScanLimit.idle(READ_TIMEOUT), records -> {
                List<Event> events = select(records, window, leftOut);
                for (List<Event> batch : events.stream()
                        .gather(Gatherers.windowFixed(BATCH_EVENTS))
                        .toList()) {
                    visitor.visit(batch);
                }
            });
            if (!result.isComplete()) {
                throw new OperationFailedException("Kafka returned no records of " + result.timedOut()
                        + " in time: check the brokers and repeat the command");
            }
        }
        return omitted;
    }

    @Override
    public void close() {
        scanner.close();
    }

    private List<TopicPartition> partitions() {
        String topic = config.topicNames().rawEvents();
        int count = scanner.partitionsIfAny(topic).size();
        if (count == 0) {
            throw new OperationFailedException(
                    "topic " + topic + " does not exist: check namespace and kafka in the configuration");
        }
        return IntStream.range(0, count)
                .mapToObj(n -> new TopicPartition(topic, n))
                .toList();
    }

    private List<Event> select(List<ConsumerRecord<byte[], byte[]>> records, TimeWindow window, RefusedEvents leftOut) {
        Map<UUID, Event> events = new LinkedHashMap<>();
        for (ConsumerRecord<byte[], byte[]> record : records) {
            Headers headers = KafkaHeaders.fromKafka(record.headers());
            if (!window.contains(Instant.ofEpochMilli(CommitTime.of(headers).orElse(record.timestamp())))
                    || !isSubscribed(headers)) {
                continue;
            }
            if (headers.has(PayloadForm.OMITTED)) {
                omitted++;
            } else {
                // If events share an id, the inbox lets only the first run.
                parseEvent(record, headers)
                        .filter(event -> !leftOut.contains(
                                headers.with(HeaderName.SEQ, event.row().place().text())))
                        .ifPresent(event -> events.putIfAbsent(event.row().id(), event));
            }
        }
        return List.copyOf(events.values());
    }

    private boolean isSubscribed(Headers headers) {
        return headers.kind().filter(RecordKind.EVENT::equals).isPresent()
                && headers.text(HeaderName.CE_SOURCE)
                        .filter(config.ceSource()::equals)
                        .isPresent()
                && headers.text(HeaderName.CE_TYPE)
                        .flatMap(name -> RowName.event(name).name())
                        .filter(name -> subscription.takes(
                                name,
                                name.version(headers.intValue(HeaderName.CE_EVENTVERSION))
                                        .orElse(1)))
                        .isPresent();
    }

    /** Empty for a malformed record, which no handler has seen. */
    private static Optional<Event> parseEvent(ConsumerRecord<byte[], byte[]> record, Headers headers) {
        String key = headers.text(HeaderName.CE_PARTITIONKEY).orElse(null);
        if (key != null && key.indexOf(0) >= 0) {
            return Optional.empty();
        }
        try {
            InboxRow row = new InboxRow(
                    UUID.fromString(headers.text(HeaderName.CE_ID).orElse("")),
                    headers.text(HeaderName.CE_TYPE).orElse(""),
                    key,
                    record.partition(),
                    record.offset(),
                    new Place(headers.intValue(HeaderName.SEQ).orElse(-1), record.offset()),
                    0,
                    false);
            return RawEventFetcher.eventOf(record).map(content -> new Event(row, content));
        } catch (IllegalArgumentException _) {
            return Optional.empty();
        }
    }
}
