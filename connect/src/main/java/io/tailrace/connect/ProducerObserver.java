package io.tailrace.connect;

import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.producer.ProducerInterceptor;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.jspecify.annotations.Nullable;

/**
 * A producer interceptor that tells a Kafka Connect task the settings of the producer that Connect has created for it.
 * Connect has no API for that, but passes the settings to interceptors. This one changes no record.
 */
public final class ProducerObserver implements ProducerInterceptor<byte[], byte[]> {

    /** Entries are never removed: a connector's next producer replaces its entry. */
    private static final Map<String, ProducerSettings> BY_TRANSACTIONAL_ID = new ConcurrentHashMap<>();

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
    public ProducerRecord<byte[], byte[]> onSend(ProducerRecord<byte[], byte[]> record) {
        return record;
    }

    @Override
    public void onAcknowledgement(@Nullable RecordMetadata metadata, @Nullable Exception failure) {}

    @Override
    public void close() {}
}
