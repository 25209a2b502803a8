package io.tailrace.operations.verify;

import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.RowName;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.route.RoutePattern;
import io.tailrace.contract.route.TopicTemplate;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Collects the topics in which the events of a window may be. Not thread-safe. */
final class Destinations {

    private record Event(String name, int version) {}

    private final Topics topics;
    private final List<String> subscriptions;
    private final RoutesConfig routes;
    private final Map<Event, Set<String>> routed = new HashMap<>();
    private final Set<String> current = new HashSet<>();
    private final Set<String> all = new TreeSet<>();

    Destinations(TailraceConfig config, VerifyRequest request) {
        this.topics = config.topicNames();
        this.subscriptions = config.subscriptionNames();
        this.routes = request.routes();
        request.alsoTopics().forEach(this::add);
    }

    void add(String topic) {
        if (isAllowed(topic)) {
            all.add(topic);
        }
    }

    /** Returns the topics to which the routes send an event, and remembers them. */
    Set<String> of(Fact event) {
        return routed.computeIfAbsent(new Event(event.name(), event.version()), any -> {
            Set<String> found = new TreeSet<>();
            RowName.event(event.name()).name().ifPresent(name -> found.addAll(route(name, event.version())));
            current.addAll(found);
            all.addAll(found);
            return found;
        });
    }

    /** Whether today's routes send an event of the window to this topic. */
    boolean isCurrent(String topic) {
        return current.contains(topic);
    }

    List<String> all() {
        return List.copyOf(all);
    }

    private List<String> route(RowName name, int version) {
        Optional<RoutesConfig.Rule> rule = RoutePattern.matching(name, version).stream()
                .flatMap(pattern ->
                        routes.rules().stream().filter(each -> each.pattern().equals(pattern)))
                .findFirst();
        Optional<String> byDefault = Optional.of(topics.defaultDestination(name.context()))
                .filter(any -> routes.byDefault() == RoutesConfig.Default.CONTEXT);
        return Stream.of(
                        rule.flatMap(RoutesConfig.Rule::topic).or(() -> byDefault),
                        rule.flatMap(RoutesConfig.Rule::legacyTopic))
                .flatMap(Optional::stream)
                .map(template -> new TopicTemplate(template).expand(name, version))
                .filter(this::isAllowed)
                .toList();
    }

    private boolean isAllowed(String topic) {
        return Topics.isLegal(topic) && !topics.isReserved(topic, subscriptions);
    }
}
