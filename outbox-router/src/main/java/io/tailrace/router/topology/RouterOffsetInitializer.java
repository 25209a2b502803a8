package io.tailrace.router.topology;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.kafka.client.FailureKinds;
import io.tailrace.kafka.client.MetadataLag;
import io.tailrace.kafka.offsets.GroupOffsetInitializer;
import io.tailrace.kafka.offsets.OffsetJournal;
import io.tailrace.kafka.offsets.RewoundOffsets;
import io.tailrace.kafka.offsets.TopicLosses;
import io.tailrace.kafka.topic.PartitionCountCheck;
import io.tailrace.router.destination.ChannelStates;
import java.time.Clock;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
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
    private final ChannelStates channelStates;
    private volatile boolean hasStarted;

    /** @param admin closed by the caller */
    public RouterOffsetInitializer(Admin admin, TailraceConfig config) {
        this.admin = admin;
        this.config = config;
        this.topics = config.topicNames();
        this.channelStates = new ChannelStates(config);
        this.journal = new OffsetJournal(config);
        this.group = config.namespace().routerApplicationId();
    }

    /** Tells which subscriptions may be read, and receives their refused offsets. */
    public ChannelStates channelStates() {
        return channelStates;
    }

    Topics topics() {
        return topics;
    }

    public OffsetJournal journal() {
        return journal;
    }

    /**
     * Ensures valid offsets before this router joins the group.
     *
     * @throws StartRefused listing each offset that is missing or out of range, except those of subscriptions
     * @throws org.apache.kafka.common.KafkaException if the cluster is unreachable
     */
    public void ensureOffsets() {
        if (hasStarted) {
            ensureOffsetsOnce();
            return;
        }
        MetadataLag.outlast(() -> {
            ensureOffsetsOnce();
            return true;
        });
    }

    private void ensureOffsetsOnce() {
        journal.ensure(admin);
        GroupOffsetInitializer initializer = new GroupOffsetInitializer(admin, config, group);
        initializer.ensureOffsets(RouterTopology.inputTopics(topics));
        // Store the count only now: the call above refuses a raised count, because the new partitions have no offsets.
        new PartitionCountCheck(admin, config).storeCount();
        if (hasStarted) {
            return;
        }
        try {
            initializer.ensureOffsets(
                    config.subscriptionNames().stream().map(topics::retry).toList());
        } catch (StartRefused e) {
            LOG.debug("The offsets of subscriptions are verified again on assignment, each on its own", e);
        } catch (RuntimeException e) {
            if (FailureKinds.causes(e).noneMatch(UnknownMemberIdException.class::isInstance)) {
                throw e;
            }
            LOG.info("Other routers are running; the offsets of new subscription topics are initialized on assignment");
        }
        hasStarted = true;
    }

    /** Returns the true offsets where Kafka has set back those of partitions that the caller is about to read. */
    Map<TopicPartition, OffsetAndMetadata> rewound(Map<TopicPartition, OffsetAndMetadata> committed) {
        // While the group has members, only they can reset an offset, and do so only for a subscription's new topic.
        return new RewoundOffsets(config)
                .findForReader(
                        admin,
                        committed,
                        each -> RouterTopology.subscriptionOf(each.topic(), topics)
                                .isPresent());
    }

    /**
     * Ensures valid offsets for the retry topic of a subscription, while the group has members.
     *
     * @param committer commits as a member
     * @throws StartRefused if offsets are missing or out of range, although the topic was not recreated
     */
    void ensureOffsets(String subscription, Consumer<Map<TopicPartition, OffsetAndMetadata>> committer) {
        List<String> retryTopic = List.of(topics.retry(subscription));
        // The consumer may notice a recreated topic before the monitor does.
        new TopicLosses(config).observe(admin, retryTopic);
        new GroupOffsetInitializer(admin, config, group, committer, false, Clock.systemUTC()).ensureOffsets(retryTopic);
    }
}
