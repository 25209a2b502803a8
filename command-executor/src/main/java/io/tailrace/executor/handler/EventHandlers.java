package io.tailrace.executor.handler;

import io.tailrace.contract.name.BoundedCache;
import io.tailrace.contract.name.RowName;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.route.RoutePattern;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The registry of event handlers by subscription and pattern, with their interceptors and upcasters. Immutable. */
public final class EventHandlers {

    static final EventHandlers NONE = new EventHandlers(Map.of(), Upcasters.NONE, List.of());

    /** Keyed by subscription, then by pattern. */
    private final Map<String, Map<String, List<Ranged>>> bySubscription;

    private final Upcasters upcasters;
    private final List<EventInterceptor> interceptors;

    /** The executor asks several times for each event. */
    private final BoundedCache<Lookup, Optional<EventHandler>> found = new BoundedCache<>(10_000);

    private final BoundedCache<Lookup, Boolean> handled = new BoundedCache<>(10_000);

    private record Lookup(String subscription, String eventName, int version) {}

    /** A handler and its version range; empty means all versions. */
    private record Ranged(Optional<Versions> versions, EventHandler handler) {

        boolean accepts(int version) {
            return versions.map(range -> range.contains(version)).orElse(true);
        }

        boolean overlaps(Ranged other) {
            return versions.isEmpty()
                    || other.versions.isEmpty()
                    || versions.get().overlaps(other.versions.get());
        }
    }

    private EventHandlers(
            Map<String, Map<String, List<Ranged>>> bySubscription,
            Upcasters upcasters,
            List<EventInterceptor> interceptors) {
        this.bySubscription = Map.copyOf(bySubscription);
        this.upcasters = upcasters;
        this.interceptors = interceptors;
    }

    /** Returns the subscriptions that have at least one handler. */
    public Set<String> subscriptions() {
        return bySubscription.keySet();
    }

    /** Returns the patterns of a subscription's handlers, sorted. */
    public List<String> patterns(String subscription) {
        return bySubscription.getOrDefault(subscription, Map.of()).keySet().stream()
                .sorted()
                .toList();
    }

    /** Returns a text that differs between executors whose handlers of the subscription take different events. */
    public String describe(String subscription) {
        return bySubscription.getOrDefault(subscription, Map.of()).entrySet().stream()
                .flatMap(pattern -> pattern.getValue().stream()
                        .map(each -> pattern.getKey()
                                + each.versions()
                                        .map(range -> " " + range.from() + " " + range.to())
                                        .orElse("")))
                .sorted()
                .collect(Collectors.joining("\n"));
    }

    /** Returns whether an annotated method handles events of the subscription. */
    public boolean hasMethod(String subscription) {
        return bySubscription.getOrDefault(subscription, Map.of()).values().stream()
                .flatMap(List::stream)
                .anyMatch(each -> each.handler() instanceof MethodHandler);
    }

    /** Finds the handler with the most specific pattern that matches the name and version. */
    public Optional<EventHandler> find(String subscription, String eventName, int version) {
        return found.get(new Lookup(subscription, eventName, version), _ -> match(subscription, eventName, version));
    }

    private Optional<EventHandler> match(String subscription, String eventName, int version) {
        Map<String, List<Ranged>> byPattern = bySubscription.getOrDefault(subscription, Map.of());
        return RowName.event(eventName)
                .name()
                .flatMap(name -> RoutePattern.matching(name, version).stream()
                        .flatMap(pattern -> byPattern.getOrDefault(pattern, List.of()).stream())
                        .filter(each -> each.accepts(version))
                        .map(Ranged::handler)
                        .findFirst());
    }

    /** Returns whether at least one version of the event has a handler. */
    public boolean handles(String subscription, String eventName) {
        return handled.get(new Lookup(subscription, eventName, 0), _ -> matchesAny(subscription, eventName));
    }

    private boolean matchesAny(String subscription, String eventName) {
        return RowName.event(eventName)
                .name()
                .filter(name ->
                        find(subscription, eventName, name.suffixVersion().orElse(1))
                                        .isPresent()
                                || handlesOtherVersion(subscription, name))
                .isPresent();
    }

    private boolean handlesOtherVersion(String subscription, RowName name) {
        return name.suffixVersion().isEmpty()
                && bySubscription.getOrDefault(subscription, Map.of()).keySet().stream()
                        .anyMatch(pattern -> matchesAnyVersion(pattern, name));
    }

    /** Returns the upcasters for events. */
    public Upcasters upcasters() {
        return upcasters;
    }

    /** Returns the event interceptors, outermost first. */
    public List<EventInterceptor> interceptors() {
        return interceptors;
    }

