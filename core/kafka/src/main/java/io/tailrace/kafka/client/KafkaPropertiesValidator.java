package io.tailrace.kafka.client;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.KafkaConfig;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerInterceptor;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerInterceptor;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.utils.Utils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Validates {@code kafka.properties} without connecting to Kafka. Messages contain keys and file names, but no other
 * values.
 *
 * <p>This is separate from parsing the configuration, because {@code db migrate} must work without the TLS stores.
 */
public final class KafkaPropertiesValidator {

    private static final Logger LOG = LoggerFactory.getLogger(KafkaPropertiesValidator.class);
    private static final String PREFIX = "kafka.properties.";

    private static final Set<String> LOGGED_WARNINGS = ConcurrentHashMap.newKeySet();

    private KafkaPropertiesValidator() {}

    /**
     * Validates the properties at startup, and logs each warning once per process.
     *
     * @throws StartRefused listing all problems
     */
    public static void requireValid(KafkaConfig kafka, ConfigDef... extraDefinitions) {
        List<PropertyProblem> problems = problems(kafka, extraDefinitions);
        if (!problems.isEmpty()) {
            throw new StartRefused(
                    problems.stream().map(PropertyProblem::toString).toList());
        }
        warnings(kafka).stream().filter(LOGGED_WARNINGS::add).forEach(LOG::warn);
    }

    /** Returns a warning for each property that is unknown, ignored or applied to only some clients. */
    public static List<String> warnings(KafkaConfig kafka) {
        List<String> warnings = new ArrayList<>();
        new TreeMap<>(kafka.properties()).forEach((name, value) -> {
            KafkaPropertyRules.Rule rule = KafkaPropertyRules.ruleFor(name);
            if (rule.effect() != KafkaPropertyRules.Effect.REFUSED && rule.shouldReport(value)) {
                warnings.add(PREFIX + name + " " + rule.message());
            }
        });
        return warnings;
    }

    /**
     * Warns of a codec for destinations that not every consumer has. A start does not log this, because the choice is
     * right where all consumers have it.
     */
    public static Optional<String> destinationCodecWarning(KafkaConfig kafka) {
        String name = ProducerConfig.COMPRESSION_TYPE_CONFIG;
        // Kafka Streams prefers the prefixed property.
        String key = kafka.properties().containsKey("producer." + name) ? "producer." + name : name;
        return kafka.properties().getOrDefault(key, "").strip().matches("snappy|lz4|zstd")
                ? Optional.of(
                        PREFIX + key + " also compresses the destinations, and a KafkaJS consumer crashes on"
                                + " this codec unless it has a plug-in for it. If you have such consumers, use gzip or remove the property")
                : Optional.empty();
    }

    /**
     * Returns the problems that prevent a start.
     *
     * @param extraDefinitions the Kafka Streams definitions, if the caller runs Kafka Streams
     */
    public static List<PropertyProblem> problems(KafkaConfig kafka, ConfigDef... extraDefinitions) {
        List<PropertyProblem> problems = new ArrayList<>();

        Map<String, ConfigDef.ConfigKey> keys = new HashMap<>();
        Stream.concat(
                        Stream.of(extraDefinitions),
                        Stream.of(
                                AdminClientConfig.configDef(), ConsumerConfig.configDef(), ProducerConfig.configDef()))
                .forEach(definition -> keys.putAll(definition.configKeys()));
        Map<String, String> properties = new TreeMap<>(kafka.currentProperties());
        // Config providers resolve values only when a client is created.
        boolean valuesKnown = !properties.containsKey("config.providers");
        properties.forEach((name, value) -> {
            KafkaPropertyRules.Rule rule = KafkaPropertyRules.ruleFor(name);
            // Only Kafka Streams reads a prefixed property: other parts need not have the classes that it names.
            ConfigDef.ConfigKey key =
                    keys.get(extraDefinitions.length == 0 ? name : KafkaPropertyRules.stripClientPrefix(name));
            if (rule.effect() == KafkaPropertyRules.Effect.REFUSED && rule.shouldReport(value)) {
                problems.add(problem(name, rule.message()));
            } else if (valuesKnown && key != null && rule.passes(value)) {
                validateValue(name, key, value).ifPresent(problems::add);
            }
        });
        if (valuesKnown
                && problems.stream()
                        .noneMatch(problem -> KafkaSecurityValidator.isSecurityProperty(
                                problem.key().replace(PREFIX, "")))) {
            problems.addAll(KafkaSecurityValidator.problems(properties));
        }
        return problems;
    }

    static PropertyProblem missingClass(String property, String noun) {
        return new PropertyProblem(
                PREFIX + property,
                "names a " + noun
                        + " that is not on the class path; for the tailrace command, add its jar to TAILRACE_CLASSPATH",
                true);
    }

    static PropertyProblem problem(String property, String message) {
        return new PropertyProblem(PREFIX + property, message, property.endsWith("store.location"));
    }

    private static Optional<PropertyProblem> validateValue(String name, ConfigDef.ConfigKey key, String value) {
        try {
            Object parsed = ConfigDef.parseType(key.name, value, key.type);
            if (parsed instanceof List<?> elements) {
                // Kafka drops duplicates before it validates.
                parsed = elements.stream().distinct().toList();
            }
            if (key.validator != null) {
                key.validator.ensureValid(key.name, parsed);
            }
            return parsed instanceof List<?> classes
                            && Set.of("interceptor.classes", "metric.reporters").contains(key.name)
                    ? validatePlugins(name, classes)
                    : Optional.empty();
        } catch (ConfigException invalid) {
            return Optional.of(
                    key.type == ConfigDef.Type.CLASS
                            ? missingClass(name, "class")
                            : problem(
                                    name,
                                    "must be of type " + key.type.name().toLowerCase(Locale.ROOT)
                                            + (key.validator == null ? "" : ": " + key.validator)));
        }
    }

    private static Optional<PropertyProblem> validatePlugins(String name, List<?> classes) {
        for (Object each : classes) {
            try {
                Class<?> plugin = Utils.loadClass(each.toString(), Object.class);
                if (name.equals("interceptor.classes")
                        && !(ProducerInterceptor.class.isAssignableFrom(plugin)
                                && ConsumerInterceptor.class.isAssignableFrom(plugin))) {
                    return Optional.of(
                            problem(
                                    name,
                                    "applies to all clients, so each class must be a ProducerInterceptor and a ConsumerInterceptor"));
                }
            } catch (ClassNotFoundException _) {
                return Optional.of(missingClass(name, "class"));
            }
        }
        return Optional.empty();
    }
}
