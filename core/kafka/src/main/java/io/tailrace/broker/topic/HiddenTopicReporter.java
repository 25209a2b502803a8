package io.tailrace.broker.topic;

import io.tailrace.broker.client.AdminCalls;
import io.tailrace.broker.client.KafkaErrors;
import io.tailrace.contract.config.KafkaConfig;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns about subscribed topics that the Kafka user may not describe, which topic listings omit silently. Not
 * thread-safe.
 */
public final class HiddenTopicReporter {

    private static final Logger LOG = LoggerFactory.getLogger(HiddenTopicReporter.class);

    private final Set<String> reported = new HashSet<>();

    /**
     * Returns the hidden topics. Logs each once, and again if it was visible in between.
     *
     * @param wanted the topics that the subscription reads if they exist
     * @param listed the topics that the cluster lists
     */
    public Set<String> report(
            Admin admin, KafkaConfig kafka, String subscription, List<String> wanted, Set<String> listed) {
        Set<String> hidden = new HashSet<>();
        List<String> absent =
                wanted.stream().filter(topic -> !listed.contains(topic)).toList();
        admin.describeTopics(absent).topicNameValues().forEach((topic, future) -> {
            try {
                AdminCalls.await(future);
            } catch (TopicAuthorizationException e) {
                hidden.add(topic);
                if (reported.add(topic)) {
                    LOG.warn(
                            "Subscription {} may not describe topic {}; events there are not handled. {}",
                            subscription,
                            topic,
                            KafkaErrors.grantAdvice(kafka.bootstrapServers(), "Read", "--topic " + topic));
                }
            } catch (UnknownTopicOrPartitionException | InvalidTopicException missing) {
                LOG.trace("Topic {} does not exist", topic, missing);
            }
        });
        reported.retainAll(hidden);
        return hidden;
    }
}
