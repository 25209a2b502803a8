package io.tailrace.cli.scripts;

import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.RowName;
import io.tailrace.contract.route.RoutePattern;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Finds the topics to which the routes lead, as far as their names are known without an event. */
final class Destinations {

    /** Stands for the rest of a name, which depends on the event. No topic's name can contain it. */
    static final String ANY = "*";

    private Destinations() {}

    /** Returns whole names, and prefixes that end in {@link #ANY}. A prefix can be empty. */
    static List<String> of(TailraceConfig config) {
        RoutesConfig routes = config.router().routes();
        Set<String> names = new LinkedHashSet<>();
        if (routes.byDefault() == RoutesConfig.Default.CONTEXT) {
            names.add(config.topicNames().defaultDestination(ANY));
        }
        for (RoutesConfig.Rule rule : routes.rules()) {
            rule.topic().ifPresent(template -> names.add(expand(template, rule.pattern())));
            rule.legacyTopic().ifPresent(template -> names.add(expand(template, rule.pattern())));
        }
        return List.copyOf(names);
    }

    private static String expand(String template, String pattern) {
        Optional<RowName> exact = new RoutePattern(pattern).exactName();
        String version = exact.filter(name -> name.suffixVersion().isPresent())
                .map(name -> Integer.toString(name.suffixVersion().getAsInt()))
                .orElse(ANY);
        // A pattern's own wildcard is the same character.
        String name = template.replace("{context}", pattern.split("\\.", 2)[0])
                .replace("{name}", exact.map(RowName::unversioned).orElse(pattern))
                .replace("{version}", version);
        return name.contains(ANY) ? name.substring(0, name.indexOf(ANY) + 1) : name;
    }
}
