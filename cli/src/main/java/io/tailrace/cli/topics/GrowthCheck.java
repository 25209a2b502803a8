package io.tailrace.cli.topics;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.topic.PartitionCountCheck;
import io.tailrace.kafka.topic.TopicCatalog;
import io.tailrace.kafka.topic.TopicSpec;
import io.tailrace.operations.topics.Inventory;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;

/**
 * Finds the reasons why a namespace cannot grow that lie neither in its running parts nor in their unfinished work.
 * Changes nothing. Stateless.
 */
record GrowthCheck(Admin admin, Inventory inventory, Map<String, Integer> partitionCounts) {

    /** The audit feed and the dead letters are exempt, because a router may use their added partitions. */
    Optional<String> usedAddedPartitions() {
        Set<String> keyed = new HashSet<>(partitionCounts.keySet());
        keyed.remove(inventory.config().topicNames().auditFeed());
        inventory.deadLetterTopics().forEach(keyed::remove);
        try {
            new PartitionCountCheck(admin, inventory.config()).requireEmpty(keyed);
            return Optional.empty();
        } catch (StartRefused refused) {
            return Optional.ofNullable(refused.getMessage());
        }
    }

    /** Without it, a topic would be created later with the new count, but its group would have no offsets there. */
    Stream<String> missingTopics() {
        TailraceConfig config = inventory.config();
        return new TopicCatalog(config.topicNames(), config.topics())
                .routerTopics(List.of()).stream()
                        .map(TopicSpec::name)
                        .filter(topic -> !topic.equals(config.topicNames().operations()))
                        .filter(topic -> !partitionCounts.containsKey(topic))
                        .map("Topic %s is missing. Start the parts, which create it or say what to do"::formatted);
    }
}
