package io.tailrace.operations.deadletter;

import io.tailrace.operations.deadletter.DeadLetterGroups.Cause;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** Parses the fields that many dead letters have in common, and keeps one object for each value. Not thread-safe. */
final class SharedFields {

    /** Bounds what is kept of dead letters that a later record removes. */
    private static final int MAX_CAUSES = 10_000;

    private final Map<ErrorPattern, String> errorIds = new HashMap<>();
    private final Map<Cause, Cause> causes = new HashMap<>();
    private final Map<Optional<String>, Optional<String>> tenants = new HashMap<>();

    String idOf(ErrorPattern pattern) {
        return errorIds.computeIfAbsent(pattern, ErrorPattern::id);
    }

    Cause causeOf(DeadLetter letter) {
        if (causes.size() > MAX_CAUSES) {
            causes.clear();
            errorIds.clear();
        }
        return causes.computeIfAbsent(
                new Cause(letter.name(), letter.reason(), idOf(letter.errorPattern())), first -> first);
    }

    Optional<String> tenantOf(DeadLetter letter) {
        return tenants.computeIfAbsent(letter.tenant(), first -> first);
    }
}
