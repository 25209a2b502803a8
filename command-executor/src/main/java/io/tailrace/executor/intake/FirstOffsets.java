package io.tailrace.executor.intake;

import java.time.Duration;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;

/**
 * Hands the initial offsets of newly discovered topics to the consumer thread, which commits them. Kafka lets only a
 * member commit for an active group. Thread-safe.
 */
final class FirstOffsets {

    private static final Duration PATIENCE = Duration.ofSeconds(10);

    private record Wanted(Map<TopicPartition, OffsetAndMetadata> offsets, CompletableFuture<Void> done) {}

    private final Queue<Wanted> waiting = new ConcurrentLinkedQueue<>();

    /**
     * Blocks until the offsets are committed. Must not be called on the consumer thread.
     *
     * @throws KafkaException if the commit failed or its result is unknown; the caller may retry
     */
    void commit(Map<TopicPartition, OffsetAndMetadata> offsets) {
        Wanted wanted = new Wanted(Map.copyOf(offsets), new CompletableFuture<>());
        waiting.add(wanted);
        try {
            wanted.done().get(PATIENCE.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException | TimeoutException failed) {
            // Withdraw the request: a late commit could rewind another member's progress.
            waiting.remove(wanted);
            throw new KafkaException("could not commit the initial offsets of %s".formatted(offsets.keySet()), failed);
        } catch (InterruptedException stopping) {
            waiting.remove(wanted);
            Thread.currentThread().interrupt();
            throw new KafkaException("interrupted while committing initial offsets", stopping);
        }
    }

    /** Consumer thread only. */
    void commitWith(KafkaConsumer<byte[], byte[]> consumer, Duration timeout) {
        for (Wanted wanted = waiting.poll(); wanted != null; wanted = waiting.poll()) {
            try {
                consumer.commitSync(wanted.offsets(), timeout);
                wanted.done().complete(null);
            } catch (KafkaException failed) {
                wanted.done().completeExceptionally(failed);
            }
        }
    }
}
