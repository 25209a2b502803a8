package io.tailrace.operations.verify;

import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.name.RowName;
import io.tailrace.contract.route.RoutePattern;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Says whether a subscription had to handle an event, from what its executors wrote to the operations topic: their
 * patterns at each start, and when they began to read each topic. Not thread-safe.
 */
final class SubscriptionHistory {

    /** Whether an event was the subscription's to handle. */
    enum Duty {
        OWED,
        /** The event is older than the subscription, or than its pattern. */
        PREDATES,
        /** The executor that started last does not have the pattern, although this configuration does. */
        DISPUTED
    }

    private record Start(List<String> patterns, long time) {}

    private final SubscriptionConfig subscription;
    private final String patternsPrefix;
    private final String begunPrefix;
    private final Map<List<String>, Start> firstStarts = new HashMap<>();
    private final Map<String, Long> begunByTopic = new HashMap<>();
    private List<String> latest;

    SubscriptionHistory(SubscriptionConfig subscription, String group) {
        this.subscription = subscription;
        this.patternsPrefix = "patterns/" + group + "/";
        this.begunPrefix = "begun/" + group + "/";
        this.latest = subscription.events();
    }

    /** Takes the records of the operations topic, in order. */
    void add(String key, String value, long time) {
        if (key.equals(patternsPrefix + "last-start")) {
            latest = value.lines().toList();
        }
        if (key.startsWith(patternsPrefix)) {
            firstStarts.computeIfAbsent(value.lines().toList(), patterns -> new Start(patterns, time));
        } else if (key.startsWith(begunPrefix)) {
            begunByTopic.put(key.substring(begunPrefix.length()), time);
        }
    }

    boolean takes(Fact event) {
        return matches(subscription.events(), event);
    }

    /** @param copy the event's record in a destination that the subscription reads */
    Duty dutyFor(Fact copy) {
        boolean wasAlwaysTaken = firstStarts.values().stream().allMatch(start -> matches(start.patterns(), copy));
        boolean wasTaken = firstStarts.values().stream()
                .anyMatch(start -> start.time() <= copy.time() && matches(start.patterns(), copy));
        boolean wasRead = subscription.from() == SubscriptionConfig.From.EARLIEST
                || begunByTopic.getOrDefault(copy.topic(), 0L) <= copy.time();
        if (!matches(latest, copy)) {
            return Duty.DISPUTED;
        }
        return (wasAlwaysTaken || wasTaken) && wasRead ? Duty.OWED : Duty.PREDATES;
    }

    private static boolean matches(List<String> patterns, Fact event) {
        return RowName.event(event.name())
                .name()
                .filter(name ->
                        RoutePattern.matching(name, event.version()).stream().anyMatch(patterns::contains))
                .isPresent();
    }
}
