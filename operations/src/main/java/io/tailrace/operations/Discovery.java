package io.tailrace.operations;

import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.client.KafkaErrors;
import io.tailrace.kafka.subscription.KnownSubscriptions;
import io.tailrace.kafka.topic.TopicDefaults;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.GroupAuthorizationException;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.errors.InterruptException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Adds to a configuration what only Kafka knows: the subscriptions that applications have brought, and the partition
 * count if none is stated. Subscriptions whose topics are deleted or hidden by ACLs are left out.
 */
public enum Discovery {
    /** Adds each subscription that is enrolled or has run, and was not forgotten. */
    RECORDED,
    /** Adds only those that an executor runs now, so that a removed one is neither judged nor changed. */
    RUNNING;

    public static final String UNREADABLE = "the subscriptions of applications cannot be read from Kafka";

    private static final Logger LOG = LoggerFactory.getLogger(Discovery.class);
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(10);

    /** @throws KafkaException if Kafka fails */
    public TailraceConfig complete(TailraceConfig config) {
        TailraceConfig impatient = config.with(ClientSettings.withShortTimeouts(config.kafka(), CALL_TIMEOUT));
        try (Admin admin = KafkaClients.admin(impatient.kafka())) {
            return config.with(TopicDefaults.fitPartitions(admin, impatient))
                    .subscribing(Stream.concat(config.subscriptions().stream(), unconfigured(admin, impatient).stream())
                            .sorted(Comparator.comparing(SubscriptionConfig::name))
                            .toList());
        }
    }

    /**
     * Like {@link #complete}, but waits for a slow Kafka.
     *
     * @throws OperationFailedException if Kafka fails
     */
    public TailraceConfig completeForVerb(TailraceConfig config) {
        try {
            return complete(config.with(ClientSettings.withPatience(config.kafka())))
                    .with(config.kafka());
        } catch (InterruptException stopping) {
            throw stopping;
        } catch (KafkaException e) {
            throw new OperationFailedException(UNREADABLE, e);
        }
    }

    /**
     * Like {@link #complete}, but warns and returns the given configuration if Kafka fails. Only for a verb that must
     * work while Kafka is down.
     */
    public TailraceConfig tryToComplete(TailraceConfig config) {
        try {
            return complete(config);
        } catch (InterruptException stopping) {
            throw stopping;
        } catch (KafkaException e) {
            LOG.warn(
                    "Only the configured subscriptions are covered, because those of applications cannot be read: {}",
                    e + KafkaErrors.advice(e));
            return config;
        }
    }

    private List<SubscriptionConfig> unconfigured(Admin admin, TailraceConfig config) {
        Topics topics = config.topicNames();
        String prefix = config.namespace().value() + ".";
        Set<String> visible = AdminCalls.await(admin.listTopics().names());
        Set<String> names = visible.stream()
                .filter(topic -> topic.startsWith(prefix))
                .map(topic -> topic.substring(prefix.length()).split("\\.", 2)[0])
                .filter(name -> Topics.isSubscriptionName(name)
                        && visible.containsAll(List.of(topics.redelivery(name), topics.deadLetters(name)))
                        && !config.subscriptionNames().contains(name))
                .collect(Collectors.toSet());
        // The list omits a topic that ACLs hide, whereas describing that topic fails.
        if (names.isEmpty()
                || AdminCalls.describeExisting(admin, List.of(topics.operations()))
                        .isEmpty()) {
            return List.of();
        }
        return KnownSubscriptions.read(config).unconfigured().stream()
                .filter(each -> names.contains(each.name()))
                .filter(each -> this == RECORDED
                        || config.sources().stream()
                                .map(source -> config.namespace().executorGroup(each.name(), source.name()))
                                .anyMatch(group -> hasMembers(admin, group)))
                .toList();
    }

    private static boolean hasMembers(Admin admin, String group) {
        try {
            return AdminCalls.await(admin.describeConsumerGroups(List.of(group)).all()).values().stream()
                    .anyMatch(each -> !each.members().isEmpty());
        } catch (GroupIdNotFoundException | GroupAuthorizationException _) {
            return false;
        }
    }
}
