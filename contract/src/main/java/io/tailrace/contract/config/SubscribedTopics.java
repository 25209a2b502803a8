package io.tailrace.contract.config;

import io.tailrace.contract.config.RoutesConfig.Rule;
import io.tailrace.contract.name.RowName;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.route.RoutePattern;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Derives from the routing rules which destination topics a subscription must consume, legacy topics included.
 *
 * <p>Placeholders that depend on the individual event become wildcards. The result may therefore contain too many
 * topics, but never too few; each record is matched again. Immutable.
 */
public final class SubscribedTopics {

    /** Matches the value of a placeholder that is not known in advance. */
    private static final String ANYTHING = "[a-zA-Z0-9._-]+";

    private static final String REST = ".*";

    private static final Pattern PLACEHOLDER = Pattern.compile("\\{(context|name|version)}");

    private final Topics topics;
    private final List<String> subscriptions;
    private final Set<Way> ways = new LinkedHashSet<>();
    private final Pattern any;

    /**
     * The destinations of one route, as regular expressions.
     *
     * @param twin the second topic that receives the same events; empty if there is none
     */
    private record Way(String topic, Optional<String> twin) {}

    private SubscribedTopics(List<String> events, RoutesConfig routes, Topics topics, List<String> subscriptions) {
        this.topics = topics;
        this.subscriptions = List.copyOf(subscriptions);
        events.forEach(pattern -> add(pattern, routes));
        this.any = Pattern.compile(ways.stream().map(Way::topic).collect(Collectors.joining("|")));
    }

    /**
     * Computes the topics of one subscription.
     *
     * @param events the subscription's event patterns
     * @param subscriptions all subscription names; their internal topics are excluded
     */
    public static SubscribedTopics of(
            List<String> events, RoutesConfig routes, Topics topics, List<String> subscriptions) {
        return new SubscribedTopics(events, routes, topics, subscriptions);
    }

    /** Whether the topic may contain events of the subscription. */
    public boolean has(String topic) {
        return !ways.isEmpty() && any.matcher(topic).matches() && !topics.isReserved(topic, subscriptions);
    }

    /** The topics whose names do not depend on the event. */
    public List<String> literalNames() {
        return ways.stream()
                .map(way -> way.topic().replaceAll("\\\\[QE]", ""))
                .filter(name -> name.matches(ANYTHING) && has(name))
                .distinct()
                .toList();
    }

    /** Whether every subscribed event in the topic is also written to one of {@code others}, as during a migration. */
    public boolean isCopied(String topic, Collection<String> others) {
        List<Way> there =
                ways.stream().filter(way -> topic.matches(way.topic())).toList();
        return !there.isEmpty()
                && there.stream()
                        .allMatch(way -> way.twin()
                                .filter(twin -> others.stream().anyMatch(other -> other.matches(twin)))
                                .isPresent());
    }

    private void add(String events, RoutesConfig routes) {
        boolean byDefault = routes.byDefault() == RoutesConfig.Default.CONTEXT;
        if (byDefault) {
            ways.add(new Way(byDefault(events), Optional.empty()));
        }
        for (Rule rule : routes.rules()) {
            Optional<String> common = common(events, rule.pattern());
            if (common.isEmpty()) {
                continue;
            }
            Optional<String> topic = rule.topic()
                    .map(template -> filled(template, common.get()))
                    .or(() -> byDefault ? Optional.of(byDefault(common.get())) : Optional.empty());
            Optional<String> legacy = rule.legacyTopic().map(template -> filled(template, common.get()));
            topic.ifPresent(each -> ways.add(new Way(each, legacy)));
            legacy.ifPresent(each -> ways.add(new Way(each, topic)));
        }
    }

    private String byDefault(String names) {
        // The context is the only placeholder of the default route.
        return filled(topics.defaultDestination("{context}"), names);
    }

    /** Returns the narrower of two patterns, or empty if no name matches both. */
    private static Optional<String> common(String one, String other) {
        if (covers(one, other)) {
            return Optional.of(other);
        }
        return covers(other, one) ? Optional.of(one) : Optional.empty();
    }

    /** Whether {@code wide} matches a strict superset of the events that {@code narrow} matches. */
    public static boolean isWider(List<String> wide, List<String> narrow) {
        return coversAll(wide, narrow) && !coversAll(narrow, wide);
    }

    private static boolean coversAll(List<String> wide, List<String> narrow) {
        return narrow.stream().allMatch(pattern -> wide.stream().anyMatch(each -> covers(each, pattern)));
    }

    /** Whether {@code wide} matches every event that {@code narrow} matches. */
    private static boolean covers(String wide, String narrow) {
        if (wide.equals(RoutePattern.ALL) || wide.equals(narrow)) {
            return true;
        }
        if (narrow.equals(RoutePattern.ALL)) {
            return false;
        }
        if (wide.endsWith(REST)) {
            return narrow.startsWith(wide.substring(0, wide.length() - 1));
        }
        // An unversioned name matches all its versions.
        return !narrow.endsWith(REST)
                && RowName.event(narrow)
                        .name()
                        .filter(name -> String.join(".", name.segments()).equals(wide))
                        .isPresent();
    }

    private static String filled(String template, String names) {
        Optional<RowName> only = new RoutePattern(names).onlyName();
        String context = names.equals(RoutePattern.ALL) ? ANYTHING : Pattern.quote(names.split("\\.", 2)[0]);
        String name = only.map(each -> Pattern.quote(String.join(".", each.segments())))
                .orElse(ANYTHING);
        String version = only.filter(each -> each.suffixVersion().isPresent())
                .map(each -> Integer.toString(each.suffixVersion().getAsInt()))
                .orElse("[0-9]+");
        StringBuilder regex = new StringBuilder();
        int from = 0;
        var found = PLACEHOLDER.matcher(template);
        while (found.find()) {
            regex.append(Pattern.quote(template.substring(from, found.start())));
            regex.append(
                    switch (found.group(1)) {
                        case "context" -> context;
                        case "name" -> name;
                        default -> version;
                    });
            from = found.end();
        }
        return regex.append(Pattern.quote(template.substring(from))).toString();
    }
}
