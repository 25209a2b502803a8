package io.tailrace.kafka.topic;

import io.tailrace.kafka.client.AdminCalls;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicCollection;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/**
 * What a broker has said about some topics. A topic that was asked for and is in neither map is missing. Immutable.
 *
 * @param existing by name; each description has the operations that this user may perform, if the cluster tells them
 * @param refused the topics that this user may not describe, with a {@link TopicAuthorizationException}, and illegal
 *     names, with an {@link InvalidTopicException}. Kafka refuses before it looks, so they may not exist.
 */
public record TopicSnapshot(Map<String, TopicDescription> existing, Map<String, ApiException> refused) {

    static final TopicSnapshot EMPTY = new TopicSnapshot(Map.of(), Map.of());

    public TopicSnapshot {
        existing = Map.copyOf(existing);
        refused = Map.copyOf(refused);
    }

    /**
     * Returns the description of a topic; empty if it is missing.
     *
     * @throws ApiException if the topic is {@linkplain #refused refused}
     */
    public Optional<TopicDescription> find(String topic) {
        ApiException refusal = refused.get(topic);
        if (refusal != null) {
            throw refusal;
        }
        return Optional.ofNullable(existing.get(topic));
    }

    /** Returns the topics that this user may not describe. */
    public Set<String> hidden() {
        return refused.keySet().stream()
                .filter(topic -> refused.get(topic) instanceof AuthorizationException)
                .collect(Collectors.toSet());
    }

    TopicSnapshot only(Set<String> topics) {
        Map<String, TopicDescription> found = new HashMap<>(existing);
        found.keySet().retainAll(topics);
        Map<String, ApiException> refusals = new HashMap<>(refused);
        refusals.keySet().retainAll(topics);
        return new TopicSnapshot(found, refusals);
    }

    /**
     * Asks Kafka anew. That takes one request while all topics keep the ids that this snapshot has, and else two or three.
     *
     * @throws KafkaException if the cluster is unreachable
     */
    TopicSnapshot next(Admin admin, Set<String> topics) {
        if (topics.isEmpty()) {
            return EMPTY;
        }
        return existing.keySet().containsAll(topics)
                ? only(topics).describeByIds(admin).orElseGet(() -> describeByNames(admin, topics))
                : describeByNames(admin, topics);
    }

    private Optional<TopicSnapshot> describeByIds(Admin admin) {
        List<Uuid> ids =
                existing.values().stream().map(TopicDescription::topicId).toList();
        Map<String, TopicDescription> found = new HashMap<>();
        try {
            AdminCalls.await(admin.describeTopics(TopicCollection.ofTopicIds(ids), options())
                            .allTopicIds())
                    .values()
                    .forEach(topic -> found.put(topic.name(), topic));
        } catch (TimeoutException | AuthenticationException | InterruptException outage) {
            throw outage;
        } catch (KafkaException changed) {
            // A topic is gone or hidden, or the cluster knows no ids. The names tell which.
            return Optional.empty();
        }
        return found.keySet().equals(existing.keySet())
                ? Optional.of(new TopicSnapshot(found, Map.of()))
                : Optional.empty();
    }

    /**
     * Describes topics once. A watcher uses {@link TopicView} instead.
     *
     * @throws KafkaException if the cluster is unreachable
     */
    public static TopicSnapshot describeByNames(Admin admin, Set<String> topics) {
        Map<String, TopicDescription> found = new HashMap<>();
        Map<String, ApiException> refusals = new HashMap<>();
        admin.describeTopics(topics, options()).topicNameValues().forEach((topic, answer) -> {
            try {
                found.put(topic, AdminCalls.await(answer));
            } catch (UnknownTopicOrPartitionException _) {
                // The topic is missing.
            } catch (AuthorizationException _) {
                // Kafka's own exception does not name the topic.
                refusals.put(topic, new TopicAuthorizationException(Set.of(topic)));
            } catch (InvalidTopicException e) {
                refusals.put(topic, e);
            }
        });
        return new TopicSnapshot(found, refusals);
    }

    private static DescribeTopicsOptions options() {
        return new DescribeTopicsOptions().includeAuthorizedOperations(true);
    }
}
