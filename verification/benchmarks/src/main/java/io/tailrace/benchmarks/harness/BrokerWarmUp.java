package io.tailrace.benchmarks.harness;

import io.tailrace.embedded.harness.BackgroundThreads;
import io.tailrace.embedded.harness.TopicScan;
import io.tailrace.embedded.harness.Wait;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Sends the broker each kind of request that contenders send, so that the first contender does not wait for the JIT
 * compiler of the broker: plain and transactional writes, offsets in transactions, and reads. Single use.
 */
public final class BrokerWarmUp implements AutoCloseable {

    private static final String TOPIC = "broker-warm-up";
    private static final int CLIENTS = 4;
    private static final int RECORDS_PER_TRANSACTION = 10;
    private static final byte[] VALUE = new byte[400];

    private final BackgroundThreads threads = new BackgroundThreads();
    private final String servers;
    private final long endNanos;

    /** Starts the load, which lasts until {@link #close}. */
    public BrokerWarmUp(BenchmarkEnvironment environment, int minSeconds) throws Exception {
        this.servers = environment.bootstrapServers();
        environment.topics().reset(Set.of(), List.of(TOPIC));
        this.endNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(minSeconds);
        for (int i = 0; i < CLIENTS; i++) {
            String name = TOPIC + "-" + i;
            threads.start(name, () -> load(name));
        }
    }

    /** Waits until the load has lasted its minimum time. */
    public void await() {
        Wait.untilNanoTime(endNanos);
    }

    @Override
    public void close() {
        threads.close();
        threads.requireHealthy();
    }

    private void load(String name) {
        Map<String, Object> group =
                Map.of(ConsumerConfig.GROUP_ID_CONFIG, name, ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, false);
        try (var plain = producer(Map.of());
                var transactional = producer(Map.of(ProducerConfig.TRANSACTIONAL_ID_CONFIG, name));
                TopicScan reader = new TopicScan(servers, List.of(TOPIC), group)) {
            transactional.initTransactions();
            for (long number = 0; threads.isRunning(); number++) {
                transactional.beginTransaction();
                for (int partition = 0; partition < RECORDS_PER_TRANSACTION; partition++) {
                    var record = new ProducerRecord<byte[], byte[]>(TOPIC, partition, null, VALUE);
                    for (var producer : List.of(transactional, plain)) {
                        var unused = producer.send(record);
                    }
                }
                transactional.sendOffsetsToTransaction(
                        Map.of(new TopicPartition(TOPIC, 0), new OffsetAndMetadata(number)), reader.groupMetadata());
                transactional.commitTransaction();
                reader.poll(Duration.ofMillis(5));
            }
        }
    }

    private KafkaProducer<byte[], byte[]> producer(Map<String, ?> extraSettings) {
        Map<String, Object> settings = new HashMap<>(extraSettings);
        settings.put(ProducerConfig.BOOTSTRAP_SERVERS_CONFIG, servers);
        settings.put(ProducerConfig.RETRY_BACKOFF_MS_CONFIG, 5);
        return new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
    }
}
