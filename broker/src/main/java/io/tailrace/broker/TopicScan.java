package io.tailrace.broker;

import io.tailrace.contract.config.KafkaConfig;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.Timer;

/** Reads ranges of offsets without a consumer group. Skips offsets that retention deletes meanwhile. For one thread. */
public final class TopicScan implements AutoCloseable {

    private static final Duration POLL = Duration.ofMillis(200);

    private final KafkaConsumer<byte[], byte[]> consumer;

    /** Reads committed records, unless the further consumer settings say otherwise. */
    public TopicScan(KafkaConfig kafka, Map<String, Object> further) {
        Map<String, Object> settings = ClientSettings.consumer(kafka);
        // The consumer fetches ahead, and does not close before that fetch is answered.
        settings.put(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, 20);
        settings.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest");
        settings.putAll(further);
        this.consumer = Clients.consumer(settings);
    }

    static TopicScan uncommitted(KafkaConfig kafka) {
        return new TopicScan(kafka, Map.of(ConsumerConfig.ISOLATION_LEVEL_CONFIG, "read_uncommitted"));
    }

    /** @throws UnknownTopicOrPartitionException if the topic is missing */
    public List<TopicPartition> partitions(String topic) {
        List<PartitionInfo> found = consumer.partitionsFor(topic);
        if (found.isEmpty()) {
            throw new UnknownTopicOrPartitionException("topic " + topic + " is missing");
        }
        return found.stream()
                .map(info -> new TopicPartition(topic, info.partition()))
                .toList();
    }

    boolean exists(TopicPartition partition) {
        return partition.partition() < consumer.partitionsFor(partition.topic()).size();
    }

    /** Where the last read has ended. */
    public long position(TopicPartition partition) {
        return consumer.position(partition);
    }

    /** The first retained offsets. */
    public Map<TopicPartition, Long> firsts(Collection<TopicPartition> partitions) {
        return consumer.beginningOffsets(partitions);
    }

    /** The ends of what can be read now. */
    public Map<TopicPartition, Long> ends(Collection<TopicPartition> partitions) {
        return consumer.endOffsets(partitions);
    }

    /** The offsets at a distance before the ends, or the first retained ones. */
    Map<TopicPartition, Long> before(Map<TopicPartition, Long> ends, long distance) {
        Map<TopicPartition, Long> from = new HashMap<>(firsts(ends.keySet()));
        ends.forEach((partition, end) -> from.merge(partition, end - distance, Math::max));
        return from;
    }

    /**
     * Reads at least up to the ends; the last poll may return later records.
     *
     * @throws TimeoutException if no record comes within {@code patience} before an end is reached
     */
    public void read(
            Map<TopicPartition, Long> from,
            Map<TopicPartition, Long> ends,
            Duration patience,
            Consumer<ConsumerRecord<byte[], byte[]>> reader) {
        consumer.assign(from.keySet());
        from.forEach(consumer::seek);
        Timer timer = Time.SYSTEM.timer(patience);
        ends.forEach((partition, end) -> {
            // A position also passes aborted records and markers, which poll does not return.
            while (consumer.position(partition) < end) {
                timer.update();
                if (timer.isExpired()) {
                    throw new TimeoutException(
                            "%s was not read to its end at offset %s, nothing has come for %s s: a transaction is open there, or its broker is down"
                                    .formatted(partition, end, patience.toSeconds()));
                }
                ConsumerRecords<byte[], byte[]> records = consumer.poll(POLL);
                records.forEach(reader);
                if (!records.isEmpty()) {
                    timer.updateAndReset(patience.toMillis());
                }
            }
        });
    }

    @Override
    public void close() {
        consumer.close(CloseOptions.timeout(Duration.ofSeconds(1)));
    }
}