    Stream<EventHandler> all() {
        return bySubscription.values().stream()
                .flatMap(byPattern -> byPattern.values().stream())
                .flatMap(List::stream)
                .map(Ranged::handler);
    }

    private static boolean matchesAnyVersion(String pattern, RowName name) {
        return new RoutePattern(pattern)
                .exactName()
                .map(only -> only.segments().equals(name.segments()))
                .orElseGet(() -> RoutePattern.matching(name, 1).contains(pattern));
    }

    EventHandlers with(EventHandler handler) {
        String className = MethodAdapter.describe(handler);
        String subscription = handler.subscription();
        if (!Topics.isSubscriptionName(subscription)) {
            throw new IllegalArgumentException("%s declares '%s', which is not a valid subscription name: %s"
                    .formatted(className, subscription, Topics.SUBSCRIPTION_NAME_RULE));
        }
        Set<String> patterns = Set.copyOf(handler.events());
        if (patterns.isEmpty()) {
            throw new IllegalArgumentException(className + " handles no events; declare at least one event pattern");
        }
        Ranged versioned = new Ranged(handler.versions(), handler);
        Map<String, List<Ranged>> byPattern = new HashMap<>(bySubscription.getOrDefault(subscription, Map.of()));
        for (String pattern : patterns) {
            validatePattern(pattern, versioned);
            refuseHiddenMethod(pattern, versioned);
            List<Ranged> registered = new ArrayList<>(byPattern.getOrDefault(pattern, List.of()));
            for (Ranged other : registered) {
                if (other.overlaps(versioned)) {
                    throw new IllegalArgumentException(
                            "both %s and %s handle '%s' for subscription %s; remove the pattern from one of them"
                                    .formatted(
                                            MethodAdapter.describe(other.handler()), className, pattern, subscription));
                }
            }
            registered.add(versioned);
            byPattern.put(pattern, registered);
        }
        Map<String, Map<String, List<Ranged>>> all = new HashMap<>(bySubscription);
        all.put(subscription, byPattern);
        return new EventHandlers(all, upcasters, interceptors);
    }

    /** Annotated methods look like listeners that all run, but a subscription runs one handler for an event. */
    private void refuseHiddenMethod(String pattern, Ranged added) {
        String subscription = added.handler().subscription();
        bySubscription.getOrDefault(subscription, Map.of()).forEach((otherPattern, registered) -> {
            for (Ranged other : registered) {
                if (added.handler() instanceof MethodHandler
                        && other.handler() instanceof MethodHandler
                        && other.overlaps(added)
                        && (covers(pattern, added, otherPattern) || covers(otherPattern, other, pattern))) {
                    throw new IllegalArgumentException(
                            "both %s and %s match '%s' in subscription %s, and only one would run; give each its own subscription"
                                    .formatted(
                                            MethodAdapter.describe(other.handler()),
                                            MethodAdapter.describe(added.handler()),
                                            pattern,
                                            subscription));
                }
            }
        });
    }

    private static boolean covers(String pattern, Ranged handler, String narrower) {
        RoutePattern wide = new RoutePattern(pattern);
        return new RoutePattern(narrower)
                .exactName()
                .filter(name -> name.suffixVersion().isPresent() && !pattern.equals(narrower))
                .map(name -> wide.includes(name.unversioned())
                        && handler.accepts(name.suffixVersion().getAsInt()))
                .orElseGet(() -> wide.includes(narrower));
    }

    EventHandlers with(EventInterceptor interceptor) {
        List<EventInterceptor> all = Stream.concat(interceptors.stream(), Stream.of(interceptor))
                .sorted(Comparator.comparingInt(EventInterceptor::order))
                .toList();
        return new EventHandlers(bySubscription, upcasters, all);
    }

    EventHandlers with(Upcaster upcaster) {
        RowName name = RowName.event(upcaster.name()).match(valid -> valid, problem -> {
            throw new IllegalArgumentException("%s declares the invalid name '%s': %s"
                    .formatted(Upcasters.describe(upcaster), upcaster.name(), problem));
        });
        return new EventHandlers(bySubscription, upcasters.with(name, upcaster), interceptors);
    }

    private static void validatePattern(String pattern, Ranged versioned) {
        String className = MethodAdapter.describe(versioned.handler());
        RoutePattern route = new RoutePattern(pattern);
        route.validate().ifPresent(problem -> {
            throw new IllegalArgumentException("%s: bad pattern '%s': %s".formatted(className, pattern, problem));
        });
        OptionalInt version = route.exactName().map(RowName::suffixVersion).orElse(OptionalInt.empty());
        if (version.isPresent() && versioned.versions().isPresent()) {
            throw new IllegalArgumentException(
                    "%s declares versions() and the versioned pattern '%s'; remove the version from the pattern"
                            .formatted(className, pattern));
        }
    }
}
