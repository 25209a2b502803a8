package io.tailrace.broker;

import io.tailrace.contract.config.KafkaConfig;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Makes every Kafka client of the product. Settings start from {@link ClientSettings}; the caller adds its own and closes the client. */
public final class Clients {

    private Clients() {}

    /** An admin client with no settings of the caller's. */
    public static Admin admin(KafkaConfig kafka) {
        return admin(ClientSettings.admin(kafka));
    }

    /** An admin client with settings that started from {@link ClientSettings#admin}. */
    public static Admin admin(Map<String, Object> settings) {
        return Admin.create(settings);
    }

    /** A producer with settings that started from {@link ClientSettings#producer}. */
    public static KafkaProducer<byte[], byte[]> producer(Map<String, Object> settings) {
        return new ByteProducer(settings);
    }

    /** A consumer with settings that started from {@link ClientSettings#consumer}. */
    public static KafkaConsumer<byte[], byte[]> consumer(Map<String, Object> settings) {
        return new ByteConsumer(settings);
    }

    /** The base class for a producer that overrides methods. */
    public static class ByteProducer extends KafkaProducer<byte[], byte[]> {

        protected ByteProducer(Map<String, Object> settings) {
            super(settings, new ByteArraySerializer(), new ByteArraySerializer());
        }
    }

    /** The base class for a consumer that overrides methods. */
    public static class ByteConsumer extends KafkaConsumer<byte[], byte[]> {

        protected ByteConsumer(Map<String, Object> settings) {
            super(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        }
    }
}
