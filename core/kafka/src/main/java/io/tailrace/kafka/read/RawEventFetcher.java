package io.tailrace.kafka.read;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.event.StoredEvent;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.PayloadForm;
import io.tailrace.kafka.client.KafkaHeaders;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.KafkaException;

/** Fetches events again from the raw topic, as the engine captured them. Connects on first use. Not thread-safe. */
public final class RawEventFetcher implements AutoCloseable {

    /** Where an event was written. The id is part of it, because a recreated topic has another event at that offset. */
    public record Location(int partition, long offset, String id) {}

    private final RecordFetcher records;

    public RawEventFetcher(TailraceConfig config) {
        this(new RecordFetcher(config.kafka(), config.topicNames().rawEvents()));
    }

    /** @param records reads the raw topic of events, and is closed with this fetcher */
    public RawEventFetcher(RecordFetcher records) {
        this.records = records;
    }

    /** Fetches one event, like {@link #fetch(List)}. */
    public Optional<StoredEvent> fetch(Location location) {
        return Optional.ofNullable(fetch(List.of(location)).get(location));
    }

    /**
     * Omits the events that the topic no longer has, and those whose payload was too large for it.
     *
     * @throws KafkaException if Kafka is unreachable
     */
    public Map<Location, StoredEvent> fetch(List<Location> locations) {
        Map<Integer, SortedSet<Long>> offsets = new HashMap<>();
        locations.forEach(each ->
                offsets.computeIfAbsent(each.partition(), _ -> new TreeSet<>()).add(each.offset()));
        Map<Location, StoredEvent> events = new HashMap<>();
        offsets.forEach((partition, wanted) -> {
            for (ConsumerRecord<byte[], byte[]> record : records.fetch(partition, wanted)) {
                String id = String.valueOf(KafkaHeaders.text(record, HeaderName.CE_ID));
                eventOf(record).ifPresent(event -> events.put(new Location(partition, record.offset(), id), event));
            }
        });
        events.keySet().retainAll(locations);
        return events;
    }

    /** Returns a record's event without the delivery headers, or empty if the record omits the payload. */
    public static Optional<StoredEvent> eventOf(ConsumerRecord<byte[], byte[]> record) {
        Headers headers = KafkaHeaders.fromKafka(record.headers());
        Bytes payload = record.value() == null ? null : Bytes.of(record.value());
        return headers.has(PayloadForm.OMITTED)
                ? Optional.empty()
                : Optional.of(new StoredEvent(headers.withoutDelivery(), payload));
    }

    @Override
    public void close() {
        records.close();
    }
}
