package io.tailrace.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.ConfigReader;
import io.tailrace.localservers.harness.ConfigTree;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Clock;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** A request that passes all checks gets 404, because it asks for a path that does not exist. */
@RealParts
class AccessTest {

    private static final String TOKEN = CsrfToken.NAME + "=" + new UUID(1, 2);
    private static final LoginToken LOGIN = LoginToken.random();
    private static final String LOGGED_IN = "Cookie: tailrace_login_1=" + valueOf(LOGIN);
    private static final String LOCAL = "Host: localhost:1";
    private static final InetSocketAddress LOOPBACK = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);

    @Test
    void withoutUsersEveryRequestNeedsTheToken(Stack stack) throws IOException {
        try (Console console = console(stack, true);
                ConsoleServer server = ConsoleServer.start(console, LOOPBACK, Map.of(), LOGIN)) {
            LoginToken other = LoginToken.random();
            String otherCookie = "Cookie: tailrace_login_1=" + valueOf(other);
            for (String line :
                    List.of("GET /", "GET /console.css", "POST /x", "GET /?token=", "GET /" + other.query())) {
                assertThat(send(server, line, LOCAL)).startsWith("403").contains("console-address");
                assertThat(send(server, line, LOCAL, otherCookie))
                        .startsWith("403")
                        .doesNotContain(valueOf(LOGIN));
            }
            assertThat(send(server, "GET /x", LOCAL, otherCookie, LOGGED_IN))
                    .startsWith("404")
                    .contains("default-src 'none'");
            assertThat(send(server, "GET /x", "Host: example.org", "X-Forwarded-For: 192.0.2.1", LOGGED_IN))
                    .startsWith("404");
            assertThat(send(server, "POST /x?" + TOKEN, LOCAL, LOGGED_IN, "Cookie: " + TOKEN))
                    .startsWith("403")
                    .contains("console.read-only");
        }
    }

    @Test
    void visitExchangesTheTokenForACookieAndStaysOnItsPage(Stack stack) throws IOException {
        try (Console console = console(stack, true);
                ConsoleServer server = ConsoleServer.start(console, LOOPBACK, Map.of(), LOGIN)) {
            String token = LOGIN.query();
            assertThat(send(server, "GET /" + token, "Host: [::1]:2"))
                    .startsWith("303")
                    .contains(
                            "Location: ./\r\n",
                            "tailrace_login_2=" + valueOf(LOGIN) + "; Path=/; Max-Age=2592000; HttpOnly; SameSite=Lax");
            assertThat(send(server, "GET /find?q=a%26b&token=" + valueOf(LOGIN) + "&since=2h", LOCAL, LOGGED_IN))
                    .contains("Location: ./find?q=a%26b&since=2h\r\n");
            for (String path : List.of("/x//example.org", "/https:example.org", "/%2F%2Fexample.org")) {
                assertThat(send(server, "GET " + path + token, LOCAL)).containsPattern("Location: \\./[^/]+\r\n");
            }
        }
    }

    @Test
    void usersMustLogIn(Stack stack) throws IOException {
        try (Console console = console(stack, true);
                ConsoleServer server = ConsoleServer.start(console, LOOPBACK, Map.of("ops", "p:\u00e4"), LOGIN)) {
            assertThat(send(server, "GET /x", LOCAL)).startsWith("401");
            assertThat(send(server, "GET /x" + LOGIN.query(), LOCAL, LOGGED_IN)).startsWith("401");
            assertThat(send(server, "GET /x", LOCAL, login("ops:p"))).startsWith("401");
            assertThat(send(server, "GET /x", "Host: example.org", login("ops:p:\u00e4")))
                    .startsWith("404");
        }
    }

    @Test
    void actionsNeedTheTokenAndTheSameOrigin(Stack stack) throws IOException {
        try (Console console = console(stack, false);
                ConsoleServer server = ConsoleServer.start(console, LOOPBACK, Map.of(), LOGIN)) {
            String post = "POST /x?" + TOKEN;
            String cookie = LOGGED_IN + "; " + TOKEN;
            assertThat(send(server, post, LOCAL, cookie, "Origin: http://localhost:1"))
                    .startsWith("404");
            assertThat(send(server, post, LOCAL, LOGGED_IN)).startsWith("403");
            assertThat(send(server, "POST /x", LOCAL, cookie)).startsWith("403");
            assertThat(send(server, post, LOCAL, cookie, "Origin: http://localhost:2"))
                    .startsWith("403");
            assertThat(send(server, post, LOCAL, cookie, "Sec-Fetch-Site: same-site"))
                    .startsWith("403");
        }
    }

    @Test
    void actionThroughAProxyThatReplacesTheHostNamesThatHeader(Stack stack) throws IOException {
        try (Console console = console(stack, false);
                ConsoleServer server = ConsoleServer.start(console, LOOPBACK, Map.of("ops", "p"), LOGIN)) {
            String post = "POST /x?" + TOKEN;
            String cookie = "Cookie: " + TOKEN;
            String origin = "Origin: http://example.org:8080";
            assertThat(send(server, post, LOCAL, login("ops:p"), cookie, origin))
                    .startsWith("403")
                    .contains("proxy_set_header Host $http_host;");
            assertThat(send(server, post, "Host: example.org:8080", login("ops:p"), cookie, origin))
                    .startsWith("404");
        }
    }

    private static Console console(Stack stack, boolean readOnly) {
        ConfigTree tree = new ConfigTree(stack.postgres().port(), stack.database(), stack.bootstrapServers())
                .set("namespace", stack.namespace());
        return new Console(
                ConfigReader.readOrThrow(tree.root()), new ConsoleOptions(readOnly, false), Clock.systemUTC());
    }

    private static String valueOf(LoginToken token) {
        return token.query().substring("?token=".length());
    }

    private static String login(String credentials) {
        return "Authorization: Basic "
                + Base64.getEncoder().encodeToString(credentials.getBytes(StandardCharsets.UTF_8));
    }

    /** Uses a socket, because the JDK's client does not let callers set the Host header. */
    private static String send(ConsoleServer server, String line, String... headers) throws IOException {
        try (Socket socket = new Socket(LOOPBACK.getAddress(), server.port())) {
            socket.getOutputStream()
                    .write((line + " HTTP/1.1\r\nConnection: close\r\n" + String.join("\r\n", headers) + "\r\n\r\n")
                            .getBytes(StandardCharsets.UTF_8));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8)
                    .substring("HTTP/1.1 ".length());
        }
    }
}
