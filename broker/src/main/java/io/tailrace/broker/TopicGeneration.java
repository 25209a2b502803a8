package io.tailrace.broker;

import io.tailrace.contract.config.KafkaConfig;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts how often a topic was deleted and recreated, which restarts its offsets at 0. The operations topic stores
 * {@code <generation> <topic id>} under {@code generation/<topic>}. Concurrent callers compute and write the same
 * value.
 */
public final class TopicGeneration {

    private static final Logger LOG = LoggerFactory.getLogger(TopicGeneration.class);

    private TopicGeneration() {}

    /**
     * Stores and returns the generation of an existing topic, starting at 0.
     *
     * @throws org.apache.kafka.common.KafkaException if the cluster is unreachable
     */
    public static int of(String topic, Admin admin, KafkaConfig kafka, String operationsTopic) {
        OperationsTopic operations = new OperationsTopic(kafka, operationsTopic);
        Optional<String[]> stored = operations.get("generation/" + topic).map(text -> text.split(" ", -1));
        String id = Objects.requireNonNull(
                        AdminCalls.await(admin.describeTopics(List.of(topic)).allTopicNames())
                                .get(topic))
                .topicId()
                .toString();
        int generation = 0;
        if (stored.isPresent()) {
            generation = Integer.parseInt(stored.get()[0]);
            if (stored.get()[1].equals(id)) {
                return generation;
            }
            generation++;
            LOG.warn(
                    "Topic was deleted and created again; records not yet read"
                            + " from the old topic are gone: topic={} generation={}",
                    topic,
                    generation);
        }
        operations.write("generation/", Map.of(topic, generation + " " + id));
        return generation;
    }
}
