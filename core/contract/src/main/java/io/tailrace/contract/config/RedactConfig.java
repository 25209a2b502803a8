package io.tailrace.contract.config;

import io.tailrace.contract.redact.DeclaredSecret;
import io.tailrace.contract.redact.DeclaredSecrets;
import io.tailrace.contract.redact.Secrets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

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

    /** Returns the configured paths, as a process stores them in the database. */
    public List<DeclaredSecret> declared() {
        return Stream.concat(declared(DeclaredSecret.EVENT, events), declared(DeclaredSecret.COMMAND, commands))
                .toList();
    }

    /** Returns the configured paths together with stored ones. With {@link Scrub#NEVER}, none of them erases. */
    public DeclaredSecrets with(List<DeclaredSecret> stored) {
        return new DeclaredSecrets(Stream.concat(declared().stream(), stored.stream())
                .map(each -> each.erasing(each.erases() && scrub == Scrub.ON_DONE))
                .toList());
    }

    private Stream<DeclaredSecret> declared(String kind, Map<String, List<String>> paths) {
        return paths.entrySet().stream()
                .sorted(Map.Entry.comparingByKey())
                .flatMap(rule -> rule.getValue().stream()
                        .map(path -> new DeclaredSecret(kind, rule.getKey(), path, scrub == Scrub.ON_DONE)));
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
