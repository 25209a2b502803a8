package io.tailrace.contract.config;

import io.tailrace.contract.redact.Secrets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Configures which payload fields and headers are secret, and when they are erased.
 *
 * @param events secret paths by event name pattern
 * @param commands secret paths by command name pattern
 * @param scrub when secrets are erased from database rows
 */
public record RedactConfig(Map<String, List<String>> events, Map<String, List<String>> commands, Scrub scrub) {

    /** When secrets are erased from database rows. */
    public enum Scrub {
        /** As soon as the row is finished. */
        ON_DONE,
        /** Secrets remain until the row is deleted. */
        NEVER
    }

    /** Nothing is secret. */
    public static final RedactConfig NONE = new RedactConfig(Map.of(), Map.of(), Scrub.ON_DONE);

    public RedactConfig {
        events = deepCopy(events);
        commands = deepCopy(commands);
        Objects.requireNonNull(scrub, "scrub");
        Secrets.of(events, commands);
    }

    /** Returns the compiled secret paths. */
    public Secrets secrets() {
        return Secrets.of(events, commands);
    }

    /** Whether secrets are configured and must be erased from finished rows. */
    public boolean scrubs() {
        return scrub == Scrub.ON_DONE && !secrets().isEmpty();
    }

    private static Map<String, List<String>> deepCopy(Map<String, List<String>> paths) {
        Map<String, List<String>> copy = new LinkedHashMap<>();
        paths.forEach((pattern, list) -> copy.put(pattern, List.copyOf(list)));
        return Map.copyOf(copy);
    }
}
