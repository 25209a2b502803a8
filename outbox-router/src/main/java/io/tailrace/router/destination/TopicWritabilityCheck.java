package io.tailrace.router.destination;

import io.tailrace.broker.client.AdminCalls;
import io.tailrace.broker.client.KafkaErrors;
import io.tailrace.router.routing.DestinationStatus;
import io.tailrace.router.routing.DestinationStatus.State;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.DescribeConfigsOptions;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/** Checks whether Kafka topics exist and are writable, and reads their maximum message size. Stateless. */
public final class TopicWritabilityCheck {

    /** A slower response counts as an outage. */
    private static final int TIMEOUT_MILLIS = 5_000;

    private final Admin admin;
    private final String bootstrapServers;

    private final Predicate<String> isInput;

    /**
     * @param bootstrapServers used in the commands that error messages suggest
     * @param isInput selects the topics that the router only reads; they count as writable if it may read them
     */
    public TopicWritabilityCheck(Admin admin, String bootstrapServers, Predicate<String> isInput) {
        this.isInput = isInput;
        this.admin = admin;
        this.bootstrapServers = bootstrapServers;
    }

    /**
     * Returns the current state of each topic.
     *
     * @throws KafkaException if the cluster is unreachable
     */
    public Map<String, DestinationStatus> fetchStates(Set<String> topics) {
        List<String> names = List.copyOf(topics);
        Map<String, KafkaFuture<TopicDescription>> described = admin.describeTopics(
                        names,
                        new DescribeTopicsOptions()
                                .includeAuthorizedOperations(true)
                                .timeoutMs(TIMEOUT_MILLIS))
                .topicNameValues();
        Map<ConfigResource, KafkaFuture<Config>> configured = admin.describeConfigs(
                        names.stream().map(TopicWritabilityCheck::resource).toList(),
                        new DescribeConfigsOptions().timeoutMs(TIMEOUT_MILLIS))
                .values();
        Map<String, DestinationStatus> states = new HashMap<>();
        for (String name : names) {
            states.put(
                    name,
                    evaluate(
                            name,
                            Objects.requireNonNull(described.get(name)),
                            Objects.requireNonNull(configured.get(resource(name)))));
        }
        return states;
    }

    private DestinationStatus evaluate(
            String topic, KafkaFuture<TopicDescription> description, KafkaFuture<Config> config) {
        TopicDescription found;
        try {
            found = AdminCalls.await(description);
        } catch (UnknownTopicOrPartitionException e) {
            return DestinationStatus.down(State.MISSING, "topic is missing");
        } catch (InvalidTopicException refused) {
            return DestinationStatus.down(State.FORBIDDEN, String.valueOf(refused.getMessage()));
        } catch (AuthorizationException refused) {
            return forbidden(topic, "see", "Describe");
        }
        Set<AclOperation> allowed = found.authorizedOperations();
        boolean isRead = isInput.test(topic);
        if (allowed != null && !allowed.contains(isRead ? AclOperation.READ : AclOperation.WRITE)) {
            return isRead ? forbidden(topic, "read", "Read") : forbidden(topic, "write", "Write");
        }
        try {
            return evaluate(found, AdminCalls.await(config));
        } catch (UnknownTopicOrPartitionException gone) {
            return DestinationStatus.down(State.MISSING, "topic is missing");
        } catch (AuthorizationException refused) {
            // The configuration is needed for the maximum message size.
            return forbidden(topic, "read the configuration of", "DescribeConfigs");
        }
    }

    private static DestinationStatus evaluate(TopicDescription description, Config config) {
        int minInsync = intSetting(config, TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG, 1);
        for (TopicPartitionInfo partition : description.partitions()) {
            // The broker caps min.insync.replicas at the replica count.
            int required = Math.min(minInsync, partition.replicas().size());
            if (partition.leader() == null || partition.isr().size() < required) {
                return DestinationStatus.down(
                        State.UNAVAILABLE,
                        "partition %d has %d replicas in sync and needs %d with a leader"
                                .formatted(
                                        partition.partition(), partition.isr().size(), required));
            }
        }
        return DestinationStatus.writable(
                        intSetting(config, TopicConfig.MAX_MESSAGE_BYTES_CONFIG, 0),
                        description.partitions().size())
                .withTopicId(description.topicId().toString());
    }

    private DestinationStatus forbidden(String topic, String action, String operation) {
        return DestinationStatus.down(
                State.FORBIDDEN,
                "this user may not %s the topic. %s"
                        .formatted(action, KafkaErrors.grantAdvice(bootstrapServers, operation, "--topic " + topic)));
    }

    private static int intSetting(Config config, String name, int defaultValue) {
        var entry = config.get(name);
        return entry == null || entry.value() == null ? defaultValue : Integer.parseInt(entry.value());
    }

    private static ConfigResource resource(String topic) {
        return new ConfigResource(ConfigResource.Type.TOPIC, topic);
    }
}
