package io.tailrace.contract.config;

import java.time.Duration;

/**
 * Settings of the engine, which copies rows from the WAL to Kafka.
 *
 * @param pollInterval how long Debezium waits before it delivers a partial batch; a lower bound on latency
 * @param maxBatchSize maximum rows per batch
 * @param maxQueueSize maximum rows read ahead; must exceed {@code maxBatchSize}
 * @param maxQueueBytes maximum bytes read ahead; bounds heap use with large payloads
 * @param heartbeatInterval time between transactional heartbeats, which advance the slot while the tables are idle
 * @param stopTimeout how long shutdown waits for Debezium
 */
public record EngineConfig(
        Duration pollInterval,
        int maxBatchSize,
        int maxQueueSize,
        long maxQueueBytes,
        Duration heartbeatInterval,
        Duration stopTimeout) {

    public EngineConfig {
        Keys.POLL_INTERVAL.require(pollInterval);
        Keys.MAX_BATCH_SIZE.require(maxBatchSize);
        Keys.MAX_QUEUE_SIZE.require(maxQueueSize);
        Keys.MAX_QUEUE_BYTES.require(maxQueueBytes);
        Keys.HEARTBEAT_INTERVAL.require(heartbeatInterval);
        Keys.ENGINE_STOP_TIMEOUT.require(stopTimeout);
        if (maxQueueSize <= maxBatchSize) {
            throw new IllegalArgumentException(
                    "max-queue-size (%d) must be more than max-batch-size (%d)".formatted(maxQueueSize, maxBatchSize));
        }
    }
}
