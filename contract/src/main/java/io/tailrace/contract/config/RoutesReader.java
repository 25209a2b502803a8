package io.tailrace.contract.config;

import io.tailrace.contract.config.RoutesConfig.Rule;
import io.tailrace.contract.config.Section.Value;
import io.tailrace.contract.name.Namespace;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.retry.RetryPolicy;
import io.tailrace.contract.route.OnDeadLetter;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Reads and validates the {@code router.routes} section of the configuration. */
final class RoutesReader {

    private RoutesReader() {}

    /** @param subscriptions subscription names, whose internal topics no rule may use */
    static Value<RoutesConfig> read(
            Section section, Value<Namespace> namespace, Value<RetryPolicy> common, List<String> subscriptions) {
        List<Section> elements = section.list("rules");
        List<Value<Rule>> rules =
                elements.stream().map(each -> rule(each, section, common)).toList();
        if (namespace.orNull() != null) {
            report(elements, rules, new Topics(namespace.get()), subscriptions);
        }
        return section.make(() -> new RoutesConfig(
                section.get(Keys.ROUTES_DEFAULT),
                section.get(Keys.ROUTES_AUDIT),
                section.get(Keys.ROUTES_ON_DEAD_LETTER),
                rules.stream().map(Value::get).toList()));
    }

    private static Value<Rule> rule(Section element, Section routes, Value<RetryPolicy> common) {
        OnDeadLetter onDeadLetter = routes.value(Keys.ROUTES_ON_DEAD_LETTER).orElse(OnDeadLetter.CONTINUE);
        boolean audit = routes.value(Keys.ROUTES_AUDIT).orElse(true);
        Value<RetryPolicy> policy = ConfigReader.retry(element.section("retry"), Keys.RULE_RETRY, common);
        boolean hasPolicy = element.has("retry");
        return element.make(() -> new Rule(
                element.get(Keys.RULE_PATTERN),
                given(element.get(Keys.RULE_TOPIC, "")),
                given(element.get(Keys.RULE_LEGACY_TOPIC)),
                element.get(Keys.RULE_PARTITION_KEY),
                hasPolicy ? Optional.of(policy.get()) : Optional.empty(),
                element.get(Keys.RULE_ON_DEAD_LETTER, onDeadLetter),
                element.get(Keys.RULE_AUDIT, audit)));
    }

    /** Validates the rules that were parsed; the others have been reported already. */
    private static void report(
            List<Section> elements, List<Value<Rule>> rules, Topics topics, List<String> subscriptions) {
        List<Section> places = new ArrayList<>();
        List<Rule> readable = new ArrayList<>();
        for (int i = 0; i < rules.size(); i++) {
            if (rules.get(i).orNull() != null) {
                places.add(elements.get(i));
                readable.add(rules.get(i).get());
            }
        }
        List<List<String>> problems = RouteProblems.of(readable, topics, subscriptions);
        for (int i = 0; i < problems.size(); i++) {
            String pattern = readable.get(i).pattern();
            Section place = places.get(i);
            problems.get(i).forEach(problem -> place.report("rule '%s': %s".formatted(pattern, problem)));
        }
    }

    private static Optional<String> given(String text) {
        return Optional.of(text).filter(each -> !each.isEmpty());
    }
}
