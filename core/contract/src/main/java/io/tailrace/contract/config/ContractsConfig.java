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

/** The section {@code contracts}, with the contracts as they were when the configuration was read. Immutable. */
public final class ContractsConfig {

    /** How the registry's subjects are named. */
    public enum Subjects {
        TOPIC_RECORD,
        TOPIC,
        RECORD
    }

    static final ContractsConfig NONE =
            new ContractsConfig("", Contracts.NONE, Optional.empty(), List.of(), Subjects.TOPIC_RECORD);

    private final String directory;
    private final Contracts contracts;
    private final Optional<RegistrySettings> registry;
    private final List<String> topics;
    private final Subjects subjects;

    ContractsConfig(
            String directory,
            Contracts contracts,
            Optional<RegistrySettings> registry,
            List<String> topics,
            Subjects subjects) {
        this.directory = directory;
        this.contracts = contracts;
        this.registry = registry;
        this.topics = List.copyOf(topics);
        this.subjects = subjects;
    }

    /** No method of {@link TailraceConfig} does this, because its signatures are released API. */
    public static ContractsConfig of(TailraceConfig config) {
        return config.stated().contracts();
    }

    /** Returns the value of {@code contracts.directory}, which may be empty. */
    public String directory() {
        return directory;
    }

    /** Returns {@link Contracts#NONE} if no directory is configured. */
    public Contracts contracts() {
        return contracts;
    }

    public Optional<RegistrySettings> registry() {
        return registry;
    }

    /** Returns the names and patterns of the destinations that are encoded. There is a registry if there are any. */
    public List<String> encodedTopics() {
        return topics;
    }

    /** Whether the router encodes the events that it sends to this destination. */
    public boolean encodes(String topic) {
        for (String pattern : topics) {
            if (pattern.indexOf('*') < 0 ? pattern.equals(topic) : new NamePattern(pattern).matches(topic)) {
                return true;
            }
        }
        return false;
    }

    public Subjects subjects() {
        return subjects;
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
}
