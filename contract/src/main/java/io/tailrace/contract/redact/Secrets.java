package io.tailrace.contract.redact;

import io.tailrace.contract.name.RowName;
import io.tailrace.contract.route.RoutePattern;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Looks up the secret paths configured for an event or command name. Unlike routes, all matching patterns apply, so a
 * specific pattern cannot remove protection. Versions are ignored. A row with an invalid name gets all paths.
 * Immutable.
 */
public final class Secrets {

    public static final Secrets NONE = new Secrets(Map.of(), Map.of());

    private static final String REST = ".*";

    private final Map<String, SecretPaths> events;
    private final Map<String, SecretPaths> commands;

    private Secrets(Map<String, SecretPaths> events, Map<String, SecretPaths> commands) {
        this.events = events;
        this.commands = commands;
    }

    /**
     * Compiles secret paths by name pattern. A pattern is a name, whole segments followed by {@code .*}, or {@code *}.
     *
     * @throws IllegalArgumentException if a pattern or path is invalid
     */
    public static Secrets of(Map<String, List<String>> events, Map<String, List<String>> commands) {
        return new Secrets(compiled(events), compiled(commands));
    }

    /** Returns the union of both sets of rules. */
    public Secrets and(Secrets others) {
        return new Secrets(joined(events, others.events), joined(commands, others.commands));
    }

    public boolean isEmpty() {
        return events.isEmpty() && commands.isEmpty();
    }

    public SecretPaths ofEvent(String name) {
        return events.isEmpty() ? SecretPaths.NONE : paths(events, RowName.event(name));
    }

    public SecretPaths ofCommand(String name) {
        return commands.isEmpty() ? SecretPaths.NONE : paths(commands, RowName.command(name));
    }

    private static SecretPaths paths(Map<String, SecretPaths> rules, RowName.Verdict verdict) {
        String plain = verdict.match(name -> String.join(".", name.segments()), problem -> "");
        SecretPaths all = SecretPaths.NONE;
        for (Map.Entry<String, SecretPaths> rule : rules.entrySet()) {
            if (plain.isEmpty() || takes(rule.getKey(), plain)) {
                all = all.and(rule.getValue());
            }
        }
        return all;
    }

    private static boolean takes(String pattern, String plain) {
        if (pattern.equals(RoutePattern.ALL)) {
            return true;
        }
        return pattern.endsWith(REST)
                ? plain.startsWith(pattern.substring(0, pattern.length() - 1))
                : plain.equals(pattern);
    }

    private static Map<String, SecretPaths> joined(Map<String, SecretPaths> some, Map<String, SecretPaths> more) {
        Map<String, SecretPaths> all = new LinkedHashMap<>(some);
        more.forEach((pattern, paths) -> all.merge(pattern, paths, SecretPaths::and));
        return all;
    }

    private static Map<String, SecretPaths> compiled(Map<String, List<String>> rules) {
        Map<String, SecretPaths> compiled = new LinkedHashMap<>();
        rules.forEach(
                (pattern, paths) -> compiled.merge(withoutVersion(pattern), SecretPaths.of(paths), SecretPaths::and));
        return compiled;
    }

    private static String withoutVersion(String pattern) {
        if (pattern.equals(RoutePattern.ALL)) {
            return pattern;
        }
        boolean isPrefix = pattern.endsWith(REST);
        String named = isPrefix ? pattern.substring(0, pattern.length() - REST.length()) : pattern;
        return RowName.command(named)
                .match(name -> String.join(".", name.segments()) + (isPrefix ? REST : ""), problem -> {
                    throw new IllegalArgumentException(
                            "'%s' is not a valid name pattern: %s".formatted(pattern, problem));
                });
    }
}
