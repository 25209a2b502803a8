package io.tailrace.router.topology;

import io.tailrace.broker.AddedPartitions;
import io.tailrace.broker.Failures;
import io.tailrace.broker.GroupBeginning;
import io.tailrace.broker.OffsetJournal;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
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
 * Where the router's group begins to read. Most topics are there before its first member. That of a subscription may come later, while
 * other routers run: then only a member may commit for the group, and the one that is given a partition of the topic does. Thread-safe.
 */
public final class FirstOffsets {

    private static final Logger LOG = LoggerFactory.getLogger(FirstOffsets.class);

    private final Admin admin;
    private final TailraceConfig config;
    private final Topics topics;
    private final OffsetJournal journal;
    private final String group;
    private final Pattern ofSubscriptions;
    /** Topics of subscriptions whose first offsets are there. */
    private final Set<String> begun = ConcurrentHashMap.newKeySet();

    /** @param admin the caller's */
    public FirstOffsets(Admin admin, TailraceConfig config) {
        this.admin = admin;
        this.config = config;
        this.topics = config.topicNames();
        this.ofSubscriptions = RouterTopology.retryOfSubscriptions(topics);
        this.journal = new OffsetJournal(config);
        this.group = config.namespace().routerApplicationId();
    }

    OffsetJournal journal() {
        return journal;
    }

    /**
     * Makes sure of them before a member joins.
     *
     * @throws io.tailrace.contract.StartRefused naming each offset that is missing or out of range
     * @throws org.apache.kafka.common.KafkaException when the cluster cannot be asked
     */
    public void ensure() {

        journal.create(admin);
        GroupBeginning beginning = new GroupBeginning(admin, config, group);
        beginning.ensure(List.of(RouterTopology.sources(topics, List.of())));
        // Not earlier: a raised count is refused above, for lack of offsets.
        new AddedPartitions(admin, config).storeCount();
        List<String> late =
                config.subscriptionNames().stream().map(topics::retry).toList();
        if (begun.containsAll(late)) {
            return;
        }
        try {
            beginning.ensure(late);
            begun.addAll(late);
        } catch (RuntimeException failed) {
            if (Failures.causes(failed).noneMatch(UnknownMemberIdException.class::isInstance)) {
                throw failed;
            }
            LOG.info("Other routers run already: the one that is given a new subscription's topic begins with it");
        }
    }

    /**
     * Makes sure of those that a member needs for the partitions that it was just given.
     *
     * @param committing commits as that member
     */
    void ensure(Collection<TopicPartition> assigned, Consumer<Map<TopicPartition, OffsetAndMetadata>> committing) {
        List<String> fresh = assigned.stream()
                .map(TopicPartition::topic)
                .distinct()
                .filter(topic -> ofSubscriptions.matcher(topic).matches() && !begun.contains(topic))
                .toList();
        if (!fresh.isEmpty()) {
            new GroupBeginning(admin, config, group, committing, false).ensure(fresh);
            begun.addAll(fresh);
        }
    }
}
