package io.tailrace.benchmarks.contender;

import io.tailrace.embedded.harness.TopicScan;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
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
final class CopyPipeline extends Pipeline.Threaded {

    private static final long COMMIT_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final Servers servers;
    private final Site site;

    CopyPipeline(Servers servers, Site site) {
        this.servers = servers;
        this.site = site;
    }

    @Override
    public void start() {
        threads.start("limit-copy", this::run);
    }

    private void run() {
        Map<String, ?> settings = Map.of(ConsumerConfig.MAX_POLL_RECORDS_CONFIG, 1_000);
        try (TopicScan consumer = new TopicScan(servers.bootstrapServers(), List.of(site.rawTopic()), settings);
                KafkaProducer<byte[], byte[]> producer =
                        servers.producer(Map.of(ProducerConfig.TRANSACTIONAL_ID_CONFIG, group()))) {
            producer.initTransactions();
            copy(consumer, producer);
        }
    }

    private void copy(KafkaConsumer<byte[], byte[]> consumer, KafkaProducer<byte[], byte[]> producer) {
        int open = 0;
        long began = 0;
        while (threads.isRunning()) {
            for (ConsumerRecord<byte[], byte[]> row : consumer.poll(Duration.ofMillis(10))) {
                if (open++ == 0) {
                    began = System.nanoTime();
                    producer.beginTransaction();
                }
                producer.send(
                        new ProducerRecord<>(site.limitTopic(), null, null, row.key(), row.value(), row.headers()));
            }
            if (open > 0 && System.nanoTime() - began >= COMMIT_NANOS) {
                Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
                consumer.assignment()
                        .forEach(partition ->
                                offsets.put(partition, new OffsetAndMetadata(consumer.position(partition))));
                producer.sendOffsetsToTransaction(offsets, new ConsumerGroupMetadata(group()));
                producer.commitTransaction();
                done.addAndGet(open);
                open = 0;
            }
        }
    }

    private String group() {
        return site.database() + ".copy";
    }
}
