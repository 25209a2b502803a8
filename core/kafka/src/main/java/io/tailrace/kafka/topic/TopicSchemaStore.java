package io.tailrace.kafka.topic;

import io.tailrace.contract.Deadline;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.format.SchemaStore;
import io.tailrace.contract.name.OperationsKey;
import io.tailrace.kafka.client.KafkaErrors;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a registry's answers in the operations topic, under {@code schema/<key>}. Thread-safe.
 *
 * <p>It reads all entries at once and remembers them. Putting an unchanged text costs nothing, so a caller repeats a
 * put to make up for one that failed.
 */
public final class TopicSchemaStore implements SchemaStore {

    private static final Logger LOG = LoggerFactory.getLogger(TopicSchemaStore.class);

    private static final String PREFIX = OperationsKey.SCHEMA.prefix();

    /** Other processes write too, but each read asks Kafka. */
    private static final Duration READ_INTERVAL = Duration.ofSeconds(30);

    private final OperationsTopic topic;
    private Map<String, String> entries = new HashMap<>();
    private @Nullable Deadline nextRead;
    private boolean isFailing;

    public TopicSchemaStore(TailraceConfig config) {
        this.topic = new OperationsTopic(config);
    }

    @Override
    public synchronized Optional<String> get(String key) {
        try {
            readIfStale();
        } catch (KafkaException e) {
            warn(e);
        }
        return Optional.ofNullable(entries.get(key));
    }

    @Override
    public synchronized void put(String key, String text) {
        try {
            if (!text.equals(entries.get(key))) {
                readIfStale();
            }
            if (!text.equals(entries.get(key))) {
                topic.write(PREFIX, Map.of(key, text));
                entries.put(key, text);
                isFailing = false;
            }
        } catch (KafkaException e) {
            warn(e);
        }
    }

    private void readIfStale() {
        if (nextRead == null || nextRead.isExpired()) {
            entries = topic.read(PREFIX);
            nextRead = Deadline.after(READ_INTERVAL);
        }
    }

    private void warn(KafkaException e) {
        if (!isFailing && !Thread.currentThread().isInterrupted()) {
            LOG.warn(
                    "The registry's answers cannot be kept in topic {}; after a restart, encoded events wait until the"
                            + " registry answers: {}{}",
                    topic.name(),
                    e.getMessage(),
                    KafkaErrors.advice(e));
        }
        isFailing = true;
    }
}
