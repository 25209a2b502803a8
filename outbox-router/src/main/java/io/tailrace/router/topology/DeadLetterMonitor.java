package io.tailrace.router.topology;

import io.tailrace.broker.ClientSettings;
import io.tailrace.broker.KafkaClients;
import io.tailrace.broker.KafkaHeaders;
import io.tailrace.broker.PeriodicTask;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.record.Bytes;
import io.tailrace.router.metrics.DeadLetterMetrics;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.TopicPartition;

/**
 * Consumes the dead letter topics in the background to keep the dead letter metrics current.
 *
 * <p>It needs its own consumer, because the topology does not read these topics and operators also write to them. Only
 * the row id, reason and time of each dead letter are kept. Every router instance counts all partitions.
 */
public final class DeadLetterMonitor implements AutoCloseable {

    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

    private static final Duration POLL_TIMEOUT = Duration.ofMillis(100);

    /** Limits memory use when the dead letters are large. */
    private static final int FETCH_BYTES = 1 << 20;

    private final KafkaConsumer<byte[], byte[]> consumer;
    private final Map<String, DeadLetterMetrics> gaugesByTopic;
    private final PeriodicTask task;

    /**
     * Starts the background task.
     *
     * @param gaugesByTopic the gauges to update, by topic
     */
    public DeadLetterMonitor(KafkaConfig kafka, Map<String, DeadLetterMetrics> gaugesByTopic) {
        Map<String, Object> settings = ClientSettings.consumer(kafka);

        settings.put(ConsumerConfig.FETCH_MAX_BYTES_CONFIG, FETCH_BYTES);
        settings.put(ConsumerConfig.MAX_PARTITION_FETCH_BYTES_CONFIG, FETCH_BYTES);
        this.consumer = KafkaClients.consumer(settings);
        this.gaugesByTopic = Map.copyOf(gaugesByTopic);
        this.task = new PeriodicTask("dead letter metrics", Duration.ZERO, POLL_INTERVAL, this::pollToEnd);
    }

    @Override
    public void close() {
        // Stop the task first, because the consumer is not thread-safe.
        task.close();
        consumer.close(Duration.ofSeconds(1));
    }

    private void pollToEnd() {
        if (consumer.assignment().isEmpty()) {
            List<TopicPartition> partitions = gaugesByTopic.keySet().stream()
                    .flatMap(topic -> consumer.partitionsFor(topic).stream())
                    .map(info -> new TopicPartition(info.topic(), info.partition()))
                    .toList();
            consumer.assign(partitions);
            consumer.seekToBeginning(partitions);
        }
        Map<TopicPartition, Long> ends = consumer.endOffsets(consumer.assignment());
        while (ends.entrySet().stream().anyMatch(end -> consumer.position(end.getKey()) < end.getValue())) {
            try {
                consumer.poll(POLL_TIMEOUT).forEach(this::count);
            } catch (OffsetOutOfRangeException e) {
                consumer.seekToBeginning(e.partitions());
            }
        }
        gaugesByTopic.values().forEach(DeadLetterMetrics::markCaughtUp);
    }

    private void count(ConsumerRecord<byte[], byte[]> record) {
        DeadLetterMetrics gauges = gaugesByTopic.get(record.topic());
        if (gauges == null || record.key() == null) {
            return;
        }
        Bytes rowId = Bytes.of(record.key());
        if (record.value() == null) {
            gauges.onTombstone(rowId);
        } else {
            gauges.onDeadLetter(
                    rowId, KafkaHeaders.fromKafka(record.headers()).reason().orElse(null), record.timestamp());
        }
    }
}
