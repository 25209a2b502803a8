package io.tailrace.cli.demo;

import io.tailrace.cli.dev.LocalServers;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The port options of {@code demo}. */
final class DemoPorts {

    private static final int ANY_FREE = 0;

    @Option(names = "--postgres-port", paramLabel = "<port>", description = "PostgreSQL's port (default: a free port).")
    private @Nullable Integer postgres;

    @Option(names = "--kafka-port", paramLabel = "<port>", description = "Kafka's port (default: a free port).")
    private @Nullable Integer kafka;

    @Option(
            names = "--console-port",
            paramLabel = "<port>",
            description = "The console's port (default: 9480). If the port is in use, the console picks a free port.")
    private @Nullable Integer console;

    void requireValid() {
        LocalServers.requireValidPorts(postgres, kafka, console);
    }

    int postgres() {
        return Objects.requireNonNullElse(postgres, ANY_FREE);
    }

    int kafka() {
        return Objects.requireNonNullElse(kafka, ANY_FREE);
    }

    /** Returns the section of the configuration file that sets the console's port, if one is given. */
    String consoleConfig() {
        return console == null ? "" : "console: {port: " + console + "}\n";
    }
}
