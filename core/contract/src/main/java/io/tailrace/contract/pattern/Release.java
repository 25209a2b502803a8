package io.tailrace.contract.pattern;

import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.pattern.PatternWait.Kind;
import io.tailrace.contract.route.RoutePattern;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * What one process says about its subscriptions. Decides which of their patterns its start may open, and which must wait
 * because their handlers may have run in another subscription. Pure.
 *
 * @param config with the settings that the handlers declare
 * @param handled the subscriptions that have a handler or a webhook in this process
 */
public record Release(TailraceConfig config, List<String> handled) {

    /** @param opens how each pattern is opened; empty while a new subscription waits */
    public record Plan(Map<String, PatternChange.Kind> opens, List<PatternWait> waits) {}

    /**
     * Decides about the patterns of a subscription that are not open.
     *
     * @param known the histories of the source's subscriptions. A subscription without an entry is new.
     * @param recorded the waits that are stored
     * @param startedAt when this process began to want the patterns
     */
    public Plan plan(String name, Map<String, Patterns> known, List<PatternWait> recorded, Instant startedAt) {
        Inquiry inquiry = new Inquiry(this, name, new TreeMap<>(known), recorded, startedAt);
        Map<String, PatternChange.Kind> opens = new TreeMap<>();
        List<PatternWait> waits = new ArrayList<>();
        for (String pattern : eventsOf(name)) {
            if (!inquiry.own().isOpen(pattern)) {
                List<PatternWait> obstacles = inquiry.obstaclesTo(pattern);
                waits.addAll(obstacles);
                if (obstacles.isEmpty()) {
                    boolean wasMoved = inquiry.own().movedTo(pattern).isPresent();
                    opens.put(pattern, wasMoved ? PatternChange.Kind.RECEIVED : PatternChange.Kind.OPENED);
                }
            }
        }
        if (inquiry.isNew() && !waits.isEmpty()) {
            opens.keySet().forEach(pattern -> waits.add(inquiry.waitFor(pattern, Kind.BESIDE, "", "")));
            opens.clear();
        }
        return new Plan(opens, waits);
    }

    /** Returns the other subscriptions that this process runs. */
    public List<String> beside(String name) {
        return handled.stream().filter(other -> !other.equals(name)).sorted().toList();
    }

    private Optional<SubscriptionConfig> find(String name) {
        return config.subscriptions().stream()
                .filter(each -> each.name().equals(name))
                .findAny();
    }

    private List<String> eventsOf(String name) {
        return find(name).map(SubscriptionConfig::events).orElse(List.of());
    }

    private boolean statesFrom(String name) {
        return !config.stated().omitsFromOf(name)
                || find(name)
                        .filter(each -> each.from() == SubscriptionConfig.From.LATEST)
                        .isPresent();
    }

    private record Inquiry(
            Release release, String name, Map<String, Patterns> known, List<PatternWait> recorded, Instant startedAt) {

        boolean isNew() {
            return !known.containsKey(name);
        }

        Patterns own() {
            return known.getOrDefault(name, Patterns.NONE);
        }

        List<PatternWait> obstaclesTo(String pattern) {
            for (String moved : own().all()) {
                // A part of a moved wildcard may be a handler that has stayed, whose events went along.
                boolean isConcerned = moved.equals(pattern)
                        || (RoutePattern.covers(List.of(moved), List.of(pattern)) && !release.statesFrom(name));
                Optional<String> holder = holderOf(moved).filter(other -> isConcerned && !declares(other, moved));
                if (holder.isPresent()) {
                    return List.of(waitFor(pattern, Kind.MOVED_AWAY, holder.get(), moved));
                }
            }
            List<PatternWait> waits = new ArrayList<>();
            // A pattern that an open one covers brings no further event.
            if (!RoutePattern.covers(own().open(), List.of(pattern))) {
                known.forEach((other, theirs) -> theirs.all().stream()
                        .filter(each -> !other.equals(name) && new RoutePattern(each).overlaps(pattern))
                        .forEach(each -> objection(other, theirs, each)
                                .ifPresent(kind -> waits.add(waitFor(pattern, kind, other, each)))));
            }
            return waits;
        }

        /** Follows a moved pattern to the subscription that has it open now. */
        private Optional<String> holderOf(String pattern) {
            Set<String> seen = new HashSet<>(Set.of(name));
            Optional<String> next = own().movedTo(pattern);
            while (next.isPresent() && seen.add(next.get())) {
                Patterns theirs = known.getOrDefault(next.get(), Patterns.NONE);
                if (theirs.isOpen(pattern)) {
                    return next;
                }
                next = theirs.movedTo(pattern);
            }
            return Optional.empty();
        }

        private Optional<Kind> objection(String other, Patterns theirs, String pattern) {
            if (declares(other, pattern) || theirs.movedTo(pattern).isPresent()) {
                return Optional.empty();
            }
            boolean runsOther = release.handled.contains(other);
            if (runsOther
                    && theirs.isOpen(pattern)
                    && !RoutePattern.covers(release.eventsOf(other), List.of(pattern))) {
                return Optional.of(Kind.MOVED_HERE);
            }
            if (release.statesFrom(name)) {
                return Optional.empty();
            }
            if (isNew()) {
                return Optional.of(Kind.FORMER_NAME);
            }
            boolean areRelated = own().wasDeclaredWith(other)
                    || theirs.wasDeclaredWith(name)
                    || recorded.stream()
                            .anyMatch(wait -> wait.subscription().equals(name)
                                    && wait.other().equals(other));
            return !runsOther && theirs.isOpen(pattern) && areRelated
                    ? Optional.of(Kind.FORMER_HANDLER)
                    : Optional.empty();
        }

        /**
         * A file that lists both subscriptions speaks for the other one too. A name that was changed only in an
         * annotation leaves the old name in the file, which then says nothing.
         */
        private boolean declares(String other, String pattern) {
            return release.handled.contains(other)
                    ? release.eventsOf(other).contains(pattern)
                    : release.config.stated().lists(name)
                            && RoutePattern.covers(release.eventsOf(other), List.of(pattern));
        }

        PatternWait waitFor(String pattern, Kind kind, String other, String otherPattern) {
            return new PatternWait(name, pattern, kind, other, otherPattern, startedAt);
        }
    }
}
