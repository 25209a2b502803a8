package io.tailrace.executor;

import io.tailrace.broker.client.AdminCalls;
import io.tailrace.broker.topic.OperationsTopic;
import io.tailrace.broker.topic.PatternHistory;
import io.tailrace.broker.topic.RecordedDeadLetterPolicies;
import io.tailrace.broker.topic.RecordedSubscriptions;
import io.tailrace.contract.config.RetentionConfig;
import io.tailrace.contract.config.SubscribedTopics;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.OperationsKey;
import io.tailrace.executor.consumer.PatternHandover;
import java.nio.charset.StandardCharsets;
import java.time.Clock;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.MemberDescription;
import org.apache.kafka.common.ConsumerGroupState;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects changes to a subscription's event patterns, so that a restart or rolling deployment skips no events. It
 * compares the patterns with those of the previous start and of the other group members. A member's {@code client.id}
 * ends with a digest of its patterns, which the operations topic resolves. One thread compares and stores; the
 * methods of {@link PatternHandover.Patterns} are thread-safe.
 */
final class SubscriptionPatterns implements PatternHandover.Patterns {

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
    private final Map<String, String> stored = new ConcurrentHashMap<>();
    private final PatternHistory history;
    private final RetentionConfig retention;
    private final Clock clock;

    /** Null until it is read. Guarded by this. */
    private @Nullable Map<String, PatternHistory.Start> starts;

    private final SubscriptionConfig subscription;
    private final RecordedSubscriptions recorded;
    private final boolean isDeclared;
    private boolean isRecorded;

    private volatile Role current = Role.READ;

    SubscriptionPatterns(TailraceConfig config, SubscriptionConfig subscription, Clock clock) {
        this.history = new PatternHistory(config, subscription.name());
        this.retention = config.retention();
        this.clock = clock;
        this.subscription = subscription;
        this.isDeclared = config.stated().isDeclared(subscription.name());
        this.recorded = new RecordedSubscriptions(config);
        this.operations =
                new OperationsTopic(config.kafka(), config.topicNames().operations());
        this.group = config.namespace()
                .executorGroup(subscription.name(), config.source().name());
        this.prefix = OperationsKey.PATTERNS.prefix(group);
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

    /**
     * The patterns that are not new: those of the previous start, and those that were added lately, before a narrower
     * executor started.
     */
    List<String> ofEarlierStarts() {
        return Stream.concat(ofPreviousStart().stream(), ownPatterns.lines().filter(this::wasAddedLately))
                .toList();
    }

    /** Release 0.1.0 stored no patterns. None counts as new then, so that no event is skipped. */
    private List<String> ofPreviousStart() {
        return operations
                .read(prefix)
                .getOrDefault(LAST_START, ownPatterns)
                .lines()
                .toList();
    }

    private boolean wasAddedLately(String pattern) {
        return addedAt(pattern)
                .filter(added -> !added.isBefore(oldestDeduplicated()))
                .isPresent();
    }

    /**
     * Call this once the topics of new patterns have offsets.
     *
     * @param fromEarliest whether the subscription is new, and begins at the oldest events
     */
    void store(boolean fromEarliest) {
        List<String> earlier = ofEarlierStarts();
        Map<String, PatternHistory.Start> added = new HashMap<>();
        ownPatterns
                .lines()
                .filter(pattern -> addedAt(pattern).isEmpty() || !SubscribedTopics.coversAll(earlier, List.of(pattern)))
                .forEach(pattern -> added.put(pattern, new PatternHistory.Start(clock.instant(), fromEarliest)));
        history.write(added);
        starts().putAll(added);
        operations.write(prefix, Map.of(LAST_START, ownPatterns, digest, ownPatterns));
    }

    /** Gives Kafka the starts that it has lost. */
    void restore(Map<String, PatternHistory.Start> lost) {
        history.write(lost);
        starts().putAll(lost);
        operations.write(prefix, Map.of(LAST_START, ownPatterns, digest, ownPatterns));
    }

    /** The starts by pattern, as Kafka has them. */
    synchronized Map<String, PatternHistory.Start> starts() {
        if (starts == null) {
            starts = new ConcurrentHashMap<>(history.read());
        }
        return starts;
    }

    @Override
    public String digest() {
        return digest;
    }

    @Override
    public List<String> resolve(String theirs) {
        if (!theirs.equals(digest) && !stored.containsKey(theirs)) {
            stored.putAll(operations.read(prefix));
        }
        return (theirs.equals(digest) ? ownPatterns : stored.getOrDefault(theirs, ""))
                .lines()
                .toList();
    }

    @Override
    public Optional<Instant> addedAt(String pattern) {
        return Optional.ofNullable(starts().get(pattern)).map(PatternHistory.Start::since);
    }

    @Override
    public Instant oldestDeduplicated() {
        return retention.oldestDeduplicated(clock.instant());
    }

    @Override
    public Instant now() {
        return clock.instant();
    }

    /** Returns the role from the last comparison. Safe to call from any thread. */
    Role role() {
        return current;
    }

    void compareWithMembers(Admin admin) {
        Role next = findRole(admin);
        // The widest running member has the last word, because it reads the events.
        if (next != Role.YIELD && (!isRecorded || next != current)) {
            new RecordedDeadLetterPolicies(recorded.config()).write(subscription);
            record();
            isRecorded = true;
        }
        if (next != current) {
            LOG.info(
                    "The event patterns of this subscription's other executors have changed,"
                            + " as expected during a rolling deployment: group={} role={}",
                    group,
                    next);
            current = next;
        }
    }

    /** A subscription that was only ever configured concerns only the processes that configure it. */
    private void record() {
        Optional<SubscriptionConfig> previous =
                Optional.ofNullable(recorded.read().get(subscription.name()));
        if (!isDeclared && previous.isEmpty()) {
            return;
        }
        List<String> dropped = previous.stream()
                .flatMap(before -> before.events().stream())
                .filter(pattern -> !SubscribedTopics.coversAll(subscription.events(), List.of(pattern)))
                .toList();
        if (!dropped.isEmpty()) {
            LOG.warn(
                    "Subscription {} no longer takes {}, and skips those events even if they are still unread. If that is"
                            + " not intended, restore their handlers and patterns, or give each service its own subscription",
                    subscription.name(),
                    dropped);
        }
        recorded.write(subscription);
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
            List<String> theirs = patternsOf(member.clientId(), ours);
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
    private List<String> patternsOf(String clientId, List<String> ours) {
        int at = clientId.lastIndexOf(DIGEST_PREFIX);
        List<String> theirs = at < 0 ? List.of() : resolve(clientId.substring(at + DIGEST_PREFIX.length()));
        return theirs.isEmpty() ? ours : theirs;
    }
}
