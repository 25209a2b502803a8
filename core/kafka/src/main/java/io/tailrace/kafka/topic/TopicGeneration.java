package io.tailrace.kafka.topic;

import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.name.OperationsKey;
import io.tailrace.kafka.client.AdminCalls;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts how often a topic was deleted and recreated, which restarts its offsets at 0. The operations topic stores
 * {@code <generation> <topic id>} under {@code generation/<topic>}, followed by the predecessor's id if there is one.
 * Concurrent callers compute and write the same value.
 *
 * @param number starts at 0
 */
public record TopicGeneration(int number, String topicId) {

    private static final Logger LOG = LoggerFactory.getLogger(TopicGeneration.class);

    private static final String PREFIX = OperationsKey.GENERATION.prefix();

    /**
     * Stores and returns the generation of an existing topic.
     *
     * @throws org.apache.kafka.common.KafkaException if the cluster is unreachable
     */
    public static int of(String topic, Admin admin, KafkaConfig kafka, String operationsTopic) {
        TopicGeneration current = update(List.of(topic), admin, new OperationsTopic(kafka, operationsTopic), _ -> {})
                .get(topic);
        if (current == null) {
            throw new UnknownTopicOrPartitionException("topic " + topic + " is missing");
        }
        return current.number();
    }

    /** Returns the last stored generation of each topic. */
    public static Map<String, TopicGeneration> stored(OperationsTopic operations) {
        Map<String, TopicGeneration> generations = new HashMap<>();
        operations.read(PREFIX).forEach((topic, text) -> generations.put(topic, parse(text)));
        return generations;
    }

    /**
     * Stores this generation for a topic whose records a verb has moved, so that the change counts as no loss.
     *
     * @param predecessorId of the topic that it replaces on the same cluster
     */
    public void store(String topic, Optional<String> predecessorId, OperationsTopic operations) {
        operations.write(
                PREFIX,
                Map.of(
                        topic,
                        number + " " + topicId + predecessorId.map(" "::concat).orElse("")));
    }

    private static TopicGeneration parse(String text) {
        String[] fields = text.split(" ", -1);
        return new TopicGeneration(Integer.parseInt(fields[0]), fields[1]);
    }

    /**
     * Stores and returns the generations of those topics that exist.
     *
     * @param onRecreated called with a topic before its new generation is stored, so again after a crash
     */
    public static Map<String, TopicGeneration> update(
            Collection<String> topics, Admin admin, OperationsTopic operations, Consumer<String> onRecreated) {
        // Read before describing, so that an outdated id cannot replace a newer one.
        Map<String, String> stored = operations.read(PREFIX);
        Map<String, TopicGeneration> current = new HashMap<>();
        Map<String, String> changed = new HashMap<>();
        AdminCalls.describeExisting(admin, topics).forEach((topic, description) -> {
            String id = description.topicId().toString();
            String text = stored.getOrDefault(topic, "");
            TopicGeneration generation = text.isEmpty() ? null : parse(text);
            // A broker whose metadata lag still reports the predecessor's id.
            if (generation == null || !text.contains(" " + id)) {
                String predecessor = generation == null ? "" : " " + generation.topicId();
                generation = new TopicGeneration(generation == null ? 0 : generation.number() + 1, id);
                changed.put(topic, generation.number() + " " + id + predecessor);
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
