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
    private final Map<String, Long> recordedSince = new HashMap<>();
    private final Set<String> named;
    private final Set<String> current = new HashSet<>();
    private final Set<String> all = new TreeSet<>();

    Destinations(TailraceConfig config, VerifyRequest request) {
        this.topics = config.topicNames();
        this.subscriptions = config.subscriptionNames();
        this.routes = request.routes();
        this.named = request.alsoTopics();
        named.forEach(this::add);
    }

    void add(String topic) {
        if (isAllowed(topic)) {
            all.add(topic);
        }
    }

    /** Adds a topic that a router has recorded as a destination at this time. */
    void addRecorded(String topic, long time) {
        recordedSince.putIfAbsent(topic, time);
        add(topic);
    }

    /**
     * Whether a router has recorded one of the event's destinations, or any if it has none. Routers up to release
     * 0.2.0 recorded none.
     */
    boolean isRecorded(Fact event) {
        return of(event).isEmpty()
                ? !recordedSince.isEmpty()
                : of(event).stream().anyMatch(recordedSince::containsKey);
    }

    /** Whether the operator has said where earlier routes led. */
    boolean areFormerNamed() {
        return !named.isEmpty();
    }

    /**
     * Returns the topics to which an earlier route may have sent an event without leaving an audit record. There are
     * none if today's route is audited, and its topics were in use before the event.
     */
    List<String> former(Fact event) {
        if (isReceived(event)) {
            return Stream.of(topics.inboundEvents())
                    .filter(topic -> !isAudited(event) && recordedSince.containsKey(topic))
                    .toList();
        }
        Set<String> expected = of(event);
        boolean isRouteKnown = isAudited(event)
                && !expected.isEmpty()
                && expected.stream()
                        .allMatch(topic -> recordedSince.getOrDefault(topic, Long.MAX_VALUE) <= event.time());
        return all.stream()
                .filter(topic -> areFormerNamed() ? named.contains(topic) : !isRouteKnown)
                .filter(topic -> !expected.contains(topic))
                .toList();
    }

    /** Whether the fact is a record of an event that came from another service. In the stream, only those count as copies. */
    boolean isReceived(Fact fact) {
        return fact.kind() == Fact.Kind.RAW_RECEIVED
                || (fact.isCopy()
                        && List.of(topics.subscriptionStream(), topics.inboundEvents())
                                .contains(fact.topic()));
    }

    boolean isAudited(Fact event) {
        if (isReceived(event)) {
            return routes.audit();
        }
        return RowName.event(event.name())
                .name()
                .flatMap(name -> rule(name, event.version()))
                .map(RoutesConfig.Rule::audit)
                .orElse(true);
    }

    /** Adds the topics to which today's routes send an event of the window. */
    void addRoutesOf(Fact event) {
        for (String topic : of(event)) {
            if (current.add(topic)) {
                // Releases before 0.9 have sent received events there.
                all.add(topic.equals(topics.subscriptionStream()) ? topics.inboundEvents() : topic);
            }
        }
    }

    /** Returns the topics to which today's routes send an event. */
    Set<String> of(Fact event) {
        if (event.kind() == Fact.Kind.RAW_RECEIVED) {
            return Set.of(topics.subscriptionStream());
        }
        return routed.computeIfAbsent(new Event(event.name(), event.version()), _ -> {
            Set<String> found = new TreeSet<>();
            RowName.event(event.name()).name().ifPresent(name -> found.addAll(route(name, event.version())));
            return found;
        });
    }

    /** Whether today's routes send an event of the window to this topic. */
    boolean isCurrent(String topic) {
        return current.contains(topic) || topic.equals(topics.subscriptionStream());
    }

    /** Leaves out the stream, which is always read. */
    List<String> all() {
        return List.copyOf(all);
    }

    private Optional<RoutesConfig.Rule> rule(RowName name, int version) {
        return RoutePattern.matching(name, version).stream()
                .flatMap(pattern ->
                        routes.rules().stream().filter(each -> each.pattern().equals(pattern)))
                .findFirst();
    }

    private List<String> route(RowName name, int version) {
        Optional<RoutesConfig.Rule> rule = rule(name, version);
        Optional<String> byDefault = Optional.of(topics.defaultDestination(name.context()))
                .filter(_ -> routes.byDefault() == RoutesConfig.Default.CONTEXT);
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
