package io.tailrace.operations.trace;

import io.tailrace.broker.client.AdminCalls;
import io.tailrace.broker.client.KafkaHeaders;
import io.tailrace.broker.read.TopicScanner;
import io.tailrace.broker.topic.KeyPartitions;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;

/**
 * Finds one committed record that matches a condition, reading only a limited amount of a Kafka topic. Not thread-safe.
 */
final class TopicSearch implements AutoCloseable {

    /** The limit for each searched range. A record counts 500 bytes more than its value, for its headers. */
    private static final long MAX_BYTES = 16 << 20;

    private static final int TAIL_OFFSETS = 5_000;

    private final TailraceConfig config;
    private final Admin admin;
    private final Duration timeout;
    private final TopicScanner scanner;

    TopicSearch(TailraceConfig config, Admin admin, Duration timeout) {
        this.config = config;
        this.admin = admin;
        this.timeout = timeout;
        this.scanner = TopicScanner.forLookups(config.kafka());
    }

    /**
     * Searches the records from a time on, and then the newest ones. An empty result does not prove absence.
     *
     * @param key the record key; if empty, all partitions share the limit
     */
    Optional<ConsumerRecord<byte[], byte[]>> find(
            String topic, Optional<String> key, Instant from, Predicate<Headers> isWanted) {
        List<TopicPartition> all = scanner.partitions(topic);
        // Partitions that were added later are used in some topics and ignored in others.
        List<TopicPartition> partitions = key.map(text -> Stream.of(
                                Math.min(all.size(), config.topics().partitions()), all.size())
                        .map(count -> new TopicPartition(
                                topic,
                                KeyPartitions.partitionFor(Bytes.utf8(text).array(), count)))
                        .distinct()
                        .toList())
                .orElse(all);
        var starts =
                AdminCalls.listOffsets(admin, partitions, OffsetSpec.forTimestamp(Math.max(0, from.toEpochMilli())));
        var ends = scanner.endOffsets(partitions);
        List<ConsumerRecord<byte[], byte[]>> found = new ArrayList<>();
        for (var range : List.of(starts, scanner.offsetsBefore(ends, TAIL_OFFSETS / partitions.size()))) {
            range.forEach((partition, start) -> {
                AtomicLong bytesLeft = new AtomicLong(MAX_BYTES / partitions.size());
                BooleanSupplier isDone = () -> !found.isEmpty() || bytesLeft.get() < 0;
                long end = ends.getOrDefault(partition, 0L);
                scanner.read(
                        Map.of(partition, start < 0 ? end : start), Map.of(partition, end), timeout, isDone, record -> {
                            bytesLeft.addAndGet(-500L - record.serializedValueSize());
                            if (isWanted.test(KafkaHeaders.fromKafka(record.headers()))) {
                                found.add(record);
                            }
                        });
            });
        }
        return found.stream().findFirst();
    }

    @Override
    public void close() {
        scanner.close();
    }
}
