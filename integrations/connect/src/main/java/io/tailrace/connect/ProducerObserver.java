package io.tailrace.connect;

import io.tailrace.kafka.client.ByteProducer;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.producer.ProducerInterceptor;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.jspecify.annotations.Nullable;

/**
 * A producer interceptor that gives a Kafka Connect task what Connect has no API for. It changes no record. Thread-safe.
 *
 * <p>It tells the task the settings of its producer. It also prevents the partial commit that {@link ByteProducer}
 * describes: if the producer ran out of records within a transaction, the commit waits until all are answered. Waiting
 * every time would cost the producer's linger, and often leave Connect's own offset behind, which fails the task.
 */
public final class ProducerObserver implements ProducerInterceptor<byte[], byte[]> {

    /** Entries are never removed: a connector's next producer replaces its entry. */
    private static final Map<String, ProducerSettings> BY_TRANSACTIONAL_ID = new ConcurrentHashMap<>();

    /** After this time the broker has aborted the transaction, and refuses the commit. */
    private static final long MAX_WAIT_NANOS =
            TimeUnit.MILLISECONDS.toNanos(2 * ProducerSettings.MAX_TRANSACTION_TIMEOUT_MS);

    // All guarded by this.
    private long unanswered;
    private boolean isInTransaction;
    private boolean ranEmpty;

    /** Called by the producer through reflection. */
    public ProducerObserver() {}

    /** Returns the settings of the connector's producer, whose transactional id is {@code <group>-<connector>-0}. */
    static Optional<ProducerSettings> settingsOf(String connector) {
        return BY_TRANSACTIONAL_ID.values().stream()
                .filter(settings -> settings.transactionalId().endsWith("-" + connector + "-0"))
                // A longer id belongs to another connector, whose name ends with this one's.
                .min(Comparator.comparingInt(
                        settings -> settings.transactionalId().length()));
    }

    @Override
    public void configure(Map<String, ?> properties) {
        ProducerSettings.of(properties)
                .ifPresent(settings -> BY_TRANSACTIONAL_ID.put(settings.transactionalId(), settings));
    }

    @Override
    public synchronized ProducerRecord<byte[], byte[]> onSend(ProducerRecord<byte[], byte[]> record) {
        // Connect sends its offset just before it commits. The task's rows and positions all name their partition.
        isInTransaction = record.partition() != null;
        if (!isInTransaction && ranEmpty) {
            awaitAnswers();
            ranEmpty = false;
        }
        unanswered++;
        return record;
    }

    @Override
    public synchronized void onAcknowledgement(@Nullable RecordMetadata metadata, @Nullable Exception failure) {
        // One record may be counted, but not yet in the producer's buffer.
        if (--unanswered <= 1) {
            ranEmpty |= isInTransaction;
            notifyAll();
        }
    }

    private void awaitAnswers() {
        long deadline = System.nanoTime() + MAX_WAIT_NANOS;
        try {
            while (unanswered > 0 && deadline - System.nanoTime() > 0) {
                TimeUnit.NANOSECONDS.timedWait(this, deadline - System.nanoTime());
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void close() {}
}
