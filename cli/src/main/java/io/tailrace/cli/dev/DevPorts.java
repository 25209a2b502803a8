package io.tailrace.cli.dev;

import io.tailrace.cli.output.UsageError;
import io.tailrace.contract.config.TailraceConfig;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The port options of {@code dev}. The first start writes them to the configuration file, where other verbs find them. */
final class DevPorts {

    @Option(
            names = "--postgres-port",
            paramLabel = "<port>",
            description =
                    "PostgreSQL's port (default: " + DevConfig.POSTGRES_PORT + ", or a free port if that is in use).")
    @Nullable
    Integer postgres;

    @Option(
            names = "--kafka-port",
            paramLabel = "<port>",
            description = "Kafka's port (default: " + DevConfig.KAFKA_PORT + ", or a free port if that is in use).")
    @Nullable
    Integer kafka;

    @Option(
            names = "--http-port",
            paramLabel = "<port>",
            description = "The port for metrics and health (default: " + DevConfig.HTTP_PORT
                    + ", or a free port if that is in use).")
    @Nullable
    Integer http;

    @Option(
            names = "--console-port",
            paramLabel = "<port>",
            description = "The console's port (default: 9480). If the port is in use, the console picks a free port.")
    @Nullable
    Integer console;

    void requireValid() {
        LocalServers.requireValidPorts(postgres, kafka, http, console);
    }

    /** Other verbs look for the ports in the user's file. */
    void requireNone(Path file) {
        if (postgres != null || kafka != null || http != null || console != null) {
            throw new UsageError("with --config, the file decides the ports; set them in " + file);
        }
    }

    /** The file is never rewritten, because the user may have edited it. */
    void requireSameAs(TailraceConfig config, Path file) {
        requireSame(postgres, config.source().port(), "source.port", file);
        requireSame(kafka, DevConfig.kafkaPort(config), "kafka.bootstrap-servers", file);
        requireSame(http, config.http().port(), "http.port", file);
        requireSame(console, config.console().port(), "console.port", file);
    }

    private static void requireSame(@Nullable Integer given, int configured, String key, Path file) {
        if (given != null && given != configured) {
            throw new UsageError(
                    "an earlier start chose port %d; to use %d, set %s in %s".formatted(configured, given, key, file));
        }
    }
}
