package io.tailrace.executor;

import io.tailrace.broker.AdminCalls;
import io.tailrace.broker.OperationsTopic;
import io.tailrace.contract.config.SubscribedTopics;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.MemberDescription;
import org.apache.kafka.common.ConsumerGroupState;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects changes to a subscription's event patterns, so that a restart or rolling deployment skips no events. It
 * compares the patterns with those of the previous start and of the other group members. A member's {@code client.id}
 * ends with a digest of its patterns, which the operations topic resolves. Not thread-safe.
 */
final class SubscriptionPatterns {

    /** This member's behavior while other members have different patterns. */
    enum Role {
        /** Reads the routed topics. */
        READ,
        /** Leaves the routed topics to a member with wider patterns, whose events this member would skip. */
        YIELD,
        /** Reads, but a member with narrower patterns may still skip its events. */
        AWAIT_HANDOVER
    }

    private static final Logger LOG = LoggerFactory.getLogger(SubscriptionPatterns.class);

    private static final String DIGEST_PREFIX = "-patterns-";
    private static final String LAST_START = "last-start";

    private final OperationsTopic operations;
    private final String group;
    private final String prefix;
    private final String redeliveryTopic;
    private final String ownPatterns;
    private final String digest;
    private final Map<String, String> stored = new HashMap<>();
    private volatile Role current = Role.READ;

    SubscriptionPatterns(TailraceConfig config, SubscriptionConfig subscription) {
        this.operations =
                new OperationsTopic(config.kafka(), config.topicNames().operations());
        this.group = config.namespace()
                .executorGroup(subscription.name(), config.source().name());
        this.prefix = "patterns/" + group + "/";
        this.redeliveryTopic = config.topicNames().redelivery(subscription.name());
        this.ownPatterns = String.join("\n", subscription.events());
        this.digest = UUID.nameUUIDFromBytes(ownPatterns.getBytes(StandardCharsets.UTF_8))
                .toString()
                .substring(0, 8);
    }

    String group() {
        return group;
    }

    String clientIdSuffix() {
        return DIGEST_PREFIX + digest;
    }

    /** Release 0.1.0 stored no patterns. None counts as new then, so that no event is skipped. */
    List<String> ofPreviousStart() {
        return operations
                .read(prefix)
                .getOrDefault(LAST_START, ownPatterns)
                .lines()
                .toList();
    }

    /** Call this once the topics of new patterns have offsets. */
    void store() {
        operations.write(prefix, Map.of(LAST_START, ownPatterns, digest, ownPatterns));
    }

    /** Returns the role from the last comparison. Safe to call from any thread. */
    Role role() {
        return current;
    }

    void compareWithMembers(Admin admin) {
        Role next = findRole(admin);
        if (next != current) {
            LOG.info(
                    "The event patterns of this subscription's other executors have changed,"
                            + " as expected during a rolling deployment: group={} role={}",
                    group,
                    next);
            current = next;
        }
    }

    @SuppressWarnings({"deprecation", "removal"}) // kafka-clients 3.9 lacks the replacement.
    private Role findRole(Admin admin) {
        ConsumerGroupDescription described;
        try {
            described = Objects.requireNonNull(AdminCalls.await(
                            admin.describeConsumerGroups(List.of(group)).all())
                    .get(group));
        } catch (GroupIdNotFoundException e) {
            return Role.READ;
        }
        Role role = Role.READ;
        List<String> ours = ownPatterns.lines().toList();
        for (MemberDescription member : described.members()) {
            List<String> theirs = patternsOf(member.clientId()).lines().toList();
            if (SubscribedTopics.isWider(theirs, ours)) {
                return Role.YIELD;
            }
            // During a rebalance the members are listed without partitions.
            boolean mayRead = described.state() != ConsumerGroupState.STABLE
                    || member.assignment().topicPartitions().stream()
                            .anyMatch(each -> !each.topic().equals(redeliveryTopic));
            if (mayRead && SubscribedTopics.isWider(ours, theirs)) {
                role = Role.AWAIT_HANDOVER;
            }
        }
        return role;
    }

    /** Unknown patterns count as equal to ours. */
    private String patternsOf(String clientId) {
        if (!clientId.contains(DIGEST_PREFIX) || clientId.endsWith(digest)) {
            return ownPatterns;
        }
        String theirs = clientId.substring(clientId.lastIndexOf(DIGEST_PREFIX) + DIGEST_PREFIX.length());
        if (!stored.containsKey(theirs)) {
            stored.putAll(operations.read(prefix));
        }
        return stored.getOrDefault(theirs, ownPatterns);
    }
}
