package io.tailrace.cli.movein;

import io.tailrace.contract.StartRefused;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import java.util.stream.Stream;

/** The options of a connector and its worker, and what was found wrong or worth a note in them. Not thread-safe. */
final class ConnectorOptions {

    /** A variable of a configuration provider, a shell or a template. */
    private static final Pattern PLACEHOLDER = Pattern.compile("\\$[{(A-Za-z_]|\\{\\{");

    private static final Pattern GROUP_NAME = Pattern.compile("\\(\\?<(\\w+)>");
    private static final String REPLACEMENT = "route.topic.replacement";

    /** The options whose placeholders are reported together. Any other is reported when it is read. */
    private static final Pattern ALWAYS_READ = Pattern.compile(
            "(slot|publication)\\.name|topic\\.prefix|(table|schema)\\.(in|ex)clude\\.list|transforms|connector\\.class");

    private final Map<String, String> options = new TreeMap<>();
    private final Map<String, String> worker;
    private final List<String> problems = new ArrayList<>();
    private final List<String> notes = new ArrayList<>();

    /** @throws StartRefused if a placeholder stands for a value that every move needs */
    ConnectorOptions(Map<String, String> given, Map<String, String> worker) {
        this.worker = worker;
        // Compose, Terraform and Debezium Server need ${routedByValue} escaped.
        given.forEach((key, value) ->
                options.put(key, key.endsWith(REPLACEMENT) ? value.replaceAll("[\\\\$]+\\$\\{", "\\${") : value));
        if (isFromDebezium1()) {
            Map.of("whitelist", "include.list", "blacklist", "exclude.list").forEach((old, current) -> {
                for (String kind : List.of("schema.", "table.", "column.")) {
                    if (options.containsKey(kind + old)) {
                        options.putIfAbsent(kind + current, options.remove(kind + old));
                    }
                }
            });
        }
        options.keySet().stream()
                .filter(key -> ALWAYS_READ.matcher(key).matches() && hasPlaceholder(key, raw(key)))
                .forEach(key -> problems.add(placeholderProblem(key)));
        requireNoProblems();
    }

    /** Later releases do not start without {@code topic.prefix}, and ignore the old names of the lists. */
    boolean isFromDebezium1() {
        return !options.containsKey("topic.prefix") && options.containsKey("database.server.name");
    }

    Set<String> keys() {
        return options.keySet();
    }

    Map<String, String> worker() {
        return worker;
    }

    /** Returns a value as written, or an empty one. */
    String raw(String key) {
        return options.getOrDefault(key, "");
    }

    /** @throws StartRefused if the value has a placeholder */
    String get(String key, String byDefault) {
        return resolved(key, options.getOrDefault(key, byDefault));
    }

    /** Like {@link #get}, for a value of the worker that the given option of the connector would override. */
    String resolved(String key, String value) {
        if (hasPlaceholder(key, value)) {
            throw new StartRefused(placeholderProblem(key));
        }
        return value;
    }

    List<String> list(String key) {
        return split(get(key, ""));
    }

    /** Whether one of the regular expressions in a list matches, ignoring case as Debezium does. */
    boolean lists(String key, String name) {
        // A comma within braces belongs to a quantifier.
        return Stream.of(get(key, "").split(",(?![^{]*})"))
                .map(String::strip)
                .anyMatch(pattern -> !pattern.isEmpty() && matches(key, "(?i)" + pattern, name));
    }

    /** @param kind {@code schema}, {@code table} or {@code column} */
    boolean includes(String kind, String name) {
        return get(kind + ".include.list", "").isEmpty()
                ? !lists(kind + ".exclude.list", name)
                : lists(kind + ".include.list", name);
    }

    /** @param effect what the option does to the records, which Tailrace cannot do */
    void refuse(String key, String effect) {
        problems.add("%s %s, which cannot be reproduced. If consumers do not depend on it, add --set %s="
                .formatted(key, effect, key));
    }

    void problem(String problem) {
        problems.add(problem);
    }

    void note(String note) {
        notes.add(note);
    }

    List<String> notes() {
        return List.copyOf(notes);
    }

    /** @throws StartRefused with all problems since the last call */
    void requireNoProblems() {
        List<String> found = List.copyOf(problems);
        problems.clear();
        if (!found.isEmpty()) {
            throw new StartRefused(found);
        }
    }

    static boolean matches(String key, String pattern, String text) {
        try {
            return text.matches(pattern);
        } catch (PatternSyntaxException e) {
            throw new StartRefused(key + " has an invalid regular expression: " + e.getDescription());
        }
    }

    static List<String> split(String list) {
        return Stream.of(list.split(","))
                .map(String::strip)
                .filter(item -> !item.isEmpty())
                .toList();
    }

    private boolean hasPlaceholder(String key, String value) {
        String rest = value;
        if (key.endsWith(REPLACEMENT)) {
            String regex = options.getOrDefault(key.replace(REPLACEMENT, "route.topic.regex"), "(?<routedByValue>.*)");
            for (var group : GROUP_NAME.matcher(regex).results().toList()) {
                rest = rest.replace("${" + group.group(1) + "}", "");
            }
        }
        return PLACEHOLDER.matcher(rest).find();
    }

    /** Tailrace's environment is not the worker's, so resolving it here could give another value. */
    private static String placeholderProblem(String key) {
        return "%1$s has a placeholder that only your deployment can fill in: add --set '%1$s=<value>'".formatted(key);
    }
}
