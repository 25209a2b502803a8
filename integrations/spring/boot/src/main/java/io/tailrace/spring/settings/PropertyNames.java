package io.tailrace.spring.settings;

import io.tailrace.contract.config.KeyDefinition;
import io.tailrace.contract.config.SpellingSuggestion;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Finds the key that a property or an environment variable names. Boot's binder cannot do that, because it drops the
 * stars in a name such as {@code billing.*}, and splits it at its dots. Thread-safe.
 */
final class PropertyNames {
    static final String PREFIX = "tailrace.";

    static final List<KeyDefinition> KEYS = Stream.concat(
                    SpringKeys.ALL.stream(),
                    KeyDefinition.all().stream()
                            .filter(key -> SpringKeys.ALL.stream()
                                    .noneMatch(own -> own.path().equals(key.path()))))
            .toList();

    private static final String NAME = "*";
    private static final String INDEX = "[]";

    /** Each property is matched against each key. Bounded by the number of keys. */
    private static final Map<String, Pattern> PATTERNS = new ConcurrentHashMap<>();

    private PropertyNames() {}

    /**
     * A key with the names and indexes that the user has filled in.
     *
     * @param path strings, and integers for the elements of lists
     * @param nameLength the length of the first user-chosen name
     */
    record Match(KeyDefinition key, List<Object> path, int nameLength) {}

    /** If several keys fit, the shortest name wins: {@code A_CONNECT_TIMEOUT} is not the timeout of {@code a.connect}. */
    static Optional<Match> find(String name, boolean isVariable) {
        return KEYS.stream()
                .flatMap(key -> Stream.of(key.path(), key.path() + INDEX)
                        .flatMap(path -> match(key, segments(path), name, isVariable).stream()))
                .min(Comparator.comparingInt(Match::nameLength));
    }

    /** Returns the path of a list of sections, such as {@code router.routes.rules}, if the property names one. */
    static Optional<List<Object>> findList(String name) {
        return KEYS.stream()
                .filter(key -> key.path().contains(INDEX))
                .flatMap(key -> match(key, segments(key.path().replaceFirst("\\[.*", "")), name, false).stream())
                .map(Match::path)
                .findFirst();
    }

    static boolean isSection(String name) {
        for (KeyDefinition key : KEYS) {
            List<String> segments = segments(key.path());
            for (int length = 1; length < segments.size(); length++) {
                // A name with dots would match every misspelt key below it.
                if (match(key, segments.subList(0, length), name, false)
                        .filter(found ->
                                name.endsWith("]") || !found.path().toString().contains("."))
                        .isPresent()) {
                    return true;
                }
            }
        }
        return false;
    }

    /** Returns the property that was probably meant, with the user's own name in the place of a star. */
    static Optional<String> suggest(String name) {
        String unknown = name.substring(PREFIX.length());
        List<String> known = new ArrayList<>();
        for (KeyDefinition key : KEYS) {
            int star = key.path().indexOf(".*");
            if (star < 0) {
                known.add(key.path());
                continue;
            }
            String before = key.path().substring(0, star);
            String after = key.path().substring(star + 2);
            Matcher own = Pattern.compile("[^.\\[]+(?:\\.[^.\\[]+){%d}([.\\[].+)(?:\\.[^.]+){%d}"
                            .formatted(
                                    segments(before).size() - 1, segments(after).size() - 1))
                    .matcher(unknown);
            // Any key that ends in a name would be suggested as the right key in the wrong section.
            if (own.matches() && !key.path().endsWith(NAME)) {
                known.add(before + own.group(1) + after);
            }
        }
        return SpellingSuggestion.of(unknown, known).map(path -> PREFIX + path);
    }

    /** Removes what differs between the spellings of one name. A shell allows no star in a variable. */
    static String uniform(String name) {
        return name.toLowerCase(Locale.ROOT).replaceAll("[-_.*\\[\\]]", "");
    }

    private static List<String> segments(String path) {
        return List.of(path.replace(INDEX, "." + INDEX).split("\\.", -1));
    }

    private static Optional<Match> match(KeyDefinition key, List<String> segments, String name, boolean isVariable) {
        StringBuilder pattern = new StringBuilder("(?i)tailrace");
        segments.forEach(segment -> pattern.append(
                switch (segment) {
                    case NAME -> isVariable ? "_(.+?)" : "(\\.?\\[[^\\]]+]|\\.[^\\[\\]:=\\s]+?)";
                    case INDEX -> isVariable ? "_(\\d{1,6})_?" : "\\[(\\d{1,6})]";
                    default -> (isVariable ? "_(" : "\\.(") + segment.replace("-", "[-_]?") + ")";
                }));
        Matcher found =
                PATTERNS.computeIfAbsent(pattern.toString(), Pattern::compile).matcher(name);
        if (!found.matches()) {
            return Optional.empty();
        }
        List<Object> path = new ArrayList<>();
        for (int i = 0; i < segments.size(); i++) {
            String text = found.group(i + 1);
            switch (segments.get(i)) {
                case NAME ->
                    path.add(
                            isVariable ? fromVariable(segments.get(i - 1), text) : text.replaceAll("^\\.?\\[?|]$", ""));
                case INDEX -> path.add(Integer.valueOf(text));
                default -> path.add(segments.get(i));
            }
        }
        int star = segments.indexOf(NAME);
        return Optional.of(
                new Match(key, path, star < 0 ? 0 : found.group(star + 1).length()));
    }

    private static String fromVariable(String section, String name) {
        boolean hasNoDots = section.matches("subscriptions|inbound|schedules|limits|headers|users");
        return name.toLowerCase(Locale.ROOT).replace('_', hasNoDots ? '-' : '.');
    }
}
