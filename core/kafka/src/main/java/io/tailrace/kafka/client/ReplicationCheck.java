package io.tailrace.kafka.client;

import io.tailrace.contract.Plural;
import io.tailrace.contract.config.KafkaConfig;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.DescribeClusterResult;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.QuorumInfo;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.InvalidReplicationFactorException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the broker settings with which Kafka cannot create its own topics for transactions and consumer groups. Clients
 * then only time out. It finds nothing if Kafka does not answer, or hides its settings. Thread-safe.
 *
 * <p>A replication factor matters only until its topic exists. {@code transaction.state.log.min.isr} and {@code
 * min.insync.replicas} need no check, because since Kafka 3.7 a broker lowers them to a partition's number of replicas.
 */
public final class ReplicationCheck {

    private static final Logger LOG = LoggerFactory.getLogger(ReplicationCheck.class);

    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(5);

    private static final List<InternalTopic> TOPICS = List.of(
            new InternalTopic("__transaction_state", "transaction.state.log.replication.factor"),
            new InternalTopic("__consumer_offsets", "offsets.topic.replication.factor"));

    /** The bootstrap servers of the clusters that a part of this process has checked at its start. */
    private static final Set<String> CHECKED = ConcurrentHashMap.newKeySet();

    private record InternalTopic(String name, String setting) {

        /** Any broker may create the topic, with its own value. 0 if none shows a value. */
        int copies(Collection<Config> brokers) {
            return brokers.stream()
                    .flatMap(broker -> Optional.ofNullable(broker.get(setting)).map(ConfigEntry::value).stream())
                    .filter(value -> value.matches("\\d{1,4}"))
                    .mapToInt(Integer::parseInt)
                    .min()
                    .orElse(0);
        }
    }

    /**
     * The settings that ask for more brokers than there are.
     *
     * @param title names the settings
     * @param isCertain false if the missing brokers may only be starting, so that no exit code should change
     */
    public record TooFewBrokers(String title, String remedy, boolean isCertain) {

        public String text() {
            return title + ". " + remedy;
        }
    }

    private ReplicationCheck() {}

    /** Finds nothing on a cluster that may have ACLs. */
    public static Optional<TooFewBrokers> find(KafkaConfig kafka) {
        return mayHaveAcls(kafka) ? Optional.empty() : findAfterTimeout(kafka);
    }

    /**
     * Tailrace's logins have no rights on the cluster. The brokers' audit log shows a denial even if a login only asks for
     * its rights there, and that should not happen to an installation that works.
     */
    private static boolean mayHaveAcls(KafkaConfig kafka) {
        return !KafkaSecurityValidator.protocol(kafka.properties()).equals("PLAINTEXT");
    }

    /** Asks any cluster, because something is wrong already. */
    static Optional<TooFewBrokers> findAfterTimeout(KafkaConfig kafka) {
        // A client would retry a closed port until its timeout.
        return ListenerProbe.acceptsConnections(kafka) ? ask(kafka) : Optional.empty();
    }

    private static Optional<TooFewBrokers> ask(KafkaConfig kafka) {
        try (Admin admin = KafkaClients.admin(ClientSettings.withCallTimeout(kafka, CALL_TIMEOUT))) {
            return find(admin);
        } catch (InterruptException stopping) {
            return Optional.empty(); // The thread stays interrupted.
        } catch (KafkaException e) {
            LOG.debug("Cannot compare the brokers' replication settings with their number", e);
            return Optional.empty();
        }
    }

    /** Logs the result at a part's start, once per process and cluster. Call it after Kafka has answered. */
    public static void logOnce(KafkaConfig kafka) {
        if (!mayHaveAcls(kafka) && CHECKED.add(kafka.bootstrapServers())) {
            ask(kafka).map(TooFewBrokers::text).ifPresent(LOG::warn);
        }
    }

    private static Optional<TooFewBrokers> find(Admin admin) {
        DescribeClusterResult cluster =
                admin.describeCluster(new DescribeClusterOptions().includeAuthorizedOperations(true));
        Set<AclOperation> rights = AdminCalls.await(cluster.authorizedOperations());
        if (rights != null && !rights.contains(AclOperation.DESCRIBE_CONFIGS)) {
            return Optional.empty();
        }
        List<Integer> brokers =
                AdminCalls.await(cluster.nodes()).stream().map(Node::id).toList();
        Map<String, Integer> excessive = excessiveSettings(admin, brokers);
        if (excessive.isEmpty()) {
            return Optional.empty();
        }
        boolean isCertain = false;
        try {
            // Kafka also places replicas on registered brokers that are down.
            NewTopic trial = new NewTopic(
                    "tailrace-dry-run", 1, Collections.max(excessive.values()).shortValue());
            AdminCalls.await(admin.createTopics(List.of(trial), new CreateTopicsOptions().validateOnly(true))
                    .all());
            return Optional.empty();
        } catch (InvalidReplicationFactorException tooFew) {
            isCertain = brokers.size() == 1 && quorumMembers(admin).equals(brokers);
        } catch (ApiException refused) {
            LOG.debug("The cluster does not tell whether it has further brokers", refused);
        }
        return Optional.of(describe(excessive, brokers.size(), isCertain));
    }

    /** Returns the values that exceed the running brokers, by the settings of the topics that do not exist yet. */
    private static Map<String, Integer> excessiveSettings(Admin admin, List<Integer> brokers) {
        Set<String> existing = AdminCalls.describeExisting(
                        admin, TOPICS.stream().map(InternalTopic::name).toList())
                .keySet();
        Map<String, Integer> excessive = new LinkedHashMap<>();
        if (existing.size() < TOPICS.size()) {
            List<ConfigResource> resources = brokers.stream()
                    .map(id -> new ConfigResource(ConfigResource.Type.BROKER, id.toString()))
                    .toList();
            Collection<Config> settings =
                    AdminCalls.await(admin.describeConfigs(resources).all()).values();
            TOPICS.stream()
                    .filter(topic -> !existing.contains(topic.name()) && topic.copies(settings) > brokers.size())
                    .forEach(topic -> excessive.put(topic.setting(), topic.copies(settings)));
        }
        return excessive;
    }

    /** Empty with ZooKeeper. */
    private static List<Integer> quorumMembers(Admin admin) {
        try {
            QuorumInfo quorum = AdminCalls.await(admin.describeMetadataQuorum().quorumInfo());
            return Stream.concat(quorum.voters().stream(), quorum.observers().stream())
                    .map(QuorumInfo.ReplicaState::replicaId)
                    .toList();
        } catch (ApiException refused) {
            LOG.debug("The cluster does not show its controllers", refused);
            return List.of();
        }
    }

    private static TooFewBrokers describe(Map<String, Integer> excessive, int brokers, boolean isCertain) {
        String actual = excessive.entrySet().stream().map(Object::toString).collect(Collectors.joining(" and "));
        String advised =
                excessive.keySet().stream().map(name -> name + "=" + brokers).collect(Collectors.joining(" and "));
        return new TooFewBrokers(
                "Kafka has too few brokers for " + actual,
                ("With %s running, Kafka cannot create its internal topics, so no row is delivered. Start more brokers,"
                                + " or set %s in each broker's configuration and restart it.")
                        .formatted(Plural.of(brokers, "broker"), advised),
                isCertain);
    }
}
