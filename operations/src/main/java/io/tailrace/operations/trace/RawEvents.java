package io.tailrace.operations.trace;

import io.tailrace.contract.Deadline;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.kafka.read.ScanLimit;
import io.tailrace.kafka.read.ScanResult;
import io.tailrace.kafka.read.TopicScanner;
import io.tailrace.kafka.topic.PartitionHistory;
import io.tailrace.operations.TimeIds;
import io.tailrace.operations.TimeWindow;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;

/**
 * Reads the raw topic of events backwards through a time window, for events that have no row in the outbox: those of
 * {@code emit}, and purged ones. Not thread-safe.
 */
public final class RawEvents implements AutoCloseable {

    /** The offsets of each partition's first step. Each further step is twice as long. */
    private static final long FIRST_STEP = 250;

    private static final long MAX_STEP = 32_000;

    /** One event, whose headers are decoded on demand. */
    public record Event(ConsumerRecord<byte[], byte[]> record) {

        /** Returns an empty text for a missing header. */
        public String header(HeaderName name) {
            return TopicSearch.header(record, name);
        }

        public Seen seen() {
            return new Seen(
                    header(HeaderName.CE_ID),
                    header(HeaderName.CE_SOURCE).intern(),
                    header(HeaderName.CE_TYPE).intern(),
                    header(HeaderName.CE_PARTITIONKEY),
                    header(HeaderName.CE_CAUSATIONID),
                    Instant.ofEpochMilli(record.timestamp()));
        }
    }

    /** As much of an event as places it in a story. Missing values are empty. */
    public record Seen(String id, String source, String name, String key, String cause, Instant capturedAt) {

        Headers headers() {
            return Headers.builder()
                    .put(HeaderName.CE_TYPE, name)
                    .putIfPresent(HeaderName.CE_PARTITIONKEY, key.isEmpty() ? null : key)
                    .putIfPresent(HeaderName.CE_CAUSATIONID, cause.isEmpty() ? null : cause)
                    .build();
        }
    }

    private final TailraceConfig config;
    private final TopicScanner scanner;
    private final Deadline deadline;
    private final Map<TopicPartition, Long> starts = new HashMap<>();

    /** The end of what is still unread, for each partition that has such records. */
    private final Map<TopicPartition, Long> unread = new HashMap<>();

    private List<TopicPartition> partitions = List.of();

    public RawEvents(TailraceConfig config, Deadline deadline) {
        this.config = config;
        this.deadline = deadline;
        this.scanner = new TopicScanner(config.kafka(), Map.of());
    }

    /** Reads the newest events of each partition. Call it first. Returns false if the time ran out. */
    public boolean readNewest(TimeWindow window, Consumer<Event> reader) {
        partitions = scanner.partitions(config.topicNames().rawEvents());
        starts.putAll(scanner.offsetsSince(partitions, TimeIds.millis(window.since())));
        unread.putAll(scanner.endOffsets(starts.keySet()));
        scanner.offsetsSince(starts.keySet(), TimeIds.millis(window.until()))
                .forEach((partition, end) -> unread.merge(partition, end, Math::min));
        return step(partitions, FIRST_STEP, reader);
    }

    /**
     * Reads the rest of the window.
     *
     * @param key limits the read to this key's partitions
     * @return false if the time ran out
     */
    public boolean readRest(Optional<String> key, BooleanSupplier hasEnough, Consumer<Event> reader) {
        List<TopicPartition> wanted = key.map(
                        text -> TopicSearch.partitionsOf(PartitionHistory.readIfAllowed(config), partitions, text))
                .orElse(partitions);
        long length = FIRST_STEP;
        while (wanted.stream().anyMatch(unread::containsKey) && !hasEnough.getAsBoolean()) {
            if (deadline.isExpired()) {
                return false;
            }
            length = Math.min(2 * length, MAX_STEP);
            step(wanted, length, reader);
        }
        return true;
    }

    /** Whether all partitions have been read. */
    public boolean isComplete() {
        return unread.isEmpty();
    }

    private boolean step(List<TopicPartition> wanted, long length, Consumer<Event> reader) {
        Map<TopicPartition, Long> ends = new HashMap<>(unread);
        ends.keySet().retainAll(wanted);
        Map<TopicPartition, Long> from = new HashMap<>(ends);
        from.replaceAll((partition, end) -> Math.max(starts.getOrDefault(partition, 0L), end - length));
        ScanResult result = scanner.scan(from, ends, ScanLimit.total(deadline.remaining()), record -> {
            Event event = new Event(record);
            if (event.header(HeaderName.CONTROL).isEmpty()) {
                reader.accept(event);
            }
        });
        if (result.isComplete()) {
            unread.putAll(from);
            starts.forEach(unread::remove);
        }
        return result.isComplete();
    }

    @Override
    public void close() {
        scanner.close();
    }
}
