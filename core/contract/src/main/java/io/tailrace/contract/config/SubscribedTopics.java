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
import java.util.stream.Stream;

/**
 * Derives from the routing rules which destination topics a subscription must consume, legacy topics included. Every
 * subscription also consumes the private topic of received events, because no rule says which names arrive there.
 *
 * <p>Placeholders that depend on the individual event become wildcards. The result may therefore contain too many
 * topics, but never too few; each record is matched again. Immutable.
 */
public final class SubscribedTopics {

    /** Matches the value of a placeholder that is not known in advance. */
    private static final String ANY_NAME = "[a-zA-Z0-9._-]+";

    private static final Pattern PLACEHOLDER = Pattern.compile("\\{(context|name|version)}");

    private final Topics topics;
    private final List<String> subscriptions;
    private final Set<RouteTopics> destinations = new LinkedHashSet<>();
    private final Pattern topicPattern;
    private final boolean hasPatterns;

    /** Regular expressions for the destinations of those routes that no more specific rule overrides. */
    private final Set<String> routedTo = new LinkedHashSet<>();

    /**
     * The destinations of one route, as regular expressions.
     *
     * @param mirror the second topic that receives the same events; empty if there is none
     */
    private record RouteTopics(String topic, Optional<String> mirror) {}

    private SubscribedTopics(List<String> events, RoutesConfig routes, Topics topics, List<String> subscriptions) {
        this.topics = topics;
        this.subscriptions = List.copyOf(subscriptions);
        this.hasPatterns = !events.isEmpty();
        events.forEach(pattern -> addDestinations(pattern, routes));
        this.topicPattern =
                Pattern.compile(destinations.stream().map(RouteTopics::topic).collect(Collectors.joining("|")));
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
    public boolean contains(String topic) {
        if (isPrivate(topic)) {
            return hasPatterns;
        }
        return !destinations.isEmpty()
                && topicPattern.matcher(topic).matches()
                && !topics.isReserved(topic, subscriptions);
    }

    /**
     * Whether the current routes lead events of the subscription to the topic. Narrower than {@link #contains}, which
     * includes topics that only other events reach.
     */
    public boolean isRoutedTo(String topic) {
        return contains(topic) && (isPrivate(topic) || routedTo.stream().anyMatch(topic::matches));
    }

    private boolean isPrivate(String topic) {
        return topic.equals(topics.inboundEvents());
    }

    /** The topics whose names do not depend on the event. */
    public List<String> literalNames() {
        return unquotedNames()
                .filter(name -> name.matches(ANY_NAME) && contains(name))
                .distinct()
                .toList();
    }

    /** Whether the name of some topic depends on the event. */
    public boolean hasWildcards() {
        return unquotedNames().anyMatch(name -> !name.matches(ANY_NAME));
    }

    private Stream<String> unquotedNames() {
        return destinations.stream().map(destination -> destination.topic().replaceAll("\\\\[QE]", ""));
    }

    /** Whether every subscribed event in the topic is also written to one of {@code others}, as during a migration. */
    public boolean isCopied(String topic, Collection<String> others) {
        List<RouteTopics> matching = destinations.stream()
                .filter(destination -> topic.matches(destination.topic()))
                .toList();
        return !matching.isEmpty()
                && !isPrivate(topic)
                && matching.stream()
                        .allMatch(destination -> destination
                                .mirror()
                                .filter(mirror -> others.stream().anyMatch(other -> other.matches(mirror)))
                                .isPresent());
    }

    private void addDestinations(String events, RoutesConfig routes) {
        boolean byDefault = routes.byDefault() == RoutesConfig.Default.CONTEXT;
        if (byDefault) {
            destinations.add(new RouteTopics(defaultTopicRegex(events), Optional.empty()));
            if (routes.rules().stream().noneMatch(rule -> covers(rule.pattern(), events))) {
                routedTo.add(defaultTopicRegex(events));
            }
        }
        for (Rule rule : routes.rules()) {
            Optional<String> common = intersect(events, rule.pattern());
            if (common.isEmpty()) {
                continue;
            }
            Optional<String> topic = rule.topic()
                    .map(template -> toRegex(template, common.get()))
                    .or(() -> byDefault ? Optional.of(defaultTopicRegex(common.get())) : Optional.empty());
            Optional<String> legacy = rule.legacyTopic().map(template -> toRegex(template, common.get()));
            topic.ifPresent(each -> destinations.add(new RouteTopics(each, legacy)));
            legacy.ifPresent(each -> destinations.add(new RouteTopics(each, topic)));
            if (!isOverridden(rule, common.get(), routes)) {
                Stream.of(topic, legacy).flatMap(Optional::stream).forEach(routedTo::add);
            }
        }
    }

    /** Whether a more specific rule takes all these events. */
    private static boolean isOverridden(Rule rule, String events, RoutesConfig routes) {
        return routes.rules().stream()
                .map(Rule::pattern)
                .anyMatch(other ->
                        !other.equals(rule.pattern()) && covers(rule.pattern(), other) && covers(other, events));
    }

    private String defaultTopicRegex(String eventPattern) {
        // The context is the only placeholder of the default route.
        return toRegex(topics.defaultDestination("{context}"), eventPattern);
    }

    /** Returns the narrower of two patterns, or empty if no name matches both. */
    private static Optional<String> intersect(String one, String other) {
        if (covers(one, other)) {
            return Optional.of(other);
        }
        return covers(other, one) ? Optional.of(one) : Optional.empty();
    }

    /** Whether {@code wide} matches a strict superset of the events that {@code narrow} matches. */
    public static boolean isWider(List<String> wide, List<String> narrow) {
        return coversAll(wide, narrow) && !coversAll(narrow, wide);
    }

    /** Whether {@code wide} matches every event that {@code narrow} matches. */
    public static boolean coversAll(List<String> wide, List<String> narrow) {
        return narrow.stream().allMatch(pattern -> wide.stream().anyMatch(each -> covers(each, pattern)));
    }

    /** Whether {@code wide} matches every event that {@code narrow} matches. */
    private static boolean covers(String wide, String narrow) {
        if (new RoutePattern(wide).includes(narrow)) {
            return true;
        }
        // An unversioned name matches all its versions.
        return new RoutePattern(narrow)
                .exactName()
                .filter(name -> name.unversioned().equals(wide))
                .isPresent();
    }

    private static String toRegex(String template, String eventPattern) {
        Optional<RowName> exactName = new RoutePattern(eventPattern).exactName();
        String context = eventPattern.equals(RoutePattern.ALL)
                ? ANY_NAME
                : Pattern.quote(eventPattern.split("\\.", 2)[0]);
        String name = exactName
                .map(each -> Pattern.quote(each.unversioned()))
                // Up to the wildcard, the name is that of the pattern.
                .orElseGet(() -> Pattern.quote(eventPattern.substring(0, eventPattern.length() - 1)) + ANY_NAME);
        String version = exactName
                .filter(each -> each.suffixVersion().isPresent())
                .map(each -> Integer.toString(each.suffixVersion().getAsInt()))
                .orElse("[0-9]+");
        StringBuilder regex = new StringBuilder();
        int from = 0;
        var matcher = PLACEHOLDER.matcher(template);
        while (matcher.find()) {
            regex.append(Pattern.quote(template.substring(from, matcher.start())));
            regex.append(
                    switch (matcher.group(1)) {
                        case "context" -> context;
                        case "name" -> name;
                        default -> version;
                    });
            from = matcher.end();
        }
        return regex.append(Pattern.quote(template.substring(from))).toString();
    }
}
