package io.tailrace.contract.pattern;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The reason for which a subscription does not take a pattern until an operator acts.
 *
 * @param other the subscription that stands in the way; empty for {@link Kind#BESIDE}
 * @param otherPattern the other subscription's pattern, which a move would hand over
 * @param since the start of the executor that waited first
 */
public record PatternWait(
        String subscription, String pattern, Kind kind, String other, String otherPattern, Instant since) {

    /** The cause. A constant's name is stored. */
    public enum Kind {
        /** The pattern was moved to the other subscription, and the release was then rolled back. */
        MOVED_AWAY,
        /** The release runs the other subscription without the pattern, so the handler has moved. */
        MOVED_HERE,
        /** The subscription is new, and may be the other one under another name. */
        FORMER_NAME,
        /** The release lacks the other subscription, whose handler may have moved here. */
        FORMER_HANDLER,
        /** Nothing stands in the way of this pattern, but a new subscription waits as a whole. */
        BESIDE,
        /** The move from the other subscription has not finished. The executors of both wait. */
        MOVING
    }

    /** Whether this is an unfinished move, during which the executors of the given subscription must not run. */
    public boolean holdsUp(String name) {
        return kind == Kind.MOVING && (subscription.equals(name) || other.equals(name));
    }

    /** Whether the two differ at most in their beginnings. */
    public boolean hasSameCause(PatternWait wait) {
        return equals(
                new PatternWait(wait.subscription, wait.pattern, wait.kind, wait.other, wait.otherPattern, since));
    }

    /** Leaves out the waits whose remedy another one has, and those of a subscription that a move holds up anyway. */
    public static List<PatternWait> mostTelling(List<PatternWait> waits) {
        Map<String, PatternWait> byMove = new LinkedHashMap<>();
        waits.stream()
                .filter(wait -> wait.kind == Kind.MOVING
                        || (wait.kind != Kind.BESIDE
                                && waits.stream().noneMatch(each -> each.holdsUp(wait.subscription))))
                .forEach(wait -> byMove.putIfAbsent(wait.move(), wait));
        return List.copyOf(byMove.values());
    }

    /** Returns the command that hands the other subscription's pattern to this one. */
    public String move() {
        return "tailrace subscriptions rename %s %s --pattern %s".formatted(other, subscription, quoted(otherPattern));
    }

    /** Returns the command that ends a pattern, or withdraws its wait. */
    public static String forget(String subscription, String pattern) {
        return "tailrace subscriptions forget %s --pattern %s".formatted(subscription, quoted(pattern));
    }

    /** Says what waits, and why, to follow the subscription's name. */
    public String cause() {
        return switch (kind) {
            case MOVED_AWAY -> "waits for %s, which was moved to %s".formatted(pattern, other);
            case MOVED_HERE -> "waits for %s, whose handler has moved from %s".formatted(pattern, other);
            case FORMER_NAME -> "is new and waits, because it may be %s under another name".formatted(other);
            case FORMER_HANDLER -> "waits for %s, whose handler may have moved from %s".formatted(pattern, other);
            case BESIDE -> "waits for another of its patterns";
            case MOVING -> "waits, because the move of %s from %s has not finished".formatted(pattern, other);
        };
    }

    /** Returns one line for each way out, which ends in a command or a setting. */
    public List<String> waysOut() {
        String stopAndMove = "stop the executors of both subscriptions, and run: " + move();
        String further = "If it is a further reader of these events, state where it begins, here or on @OnEvent:"
                + " subscriptions.%s.from: earliest".formatted(subscription);
        String withdraw = "If its release is gone for good, run: " + forget(subscription, pattern);
        return switch (kind) {
            case MOVED_AWAY -> List.of("To move the pattern back, " + stopAndMove, withdraw);
            case MOVED_HERE -> List.of("To move the pattern too, " + stopAndMove, withdraw);
            case FORMER_NAME ->
                List.of(
                        further,
                        "If only the name has changed, stop the executors of %1$s, and run: tailrace subscriptions rename %1$s %2$s"
                                .formatted(other, subscription),
                        "If a handler has moved, " + stopAndMove,
                        withdraw);
            case FORMER_HANDLER ->
                List.of(
                        "If the handler has moved, " + stopAndMove,
                        further,
                        "Once that setting is deployed, fetch the events of the wait: tailrace reconcile --subscription %s --since %s"
                                .formatted(subscription, since.truncatedTo(ChronoUnit.SECONDS)),
                        withdraw);
            case BESIDE -> List.of();
            case MOVING -> List.of("If the verb was interrupted, or the database was restored, " + stopAndMove);
        };
    }

    /** A shell would expand the wildcard. */
    private static String quoted(String pattern) {
        return pattern.contains("*") ? "'" + pattern + "'" : pattern;
    }
}
