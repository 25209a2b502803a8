package io.tailrace.kafka.client;

import io.tailrace.contract.Daemons;
import io.tailrace.kafka.client.Throttling.Traffic;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.function.DoubleSupplier;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.AuthenticationException;

/**
 * A non-transactional Kafka producer that recovers from a failed first login.
 *
 * <p>Kafka's producer never obtains a producer id after such a failure, so this class replaces it. A producer that has
 * written a record recovers by itself. Thread-safe.
 */
public final class LoginRetryingProducer {

    private final Map<String, Object> settings;
    private volatile boolean hasWritten;

    // Guarded by this.
    private KafkaProducer<byte[], byte[]> producer;
    private DoubleSupplier throttleMillis;
    private boolean loginFailed;
    private boolean closed;

    /** Connects in the background. */
    public LoginRetryingProducer(Map<String, Object> settings) {
        this.settings = Map.copyOf(settings);
        this.producer = KafkaClients.producer(settings);
        this.throttleMillis = Traffic.WRITES.delayIn(producer.metrics());
    }

    public Future<RecordMetadata> send(ProducerRecord<byte[], byte[]> record, Callback callback) {
        KafkaProducer<byte[], byte[]> delegate = current();
        try {
            return delegate.send(record, (metadata, failure) -> {
                if (failure == null) {
                    hasWritten = true;
                } else {
                    onFailure(delegate, failure);
                }
                callback.onCompletion(metadata, failure);
            });
        } catch (KafkaException failure) {
            onFailure(delegate, failure);
            throw failure;
        }
    }

    /** The longest delay that a quota has lately imposed on this producer. */
    public synchronized double throttleMillis() {
        return throttleMillis.getAsDouble();
    }

    /** Closes the producer, waiting up to the timeout for pending sends. */
    public void close(Duration timeout) {
        synchronized (this) {
            closed = true;
        }
        current().close(timeout);
    }

    @SuppressWarnings("ReferenceEquality") // Only this very producer counts.
    private synchronized void onFailure(KafkaProducer<byte[], byte[]> delegate, Exception failure) {
        loginFailed |= delegate == producer && FailureKinds.hasCause(failure, AuthenticationException.class);
    }

    private synchronized KafkaProducer<byte[], byte[]> current() {
        if (loginFailed && !hasWritten && !closed) {
            KafkaProducer<byte[], byte[]> old = producer;
            producer = KafkaClients.producer(settings);
            throttleMillis = Traffic.WRITES.delayIn(producer.metrics());
            loginFailed = false;
            // Closing waits for callbacks, which may need a lock that the caller holds.
            Daemons.start("tailrace-producer-close", () -> old.close(Duration.ZERO));
        }
        return producer;
    }
}
