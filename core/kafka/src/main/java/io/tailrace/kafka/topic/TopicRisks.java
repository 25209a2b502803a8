package io.tailrace.kafka.topic;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.OperationsKey;
import io.tailrace.kafka.client.AdminCalls;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/**
 * Finds the topic settings under which Kafka removes records that a part still needs. A consumer gets no error for a
 * record that compaction has removed, and anyone can change a topic after the parts have checked it at their start.
 * Omits topics whose settings this user may not read. Stateless.
 *
 * @param admin closed by the caller
 */
public record TopicRisks(Admin admin, TailraceConfig config) {

    private static final Set<String> REMOVING_SETTINGS = Set.of(
            TopicConfig.CLEANUP_POLICY_CONFIG, TopicConfig.RETENTION_MS_CONFIG, TopicConfig.RETENTION_BYTES_CONFIG);

    private static final String PREFIX = OperationsKey.TOPIC_RISKS.prefix();

    /** Returns what the upkeep of each source has found last, which is cheaper than to look again. */
    public static List<String> stored(TailraceConfig config) {
        Map<String, String> bySource = new OperationsTopic(config).read(PREFIX);
        return config.sources().stream()
                .flatMap(source -> bySource.getOrDefault(source.name(), "").lines())
                .distinct()
                .toList();
    }

    /** Stores the risks in the operations topic if they have changed. The configuration must have one source. */
    public void store(List<String> risks) {
        if (!risks.equals(stored(config))) {
            new OperationsTopic(config).write(PREFIX, Map.of(config.source().name(), String.join("\n", risks)));
        }
    }

    /** Returns the risks of Tailrace's own topics, each with its remedy. */
    public List<String> all() {
        TopicCatalog catalog = new TopicCatalog(config.topicNames(), config.topics());
        List<TopicSpec> specs = new ArrayList<>(catalog.all(config.subscriptionNames()));
        specs.add(catalog.subscriptionStream(1));
        for (String state :
                List.of("lane-changelog", "parked-changelog", "due-changelog", "past-changelog", "offsets")) {
            specs.add(catalog.compactedSpec(
                    config.namespace().routerApplicationId() + "-" + state, TopicSpec.Cleanup.COMPACT, 1, 0));
        }
        Map<String, Map<String, String>> found =
                settings(specs.stream().map(TopicSpec::name).toList());
        return specs.stream()
                .flatMap(spec -> spec
                        .compare(
                                new TopicSpec.ActualTopic(
                                        spec.partitions(),
                                        spec.replication(),
                                        found.getOrDefault(spec.name(), Map.of())),
                                config.kafka().bootstrapServers())
                        .stream())
                .filter(mismatch -> REMOVING_SETTINGS.contains(mismatch.setting()))
                .map(TopicSpec.Mismatch::message)
                .toList();
    }

    private Map<String, Map<String, String>> settings(Collection<String> topics) {
        Map<String, Map<String, String>> found = new TreeMap<>();
        admin.describeConfigs(topics.stream()
                        .map(name -> new ConfigResource(ConfigResource.Type.TOPIC, name))
                        .toList())
                .values()
                .forEach((topic, answer) -> found.put(topic.name(), await(answer)));
        return found;
    }

    private static Map<String, String> await(KafkaFuture<Config> answer) {
        try {
            return AdminCalls.await(answer).entries().stream()
                    .filter(entry -> entry.value() != null)
                    .collect(Collectors.toMap(ConfigEntry::name, ConfigEntry::value));
        } catch (UnknownTopicOrPartitionException | AuthorizationException _) {
            return Map.of();
        }
    }
}
