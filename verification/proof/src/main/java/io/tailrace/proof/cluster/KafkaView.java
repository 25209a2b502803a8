package io.tailrace.proof.cluster;

import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.localservers.harness.BrokerCluster;
import io.tailrace.proof.child.EffectRecorder;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.KafkaException;

/** Asks the brokers for their roles, their replicas and the parts' consumer groups. Thread-safe. */
final class KafkaView implements AutoCloseable {

    static final String ROUTERS = Cluster.NAMESPACE.routerApplicationId();
    static final String EXECUTORS = Cluster.NAMESPACE.executorGroup(Topics.COMMANDS, Cluster.DATABASE);

    private static final String SUBSCRIBERS =
            Cluster.NAMESPACE.executorGroup(EffectRecorder.SUBSCRIPTION, Cluster.DATABASE);

    private final Admin admin;

    KafkaView(String bootstrapServers) {
        this.admin = KafkaClients.admin(new KafkaConfig(bootstrapServers, Map.of()));
    }

    int controller() {
        return AdminCalls.await(admin.describeMetadataQuorum().quorumInfo()).leaderId();
    }

    int coordinator(String group) {
        return describe(group).coordinator().id();
    }

    boolean hasTopic(String topic) {
        return holds(() -> AdminCalls.await(admin.listTopics().names()).contains(topic));
    }

    /** Whether both routers and both executors own partitions. */
    boolean areGroupsShared() {
        return holds(() -> List.of(ROUTERS, EXECUTORS, SUBSCRIBERS).stream()
                .map(this::describe)
                .allMatch(group -> group.groupState() == GroupState.STABLE && owners(group) == 2));
    }

    boolean doRoutersRead(String topic) {
        return holds(() -> describe(ROUTERS).members().stream()
                .flatMap(member -> member.assignment().topicPartitions().stream())
                .anyMatch(partition -> partition.topic().equals(topic)));
    }

    /** How far a second member has come in joining a group. */
    enum Joining {
        NOT_YET,
        REBALANCING,
        DONE
    }

    Joining joining(String group) {
        ConsumerGroupDescription found = describe(group);
        if (found.members().size() < 2) {
            return Joining.NOT_YET;
        }
        // Between the two rounds of a cooperative rebalance the group is stable, and the new member owns nothing.
        return found.groupState() == GroupState.STABLE && owners(found) == 2 ? Joining.DONE : Joining.REBALANCING;
    }

    /** Whether each partition is in sync on all brokers. */
    boolean areReplicasInSync() {
        return holds(() -> {
            Set<String> topics = AdminCalls.await(
                    admin.listTopics(new ListTopicsOptions().listInternal(true)).names());
            return AdminCalls.await(admin.describeTopics(topics).allTopicNames()).values().stream()
                    .flatMap(topic -> topic.partitions().stream())
                    .allMatch(partition -> partition.isr().size() == BrokerCluster.NODES.size());
        });
    }

    /** Gives a broker that has returned its partitions back, as Kafka would within five minutes. */
    void electPreferredLeaders() {
        AdminCalls.await(admin.electLeaders(ElectionType.PREFERRED, null).partitions());
    }

    @Override
    public void close() {
        admin.close(Duration.ZERO);
    }

    private ConsumerGroupDescription describe(String group) {
        return Objects.requireNonNull(
                AdminCalls.await(admin.describeConsumerGroups(List.of(group)).all())
                        .get(group));
    }

    private static long owners(ConsumerGroupDescription group) {
        return group.members().stream()
                .filter(member -> !member.assignment().topicPartitions().isEmpty())
                .count();
    }

    /** A question that Kafka cannot answer yet counts as answered with no. */
    private static boolean holds(BooleanSupplier question) {
        try {
            return question.getAsBoolean();
        } catch (KafkaException _) {
            return false;
        }
    }
}
