package io.tailrace.contract.config;

import java.time.Duration;
import java.util.Optional;

/**
 * Settings of the engine, which copies rows from the WAL to Kafka.
 *
 * @param pollInterval how long a partial batch waits for more rows; empty if the pauses between commits adapt to
 *     what the commits cost
 * @param maxBatchSize maximum rows per batch
 * @param maxQueueSize maximum rows read ahead; must exceed {@code maxBatchSize}
 * @param maxQueueBytes maximum bytes read ahead; bounds heap use with large payloads
 * @param heartbeatInterval time between transactional heartbeats, which advance the slot while the tables are idle
 * @param stopTimeout how long shutdown waits for Debezium
 */
public record EngineConfig(
        Optional<Duration> pollInterval,
        int maxBatchSize,
        int maxQueueSize,
        long maxQueueBytes,
        Duration heartbeatInterval,
        Duration stopTimeout) {

    public EngineConfig {
        pollInterval.ifPresent(ConfigKeys.POLL_INTERVAL::validate);
        ConfigKeys.MAX_BATCH_SIZE.validate(maxBatchSize);
        ConfigKeys.MAX_QUEUE_SIZE.validate(maxQueueSize);
        ConfigKeys.MAX_QUEUE_BYTES.validate(maxQueueBytes);
        ConfigKeys.HEARTBEAT_INTERVAL.validate(heartbeatInterval);
        ConfigKeys.ENGINE_STOP_TIMEOUT.validate(stopTimeout);
        if (maxQueueSize <= maxBatchSize) {
            throw new IllegalArgumentException(
                    "max-queue-size (%d) must be more than max-batch-size (%d)".formatted(maxQueueSize, maxBatchSize));
        }
    }
}
