package io.tailrace.broker;

import io.tailrace.contract.config.KafkaConfig;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts how often a topic was deleted and recreated, which restarts its offsets at 0. The operations topic stores
 * {@code <generation> <topic id>} under {@code generation/<topic>}. Concurrent callers compute and write the same
 * value.
 *
 * @param number starts at 0
 */
public record TopicGeneration(int number, String topicId) {

    private static final Logger LOG = LoggerFactory.getLogger(TopicGeneration.class);

    private static final String PREFIX = "generation/";

    /**
     * Stores and returns the generation of an existing topic.
     *
     * @throws org.apache.kafka.common.KafkaException if the cluster is unreachable
     */
    public static int of(String topic, Admin admin, KafkaConfig kafka, String operationsTopic) {
        TopicGeneration current = update(
                        List.of(topic), admin, new OperationsTopic(kafka, operationsTopic), recreated -> {})
                .get(topic);
        if (current == null) {
            throw new UnknownTopicOrPartitionException("topic " + topic + " is missing");
        }
        return current.number();
    }

    /** Returns the last stored generation of each topic. */
    static Map<String, TopicGeneration> stored(OperationsTopic operations) {
        Map<String, TopicGeneration> generations = new HashMap<>();
        operations.read(PREFIX).forEach((topic, text) -> {
            String[] fields = text.split(" ", -1);
            generations.put(topic, new TopicGeneration(Integer.parseInt(fields[0]), fields[1]));
        });
        return generations;
    }

    /**
     * Stores and returns the generations of those topics that exist.
     *
     * @param onRecreated called with a topic before its new generation is stored, so again after a crash
     */
    static Map<String, TopicGeneration> update(
            Collection<String> topics, Admin admin, OperationsTopic operations, Consumer<String> onRecreated) {
        // Read before describing, so that an outdated id cannot replace a newer one.
        Map<String, TopicGeneration> stored = stored(operations);
        Map<String, TopicGeneration> current = new HashMap<>();
        Map<String, String> changed = new HashMap<>();
        AdminCalls.describeExisting(admin, topics).forEach((topic, description) -> {
            String id = description.topicId().toString();
            TopicGeneration generation = stored.get(topic);
            if (generation == null || !generation.topicId().equals(id)) {
                generation = new TopicGeneration(generation == null ? 0 : generation.number() + 1, id);
                changed.put(topic, generation.number() + " " + id);
                if (generation.number() > 0) {
                    LOG.warn(
                            "Topic was deleted and created again; records not yet read"
                                    + " from the old topic are gone: topic={} generation={}",
                            topic,
                            generation.number());
                    onRecreated.accept(topic);
                }
            }
            current.put(topic, generation);
        });
        operations.write(PREFIX, changed);
        return current;
    }
}
