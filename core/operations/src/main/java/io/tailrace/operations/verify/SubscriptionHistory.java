package io.tailrace.operations.verify;

import io.tailrace.broker.topic.PatternHistory;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.name.OperationsKey;
import io.tailrace.contract.name.RowName;
import io.tailrace.contract.route.RoutePattern;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.TopicPartition;

/**
 * Says whether a subscription had to handle an event, from what its executors wrote to the operations topic: their
 * patterns at each start, since when they have had each, and when they began to read each topic. Not thread-safe.
 */
final class SubscriptionHistory {

    /** Whether an event was the subscription's to handle. */
    enum Duty {
        OWED,
        /** Owed, but the partition's reader lacks the pattern. The next reader that has it goes back for the event. */
        DEFERRED,
        /** The event is older than the subscription, or than its pattern. */
        PREDATES,
        /** The executor that started last does not have the pattern, although this configuration does. */
        DISPUTED
    }

    /** The metadata of an offset has the digest of its reader's patterns, if a topic's hash follows as a second tag. */
    private static final Pattern READER = Pattern.compile("[^@]*@([0-9a-f]{8})[^@]*@[^@]*");

    private record Start(List<String> patterns, long time) {}

    private final SubscriptionConfig subscription;
    private final String redeliveryTopic;
    private final String patternsPrefix;
    private final String begunPrefix;
    private final String sincePrefix;
    private final Map<String, Long> sinceByPattern = new HashMap<>();
    private final Map<String, List<String>> patternsByDigest = new HashMap<>();
    private final Map<TopicPartition, String> readers = new HashMap<>();
    private final Map<List<String>, Start> firstStarts = new HashMap<>();
    private final Map<String, Long> begunByTopic = new HashMap<>();
    private List<String> latest;

    SubscriptionHistory(SubscriptionConfig subscription, String source, String group, String redeliveryTopic) {
        this.redeliveryTopic = redeliveryTopic;
        this.sincePrefix = PatternHistory.prefix(subscription.name(), source);
        this.subscription = subscription;
        this.patternsPrefix = OperationsKey.PATTERNS.prefix(group);
        this.begunPrefix = OperationsKey.BEGUN.prefix(group);
        this.latest = subscription.events();
    }

    /** Takes the records of the operations topic, in order. */
    void add(String key, String value, long time) {
        if (key.equals(patternsPrefix + "last-start")) {
            latest = value.lines().toList();
        }
        if (key.startsWith(patternsPrefix)) {
            firstStarts.computeIfAbsent(value.lines().toList(), patterns -> new Start(patterns, time));
            patternsByDigest.put(
                    key.substring(patternsPrefix.length()), value.lines().toList());
        } else if (key.startsWith(sincePrefix)) {
            PatternHistory.Start.parse(value)
                    .ifPresent(start -> sinceByPattern.put(
                            key.substring(sincePrefix.length()),
                            start.fromEarliest()
                                    ? Long.MIN_VALUE
                                    : start.since().toEpochMilli()));
        } else if (key.startsWith(begunPrefix)) {
            begunByTopic.put(key.substring(begunPrefix.length()), time);
        }
    }

    /** Takes the metadata of the group's committed offset. */
    void addCommit(TopicPartition partition, String metadata) {
        Matcher tag = READER.matcher(metadata);
        if (tag.matches()) {
            readers.put(partition, tag.group(1));
        }
    }

    boolean hasBegunToRead(String topic) {
        return begunByTopic.containsKey(topic);
    }

    boolean takes(Fact event) {
        return matches(subscription.events(), event);
    }

    /** @param copy the event's record in a destination that the subscription reads */
    Duty dutyFor(Fact copy) {
        if (!matches(latest, copy)) {
            return Duty.DISPUTED;
        }
        if (!hadBegun(copy) || !hadPattern(copy)) {
            return Duty.PREDATES;
        }
        String reader = readers.getOrDefault(new TopicPartition(copy.topic(), copy.partition()), "");
        return matches(patternsByDigest.getOrDefault(reader, latest), copy) ? Duty.OWED : Duty.DEFERRED;
    }

    /**
     * A subscription begins with its redelivery topic. From then on it owes the events of its patterns, also those in a
     * topic that it begins to read later.
     */
    private boolean hadBegun(Fact copy) {
        return subscription.from() == SubscriptionConfig.From.EARLIEST
                || begunByTopic.getOrDefault(copy.topic(), 0L) <= copy.time()
                || begunByTopic.getOrDefault(redeliveryTopic, Long.MAX_VALUE) <= copy.time();
    }

    /** Executors up to release 0.2.0 do not record when a pattern began, so their starts must tell. */
    private boolean hadPattern(Fact copy) {
        Optional<Long> since = subscription.events().stream()
                .filter(pattern -> sinceByPattern.containsKey(pattern) && matches(List.of(pattern), copy))
                .map(pattern -> sinceByPattern.getOrDefault(pattern, 0L))
                .min(Comparator.naturalOrder());
        return since.map(time -> time <= copy.time())
                .orElseGet(() -> firstStarts.values().stream().allMatch(start -> matches(start.patterns(), copy))
                        || firstStarts.values().stream()
                                .anyMatch(start -> start.time() <= copy.time() && matches(start.patterns(), copy)));
    }

    private static boolean matches(List<String> patterns, Fact event) {
        return RowName.event(event.name())
                .name()
                .filter(name ->
                        RoutePattern.matching(name, event.version()).stream().anyMatch(patterns::contains))
                .isPresent();
    }
}
