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

/** Reads single committed records of a topic by partition and offset. Opens its client when it is needed; used by one thread. */
public final class RecordsByOffset implements AutoCloseable {

    /** The record is there or it is not: a broker that is slower than this is taken for one that is away. */
    private static final Duration PATIENCE = Duration.ofSeconds(10);

    private final KafkaConfig kafka;
    private final String topic;

    /** What was there when a partition was looked at first. */
    private final Map<TopicPartition, Long> ends = new HashMap<>();

    private @Nullable TopicScan opened;

    /** Names a topic; nothing is opened yet. */
    public RecordsByOffset(KafkaConfig kafka, String topic) {
        this.kafka = Objects.requireNonNull(kafka);
        this.topic = Objects.requireNonNull(topic);
    }

    /**
     * The record at an offset.
     *
     * @return empty when the topic does not have it, or not any more
     * @throws KafkaException when Kafka does not answer
     */
    public Optional<ConsumerRecord<byte[], byte[]>> at(int partition, long offset) {
        return at(partition, new TreeSet<>(List.of(offset))).stream().findFirst();
    }

    /**
     * The records at these offsets; without those that the topic does not have, or not any more.
     *
     * @throws KafkaException when Kafka does not answer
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
        // A topic that was created again may be shorter than it was.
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
