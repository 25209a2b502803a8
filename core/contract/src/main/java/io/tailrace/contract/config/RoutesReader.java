package io.tailrace.contract.config;

import io.tailrace.contract.config.ConfigSection.Value;
import io.tailrace.contract.config.RoutesConfig.Rule;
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
            ConfigSection section,
            Value<Namespace> namespace,
            Value<RetryPolicy> defaultRetry,
            List<String> subscriptions) {
        List<ConfigSection> elements = section.list("rules");
        List<Value<Rule>> rules = elements.stream()
                .map(each -> readRule(each, section, defaultRetry))
                .toList();
        if (namespace.orNull() != null) {
            validateRules(elements, rules, new Topics(namespace.get()), subscriptions);
        }
        return section.build(() -> new RoutesConfig(
                section.get(ConfigKeys.ROUTES_DEFAULT),
                section.get(ConfigKeys.ROUTES_AUDIT),
                ConfigReader.readOnDeadLetter(section, ConfigKeys.ROUTES_ON_DEAD_LETTER)
                        .get(),
                rules.stream().map(Value::get).toList()));
    }

    private static Value<Rule> readRule(ConfigSection element, ConfigSection routes, Value<RetryPolicy> defaultRetry) {
        OnDeadLetter onDeadLetter = ConfigReader.readOnDeadLetter(routes, ConfigKeys.ROUTES_ON_DEAD_LETTER)
                .orElse(OnDeadLetter.AUTO);
        boolean audit = routes.value(ConfigKeys.ROUTES_AUDIT).orElse(true);
        Value<RetryPolicy> policy =
                ConfigReader.readRetry(element.section("retry"), ConfigKeys.RULE_RETRY, defaultRetry);
        boolean hasPolicy = element.has("retry");
        return element.build(() -> new Rule(
                element.get(ConfigKeys.RULE_PATTERN),
                nonEmpty(element.get(ConfigKeys.RULE_TOPIC, "")),
                nonEmpty(element.get(ConfigKeys.RULE_LEGACY_TOPIC)),
                element.get(ConfigKeys.RULE_PARTITION_KEY),
                hasPolicy ? Optional.of(policy.get()) : Optional.empty(),
                element.get(ConfigKeys.RULE_ON_DEAD_LETTER, onDeadLetter),
                element.get(ConfigKeys.RULE_AUDIT, audit)));
    }

    /** Validates the rules that were parsed; the others have been reported already. */
    private static void validateRules(
            List<ConfigSection> elements, List<Value<Rule>> rules, Topics topics, List<String> subscriptions) {
        List<ConfigSection> ruleSections = new ArrayList<>();
        List<Rule> parsed = new ArrayList<>();
        for (int i = 0; i < rules.size(); i++) {
            if (rules.get(i).orNull() != null) {
                ruleSections.add(elements.get(i));
                parsed.add(rules.get(i).get());
            }
        }
        List<List<String>> problems = RouteValidator.validate(parsed, topics, subscriptions);
        for (int i = 0; i < problems.size(); i++) {
            String pattern = parsed.get(i).pattern();
            ConfigSection ruleSection = ruleSections.get(i);
            problems.get(i).forEach(problem -> ruleSection.report("rule '%s': %s".formatted(pattern, problem)));
        }
    }

    private static Optional<String> nonEmpty(String text) {
        return Optional.of(text).filter(each -> !each.isEmpty());
    }
}
