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
 * The routed topics in which the events of a subscription may be: those of every route that may take one of them, both of them where a
 * route has two. What only an event's name or version decides is left open, so it may find topics that hold none; never too few. Pure.
 */
public final class SubscribedTopics {

    /** What stands in the place of something that is not known. */
    private static final String ANYTHING = "[a-zA-Z0-9._-]+";

    private static final String REST = ".*";

    private static final Pattern PLACEHOLDER = Pattern.compile("\\{(context|name|version)}");

    private final Topics topics;
    private final List<String> subscriptions;
    private final Set<Way> ways = new LinkedHashSet<>();
    private final Pattern any;

    /**
     * Topics into which a route leads, and those into which it leads at the same time; regular expressions.
     *
     * @param twin empty when the route has one topic
     */
    private record Way(String topic, Optional<String> twin) {}

    private SubscribedTopics(List<String> events, RoutesConfig routes, Topics topics, List<String> subscriptions) {
        this.topics = topics;
        this.subscriptions = List.copyOf(subscriptions);
        events.forEach(pattern -> add(pattern, routes));
        this.any = Pattern.compile(ways.stream().map(Way::topic).collect(Collectors.joining("|")));
    }

    /**
     * For one subscription.
     *
     * @param events its patterns
     * @param subscriptions all there are: their own topics are no destinations
     */
    public static SubscribedTopics of(
            List<String> events, RoutesConfig routes, Topics topics, List<String> subscriptions) {
        return new SubscribedTopics(events, routes, topics, subscriptions);
    }

    /** Whether its events may be in a topic. */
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

    /** Whether each of its events that goes to a topic goes to one of these others too, as while readers move. */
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
        // The template of the default route, in which the place of the context is the only thing open.
        return filled(topics.defaultDestination("{context}"), names);
    }

    /** Of two patterns the one that takes fewer names, if there are names that both take. */
    private static Optional<String> common(String one, String other) {
        if (covers(one, other)) {
            return Optional.of(other);
        }
        return covers(other, one) ? Optional.of(one) : Optional.empty();
    }

    /** Whether one list of patterns takes all events that another takes, and more. */
    public static boolean isWider(List<String> wide, List<String> narrow) {
        return coversAll(wide, narrow) && !coversAll(narrow, wide);
    }

    private static boolean coversAll(List<String> wide, List<String> narrow) {
        return narrow.stream().allMatch(pattern -> wide.stream().anyMatch(each -> covers(each, pattern)));
    }

    /** Whether the one takes all that the other takes. */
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
        // A name takes all of its versions.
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
