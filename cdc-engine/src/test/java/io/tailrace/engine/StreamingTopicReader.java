package io.tailrace.engine;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/** Reads a topic's committed records from the beginning without keeping them in memory. */
final class StreamingTopicReader implements AutoCloseable {

    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    private static final Duration POLL_TIMEOUT = Duration.ofMillis(100);

    private final KafkaConsumer<byte[], byte[]> consumer;

    StreamingTopicReader(String bootstrapServers, String topic) {
        consumer = new KafkaConsumer<>(
                Map.of("bootstrap.servers", bootstrapServers, "isolation.level", "read_committed"),
                new ByteArrayDeserializer(),
                new ByteArrayDeserializer());
        List<TopicPartition> partitions = consumer.partitionsFor(topic).stream()
                .map(info -> new TopicPartition(info.topic(), info.partition()))
                .toList();
        consumer.assign(partitions);
        consumer.seekToBeginning(partitions);
    }

    /** Waits for the given number of committed records or for the timeout, then returns the topic's record count. */
    static int awaitRows(String bootstrapServers, String topic, int rows) {
        AtomicInteger read = new AtomicInteger();
        try (StreamingTopicReader reader = new StreamingTopicReader(bootstrapServers, topic)) {
            reader.readUntil(record -> read.incrementAndGet(), () -> read.get() >= rows, TIMEOUT);
            reader.readToEnd(record -> read.incrementAndGet());
        }
        return read.get();
    }

    /** Reads until the condition holds or the timeout expires. */
    void readUntil(Consumer<ConsumerRecord<byte[], byte[]>> action, BooleanSupplier done, Duration timeout) {
        long deadline = System.nanoTime() + timeout.toNanos();
        while (!done.getAsBoolean() && System.nanoTime() - deadline < 0) {
            consumer.poll(POLL_TIMEOUT).forEach(action);
        }
    }

    /** Reads up to the current end offsets. */
    void readToEnd(Consumer<ConsumerRecord<byte[], byte[]>> action) {
        Map<TopicPartition, Long> ends = consumer.endOffsets(consumer.assignment());
        while (ends.entrySet().stream().anyMatch(end -> consumer.position(end.getKey()) < end.getValue())) {
            consumer.poll(POLL_TIMEOUT).forEach(action);
        }
    }

    @Override
    public void close() {
        consumer.close();
    }
}
