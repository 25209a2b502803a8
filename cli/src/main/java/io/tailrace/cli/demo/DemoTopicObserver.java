package io.tailrace.cli.demo;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.kafka.read.ScanLimit;
import io.tailrace.kafka.read.TopicScanner;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;

/**
 * Collects all records of the matching topics with a {@code read_committed} consumer, to verify the demo. Topics that
 * are created later are included. Not thread-safe.
 */
final class DemoTopicObserver implements AutoCloseable {

    private static final Duration READ_TIMEOUT = Duration.ofMinutes(1);
    private static final ObjectMapper JSON = new ObjectMapper();

    private final TopicScanner scanner;
    private final Predicate<String> topicFilter;
    private final List<ObservedRecord> records = new ArrayList<>();
    private final Map<TopicPartition, Long> positions = new HashMap<>();

    DemoTopicObserver(String bootstrapServers, Predicate<String> topicFilter) {
        this.topicFilter = topicFilter;
        this.scanner = new TopicScanner(
                new KafkaConfig(bootstrapServers, Map.of()), Map.of(ConsumerConfig.MAX_POLL_RECORDS_CONFIG, 5000));
    }

    /**
     * A consumed record.
     *
     * @param id {@code ce_id}, or the key if that header is missing
     * @param sequence the sequence number in the payload, or 0 if there is none
     */
    record ObservedRecord(
            String topic,
            int partition,
            long offset,
            @Nullable String key,
            String id,
            int sequence,
            boolean tombstone,
            Map<String, String> headers) {

        boolean isLate() {
            return headers.containsKey("tailrace-late");
        }

        String header(String name) {
            return headers.getOrDefault(name, "");
        }
    }

    static List<ObservedRecord> readAll(String bootstrapServers, Predicate<String> topicFilter) {
        try (DemoTopicObserver observer = new DemoTopicObserver(bootstrapServers, topicFilter)) {
            return observer.readToEnd();
        }
    }

    /** Reads to the current end offsets and returns all records read so far, in order. */
    List<ObservedRecord> readToEnd() {
        Map<TopicPartition, Long> ends = scanner.endOffsets(scanner.partitionsMatching(topicFilter));
        ends.keySet().forEach(partition -> positions.putIfAbsent(partition, 0L));
        scanner.scan(positions, ends, ScanLimit.idle(READ_TIMEOUT), record -> records.add(decode(record)))
                .throwIfTimedOut();
        ends.forEach((partition, end) -> positions.merge(partition, end, Math::max));
        return List.copyOf(records);
    }

    @Override
    public void close() {
        scanner.close();
    }

    private static ObservedRecord decode(ConsumerRecord<byte[], byte[]> record) {
        Map<String, String> headers = new HashMap<>();
        for (Header header : record.headers()) {
            headers.put(header.key(), text(header.value()));
        }
        String key = record.key() == null ? null : text(record.key());
        return new ObservedRecord(
                record.topic(),
                record.partition(),
                record.offset(),
                key,
                headers.getOrDefault("ce_id", String.valueOf(key)),
                parseSequence(record.value()),
                record.value() == null,
                headers);
    }

    private static int parseSequence(byte @Nullable [] value) {
        if (value == null || value.length == 0) {
            return 0;
        }
        try {
            JsonNode payload = JSON.readTree(value);
            return payload.path("n").asInt();
        } catch (IOException _) {
            return 0;
        }
    }

    private static String text(byte @Nullable [] bytes) {
        return bytes == null ? "" : new String(bytes, StandardCharsets.UTF_8);
    }
}
