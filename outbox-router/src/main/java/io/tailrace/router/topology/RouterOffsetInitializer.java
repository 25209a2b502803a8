package io.tailrace.router.topology;

import io.tailrace.broker.FailureKinds;
import io.tailrace.broker.GroupOffsetInitializer;
import io.tailrace.broker.OffsetJournal;
import io.tailrace.broker.PartitionCountCheck;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import java.time.Clock;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.UnknownMemberIdException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Initializes and verifies the offsets of the router's consumer group.
 *
 * <p>Most input topics exist before the first member joins. A subscription's topic may be added while other routers
 * run. Only a member may commit then, so the member that is assigned one of its partitions commits the initial offsets.
 * Thread-safe.
 */
public final class RouterOffsetInitializer {

    private static final Logger LOG = LoggerFactory.getLogger(RouterOffsetInitializer.class);

    private final Admin admin;
    private final TailraceConfig config;
    private final Topics topics;
    private final OffsetJournal journal;
    private final String group;
    private final Pattern subscriptionTopicPattern;
    /** Subscription topics whose initial offsets are committed. */
    private final Set<String> initialized = ConcurrentHashMap.newKeySet();

    /** @param admin closed by the caller */
    public RouterOffsetInitializer(Admin admin, TailraceConfig config) {
        this.admin = admin;
        this.config = config;
        this.topics = config.topicNames();
        this.subscriptionTopicPattern = RouterTopology.subscriptionRetryPattern(topics);
        this.journal = new OffsetJournal(config);
        this.group = config.namespace().routerApplicationId();
    }

    /** Whether this router has verified its offsets for the subscription's retry topic. */
    public boolean readsRetryTopic(String subscription) {
        return initialized.contains(topics.retry(subscription));
    }

    OffsetJournal journal() {
        return journal;
    }

    /**
     * Ensures valid offsets before this router joins the group.
     *
     * @throws io.tailrace.contract.StartRefused listing each offset that is missing or out of range
     * @throws org.apache.kafka.common.KafkaException if the cluster is unreachable
     */
    public void ensureOffsets() {
        journal.ensure(admin);
        GroupOffsetInitializer initializer = new GroupOffsetInitializer(admin, config, group);
        initializer.ensureOffsets(List.of(RouterTopology.inputTopics(topics, List.of())));
        // Store the count only now: the call above refuses a raised count, because the new partitions have no offsets.
        new PartitionCountCheck(admin, config).storeCount();
        List<String> subscriptionTopics =
                config.subscriptionNames().stream().map(topics::retry).toList();
        if (initialized.containsAll(subscriptionTopics)) {
            return;
        }
        try {
            initializer.ensureOffsets(subscriptionTopics);
            initialized.addAll(subscriptionTopics);
        } catch (RuntimeException e) {
            if (FailureKinds.causes(e).noneMatch(UnknownMemberIdException.class::isInstance)) {
                throw e;
            }
            LOG.info("Other routers are running; the offsets of new subscription topics are initialized on assignment");
        }
    }

    /**
     * Ensures valid offsets for the subscription topics that a member was just assigned.
     *
     * @param committer commits as that member
     */
    void ensureOffsets(
            Collection<TopicPartition> assigned, Consumer<Map<TopicPartition, OffsetAndMetadata>> committer) {
        List<String> newTopics = assigned.stream()
                .map(TopicPartition::topic)
                .distinct()
                .filter(topic -> subscriptionTopicPattern.matcher(topic).matches() && !initialized.contains(topic))
                .toList();
        if (!newTopics.isEmpty()) {
            new GroupOffsetInitializer(admin, config, group, committer, false, Clock.systemUTC())
                    .ensureOffsets(newTopics);
            initialized.addAll(newTopics);
        }
    }
}
