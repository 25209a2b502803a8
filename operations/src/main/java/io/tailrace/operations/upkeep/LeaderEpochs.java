package io.tailrace.operations.upkeep;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.client.MarkerBugCheck;
import io.tailrace.kafka.topic.RecordedDestinations;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;

/**
 * Tells whether a partition may have lacked a leader between two passes, in which case brokers since 4.3 can drop its
 * transaction markers. Kafka raises a partition's epoch with each change of its leader. So the epochs also show an
 * outage that polling would miss, or during which no executor ran. They cannot tell it from an orderly handover.
 */
final class LeaderEpochs {

    /** A partition lacks its leader now. */
    static final long LEADERLESS = -1;

    /** The router's transactions also write there. */
    private static final String OFFSETS_TOPIC = "__consumer_offsets";

    private LeaderEpochs() {}

    /** Returns the sum over the topics that this user may describe, to which a new one adds nothing; 0 for older brokers. */
    static long sum(TailraceConfig config) {
        Admin admin = KafkaClients.admin(config.kafka());
        try {
            return MarkerBugCheck.isAffectedVersion(admin) ? sum(admin, topics(admin, config)) : 0;
        } finally {
            admin.close(Duration.ZERO);
        }
    }

    private static List<String> topics(Admin admin, TailraceConfig config) {
        Set<String> destinations = new RecordedDestinations(config).read().keySet();
        return AdminCalls.await(admin.listTopics(new ListTopicsOptions().listInternal(true))
                        .names())
                .stream()
                .filter(topic -> topic.startsWith(config.namespace().value() + ".")
                        || destinations.contains(topic)
                        || topic.equals(OFFSETS_TOPIC))
                .toList();
    }

    private static long sum(Admin admin, List<String> topics) {
        Map<TopicPartition, OffsetSpec> ends = new HashMap<>();
        for (TopicDescription topic : AdminCalls.describeExisting(admin, topics).values()) {
            for (TopicPartitionInfo partition : topic.partitions()) {
                if (partition.leader() == null || partition.leader().isEmpty()) {
                    return LEADERLESS;
                }
                ends.put(new TopicPartition(topic.name(), partition.partition()), OffsetSpec.latest());
            }
        }
        return AdminCalls.await(admin.listOffsets(ends).all()).values().stream()
                .mapToLong(end -> end.leaderEpoch().orElse(0))
                .sum();
    }
}
