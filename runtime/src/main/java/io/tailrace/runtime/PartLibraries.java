package io.tailrace.runtime;

import io.tailrace.contract.StartRefused;
import io.tailrace.runtime.parts.PartType;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Properties;

/**
 * Checks that the jars of the engine or router, and a matching Kafka client version, are on the application's class
 * path.
 */
final class PartLibraries {

    /** Debezium and the router use internals of this Kafka release. */
    private static final String KAFKA_RELEASE = "4.3.";

    private PartLibraries() {}

    static void require(PartType part, ClassLoader loader) {
        switch (part) {
            case ENGINE -> require(loader, "io/tailrace/engine/CdcEngine.class", "cdc-engine");
            case ROUTER -> require(loader, "io/tailrace/router/OutboxRouter.class", "outbox-router");
            case EXECUTOR -> {}
        }
    }

    private static void require(ClassLoader loader, String resource, String artifact) {
        if (loader.getResource(resource) == null) {
            throw new StartRefused(
                    "the engine or router is configured to run, but its library is missing: add the dependency io.tailrace:"
                            + artifact);
        }
        Properties kafka = new Properties();
        try (InputStream in = loader.getResourceAsStream("kafka/kafka-version.properties")) {
            if (in != null) {
                kafka.load(in);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        String version = kafka.getProperty("version", KAFKA_RELEASE);
        if (!version.startsWith(KAFKA_RELEASE)) {
            throw new StartRefused(artifact + " does not work with kafka-clients " + version
                    + ": use version 4.3.1 of all Kafka libraries; in Spring Boot, set kafka.version");
        }
    }
}
