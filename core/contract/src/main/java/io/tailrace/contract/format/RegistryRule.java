package io.tailrace.contract.format;

import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * A rule that a registry keeps beside a schema, for its clients to apply. Tailrace applies none.
 *
 * @param name safe to print, as is the type
 * @param type such as {@code ENCRYPT} or {@code CEL}
 * @param changesPayload whether a writer must encrypt, mask or otherwise change the payload
 */
public record RegistryRule(String name, String type, boolean changesPayload) {

    /** Says why no event may be written under these rules; empty if events may be written. */
    public static Optional<String> refusal(List<RegistryRule> rules) {
        List<RegistryRule> changing =
                rules.stream().filter(RegistryRule::changesPayload).toList();
        return changing.isEmpty()
                ? Optional.empty()
                : Optional.of("the registry wants the payload encrypted or changed by " + describe(changing)
                        + ", which Tailrace cannot do: publish a version of the event without the fields that the rule"
                        + " selects, or send it with a client that applies rules; if those fields belong to other"
                        + " events, give this one a schema of its own");
    }

    /** Names the rules in one line; empty if there are none. */
    public static String warning(List<RegistryRule> rules) {
        return rules.isEmpty() ? "" : "Tailrace does not apply " + describe(rules) + " of the registry";
    }

    private static String describe(List<RegistryRule> rules) {
        return rules.stream()
                .map(rule -> rule.name + " (" + rule.type + ")")
                .collect(Collectors.joining(", ", rules.size() == 1 ? "the rule " : "the rules ", ""));
    }
}
