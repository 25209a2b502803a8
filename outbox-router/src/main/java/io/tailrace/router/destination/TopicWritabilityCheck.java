package io.tailrace.router.destination;

import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.KafkaErrors;
import io.tailrace.kafka.topic.TopicSnapshot;
import io.tailrace.kafka.topic.TopicView;
import io.tailrace.router.routing.DestinationStatus;
import io.tailrace.router.routing.DestinationStatus.State;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.DescribeConfigsOptions;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/**
 * Checks whether Kafka topics exist and are writable, and reads their maximum message size. One thread at a time.
 *
 * <p>A topic's configuration costs the broker more than all else that an idle router asks. So it is read again only
 * while it can change the result.
 */
public final class TopicWritabilityCheck {

    /** A slower response counts as an outage. */
    private static final int TIMEOUT_MILLIS = 5_000;

    private final Admin admin;
    private final String bootstrapServers;

    private final Predicate<String> isInput;
    private final Predicate<String> isDestination;

    /** The last configuration of each topic in the last check. */
    private Map<Uuid, Config> configs = Map.of();

    /**
     * @param bootstrapServers used in the commands that error messages suggest
     * @param isInput selects the topics that the router only reads; they count as writable if it may read them
     * @param isDestination selects the topics whose maximum message size must be current
     */
    public TopicWritabilityCheck(
            Admin admin, String bootstrapServers, Predicate<String> isInput, Predicate<String> isDestination) {
        this.isDestination = isDestination;
        this.isInput = isInput;
        this.admin = admin;
        this.bootstrapServers = bootstrapServers;
    }

    /**
     * Returns the current state of each topic.
     *
     * @throws KafkaException if the cluster is unreachable
     */
    public Map<String, DestinationStatus> fetchStates(Set<String> topics, TopicView view) {
        TopicSnapshot described = view.look(topics);
        Map<String, DestinationStatus> states = new HashMap<>();
        List<TopicDescription> permitted = new ArrayList<>();
        for (String name : topics) {
            checkAccess(name, described, permitted::add).ifPresent(refusal -> states.put(name, refusal));
        }
        Map<ConfigResource, KafkaFuture<Config>> requested = admin.describeConfigs(
                        permitted.stream()
                                .filter(this::needsConfig)
                                .map(found -> resource(found.name()))
                                .toList(),
                        new DescribeConfigsOptions().timeoutMs(TIMEOUT_MILLIS))
                .values();
        Map<Uuid, Config> current = new HashMap<>();
        for (TopicDescription found : permitted) {
            KafkaFuture<Config> answer = requested.get(resource(found.name()));
            try {
                Config config = answer == null
                        ? Objects.requireNonNull(configs.get(found.topicId()))
                        : AdminCalls.await(answer);
                current.put(found.topicId(), config);
                states.put(found.name(), evaluate(found, config));
            } catch (UnknownTopicOrPartitionException gone) {
                states.put(found.name(), DestinationStatus.down(State.MISSING, "topic is missing"));
            } catch (AuthorizationException refused) {
                // The configuration is needed for the maximum message size.
                states.put(found.name(), forbidden(found.name(), "read the configuration of", "DescribeConfigs"));
            }
        }
        configs = current;
        return states;
    }

    /** With all replicas in sync, no value of {@code min.insync.replicas} refuses a write. */
    private boolean needsConfig(TopicDescription topic) {
        return isDestination.test(topic.name())
                || !configs.containsKey(topic.topicId())
                || topic.partitions().stream()
                        .anyMatch(each -> each.isr().size() < each.replicas().size());
    }

    /** Returns why the router cannot use the topic, or else passes on its description. */
    private Optional<DestinationStatus> checkAccess(
            String topic, TopicSnapshot described, Consumer<TopicDescription> onPermitted) {
        ApiException refusal = described.refused().get(topic);
        if (refusal != null) {
            return Optional.of(
                    refusal instanceof AuthorizationException
                            ? forbidden(topic, "see", "Describe")
                            : DestinationStatus.down(State.FORBIDDEN, String.valueOf(refusal.getMessage())));
        }
        TopicDescription found = described.existing().get(topic);
        if (found == null) {
            return Optional.of(DestinationStatus.down(State.MISSING, "topic is missing"));
        }
        Set<AclOperation> allowed = found.authorizedOperations();
        boolean isRead = isInput.test(topic);
        if (allowed != null && !allowed.contains(isRead ? AclOperation.READ : AclOperation.WRITE)) {
            return Optional.of(isRead ? forbidden(topic, "read", "Read") : forbidden(topic, "write", "Write"));
        }
        onPermitted.accept(found);
        return Optional.empty();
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
