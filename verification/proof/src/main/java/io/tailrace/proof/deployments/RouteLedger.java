package io.tailrace.proof.deployments;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/** Knows to which topics each event may go, and compares that with where it went. Not thread-safe. */
final class RouteLedger {

    /** A run of this many events has each key twice, and so shows the routes of each router. */
    private static final int STREAK = 2 * Load.KEYS;

    /** From this event on, the topic is the only right one, or else one more of the right ones. */
    private record Period(int from, int topic, boolean isAlone) {}

    private final List<Period> periods = new ArrayList<>(List.of(new Period(0, 0, true)));
    private final Map<Integer, List<Integer>> topicsByEvent = new HashMap<>();

    void noteArrival(int event, int topic) {
        topicsByEvent.computeIfAbsent(event, _ -> new ArrayList<>()).add(topic);
    }

    /** Notes that a router with this route is about to start. Any event that has not arrived yet may take the route. */
    void allow(int topic) {
        periods.add(new Period(firstMissing(), topic, false));
    }

    /** Notes that only this route applies from the given event on. */
    void require(int topic, int from) {
        periods.add(new Period(from, topic, true));
    }

    int firstMissing() {
        int event = 0;
        while (topicsByEvent.containsKey(event)) {
            event++;
        }
        return event;
    }

    /** Whether the latest events, none of them older than the given one, have all gone to the topic. */
    boolean isInEffect(int topic, int since) {
        int end = firstMissing();
        return end - STREAK >= since
                && IntStream.range(end - STREAK, end)
                        .allMatch(event -> List.of(topic).equals(topicsByEvent.get(event)));
    }

    /** @param until the events below this number must have arrived */
    void report(Findings findings, int until) {
        IntStream.range(0, until)
                .filter(event -> !topicsByEvent.containsKey(event))
                .forEach(event ->
                        findings.violation(Findings.Violation.MISROUTED, "event %d is in no topic".formatted(event)));
        topicsByEvent.forEach((event, topics) -> {
            List<Integer> right = rightTopics(event);
            if (topics.size() > 1 || !right.containsAll(topics)) {
                findings.violation(
                        Findings.Violation.MISROUTED,
                        "event %d is in the topics %s, and belongs in one of %s".formatted(event, topics, right));
            }
        });
    }

    private List<Integer> rightTopics(int event) {
        List<Integer> right = new ArrayList<>();
        for (Period period : periods) {
            if (period.from() <= event) {
                if (period.isAlone()) {
                    right.clear();
                }
                right.add(period.topic());
            }
        }
        return right;
    }
}
