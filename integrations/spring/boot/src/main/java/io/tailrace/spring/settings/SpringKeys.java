package io.tailrace.spring.settings;

import io.tailrace.contract.config.KeyDefinition;
import io.tailrace.contract.config.KeyDefinition.Kind;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The properties below {@code tailrace} that the configuration file does not have. A key that is listed here is accepted
 * and completed in an IDE; the feature that it belongs to reads it from the environment. After a change, run {@code
 * MetadataTest} with {@code -Dreference.write}.
 */
final class SpringKeys {
    static final List<KeyDefinition> ALL = List.of(
            key("enabled", Kind.BOOLEAN, "true", "Whether to create Tailrace's beans."),
            key(
                    "config",
                    Kind.TEXT,
                    "classpath:tailrace.yml",
                    "A configuration file, whose settings Spring's properties override. The default file"
                            + " need not exist."),
            new KeyDefinition(
                    "parts",
                    Kind.LIST,
                    List.of("engine", "router", "executor"),
                    "executor",
                    "The parts that run in this application."),
            key(
                    "application-events",
                    Kind.BOOLEAN,
                    null,
                    "Whether Spring's `publishEvent` writes typed events to the outbox. By default it does, but throws where the application seems to write a similar event itself."),
            key(
                    "forwarded-events",
                    Kind.LIST,
                    null,
                    "The names of the events for which `publishEvent` writes no row, because a listener writes their rows."),
            key("keep-alive", Kind.BOOLEAN, "true", "Whether running parts keep the JVM alive after `main` returns."),
            key(
                    "wait-for-runners",
                    Kind.DURATION,
                    "10s",
                    "How long handlers wait for the application's runners to end."),
            // Hides the file's key of this name, which is about the server of `tailrace run`.
            key("console.enabled", Kind.BOOLEAN, "false", "Whether to serve the web console in this application."),
            key("console.path", Kind.TEXT, "/tailrace", "The path of the web console."),
            key("console.role", Kind.TEXT, "TAILRACE", "The role that each user of the web console needs."),
            key("migrate", Kind.BOOLEAN, "false", "Whether the start creates or upgrades Tailrace's schema."),
            new KeyDefinition(
                    "restore-user",
                    Kind.CHOICE,
                    List.of("methods", "all", "none"),
                    "methods",
                    "Which handlers run with the row's user in Spring Security's context."),
            key(
                    "dev.enabled",
                    Kind.BOOLEAN,
                    null,
                    "Whether local servers start. By default they do unless the application names its own."),
            key("dev.data", Kind.TEXT, ".tailrace/local", "The directory in which the local servers keep their data."),
            new KeyDefinition(
                    "test.database",
                    Kind.CHOICE,
                    List.of("temporary", "configured"),
                    "temporary",
                    "Whether the test starter gives tests a temporary database, or leaves the configured servers in place."));

    private SpringKeys() {}

    private static KeyDefinition key(String path, Kind kind, @Nullable String defaultValue, String description) {
        return new KeyDefinition(path, kind, List.of(), defaultValue, description);
    }
}
