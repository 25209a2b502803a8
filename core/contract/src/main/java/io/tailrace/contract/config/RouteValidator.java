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
public final class RouteValidator {

    private RouteValidator() {}

    /**
     * Returns one list of problems per rule, in rule order; a valid rule has an empty list.
     *
     * @param subscriptions subscription names, whose internal topics are also reserved
     */
    public static List<List<String>> validate(List<Rule> rules, Topics topics, List<String> subscriptions) {
        List<List<String>> problems = new ArrayList<>();
        Set<String> seenPatterns = new HashSet<>();
        for (Rule rule : rules) {
            List<String> ruleProblems = new ArrayList<>();
            problems.add(ruleProblems);
            RoutePattern pattern = new RoutePattern(rule.pattern());
            pattern.validate().ifPresent(ruleProblems::add);
            if (!seenPatterns.add(rule.pattern())) {
                ruleProblems.add("another rule has the same pattern and always wins; keep one of them");
            }
            rule.topic()
                    .ifPresent(topic -> validateTopic("topic", topic, pattern, topics, subscriptions, ruleProblems));
            rule.legacyTopic()
                    .ifPresent(topic ->
                            validateTopic("legacy-topic", topic, pattern, topics, subscriptions, ruleProblems));
            if (rule.legacyTopic().isPresent() && rule.legacyTopic().equals(rule.topic())) {
                ruleProblems.add(
                        "legacy-topic equals topic, so each event would be published twice; remove legacy-topic");
            }
        }
        return problems;
    }

    private static void validateTopic(
            String key,
            String topic,
            RoutePattern pattern,
            Topics topics,
            List<String> subscriptions,
            List<String> ruleProblems) {
        Optional<String> problem =
                new TopicTemplate(topic).validate(pattern.exactName(), each -> topics.isReserved(each, subscriptions));
        problem.ifPresent(message -> ruleProblems.add("%s '%s': %s".formatted(key, topic, message)));
    }
}
