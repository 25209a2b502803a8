package io.tailrace.contract.config;

import io.tailrace.contract.format.Contract;
import io.tailrace.contract.format.Contracts;
import io.tailrace.contract.format.RegistrySettings;
import io.tailrace.contract.name.NamePattern;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The section {@code contracts}, with the contracts as they were when the configuration was read.
 *
 * @param directory may be empty
 * @param contracts {@link Contracts#NONE} if no directory is configured
 * @param rounding whether times and floats get their schema's precision; already applied to {@code contracts}
 * @param encodedTopics the names and patterns of the destinations that are encoded; there is a registry if there are any
 */
public record ContractsConfig(
        String directory,
        Contracts contracts,
        boolean rounding,
        Optional<RegistrySettings> registry,
        List<String> encodedTopics,
        Subjects subjects) {

    /** How the registry's subjects are named. */
    public enum Subjects {
        TOPIC_RECORD,
        TOPIC,
        RECORD
    }

    public ContractsConfig {
        encodedTopics = List.copyOf(encodedTopics);
    }

    /** Whether the router encodes the events that it sends to this destination. */
    public boolean encodes(String topic) {
        for (String pattern : encodedTopics) {
            if (pattern.indexOf('*') < 0 ? pattern.equals(topic) : new NamePattern(pattern).matches(topic)) {
                return true;
            }
        }
        return false;
    }

    /** Returns the subject under which the registry keeps a contract's schema for a destination. */
    public String subject(String topic, Contract contract) {
        return switch (subjects) {
            case TOPIC_RECORD -> topic + "-" + contract.recordName();
            case TOPIC -> topic + "-value";
            case RECORD -> contract.recordName();
        };
    }

    /** Adds the secrets of all versions to those of each event name. Idempotent. */
    RedactConfig addSecretsTo(RedactConfig redact) {
        if (contracts.all().isEmpty()) {
            return redact;
        }
        Map<String, List<String>> events = new HashMap<>(redact.events());
        for (Contract contract : contracts.all()) {
            if (!contract.secretPaths().isEmpty()) {
                events.merge(
                        contract.name(),
                        contract.secretPaths().stream().distinct().toList(),
                        (known, added) -> Stream.concat(known.stream(), added.stream())
                                .distinct()
                                .toList());
            }
        }
        return events.equals(redact.events()) ? redact : new RedactConfig(events, redact.commands(), redact.scrub());
    }

    /** Leaves out the registry, whose address is never printed. */
    @Override
    public String toString() {
        return "ContractsConfig[directory=%s, rounding=%s, encodedTopics=%s, subjects=%s]"
                .formatted(directory, rounding, encodedTopics, subjects);
    }
}
