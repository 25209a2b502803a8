package io.tailrace.console;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.tailrace.console.web.BadRequestException;
import io.tailrace.console.web.Request;
import io.tailrace.console.web.Response;
import io.tailrace.contract.Daemons;
import io.tailrace.contract.StartRefused;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** Serves a console on its own port. Every request needs a login: the password of a user or, without users, a token. */
public final class ConsoleServer implements AutoCloseable {

    private static final int THREADS = 16;
    private static final int MAX_FORM_BYTES = 64 << 10;

    private final Console console;
    private final HttpServer server;
    private final Map<String, String> users;
    private final LoginToken token;
    private final ExecutorService threads =
            Executors.newFixedThreadPool(THREADS, task -> Daemons.thread("tailrace-console", task));

    private ConsoleServer(Console console, HttpServer server, Map<String, String> users, LoginToken token) {
        this.console = console;
        this.server = server;
        this.users = Map.copyOf(users);
        this.token = token;
    }

    /**
     * @param console closed by the caller, after this server
     * @param users passwords by name
     * @param token the login if there are no users
     * @throws StartRefused if the address cannot be bound
     */
    public static ConsoleServer start(
            Console console, InetSocketAddress address, Map<String, String> users, LoginToken token) {
        // The JDK reads these before it creates its first server. By default, an incomplete request keeps its thread.
        System.getProperties().putIfAbsent("sun.net.httpserver.maxReqTime", "10");
        System.getProperties().putIfAbsent("sun.net.httpserver.maxRspTime", "120");
        System.getProperties().putIfAbsent("sun.net.httpserver.nodelay", "true");
        try {
            ConsoleServer started = new ConsoleServer(console, HttpServer.create(address, 0), users, token);
            started.server.setExecutor(started.threads);
            started.server.createContext("/", started::serve);
            started.server.start();
            return started;
        } catch (IOException e) {
            throw new StartRefused(
                    "console: cannot listen on %s:%s (%s); set console.port to another one, or 0 for a free one; console.host must be an address of this machine"
                            .formatted(address.getHostString(), address.getPort(), e.getMessage()));
        }
    }

    public int port() {
        return server.getAddress().getPort();
    }

    @Override
    public void close() {
        server.stop(0);
        threads.shutdownNow();
    }

    private void serve(HttpExchange exchange) throws IOException {
        try (exchange) {
            Response response = respond(exchange);
            response.headers().forEach(exchange.getResponseHeaders()::set);
            byte[] body = response.body().getBytes(StandardCharsets.UTF_8);
            boolean isHead = exchange.getRequestMethod().equals("HEAD");
            exchange.sendResponseHeaders(response.status(), isHead ? -1 : body.length);
            if (!isHead) {
                exchange.getResponseBody().write(body);
            }
        }
    }

    private Response respond(HttpExchange exchange) throws IOException {
        Map<String, String> headers = new HashMap<>();
        exchange.getRequestHeaders()
                .forEach((name, values) -> headers.put(name.toLowerCase(Locale.ROOT), String.join("; ", values)));
        Optional<Response> intercepted =
                users.isEmpty() ? token.intercept(exchange.getRequestURI(), headers) : Optional.empty();
        if (intercepted.isPresent()) {
            return intercepted.get();
        }
        Optional<String> user =
                users.isEmpty() ? Optional.of("local console") : login(headers.getOrDefault("authorization", ""));
        if (user.isEmpty()) {
            return Response.text(401, "Log in as one of console.users.")
                    .with("WWW-Authenticate", "Basic realm=\"Tailrace\", charset=\"UTF-8\"");
        }
        byte[] form = exchange.getRequestBody().readNBytes(MAX_FORM_BYTES + 1);
        if (form.length > MAX_FORM_BYTES) {
            return Response.text(413, "The form is larger than 64 KiB.");
        }
        try {
            Map<String, String> parameters =
                    Request.decode(exchange.getRequestURI().getRawQuery());
            parameters.putAll(Request.decode(new String(form, StandardCharsets.UTF_8)));
            String path = exchange.getRequestURI().getRawPath().substring(1);
            return console.handle(
                    new Request(exchange.getRequestMethod(), path, parameters, headers, user.get(), Map.of()));
        } catch (BadRequestException e) {
            return Response.text(400, String.valueOf(e.getMessage()));
        }
    }

    private Optional<String> login(String authorization) {
        byte[] sent = authorization.replaceFirst("(?i)^basic +", "").getBytes(StandardCharsets.UTF_8);
        return users.entrySet().stream()
                .filter(user -> MessageDigest.isEqual(
                        sent,
                        Base64.getEncoder()
                                .encode((user.getKey() + ":" + user.getValue()).getBytes(StandardCharsets.UTF_8))))
                .map(Map.Entry::getKey)
                .findFirst();
    }
}
