package io.tailrace.executor.run;

import io.tailrace.contract.name.BoundedCache;
import io.tailrace.contract.name.RowName;
import io.tailrace.contract.route.RoutePattern;
import java.util.List;
import java.util.function.Supplier;

/**
 * The patterns whose events this executor may run in one subscription. The subscription also gets the events of other
 * releases' patterns, which a webhook or a wildcard handler would otherwise accept. Thread-safe.
 */
public final class OwnPatterns {

    static final OwnPatterns ALL = new OwnPatterns(() -> List.of(RoutePattern.ALL));

    private record Lookup(List<String> patterns, String name, int version) {}

    private final Supplier<List<String>> current;

    /** The executor asks several times for each event. */
    private final BoundedCache<Lookup, Boolean> taken = new BoundedCache<>(10_000);

    /** @param current is asked for each event, from any thread, and must answer at once with an immutable list */
    OwnPatterns(Supplier<List<String>> current) {
        this.current = current;
    }

    boolean take(String eventName, int version) {
        List<String> patterns = current.get();
        return patterns.contains(RoutePattern.ALL)
                || taken.get(new Lookup(patterns, eventName, version), OwnPatterns::matches);
    }

    /** Whether a pattern takes the name in the version of its suffix, or in any version if it has none. */
    boolean take(String eventName) {
        List<String> patterns = current.get();
        return patterns.contains(RoutePattern.ALL)
                || taken.get(
                        new Lookup(patterns, eventName, 0),
                        _ -> patterns.stream().anyMatch(each -> new RoutePattern(each).overlaps(eventName)));
    }

    private static boolean matches(Lookup event) {
        return RowName.event(event.name()).name().stream()
                .flatMap(name -> RoutePattern.matching(name, event.version()).stream())
                .anyMatch(event.patterns()::contains);
    }
}
