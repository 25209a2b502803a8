package io.tailrace.broker;

import io.tailrace.contract.config.KafkaConfig;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** Fetches individual committed records of a topic by partition and offset. Connects on first use. Not thread-safe. */
public final class RecordsByOffset implements AutoCloseable {

    /** Only existing offsets are fetched, so a slower broker is treated as unavailable. */
    private static final Duration PATIENCE = Duration.ofSeconds(10);

    private final KafkaConfig kafka;
    private final String topic;

    /** The end offset of each partition when it was first accessed. */
    private final Map<TopicPartition, Long> ends = new HashMap<>();

    private @Nullable TopicScan opened;

    public RecordsByOffset(KafkaConfig kafka, String topic) {
        this.kafka = Objects.requireNonNull(kafka);
        this.topic = Objects.requireNonNull(topic);
    }

    /**
     * Fetches the record at an offset.
     *
     * @return empty if the topic has no committed record there
     * @throws KafkaException if Kafka is unreachable
     */
    public Optional<ConsumerRecord<byte[], byte[]>> at(int partition, long offset) {
        return at(partition, new TreeSet<>(List.of(offset))).stream().findFirst();
    }

    /**
     * Fetches the records at the offsets, omitting offsets without a committed record.
     *
     * @throws KafkaException if Kafka is unreachable
     */
    public List<ConsumerRecord<byte[], byte[]>> at(int partition, SortedSet<Long> offsets) {
        if (opened == null) {
            opened = new TopicScan(kafka, Map.of());
        }
        TopicScan scan = opened;
        TopicPartition from = new TopicPartition(topic, partition);
        if (!scan.exists(from)) {
            return List.of();
        }
        // The offsets may be past the end if the topic was recreated.
        long end = ends.computeIfAbsent(from, any -> scan.ends(List.of(from)).getOrDefault(from, 0L));
        TreeSet<Long> wanted = new TreeSet<>(offsets.headSet(end));
        List<ConsumerRecord<byte[], byte[]>> found = new ArrayList<>();
        while (!wanted.isEmpty()) {
            scan.read(Map.of(from, wanted.first()), Map.of(from, wanted.first() + 1), PATIENCE, record -> {
                if (wanted.remove(record.offset())) {
                    found.add(record);
                }
            });
            wanted.headSet(scan.position(from)).clear();
        }
        return found;
    }

    @Override
    public void close() {
        if (opened != null) {
            opened.close();
        }
    }
}
