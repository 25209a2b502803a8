package io.tailrace.operations.subscription;

import io.tailrace.broker.client.ClientSettings;
import io.tailrace.broker.client.KafkaClients;
import io.tailrace.broker.client.KafkaHeaders;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.CommitTime;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.RowName;
import io.tailrace.contract.record.PayloadForm;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.operations.OperationFailedException;
import io.tailrace.operations.StoredEvent;
import io.tailrace.operations.TimeWindow;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndTimestamp;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Reads a subscription's events of one source from the raw topic, in order within each key. The raw topic precedes the
 * router's checks, so the scan leaves out the {@link RefusedEvents}. Not thread-safe.
 */
public final class RawEventScan implements AutoCloseable {

    private static final Duration POLL_TIMEOUT = Duration.ofMillis(200);
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(60);

    /** A margin for the seek: record timestamps use the engine's clock, but the window uses the database's. */
    private static final Duration CLOCK_SKEW = Duration.ofHours(1);

    /** An event, and the inbox row that it has or would get. */
    public record Event(InboxRow row, StoredEvent content) {}

    /** Receives events with distinct ids. */
    public interface BatchVisitor {
        void visit(List<Event> events) throws SQLException;
    }

    private final TailraceConfig config;
    private final SubscriptionConfig subscription;
    private final KafkaConsumer<byte[], byte[]> consumer;

    private final Map<TopicPartition, Long> lastEnds = new HashMap<>();
    private @Nullable RefusedEvents refused;
    private long omitted;

    public RawEventScan(TailraceConfig config, SubscriptionConfig subscription) {
        this.config = config;
        this.subscription = subscription;
        this.consumer = KafkaClients.consumer(ClientSettings.consumer(config.kafka()));
    }

    /** Returns the first retained offset of each partition. */
    List<Long> startOffsets() {
        List<TopicPartition> partitions = assignPartitions();
        Map<TopicPartition, Long> offsets = consumer.beginningOffsets(partitions);
        return partitions.stream().map(each -> offsets.getOrDefault(each, 0L)).toList();
    }

    /**
     * Visits the events that were committed in the window, up to the present end of the topic.
     *
     * @return the number of events that were left out, because their payload was too large for the topic
     * @throws OperationFailedException if the topic cannot be read
     */
    public long read(TimeWindow window, BatchVisitor visitor) throws SQLException {
        return readTo(seek(assignPartitions(), window.since()), window, visitor);
    }

    /** Visits the events of the window that have arrived since the last read began. */
    void readOn(TimeWindow window, BatchVisitor visitor) throws SQLException {
        lastEnds.forEach(consumer::seek);
        readTo(new HashMap<>(consumer.endOffsets(lastEnds.keySet())), window, visitor);
    }

    private long readTo(Map<TopicPartition, Long> ends, TimeWindow window, BatchVisitor visitor) throws SQLException {
        RefusedEvents leftOut = refused == null ? RefusedEvents.read(config) : refused;
        refused = leftOut;
        omitted = 0;
        lastEnds.putAll(ends);
        consumer.resume(ends.keySet());
        while (!ends.isEmpty()) {
            List<Event> events = select(poll(ends), window, leftOut);
            if (!events.isEmpty()) {
                visitor.visit(events);
            }
        }
        return omitted;
    }

    @Override
    public void close() {
        consumer.close();
    }

    /** Call it before any offset lookup. The client logs a warning for each offset of an unassigned partition. */
    private List<TopicPartition> assignPartitions() {
        String topic = config.topicNames().rawEvents();
        int count = consumer.partitionsFor(topic).size();
        if (count == 0) {
            throw new OperationFailedException(
                    "topic " + topic + " does not exist: check namespace and kafka in the configuration");
        }
        List<TopicPartition> partitions = IntStream.range(0, count)
                .mapToObj(n -> new TopicPartition(topic, n))
                .toList();
        consumer.assign(partitions);
        return partitions;
    }

    /**
     * Seeks to the start of the window and returns the end offsets. Reading must continue to the end, because a
     * recovery appends old events.
     */
    private Map<TopicPartition, Long> seek(List<TopicPartition> partitions, Instant since) {
        long from = since.isAfter(Instant.EPOCH.plus(CLOCK_SKEW))
                ? since.minus(CLOCK_SKEW).toEpochMilli()
                : 0;
        Map<TopicPartition, Long> ends = new HashMap<>(consumer.endOffsets(partitions));
        Map<TopicPartition, OffsetAndTimestamp> starts =
                consumer.offsetsForTimes(partitions.stream().collect(Collectors.toMap(each -> each, each -> from)));
        ends.forEach((partition, end) -> {
            OffsetAndTimestamp start = starts.get(partition);
            consumer.seek(partition, start == null ? end : start.offset());
        });
        return ends;
    }

    /** Reads the next records, and removes finished partitions from {@code ends}. */
    private List<ConsumerRecord<byte[], byte[]>> poll(Map<TopicPartition, Long> ends) {
        List<ConsumerRecord<byte[], byte[]>> records = new ArrayList<>();
        long deadline = System.nanoTime() + READ_TIMEOUT.toNanos();
        while (records.isEmpty() && !ends.isEmpty()) {
            if (System.nanoTime() - deadline > 0) {
                throw new OperationFailedException("Kafka returned no records of " + ends.keySet()
                        + " in time: check the brokers and repeat the command");
            }
            var polled = consumer.poll(POLL_TIMEOUT);
            Map.copyOf(ends).forEach((partition, end) -> {
                polled.records(partition).stream()
                        .filter(record -> record.offset() < end)
                        .forEach(records::add);
                if (consumer.position(partition) >= end) {
                    consumer.pause(List.of(partition));
                    ends.remove(partition);
                }
            });
        }
        return records;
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
                        .filter(event -> !leftOut.contains(event.row(), headers))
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
            return StoredEvent.of(record).map(content -> new Event(row, content));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }
}
