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
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.jspecify.annotations.Nullable;

/** Reads single committed records of a topic by partition and offset. Opens its client when it is needed; used by one thread. */
public final class RecordsByOffset implements AutoCloseable {

    /** The record is there or it is not: a broker that is slower than this is taken for one that is away. */
    private static final Duration PATIENCE = Duration.ofSeconds(10);

    private static final Duration POLL = Duration.ofMillis(200);

    private final KafkaConfig kafka;
    private final String topic;

    /** What was there when a partition was looked at first. */
    private final Map<TopicPartition, Long> ends = new HashMap<>();

    private @Nullable KafkaConsumer<byte[], byte[]> opened;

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
        KafkaConsumer<byte[], byte[]> consumer = consumer();
        if (consumer.partitionsFor(topic).stream().noneMatch(info -> info.partition() == partition)) {
            return List.of();
        }
        TopicPartition from = new TopicPartition(topic, partition);
        consumer.assign(List.of(from));
        // A topic that was made anew may be shorter than it was.
        TreeSet<Long> wanted = new TreeSet<>(offsets.headSet(end(consumer, from)));
        List<ConsumerRecord<byte[], byte[]>> found = new ArrayList<>();
        while (!wanted.isEmpty()) {
            long first = wanted.first();
            try {
                consumer.seek(from, first);
                found.addAll(next(consumer, from, wanted));
                wanted.headSet(consumer.position(from)).clear();
            } catch (OffsetOutOfRangeException expired) {
                wanted.remove(first);
            }
        }
        return found;
    }

    /** What of the wanted comes with the next records. */
    private static List<ConsumerRecord<byte[], byte[]>> next(
            KafkaConsumer<byte[], byte[]> consumer, TopicPartition from, TreeSet<Long> wanted) {
        long deadline = System.nanoTime() + PATIENCE.toNanos();
        // A position also passes aborted records and the ends of transactions, which poll does not return.
        while (consumer.position(from) <= wanted.first()) {
            if (System.nanoTime() - deadline > 0) {
                throw new TimeoutException("%s at offset %s was not read in time".formatted(from, wanted.first()));
            }
            List<ConsumerRecord<byte[], byte[]>> records = consumer.poll(POLL).records(from);
            if (!records.isEmpty()) {
                return records.stream()
                        .filter(record -> wanted.contains(record.offset()))
                        .toList();
            }
        }
        return List.of();
    }

    private long end(KafkaConsumer<byte[], byte[]> consumer, TopicPartition partition) {
        return ends.computeIfAbsent(
                partition, each -> consumer.endOffsets(List.of(each)).getOrDefault(each, 0L));
    }

    private KafkaConsumer<byte[], byte[]> consumer() {
        KafkaConsumer<byte[], byte[]> consumer = opened;
        if (consumer == null) {
            Map<String, Object> settings = ClientSettings.consumer(kafka);
            settings.remove(ConsumerConfig.GROUP_ID_CONFIG);
            consumer = Clients.consumer(settings);
            opened = consumer;
        }
        return consumer;
    }

    @Override
    public void close() {
        if (opened != null) {
            opened.close();
        }
    }
}
