package io.tailrace.kafka.read;

import io.tailrace.contract.config.KafkaConfig;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** Fetches individual committed records of a topic by partition and offset. Connects on first use. Not thread-safe. */
public final class RecordFetcher implements AutoCloseable {

    /** Only existing offsets are fetched, so a slower broker is treated as unavailable. */
    private static final Duration FETCH_TIMEOUT = Duration.ofSeconds(10);

    private static final Duration IMPATIENT_TIMEOUT = Duration.ofSeconds(3);

    private static final Map<String, Object> IMPATIENT_SETTINGS = Map.of(
            ConsumerConfig.MAX_POLL_RECORDS_CONFIG,
            1,
            // The broker always returns one batch. Further ones would only count against a quota.
            ConsumerConfig.MAX_PARTITION_FETCH_BYTES_CONFIG,
            16 << 10,
            ConsumerConfig.DEFAULT_API_TIMEOUT_MS_CONFIG,
            Math.toIntExact(IMPATIENT_TIMEOUT.toMillis()),
            ConsumerConfig.REQUEST_TIMEOUT_MS_CONFIG,
            Math.toIntExact(IMPATIENT_TIMEOUT.toMillis() / 2));

    private final KafkaConfig kafka;
    private final String topic;
    private final boolean isImpatient;

    /** The end offset of each partition when it was first accessed. */
    private final Map<TopicPartition, Long> endOffsets = new HashMap<>();

    private @Nullable TopicScanner scanner;

    public RecordFetcher(KafkaConfig kafka, String topic) {
        this(kafka, topic, false);
    }

    private RecordFetcher(KafkaConfig kafka, String topic, boolean isImpatient) {
        this.kafka = Objects.requireNonNull(kafka);
        this.topic = Objects.requireNonNull(topic);
        this.isImpatient = isImpatient;
    }

    /**
     * Creates a fetcher for a caller that holds a lock and can try again later. It gives up after a few seconds. It also
     * throws if the broker does not know the partition, because that may be temporary.
     */
    public static RecordFetcher impatient(KafkaConfig kafka, String topic) {
        return new RecordFetcher(kafka, topic, true);
    }

    /**
     * Fetches the records at the offsets, omitting offsets without a committed record.
     *
     * @throws KafkaException if Kafka is unreachable
     */
    public List<ConsumerRecord<byte[], byte[]>> fetch(int partition, SortedSet<Long> offsets) {
        if (scanner == null) {
            scanner = isImpatient ? new TopicScanner(kafka, IMPATIENT_SETTINGS) : TopicScanner.forLookups(kafka);
        }
        TopicScanner scan = scanner;
        TopicPartition topicPartition = new TopicPartition(topic, partition);
        if (!isImpatient && !scan.exists(topicPartition)) {
            return List.of();
        }
        // The offsets may be past the end if the topic was recreated.
        long end = endOffsets.computeIfAbsent(
                topicPartition, _ -> scan.endOffsets(List.of(topicPartition)).getOrDefault(topicPartition, 0L));
        TreeSet<Long> remaining = new TreeSet<>(offsets.headSet(end));
        List<ConsumerRecord<byte[], byte[]>> found = new ArrayList<>();
        while (!remaining.isEmpty()) {
            scan.read(
                    Map.of(topicPartition, remaining.first()),
                    Map.of(topicPartition, remaining.first() + 1),
                    isImpatient ? IMPATIENT_TIMEOUT : FETCH_TIMEOUT,
                    record -> {
                        if (remaining.remove(record.offset())) {
                            found.add(record);
                        }
                    });
            remaining.headSet(scan.position(topicPartition)).clear();
        }
        return found;
    }

    @Override
    public void close() {
        if (scanner != null) {
            scanner.close();
        }
    }
}
