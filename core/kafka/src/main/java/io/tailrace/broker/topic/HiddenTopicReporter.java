package io.tailrace.broker.topic;

import io.tailrace.broker.client.KafkaErrors;
import io.tailrace.contract.config.KafkaConfig;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns about subscribed topics that the Kafka user may not describe, which topic listings omit silently. Not
 * thread-safe.
 */
public final class HiddenTopicReporter {

    private static final Logger LOG = LoggerFactory.getLogger(HiddenTopicReporter.class);

    private final Set<String> reported = new HashSet<>();

    /** Logs each of the topics that are hidden now once, and again if it was visible in between. */
    public void report(KafkaConfig kafka, String subscription, Collection<String> hidden) {
        for (String topic : hidden) {
            if (reported.add(topic)) {
                LOG.warn(
                        "Subscription {} may not describe topic {}; events there are not handled. {}",
                        subscription,
                        topic,
                        KafkaErrors.grantAdvice(kafka.bootstrapServers(), "Read", "--topic " + topic));
            }
        }
        reported.retainAll(hidden);
    }
}
