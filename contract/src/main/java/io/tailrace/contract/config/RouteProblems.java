package io.tailrace.contract.config;

import io.tailrace.contract.config.RoutesConfig.Rule;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.route.RoutePattern;
import io.tailrace.contract.route.TopicTemplate;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Validates routing rules before any event is routed. Rejects duplicate patterns, patterns that match no name, illegal
 * or internal topics, and a legacy topic equal to the topic.
 */
public final class RouteProblems {

    private RouteProblems() {}

    /**
     * Returns one list of problems per rule, in rule order; a valid rule has an empty list.
     *
     * @param subscriptions subscription names, whose internal topics are also reserved
     */
    public static List<List<String>> of(List<Rule> rules, Topics topics, List<String> subscriptions) {
        List<List<String>> problems = new ArrayList<>();
        Set<String> before = new HashSet<>();
        for (Rule rule : rules) {
            List<String> found = new ArrayList<>();
            problems.add(found);
            RoutePattern pattern = new RoutePattern(rule.pattern());
            pattern.problem().ifPresent(found::add);
            if (!before.add(rule.pattern())) {
                found.add("another rule has the same pattern and always wins; keep one of them");
            }
            rule.topic().ifPresent(topic -> target("topic", topic, pattern, topics, subscriptions, found));
            rule.legacyTopic().ifPresent(topic -> target("legacy-topic", topic, pattern, topics, subscriptions, found));
            if (rule.legacyTopic().isPresent() && rule.legacyTopic().equals(rule.topic())) {
                found.add("legacy-topic equals topic, so each event would be published twice; remove legacy-topic");
            }
        }
        return problems;
    }

    private static void target(
            String key,
            String topic,
            RoutePattern pattern,
            Topics topics,
            List<String> subscriptions,
            List<String> found) {
        Optional<String> problem =
                new TopicTemplate(topic).problem(pattern.onlyName(), each -> topics.isReserved(each, subscriptions));
        problem.ifPresent(what -> found.add("%s '%s': %s".formatted(key, topic, what)));
    }
}
