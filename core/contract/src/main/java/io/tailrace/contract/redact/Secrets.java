package io.tailrace.contract.redact;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.BoundedCache;
import io.tailrace.contract.name.RowName;
import io.tailrace.contract.route.RoutePattern;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * Looks up which payload fields and headers are configured as secret for an event or command name. Unlike routes, all
 * matching patterns apply, so a specific pattern cannot remove protection. Versions are ignored. A row with an invalid
 * name gets all paths. Immutable.
 */
public final class Secrets {

    public static final Secrets NONE = new Secrets(Map.of(), Map.of());

    private static final String WILDCARD_SUFFIX = ".*";

    private static final int MAX_CACHED_NAMES = 4_096;

    private final Map<String, SecretPaths> events;
    private final Map<String, SecretPaths> commands;
    private final BoundedCache<String, SecretPaths> byEventName = new BoundedCache<>(MAX_CACHED_NAMES);
    private final BoundedCache<String, SecretPaths> byCommandName = new BoundedCache<>(MAX_CACHED_NAMES);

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
        return new Secrets(compile(events), compile(commands));
    }

    /** Returns the union of both sets of rules. */
    public Secrets and(Secrets others) {
        return new Secrets(union(events, others.events), union(commands, others.commands));
    }

    public boolean isEmpty() {
        return events.isEmpty() && commands.isEmpty();
    }

    public SecretPaths ofEvent(String name) {
        return lookUp(name, RowName::event, events, byEventName);
    }

    public SecretPaths ofCommand(String name) {
        return lookUp(name, RowName::command, commands, byCommandName);
    }

    public SecretPaths of(String name, boolean isCommand) {
        return isCommand ? ofCommand(name) : ofEvent(name);
    }

    /** Returns the paths for a record's name, together with those that the record names itself. */
    public SecretPaths ofRecord(Headers record, boolean isCommand) {
        SecretPaths named = SecretPaths.of(record);
        if (isEmpty()) {
            return named;
        }
        String name = record.text(HeaderName.CE_TYPE).orElse("");
        return of(name, isCommand).merge(named);
    }

    private static SecretPaths lookUp(
            String name,
            Function<String, RowName.Verdict> parser,
            Map<String, SecretPaths> rules,
            BoundedCache<String, SecretPaths> cache) {
        if (rules.isEmpty()) {
            return SecretPaths.NONE;
        }
        // Overlong names would make the cache large.
        return name.length() > RowName.MAX_LENGTH
                ? matchingPaths(rules, parser.apply(name))
                : cache.get(name, _ -> matchingPaths(rules, parser.apply(name)));
    }

    private static SecretPaths matchingPaths(Map<String, SecretPaths> rules, RowName.Verdict parsed) {
        String unversioned = parsed.match(RowName::unversioned, _ -> "");
        SecretPaths all = SecretPaths.NONE;
        for (Map.Entry<String, SecretPaths> rule : rules.entrySet()) {
            if (unversioned.isEmpty() || new RoutePattern(rule.getKey()).includes(unversioned)) {
                all = all.merge(rule.getValue());
            }
        }
        return all;
    }

    private static Map<String, SecretPaths> union(Map<String, SecretPaths> first, Map<String, SecretPaths> second) {
        Map<String, SecretPaths> all = new LinkedHashMap<>(first);
        second.forEach((pattern, paths) -> all.merge(pattern, paths, SecretPaths::merge));
        return all;
    }

    private static Map<String, SecretPaths> compile(Map<String, List<String>> rules) {
        Map<String, SecretPaths> compiled = new LinkedHashMap<>();
        rules.forEach(
                (pattern, paths) -> compiled.merge(withoutVersion(pattern), SecretPaths.of(paths), SecretPaths::merge));
        return compiled;
    }

    private static String withoutVersion(String pattern) {
        if (pattern.equals(RoutePattern.ALL)) {
            return pattern;
        }
        boolean isPrefix = pattern.endsWith(WILDCARD_SUFFIX);
        String base = isPrefix ? pattern.substring(0, pattern.length() - WILDCARD_SUFFIX.length()) : pattern;
        return RowName.command(base).match(name -> name.unversioned() + (isPrefix ? WILDCARD_SUFFIX : ""), problem -> {
            throw new IllegalArgumentException("'%s' is not a valid name pattern: %s".formatted(pattern, problem));
        });
    }
}
