package io.tailrace.executor.subscription;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.executor.consumer.SubscriptionOffsets;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.offsets.GroupProgress;
import io.tailrace.kafka.topic.PartitionHistory;
import io.tailrace.kafka.topic.TopicCatalog;
import io.tailrace.kafka.topic.TopicProvisioner;
import io.tailrace.kafka.topic.TopicSnapshot;
import io.tailrace.kafka.topic.TopicSpec;
import io.tailrace.kafka.topic.TopicView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.GroupSubscribedToTopicException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Watches the topics of a subscription, and creates its own again if they are deleted. One thread only. */
public final class SubscriptionTopics implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(SubscriptionTopics.class);

    private static final Duration INTERVAL = Duration.ofSeconds(3);

    private static final Duration CREATE_TIMEOUT = Duration.ofSeconds(10);

    private final TailraceConfig config;
    private final TopicView view;
    private final List<TopicSpec> own;

    /** The hash of each topic's id; set before the topic is consumed. Any thread may read it. */
    public final Map<String, String> idHashes = new ConcurrentHashMap<>();

    private boolean hasOnlyOwnOffsets;

    public SubscriptionTopics(TailraceConfig config, String subscription) {
        this.config = config;
        this.view = new TopicView(config.kafka(), INTERVAL);
        TopicCatalog catalog = new TopicCatalog(config);
        this.own = new ArrayList<>(catalog.restorableTopics(subscription));
        own.add(catalog.subscriptionStream(catalog.destinationPartitions()));
    }

    /**
     * Returns those of the topics that exist.
     *
     * @throws TopicAuthorizationException if this user may not describe one
     */
    public List<String> look(Admin admin, List<String> topics) {
        Set<String> names = new HashSet<>(topics);
        if (config.topics().autoCreate()) {
            own.forEach(spec -> names.add(spec.name()));
        }
        TopicSnapshot found = view.look(names);
        if (config.topics().autoCreate()) {
            createMissing(admin, found.existing().keySet());
        }
        List<String> hidden = topics.stream().filter(found.hidden()::contains).toList();
        if (!hidden.isEmpty()) {
            throw new TopicAuthorizationException(Set.copyOf(hidden));
        }
        found.existing().forEach((name, topic) -> idHashes.put(name, SubscriptionOffsets.topicIdHash(topic.topicId())));
        return topics.stream().filter(found.existing()::containsKey).toList();
    }

    /** A router recreates them only if its configuration has the subscription. It reports those that stay missing. */
    private void createMissing(Admin admin, Set<String> existing) {
        TopicProvisioner provisioner =
                new TopicProvisioner(admin, config.kafka().bootstrapServers(), true);
        own.stream()
                .filter(spec -> !existing.contains(spec.name()))
                // A first router that a quota refuses deletes only the dead letter topics that it created.
                .filter(spec -> spec.cleanup() == TopicSpec.Cleanup.DELETE
                        || PartitionHistory.read(config).stored().isPresent())
                .forEach(spec -> provisioner.createAsync(spec, CREATE_TIMEOUT).exceptionally(error -> {
                    LOG.debug("Topic {} cannot be created", spec.name(), error);
                    return null;
                }));
    }

    /**
     * Deletes the offsets that a catch-up has left in other topics, for which Kafka's tools would show a growing lag.
     * Without the right to do so, they expire.
     */
    public void deleteOtherOffsets(Admin admin, String group, List<String> topics) {
        if (hasOnlyOwnOffsets) {
            return;
        }
        Set<TopicPartition> others =
                new HashSet<>(GroupProgress.read(admin, group).partitions().keySet());
        others.removeIf(partition -> topics.contains(partition.topic()));
        try {
            if (!others.isEmpty()) {
                AdminCalls.await(admin.deleteConsumerGroupOffsets(group, others).all());
            }
            hasOnlyOwnOffsets = true;
        } catch (GroupSubscribedToTopicException e) {
            LOG.debug("A member of group {} has yet to leave its catch-up", group, e);
        } catch (AuthorizationException _) {
            hasOnlyOwnOffsets = true;
        }
    }

    public Duration untilNextLook() {
        return view.untilNextLook();
    }

    @Override
    public void close() {
        view.close();
    }
}
