package io.tailrace.executor.consumer;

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
final class InitialOffsetCommitter {

    private static final Duration COMMIT_TIMEOUT = Duration.ofSeconds(10);

    private record CommitRequest(Map<TopicPartition, OffsetAndMetadata> offsets, CompletableFuture<Void> done) {}

    private final Queue<CommitRequest> pending = new ConcurrentLinkedQueue<>();

    /**
     * Blocks until the offsets are committed. Must not be called on the consumer thread.
     *
     * @throws KafkaException if the commit failed or its result is unknown; the caller may retry
     */
    void commit(Map<TopicPartition, OffsetAndMetadata> offsets) {
        CommitRequest request = new CommitRequest(Map.copyOf(offsets), new CompletableFuture<>());
        pending.add(request);
        try {
            request.done().get(COMMIT_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException | TimeoutException e) {
            // Withdraw the request: a late commit could rewind another member's progress.
            pending.remove(request);
            throw new KafkaException("could not commit the initial offsets of %s".formatted(offsets.keySet()), e);
        } catch (InterruptedException stopping) {
            pending.remove(request);
            Thread.currentThread().interrupt();
            throw new KafkaException("interrupted while committing initial offsets", stopping);
        }
    }

    /** Consumer thread only. */
    void commitPending(KafkaConsumer<byte[], byte[]> consumer, Duration timeout) {
        for (CommitRequest request = pending.poll(); request != null; request = pending.poll()) {
            try {
                consumer.commitSync(request.offsets(), timeout);
                request.done().complete(null);
            } catch (KafkaException e) {
                request.done().completeExceptionally(e);
            }
        }
    }
}
