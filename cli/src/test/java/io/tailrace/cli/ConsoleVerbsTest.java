package io.tailrace.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.awaitility.Awaitility.await;

import io.tailrace.cli.output.ExitCodes;
import io.tailrace.cli.runtime.OfflineStartChecks;
import io.tailrace.cli.runtime.RunningConsole;
import io.tailrace.runtime.config.ConfigFile;
import io.tailrace.runtime.parts.PartType;
import io.tailrace.testkit.ChildJvm;
import io.tailrace.testkit.ConsoleBrowser;
import io.tailrace.testkit.TcpProxy;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.EnumSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the verbs that serve the web console. */
@Tag("servers")
class ConsoleVerbsTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(4);

    @TempDir
    Path directory;

    @Test
    void takenPortRefusesConsoleAndRunButNotDevelopment() throws Exception {
        try (ServerSocket taken = silentServer()) {
            Path file = config(
                    taken, "console: {enabled: true, users: {operator: s3cret}, port: " + taken.getLocalPort() + "}");
            assertRefused("set console.port", "console", "--config=" + file);
            assertRefused("set console.port", "run", "--config=" + file);
            try (RunningConsole console = RunningConsole.startForDevelopment(ConfigFile.read(file))) {
                assertThat(get(console.url() + "console.css", "s3cret").statusCode())
                        .isEqualTo(200);
            }
        }
    }

    @Test
    void runAndConfigCheckRefuseTheMonitoringPort() throws Exception {
        try (ServerSocket server = silentServer()) {
            Path file = config(
                    server,
                    "http: {port: %1$d}\nconsole: {enabled: true, users: {operator: s3cret}, port: %1$d}"
                            .formatted(server.getLocalPort()));
            assertRefused("same as http.port", "run", "--config=" + file);
            assertRefused("same as http.port", "config", "check", "--file-only", "--config=" + file);
        }
    }

    /** The port is taken, so that a run that misses the refusal ends too. */
    @Test
    void runAndConfigCheckRefuseAConsoleWithoutUsers() throws Exception {
        try (ServerSocket server = silentServer()) {
            Path file = config(server, "console: {enabled: true, port: " + server.getLocalPort() + "}");
            assertRefused("add console.users", "config", "check", "--file-only", "--config=" + file);
            assertRefused("add console.users", "run", "--config=" + file);
            assertThatCode(() -> new OfflineStartChecks(file).verify(EnumSet.allOf(PartType.class), false))
                    .as("the checks of dev")
                    .doesNotThrowAnyException();

            config(server, "console: {read-only: false}");
            assertThat(CliRunner.tailrace("config", "check", "--file-only", "--config=" + file)
                            .exitCode())
                    .isZero();
        }
    }

    /** The proxy passes HTTP/1.1 on and adds no header, so its visitors look like users of the console's machine. */
    @Test
    void visitorOfAProxyNeedsThePrintedToken() throws Exception {
        try (ServerSocket server = silentServer();
                ChildJvm console = ChildJvm.of(Tailrace.class)
                        .arguments("console", "--config=" + config(server, "console: {port: 0}"))
                        .start()) {
            URI printed = URI.create(console.awaitLine("http://", TIMEOUT).replaceFirst(".* ", ""));
            try (TcpProxy proxy = TcpProxy.to("127.0.0.1", printed.getPort())) {
                String front = "http://127.0.0.1:" + proxy.port() + "/";
                HttpResponse<String> refused = ConsoleBrowser.open(front).get("/letters");
                assertThat(refused.statusCode()).isEqualTo(403);
                assertThat(refused.body()).contains("terminal").doesNotContain(printed.getQuery());

                assertThat(ConsoleBrowser.open(front + "?" + printed.getQuery())
                                .get("/console.css")
                                .statusCode())
                        .isEqualTo(200);
            }
            assertThat(console.output())
                    .filteredOn(line -> line.contains(printed.getQuery()))
                    .containsExactly(printed.toString());
        }
    }

    @Test
    @Tag("long")
    void consoleAsksForLoginAndStopsWhileServersAreSilent() throws Exception {
        try (ServerSocket server = silentServer();
                ChildJvm console = ChildJvm.of(Tailrace.class)
                        .arguments(
                                "console",
                                "--config=" + config(server, "console: {port: 0, users: {operator: s3cret}}"))
                        .start()) {
            String line = console.awaitLine("http://", TIMEOUT);
            assertThat(get(line, "wrong").statusCode()).isEqualTo(401);
            assertThat(get(line, "s3cret").statusCode()).isEqualTo(200);
            console.terminate();
            assertThat(console.awaitExit(TIMEOUT)).isZero();
            assertThat(console.output()).noneMatch(printed -> printed.contains("s3cret"));
        }
    }

    @Test
    @Tag("long")
    void demoKeepsRunningWithDeadLettersToReplay() throws Exception {
        try (ChildJvm demo =
                ChildJvm.of(Tailrace.class).heap("768m").arguments("demo").start()) {
            ConsoleBrowser browser = ConsoleBrowser.open(demo.awaitLine("http://", TIMEOUT));
            await().atMost(TIMEOUT)
                    .untilAsserted(() ->
                            assertThat(browser.get("/dead-letters").body()).contains("the carrier is switched off"));
            demo.terminate();
            assertThat(demo.awaitExit(TIMEOUT)).isZero();
        }
    }

    /** Requests the address at the end of a printed line. */
    private static HttpResponse<String> get(String line, String password) throws Exception {
        var request = HttpRequest.newBuilder(URI.create(line.substring(line.indexOf("http://"))));
        byte[] login = ("operator:" + password).getBytes(StandardCharsets.UTF_8);
        request.header("Authorization", "Basic " + Base64.getEncoder().encodeToString(login));
        return HttpClient.newHttpClient().send(request.build(), HttpResponse.BodyHandlers.ofString());
    }

    private static void assertRefused(String advice, String... arguments) {
        var result = CliRunner.tailrace(arguments);
        assertThat(result.err()).contains(advice);
        assertThat(result.exitCode()).isEqualTo(ExitCodes.REFUSED);
    }

    private static ServerSocket silentServer() throws Exception {
        return new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    }

    private Path config(ServerSocket server, String sections) throws Exception {
        return Files.writeString(directory.resolve("tailrace.yml"), """
                namespace: shop
                source: {host: 127.0.0.1, port: %1$d, database: d, user: u}
                kafka: {bootstrap-servers: '127.0.0.1:%1$d'}
                %2$s
                """.formatted(server.getLocalPort(), sections));
    }
}
