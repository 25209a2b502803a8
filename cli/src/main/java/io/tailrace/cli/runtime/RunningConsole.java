package io.tailrace.cli.runtime;

import io.tailrace.console.Console;
import io.tailrace.console.ConsoleOptions;
import io.tailrace.console.ConsoleServer;
import io.tailrace.console.LoginToken;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.ConsoleConfig;
import io.tailrace.contract.config.TailraceConfig;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Clock;
import java.util.HashMap;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A started web console, with its own HTTP server.
 *
 * @param url has the login's token unless the console has users, so print it on the terminal, and never log it
 */
public record RunningConsole(Console console, ConsoleServer server, String url) implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RunningConsole.class);

    /** @throws StartRefused if the configured address cannot be bound */
    public static RunningConsole start(TailraceConfig config) {
        return start(config, options(config.console()), config.console().port(), LoginToken.random());
    }

    /** Takes a free port if the configured one is in use. On a loopback address, allows actions and shows payloads. */
    public static RunningConsole startForDevelopment(TailraceConfig config) {
        return startForDevelopment(config, LoginToken.random());
    }

    /** Also keeps the address in a file of the data directory, and takes its token again, so that bookmarks last. */
    public static RunningConsole startForDevelopment(TailraceConfig config, Path data) throws IOException {
        Path file = data.resolve("console-address");
        String last = Files.exists(file) ? Files.readString(file, StandardCharsets.ISO_8859_1) : "";
        RunningConsole started = startForDevelopment(config, LoginToken.in(last).orElseGet(LoginToken::random));
        try {
            // Only its owner may read a temporary file.
            Path next = Files.writeString(Files.createTempFile(data, "console-", ".tmp"), started.url() + "\n");
            Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
        } catch (IOException e) {
            started.close();
            throw e;
        }
        LOG.info("The console's address is in {}", file);
        return started;
    }

    private static RunningConsole startForDevelopment(TailraceConfig config, LoginToken token) {
        ConsoleConfig settings = config.console();
        ConsoleOptions options = settings.isLocal() ? new ConsoleOptions(false, true) : options(settings);
        try {
            return start(config, options, usesMonitoringPort(config) ? 0 : settings.port(), token);
        } catch (StartRefused taken) {
            return start(config, options, 0, token);
        }
    }

    /** @throws StartRefused if {@code run} would have to print a token, although its output goes to log collectors */
    public static void requireUsers(TailraceConfig config) {
        if (config.console().enabled() && config.console().users().isEmpty()) {
            throw new StartRefused(
                    "console.enabled: the console of `tailrace run` needs a login; add console.users,"
                            + " or remove console.enabled and start `tailrace console`, which prints an address that logs you in");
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

    private static RunningConsole start(TailraceConfig config, ConsoleOptions options, int port, LoginToken token) {
        String host = config.console().host();
        Map<String, String> users = new HashMap<>();
        config.console().users().forEach((name, password) -> users.put(name, password.reveal()));
        Console console = new Console(config, options, Clock.systemUTC());
        try {
            ConsoleServer server = ConsoleServer.start(console, new InetSocketAddress(host, port), users, token);
            boolean needsBrackets = host.contains(":") && !host.startsWith("[");
            String url = "http://%s:%d/".formatted(needsBrackets ? "[" + host + "]" : host, server.port());
            // Without the token, a link in the log would lead to a refusal.
            LOG.info("Console on {}", users.isEmpty() ? "port " + server.port() : url);
            return new RunningConsole(console, server, users.isEmpty() ? url + token.query() : url);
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
