package io.tailrace.benchmarks.contender;

import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * The addresses of a benchmark's local PostgreSQL and broker. The database user is {@code postgres}, whose
 * password the driver finds by itself.
 */
public record ServerAddresses(int postgresPort, String bootstrapServers) {

    static final String HOST = "127.0.0.1";
    static final String USER = "postgres";

    public String jdbcUrl(BenchmarkDatabase database) {
        return "jdbc:postgresql://" + HOST + ":" + postgresPort + "/" + database.name() + "?user=" + USER;
    }

    /** The producer of the embedded EventRouter. Its batch size and linger are the same as Tailrace's. */
    KafkaProducer<byte[], byte[]> producer() {
        Map<String, Object> settings = new HashMap<>();
        settings.put(ProducerConfig.BOOTSTRAP_SERVERS_CONFIG, bootstrapServers);
        settings.put(ProducerConfig.ACKS_CONFIG, "all");
        settings.put(ProducerConfig.BATCH_SIZE_CONFIG, 128 * 1024);
        settings.put(ProducerConfig.LINGER_MS_CONFIG, 5);
        settings.put(ProducerConfig.BUFFER_MEMORY_CONFIG, 32L << 20);
        return new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
    }
}
