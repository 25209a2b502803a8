package io.tailrace.operations.progress;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.read.TopicScanner;
import java.time.Clock;
import java.time.Duration;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;

/**
 * Reads the progress for as long as a process runs. It keeps its clients until a read fails, because each new one logs
 * all its settings. It samples only backlogs that are late, and estimates no arrivals. Not thread-safe.
 */
public final class ProgressReader implements AutoCloseable {

    private final TailraceConfig config;
    private final Clock clock;
    private @Nullable Admin admin;
    private @Nullable TopicScanner scanner;

    /** Does not connect yet. */
    public ProgressReader(TailraceConfig config, Clock clock) {
        this.config = config;
        this.clock = clock;
    }

    /** @throws KafkaException if Kafka fails */
    public KafkaProgress read() {
        try {
            if (admin == null) {
                admin = KafkaClients.admin(KafkaProgress.withTimeouts(config));
            }
            if (scanner == null) {
                scanner = TopicScanner.forPeeking(KafkaProgress.withTimeouts(config));
            }
            return KafkaProgress.readBriefly(config, admin, scanner, clock);
        } catch (RuntimeException e) {
            close();
            throw e;
        }
    }

    /** A later read connects again. */
    @Override
    public void close() {
        Admin oldAdmin = admin;
        TopicScanner oldScanner = scanner;
        admin = null;
        scanner = null;
        try (oldScanner) {
            if (oldAdmin != null) {
                oldAdmin.close(Duration.ZERO);
            }
        }
    }
}
