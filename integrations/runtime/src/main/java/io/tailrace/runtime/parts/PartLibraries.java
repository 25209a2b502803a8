package io.tailrace.runtime.parts;

import io.tailrace.contract.StartRefused;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks the libraries that an application or a Kafka Connect worker gives to the engine and the router. Both parts use
 * internals of Kafka and Debezium, whose behaviour can change without a linkage error. So they run only on the release
 * lines that have passed the proofs.
 */
public final class PartLibraries {

    private static final Logger LOG = LoggerFactory.getLogger(PartLibraries.class);

    /** Oldest first. The last ones are those of the root pom. */
    private static final List<String> KAFKA_LINES = List.of("4.3", "4.4");

    private static final List<String> DEBEZIUM_LINES = List.of("3.6", "3.7", "3.8");

    /** Since Kafka 3.0, Confluent's major version is Apache's plus four: {@code 8.4.0-ccs} is Kafka 4.4. */
    private static final Pattern CONFLUENT = Pattern.compile("([7-9]|[1-9]\\d)\\.(\\d+)\\..*-(ccs|ce)");

    private static final String CLIENTS = "kafka/kafka-version.properties";
    private static final String STREAMS = "kafka/kafka-streams-version.properties";
    private static final String DEBEZIUM = "io/debezium/connector/postgresql/build.version";

    private PartLibraries() {}

    /** @throws StartRefused naming every library that is missing or has an unsuitable version */
    public static void require(PartType part, ClassLoader loader) {
        List<String> problems = switch (part) {
            case ENGINE -> engineProblems(loader);
            case ROUTER -> routerProblems(loader);
            case EXECUTOR -> List.of();
        };
        if (!problems.isEmpty()) {
            throw new StartRefused(String.join("\n", problems));
        }
    }

    /**
     * Checks the version of the Kafka Connect worker that runs the engine. An older worker only gets a warning, because
     * released plugins have run on it.
     *
     * @throws StartRefused if the worker is newer than any that has passed the proofs
     */
    public static void requireWorker(ClassLoader loader) {
        version(loader, CLIENTS).filter(found -> !isOf(KAFKA_LINES, found)).ifPresent(found -> {
            String problem = "Tailrace has not passed its proofs on Kafka Connect " + found + ". Use workers of "
                    + String.join(" or ", KAFKA_LINES) + ", or `tailrace run engine`";
            if (!line(found).matches("3\\.\\d+|4\\.[0-2]")) {
                throw new StartRefused(problem);
            }
            LOG.warn(problem);
        });
    }

    private static List<String> engineProblems(ClassLoader loader) {
        List<String> problems = commonProblems(loader, "io/tailrace/engine/CdcEngine.class", "cdc-engine");
        String kafka = version(loader, CLIENTS).orElse("");
        version(loader, DEBEZIUM).ifPresent(debezium -> {
            String remedy = ": use version " + newest(DEBEZIUM_LINES) + " of all Debezium libraries."
                    + " If your build imports debezium-bom, change its version";
            if (!isOf(DEBEZIUM_LINES, debezium)) {
                problems.add("cdc-engine has not passed its proofs with Debezium " + debezium + remedy);
            } else if (debezium.startsWith("3.6.") && line(kafka).equals("4.4")) {
                problems.add("Debezium " + debezium + " does not start with kafka-clients " + kafka + remedy);
            }
        });
        return problems;
    }

    private static List<String> routerProblems(ClassLoader loader) {
        List<String> problems = commonProblems(loader, "io/tailrace/router/OutboxRouter.class", "outbox-router");
        version(loader, CLIENTS)
                .ifPresent(
                        clients -> version(loader, STREAMS)
                                .filter(streams -> !line(streams).equals(line(clients)))
                                .ifPresent(
                                        streams -> problems.add(
                                                "kafka-streams " + streams + " does not fit kafka-clients " + clients
                                                        + ": use one version of all Kafka libraries; in Spring Boot, set kafka.version")));
        return problems;
    }

    private static List<String> commonProblems(ClassLoader loader, String mainClass, String artifact) {
        List<String> problems = new ArrayList<>();
        if (loader.getResource(mainClass) == null) {
            problems.add("the engine or router is configured to run, but its library is missing:"
                    + " add the dependency io.tailrace:" + artifact);
        }
        version(loader, CLIENTS)
                .filter(clients -> !isOf(KAFKA_LINES, clients))
                .ifPresent(clients -> problems.add(artifact + " does not work with kafka-clients " + clients
                        + ": use version " + newest(KAFKA_LINES)
                        + ".0 of all Kafka libraries; in Spring Boot, set kafka.version"));
        return problems;
    }

    private static boolean isOf(List<String> lines, String version) {
        return lines.contains(line(version));
    }

    /** Returns the major and minor version, in Apache's numbers for a build by Confluent. */
    private static String line(String version) {
        Matcher confluent = CONFLUENT.matcher(version);
        if (confluent.matches()) {
            return (Integer.parseInt(confluent.group(1)) - 4) + "." + confluent.group(2);
        }
        return version.replaceFirst("^(\\d+\\.\\d+).*", "$1");
    }

    private static String newest(List<String> lines) {
        return lines.getLast();
    }

    /** Empty if the file is missing, as in a jar that was merged without it. */
    private static Optional<String> version(ClassLoader loader, String resource) {
        Properties properties = new Properties();
        try (InputStream in = loader.getResourceAsStream(resource)) {
            if (in != null) {
                properties.load(in);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return Optional.ofNullable(properties.getProperty("version"));
    }
}
