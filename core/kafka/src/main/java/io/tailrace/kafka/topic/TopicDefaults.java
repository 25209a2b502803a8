package io.tailrace.kafka.topic;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.config.TopicsConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.topic.PartitionHistory.StoredCount;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.QuorumInfo;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.InvalidReplicationFactorException;
import org.apache.kafka.common.errors.RetriableException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fits the keys of {@code topics} that a configuration omits to the Kafka cluster. In doubt a default stays, so that the
 * checks at the start refuse it by its key. Changes nothing in Kafka. Stateless.
 */
public final class TopicDefaults {
    private static final Logger LOG = LoggerFactory.getLogger(TopicDefaults.class);
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(3);

    /** The default of {@code topics.partitions} up to release 0.4. */
    private static final int EARLIER_DEFAULT = 12;

    /** A destination's count limits its consumers, and raising it later reorders their keys. */
    private static final int DESTINATION_PARTITIONS = 12;

    private TopicDefaults() {}

    /** Returns the partition count of a new destination. */
    public static int destinationPartitions(TailraceConfig config) {
        int count = config.topics().partitions();
        return config.stated().omitsTopics("partitions") ? Math.max(DESTINATION_PARTITIONS, count) : count;
    }

    /** Whether the cluster can make a difference to this configuration. */
    public static boolean dependOnCluster(TailraceConfig config) {
        return config.stated().omitsTopics("partitions") || mayLowerReplication(config);
    }

    private static boolean mayLowerReplication(TailraceConfig config) {
        return config.stated().omitsTopics("replication")
                && (config.stated().omitsTopics("min-insync-replicas")
                        || config.topics().minInsyncReplicas() == 1);
    }

    /** Returns the settings with which a part starts; empty while Kafka does not answer, or refuses the login. */
    public static Optional<TopicsConfig> fit(TailraceConfig config) {
        TailraceConfig impatient = config.with(ClientSettings.withShortTimeouts(config.kafka(), CALL_TIMEOUT));
        try (Admin admin = KafkaClients.admin(impatient.kafka())) {
            TopicsConfig topics = fitPartitions(admin, impatient);
            return Optional.of(
                    mayLowerReplication(config) && isSingleNode(admin, config)
                            ? with(topics, topics.partitions(), 1, 1)
                            : topics);
        } catch (KafkaException e) {
            LOG.debug("Cannot fit the topic settings to the cluster yet", e);
            return Optional.empty();
        }
    }

    /** Returns the configuration with which an engine would start, for the verbs that act or judge in its place. */
    public static TailraceConfig fitted(TailraceConfig config) {
        return dependOnCluster(config)
                ? fit(config.with(ClientSettings.withPatience(config.kafka())))
                        .map(config::with)
                        .orElse(config)
                : config;
    }

    /** Returns the settings with the namespace's partition count, unless the configuration states one. */
    public static TopicsConfig fitPartitions(Admin admin, TailraceConfig config) {
        TopicsConfig topics = config.topics();
        return config.stated().omitsTopics("partitions")
                ? existingCount(admin, config)
                        .map(count -> with(topics, count, topics.replication(), topics.minInsyncReplicas()))
                        .orElse(topics)
                : topics;
    }

    private static Optional<Integer> existingCount(Admin admin, TailraceConfig config) {
        Topics names = config.topicNames();
        Set<String> visible = AdminCalls.await(admin.listTopics().names());
        Optional<StoredCount> stored = visible.contains(names.operations())
                ? PartitionHistory.readIfAllowed(config).stored()
                : Optional.empty();
        List<String> keyed = Stream.of(
                        names.rawEvents(), names.rawCommands(), names.commands(), names.retry(Topics.COMMANDS))
                .filter(visible::contains)
                .toList();
        return stored.map(StoredCount::count).or(() -> likelyCount(admin, keyed));
    }

    /**
     * Partitions beyond the smallest topic's or beyond any default were probably added. A topic that lacks a partition
     * to which others were written does not count, because a broker may have recreated it with its own default.
     */
    private static Optional<Integer> likelyCount(Admin admin, List<String> keyed) {
        Map<String, TopicDescription> found = AdminCalls.describeExisting(admin, keyed);
        TreeSet<Integer> counts = new TreeSet<>();
        found.values().forEach(topic -> counts.add(Math.min(topic.partitions().size(), EARLIER_DEFAULT)));
        if (counts.size() > 1) {
            AdminCalls.listOffsets(admin, AdminCalls.listPartitions(admin, found.keySet()), OffsetSpec.latest())
                    .forEach((partition, end) -> counts.removeIf(
                            count -> end > 0 && count <= partition.partition() && count < EARLIER_DEFAULT));
        }
        return counts.stream().findFirst();
    }

    /** Kafka lists only running brokers, so a cluster that is starting or partly down needs the further checks. */
    private static boolean isSingleNode(Admin admin, TailraceConfig config) {
        List<Integer> brokers = AdminCalls.await(admin.describeCluster().nodes()).stream()
                .map(Node::id)
                .toList();
        if (brokers.size() != 1) {
            return false;
        }
        try {
            QuorumInfo quorum = AdminCalls.await(admin.describeMetadataQuorum().quorumInfo());
            List<Integer> members = Stream.concat(quorum.voters().stream(), quorum.observers().stream())
                    .map(QuorumInfo.ReplicaState::replicaId)
                    .toList();
            if (members.equals(brokers)
                    || (quorum.observers().size() == 1 && isSetUpAlone(admin, brokers.getFirst()))) {
                // Kafka also places replicas on registered brokers that are down.
                NewTopic twoCopies = new NewTopic(config.topicNames().operations() + "-dry-run", 1, (short) 2);
                AdminCalls.await(admin.createTopics(List.of(twoCopies), new CreateTopicsOptions().validateOnly(true))
                        .all());
            }
            return false;
        } catch (InvalidReplicationFactorException noSecondBroker) {
            return true;
        } catch (RetriableException outage) {
            throw outage;
        } catch (ApiException refused) {
            LOG.debug("The cluster does not tell whether it has further brokers", refused);
            return false;
        }
    }

    /** Tells a lone broker from the first of a new cluster, whose others have yet to register with the controller. */
    private static boolean isSetUpAlone(Admin admin, int broker) {
        ConfigResource resource = new ConfigResource(ConfigResource.Type.BROKER, Integer.toString(broker));
        return AdminCalls.await(admin.describeConfigs(List.of(resource)).all()).values().stream()
                .map(settings -> settings.get("transaction.state.log.replication.factor"))
                .anyMatch(copies -> copies != null && "1".equals(copies.value()));
    }

    private static TopicsConfig with(TopicsConfig topics, int partitions, int replication, int minInsync) {
        return new TopicsConfig(
                partitions,
                replication,
                minInsync,
                topics.autoCreate(),
                topics.maxMessageBytes(),
                topics.rawRetention(),
                topics.history());
    }
}
