package io.tailrace.contract.config;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/** Detects configured source databases that have the same name or the same tables. */
final class SourceConflicts {

    private SourceConflicts() {}

    /**
     * Returns an error message, by path, for each source that conflicts with an earlier one.
     *
     * @param sources the valid sources by path, such as {@code sources[0]}, in file order
     */
    static Map<String, String> find(Map<String, SourceConfig> sources) {
        Map<String, String> problems = new LinkedHashMap<>();
        Map<String, SourceConfig> seen = new LinkedHashMap<>();
        sources.forEach((path, source) -> {
            seen.entrySet().stream()
                    .flatMap(earlier -> findConflict(earlier.getKey(), earlier.getValue(), source).stream())
                    .findFirst()
                    .ifPresent(problem -> problems.put(path, problem));
            seen.put(path, source);
        });
        return problems;
    }

    private static Optional<String> findConflict(String path, SourceConfig earlier, SourceConfig later) {
        if (later.sharesTablesWith(earlier)) {
            return Optional.of(
                    "has the same tables as %s (%s:%d/%s), so each row would be published twice; remove one source"
                            .formatted(path, later.host(), later.port(), later.database()));
        }
        if (later.name().equals(earlier.name())) {
            return Optional.of(
                    ("has the same name (%s) as %s, so they would share slot, publication, ce_source and transactional.id; set"
                                    + " a different name: on one source")
                            .formatted(later.name(), path));
        }
        return Optional.empty();
    }
}
