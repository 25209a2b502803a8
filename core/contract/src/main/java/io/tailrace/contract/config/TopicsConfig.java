package io.tailrace.contract.config;

import java.time.Duration;

/**
 * Settings of the Kafka topics that Tailrace creates. Existing topics are checked at every start, and a mismatch is
 * reported with the command that fixes it.
 *
 * @param partitions partition count of raw, retry, redelivery and due topics; only {@code topics grow} raises it
 * @param replication replication factor of new topics
 * @param minInsyncReplicas applies to new topics; at most {@code replication}
 * @param autoCreate whether missing topics, including destinations, are created
 * @param maxMessageBytes record size limit of raw topics and destinations; retry, redelivery and dead letter topics
 *     allow {@value #OVERHEAD_BYTES} bytes more
 * @param rawRetention retention of raw topics, at least 14 days
 * @param history whether the parts record their history
 */
public record TopicsConfig(
        int partitions,
        int replication,
        int minInsyncReplicas,
        boolean autoCreate,
        int maxMessageBytes,
        Duration rawRetention,
        boolean history) {

    /** Allowance for delivery headers on topics that carry failed rows. */
    public static final int OVERHEAD_BYTES = 64 * 1024;

    /** Allowance for Kafka's framing around the largest record in a request. */
    private static final int FRAMING_BYTES = 1024;

    public TopicsConfig {
        ConfigKeys.PARTITIONS.validate(partitions);
        ConfigKeys.REPLICATION.validate(replication);
        ConfigKeys.MIN_INSYNC_REPLICAS.validate(minInsyncReplicas);
        ConfigKeys.MAX_MESSAGE_BYTES.validate((long) maxMessageBytes);
        ConfigKeys.RAW_RETENTION.validate(rawRetention);
        if (minInsyncReplicas > replication) {
            throw new IllegalArgumentException("min-insync-replicas (%d) must not be more than replication (%d)"
                    .formatted(minInsyncReplicas, replication));
        }
    }

    public TopicsConfig withPartitions(int count) {
        return new TopicsConfig(
                count, replication, minInsyncReplicas, autoCreate, maxMessageBytes, rawRetention, history);
    }

    /** Returns the record size limit of the due, retry, redelivery, dead letter and audit topics. */
    public int maxCarriedBytes() {
        return maxMessageBytes + OVERHEAD_BYTES;
    }

    /** Returns the producer request limit that admits a record of {@link #maxCarriedBytes()}. */
    public int maxRequestBytes() {
        return maxCarriedBytes() + FRAMING_BYTES;
    }
}
