package io.tailrace.benchmarks.contender;

import io.tailrace.embedded.harness.TopicScan;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

/**
 * Copies the raw topic unchanged to another topic, as the upper bound for router throughput. One stateless thread
 * commits records and offsets in the same transaction.
 */
final class CopyPipeline extends ContenderPipeline.Threaded {

    private final ServerAddresses servers;
    private final BenchmarkDatabase database;
    private final long commitIntervalNanos;

    CopyPipeline(ServerAddresses servers, BenchmarkDatabase database, Duration commitInterval) {
        this.commitIntervalNanos = commitInterval.toNanos();
        this.servers = servers;
        this.database = database;
    }

    @Override
    public void start() {
        threads.start("limit-copy", this::run);
    }

    private void run() {
        Map<String, Object> settings = Map.of(
                ConsumerConfig.MAX_POLL_RECORDS_CONFIG,
                1_000,
                ConsumerConfig.GROUP_ID_CONFIG,
                group(),
                ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG,
                false);
        try (TopicScan consumer = new TopicScan(servers.bootstrapServers(), List.of(database.rawTopic()), settings);
                KafkaProducer<byte[], byte[]> producer = servers.producer(Map.<String, Object>of(
                        ProducerConfig.TRANSACTIONAL_ID_CONFIG, group(), ProducerConfig.RETRY_BACKOFF_MS_CONFIG, 2))) {
            producer.initTransactions();
            copy(consumer, producer);
        }
    }

    private void copy(KafkaConsumer<byte[], byte[]> consumer, KafkaProducer<byte[], byte[]> producer) {
        int uncommitted = 0;
        long startNanos = 0;
        while (threads.isRunning()) {
            for (ConsumerRecord<byte[], byte[]> row : consumer.poll(Duration.ofMillis(10))) {
                if (uncommitted++ == 0) {
                    startNanos = System.nanoTime();
                    producer.beginTransaction();
                }
                var unused = producer.send(
                        new ProducerRecord<>(database.limitTopic(), null, null, row.key(), row.value(), row.headers()));
            }
            if (uncommitted > 0 && System.nanoTime() - startNanos >= commitIntervalNanos) {
                Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
                consumer.assignment()
                        .forEach(partition ->
                                offsets.put(partition, new OffsetAndMetadata(consumer.position(partition))));
                producer.sendOffsetsToTransaction(offsets, consumer.groupMetadata());
                producer.commitTransaction();
                done.addAndGet(uncommitted);
                uncommitted = 0;
            }
        }
    }

    private String group() {
        return database.name() + ".copy";
    }
}
