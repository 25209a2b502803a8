package io.tailrace.operations.rename;

import io.tailrace.contract.pattern.PatternChange;
import io.tailrace.contract.pattern.PatternWait;
import io.tailrace.contract.pattern.Patterns;
import io.tailrace.contract.route.RoutePattern;
import io.tailrace.schema.PatternTable;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The patterns that a subscription has declared while it waited for a move or a rename, and that nothing else holds back.
 * Its application may have published their events since then.
 *
 * @param waits all waits of those patterns
 */
record AwaitedPatterns(String subscription, List<PatternWait> waits) {

    /** @param isSettled whether the verb removes the cause of a wait */
    static AwaitedPatterns of(String subscription, List<PatternWait> all, Predicate<PatternWait> isSettled) {
        List<PatternWait> own = all.stream()
                .filter(wait -> wait.subscription().equals(subscription) && wait.kind() != PatternWait.Kind.MOVING)
                .toList();
        Set<String> heldBack = own.stream()
                .filter(wait -> wait.kind() != PatternWait.Kind.BESIDE && !isSettled.test(wait))
                .map(PatternWait::pattern)
                .collect(Collectors.toSet());
        return new AwaitedPatterns(
                subscription,
                own.stream().filter(wait -> !heldBack.contains(wait.pattern())).toList());
    }

    /** Leaves out the patterns whose events the verb hands over anyway. */
    AwaitedPatterns beyond(List<String> handedOver) {
        return new AwaitedPatterns(
                subscription,
                waits.stream()
                        .filter(wait -> !RoutePattern.covers(handedOver, List.of(wait.pattern())))
                        .toList());
    }

    List<String> patterns() {
        return waits.stream().map(PatternWait::pattern).distinct().toList();
    }

    void open(PatternTable table, Connection connection) throws SQLException {
        Patterns stored = table.read(connection, subscription);
        for (String pattern : patterns()) {
            if (!stored.isOpen(pattern)) {
                table.change(connection, subscription, pattern, PatternChange.Kind.OPENED, List.of());
            }
        }
    }

    /** Call it once the routers have confirmed the patterns. */
    void fetch(EventsIntoRows rows) {
        waits.stream()
                .map(PatternWait::since)
                .min(Comparator.naturalOrder())
                .ifPresent(since -> rows.addPast(patterns(), since));
    }
}
