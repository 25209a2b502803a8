package io.tailrace.contract.config;

import io.tailrace.contract.route.OnDeadLetter;
import java.util.Map;
import java.util.Objects;

/**
 * Configures whether a dead command or subscription event stops later rows with the same ordering key.
 *
 * @param common the default for names without an override
 * @param byName overrides by command name
 */
public record DeadLetterPolicy(OnDeadLetter common, Map<String, OnDeadLetter> byName) {

    public DeadLetterPolicy {
        Objects.requireNonNull(common, "common");
        byName = Map.copyOf(byName);
    }

    /** Creates a policy without overrides. */
    public static DeadLetterPolicy of(OnDeadLetter common) {
        return new DeadLetterPolicy(common, Map.of());
    }
}
