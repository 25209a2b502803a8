package io.tailrace.cli.runtime;

import io.tailrace.console.Console;
import io.tailrace.console.ConsoleOptions;
import io.tailrace.console.ConsoleServer;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.ConsoleConfig;
import io.tailrace.contract.config.TailraceConfig;
import java.net.InetSocketAddress;
import java.time.Clock;
import java.util.HashMap;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A started web console, with its own HTTP server and URL. */
public record RunningConsole(Console console, ConsoleServer server, String url) implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RunningConsole.class);

    /** @throws StartRefused if the configured address cannot be bound */
    public static RunningConsole start(TailraceConfig config) {
        return start(config, options(config.console()), config.console().port());
    }

    /** Takes a free port if the configured one is in use. On a loopback address, allows actions and shows payloads. */
    public static RunningConsole startForDevelopment(TailraceConfig config) {
        ConsoleConfig settings = config.console();
        ConsoleOptions options = settings.isLocal() ? new ConsoleOptions(false, true) : options(settings);
        try {
            return start(config, options, usesMonitoringPort(config) ? 0 : settings.port());
        } catch (StartRefused taken) {
            return start(config, options, 0);
        }
    }

    /** @throws StartRefused if {@code run} would serve console and metrics on the same port */
    public static void requireOwnPort(TailraceConfig config) {
        if (config.console().enabled() && usesMonitoringPort(config)) {
            throw new StartRefused("console.port: is the same as http.port; change one of them");
        }
    }

    private static boolean usesMonitoringPort(TailraceConfig config) {
        int port = config.console().port();
        return port != 0 && config.http().enabled() && port == config.http().port();
    }

    private static ConsoleOptions options(ConsoleConfig settings) {
        return new ConsoleOptions(settings.readOnly(), settings.showPayloads());
    }

    private static RunningConsole start(TailraceConfig config, ConsoleOptions options, int port) {
        String host = config.console().host();
        Map<String, String> users = new HashMap<>();
        config.console().users().forEach((name, password) -> users.put(name, password.reveal()));
        Console console = new Console(config, options, Clock.systemUTC());
        try {
            ConsoleServer server = ConsoleServer.start(console, new InetSocketAddress(host, port), users);
            boolean needsBrackets = host.contains(":") && !host.startsWith("[");
            String url = "http://%s:%d/".formatted(needsBrackets ? "[" + host + "]" : host, server.port());
            LOG.info("Console on {}", url);
            return new RunningConsole(console, server, url);
        } catch (RuntimeException e) {
            console.close();
            throw e;
        }
    }

    @Override
    public void close() {
        try (console) {
            server.close();
        }
    }
}
