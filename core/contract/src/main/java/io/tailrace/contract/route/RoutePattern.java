package io.tailrace.contract.route;

import io.tailrace.contract.name.RowName;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A pattern that matches event names in routing rules and subscriptions.
 *
 * <p>From most to least specific, a pattern is a versioned name ({@code sales.order.v2}), a name in all versions
 * ({@code sales.order}), a prefix of whole segments ({@code sales.*}, longer prefixes first), or {@code *}. The most
 * specific match wins, regardless of the order in the file.
 */
public record RoutePattern(String text) {

    /** Matches every event. */
    public static final String ALL = "*";

    private static final String WILDCARD_SUFFIX = ".*";

    private static final int MIN_SUFFIX_LENGTH = ".a".length();

    /** Returns all patterns that match an event, most specific first. */
    public static List<String> matching(RowName name, int version) {
        String unversioned = name.unversioned();
        List<String> patterns = new ArrayList<>(name.segments().size() + 2);
        patterns.add(unversioned + ".v" + version);
        patterns.add(unversioned);
        int end = unversioned.lastIndexOf('.');
        while (end > 0) {
            patterns.add(unversioned.substring(0, end) + WILDCARD_SUFFIX);
            end = unversioned.lastIndexOf('.', end - 1);
        }
        patterns.add(ALL);
        return patterns;
    }

    /** Returns why this pattern can never match, or empty if it is valid. */
    public Optional<String> validate() {
        if (text.equals(ALL)) {
            return Optional.empty();
        }
        if (!isPrefix()) {
            return RowName.event(text).match(_ -> Optional.empty(), RoutePattern::neverMatches);
        }
        String prefix = text.substring(0, text.length() - WILDCARD_SUFFIX.length());
        if (prefix.length() + MIN_SUFFIX_LENGTH > RowName.MAX_LENGTH) {
            return neverMatches(
                    "a name with this prefix would have more than %d characters".formatted(RowName.MAX_LENGTH));
        }
        // A prefix may have one segment, as a command name may.
        if (RowName.command(prefix)
                .name()
                .filter(name -> name.suffixVersion().isPresent())
                .isPresent()) {
            return Optional.of("the version must be the last segment, so this pattern matches no event");
        }
        return RowName.event(prefix + ".a").match(_ -> Optional.empty(), RoutePattern::neverMatches);
    }

    /** Returns the name if this is a valid pattern without a wildcard. */
    public Optional<RowName> exactName() {
        return isPrefix() || text.equals(ALL)
                ? Optional.empty()
                : RowName.event(text).name();
    }

    /** Whether this pattern equals the given name or pattern, or its wildcard includes it. Compares only the text. */
    public boolean includes(String other) {
        return text.equals(ALL)
                || text.equals(other)
                || (isPrefix() && other.startsWith(text.substring(0, text.length() - 1)));
    }

    /** Whether the patterns {@code wide} match every event that the patterns {@code narrow} match. */
    public static boolean covers(List<String> wide, List<String> narrow) {
        return narrow.stream()
                .allMatch(pattern -> wide.stream().anyMatch(each -> new RoutePattern(each).covers(pattern)));
    }

    /** Whether some event matches both patterns. That is so only if one covers the other. */
    public boolean overlaps(String other) {
        return covers(other) || new RoutePattern(other).covers(text);
    }

    private boolean covers(String narrow) {
        // An unversioned name matches all its versions.
        return includes(narrow)
                || new RoutePattern(narrow)
                        .exactName()
                        .filter(name -> name.unversioned().equals(text))
                        .isPresent();
    }

    private boolean isPrefix() {
        return text.endsWith(WILDCARD_SUFFIX);
    }

    private static Optional<String> neverMatches(String problem) {
        return Optional.of("the pattern matches no valid event name: " + problem);
    }
}
