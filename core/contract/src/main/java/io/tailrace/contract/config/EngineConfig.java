package io.tailrace.contract.config;

import java.time.Duration;

/**
 * Settings of the engine, which copies rows from the WAL to Kafka.
 *
 * @param pollInterval how long a partial batch waits for more rows; unused if {@code pacesCommits} is set
 * @param maxBatchSize maximum rows per batch
 * @param maxQueueSize maximum rows read ahead; must exceed {@code maxBatchSize}
 * @param maxQueueBytes maximum bytes read ahead; bounds heap use with large payloads
 * @param heartbeatInterval time between transactional heartbeats, which advance the slot while the tables are idle
 * @param stopTimeout how long shutdown waits for Debezium
 * @param pacesCommits whether the time between commits adapts to what they cost
 */
public record EngineConfig(
        Duration pollInterval,
        int maxBatchSize,
        int maxQueueSize,
        long maxQueueBytes,
        Duration heartbeatInterval,
        Duration stopTimeout,
        boolean pacesCommits) {

    public EngineConfig {
        ConfigKeys.POLL_INTERVAL.validate(pollInterval);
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
