package io.tailrace.contract.pattern;

import io.tailrace.contract.name.RowName;
import io.tailrace.contract.pattern.PatternChange.Kind;
import io.tailrace.contract.route.RoutePattern;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * The history of one subscription's patterns. Changes are only ever added, so two copies are merged by their union, in
 * any order. Immutable.
 *
 * @param changes sorted by pattern and time
 */
public record Patterns(List<PatternChange> changes) {

    private static final Comparator<PatternChange> ORDER =
            Comparator.comparing(PatternChange::pattern).thenComparing(PatternChange::at);

    public static final Patterns NONE = new Patterns(List.of());

    /** What becomes of an event for which an executor has no handler. */
    public enum Fate {
        /** The subscription owes the event, because a pattern takes it, or because nobody has given it up. */
        OWED,
        /** An operator has given it up. */
        ENDED,
        /** Another subscription has taken it over. */
        MOVED
    }

    /** @param changes of two with the same pattern and time, the first counts */
    public Patterns {
        NavigableSet<PatternChange> distinct = new TreeSet<>(ORDER);
        changes.forEach(distinct::add);
        changes = List.copyOf(distinct);
    }

    /** Returns the history of patterns that are open since an unknown time. */
    public static Patterns ofOpen(Collection<String> patterns) {
        return new Patterns(patterns.stream()
                .map(pattern -> new PatternChange(pattern, Instant.EPOCH, Kind.OPENED, List.of()))
                .toList());
    }

    public Patterns plus(List<PatternChange> more) {
        return new Patterns(Stream.concat(changes.stream(), more.stream()).toList());
    }

    /** Returns the changes that the other history lacks. */
    public List<PatternChange> missingFrom(Patterns other) {
        NavigableSet<PatternChange> missing = new TreeSet<>(ORDER);
        missing.addAll(changes);
        other.changes.forEach(missing::remove);
        return List.copyOf(missing);
    }

    /** Returns every pattern that the subscription has or had, sorted. */
    public List<String> all() {
        return changes.stream().map(PatternChange::pattern).distinct().toList();
    }

    /** Returns the patterns that take new events, sorted. */
    public List<String> open() {
        return all().stream().filter(this::isOpen).toList();
    }

    public boolean isOpen(String pattern) {
        return last(pattern).filter(PatternChange::opens).isPresent();
    }

    /** Returns the subscription to which the pattern was handed, unless it has come back. */
    public Optional<String> movedTo(String pattern) {
        return last(pattern)
                .filter(change -> change.kind() == Kind.MOVED)
                .flatMap(change -> change.others().stream().findFirst());
    }

    /** Returns the change that decides about the pattern now. */
    public Optional<PatternChange> last(String pattern) {
        List<PatternChange> effective = effective(pattern);
        return effective.isEmpty() ? Optional.empty() : Optional.of(effective.getLast());
    }

    /**
     * Returns the changes of a pattern that had an effect, oldest first. A start cannot open a moved pattern, even if a
     * restored database has let it declare one.
     */
    public List<PatternChange> effective(String pattern) {
        List<PatternChange> effective = new ArrayList<>();
        for (PatternChange change : changes) {
            if (change.pattern().equals(pattern) && (effective.isEmpty() || follows(effective.getLast(), change))) {
                effective.add(change);
            }
        }
        return effective;
    }

    private static boolean follows(PatternChange before, PatternChange next) {
        return switch (next.kind()) {
            case OPENED -> !before.opens() && before.kind() != Kind.MOVED;
            case RECEIVED -> !before.opens();
            case LAPSED -> before.opens();
            case ENDED, MOVED -> before.kind() != Kind.MOVED;
        };
    }

    /** Whether an executor that has opened a pattern ran the other subscription too. */
    public boolean wasDeclaredWith(String other) {
        return changes.stream()
                .anyMatch(change ->
                        change.kind() == Kind.OPENED && change.others().contains(other));
    }

    /** An open pattern decides, and otherwise the matching one that was closed last. */
    public Fate fateOf(RowName name, int version) {
        List<PatternChange> deciding = RoutePattern.matching(name, version).stream()
                .flatMap(pattern -> last(pattern).stream())
                .toList();
        return deciding.stream()
                .max(Comparator.comparing(PatternChange::opens).thenComparing(PatternChange::at))
                .map(change -> switch (change.kind()) {
                    case OPENED, RECEIVED, LAPSED -> Fate.OWED;
                    case ENDED -> Fate.ENDED;
                    case MOVED -> Fate.MOVED;
                })
                .orElse(Fate.OWED);
    }
}
