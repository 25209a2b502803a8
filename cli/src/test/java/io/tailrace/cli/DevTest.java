package io.tailrace.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import io.tailrace.cli.CliRunner.CliResult;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.localservers.LocalPorts;
import io.tailrace.postgres.SessionPurpose;
import io.tailrace.postgres.Sessions;
import io.tailrace.runtime.config.ConfigFile;
import io.tailrace.testkit.ChildJvm;
import io.tailrace.testkit.ConsoleBrowser;
import io.tailrace.testkit.TopicReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code tailrace dev} end to end: inserts rows with SQL, operates on them with verbs, and restarts the process. */
@Tag("servers")
class DevTest {

    private static final Duration START_TIMEOUT = Duration.ofMinutes(3);
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final Duration STOP_TIMEOUT = Duration.ofMinutes(1);

    @TempDir
    Path data;

    @Test
    void verbsWorkAndDataSurvivesRestart() throws Exception {
        ConsoleBrowser browser;
        try (ChildJvm dev = startDev()) {
            dev.awaitLine("Ctrl-C stops it.", START_TIMEOUT);
            insert("sales.order-placed", "{\"n\": 1}");
            insert("not a name", "{\"n\": 2}");
            assertInvalidRowIsNotReplayed(awaitDeadLetter("name-invalid"));
            createTinyTopic("dev.events.tiny");
            insert("tiny.order-placed", "{\"n\": 2}");
            String deadLetterId = awaitDeadLetter("too-large");
            assertUnfixedReplayFailsAgain(deadLetterId);
            assertListOutput();
            assertClosedToOthers(dev);
            browser = ConsoleBrowser.open(dev.awaitLine("Console     http", TIMEOUT));
            assertThat(browser.get("/").statusCode()).isEqualTo(200);
            execute(ReleasedJson.ROWS);
            new ReleasedJson(data.resolve("tailrace.yml")).assertCompatible(deadLetterId);
            dev.terminate();
            dev.awaitExit(STOP_TIMEOUT);
        }
        try (ChildJvm dev = startDev()) {
            dev.awaitLine("Ctrl-C stops it.", START_TIMEOUT);
            insert("sales.order-placed", "{\"n\": 3}");
            TopicReader.on(config().kafka().bootstrapServers()).awaitCount(2, TIMEOUT, "dev.events.sales");
            assertThat(awaitDeadLetter("name-invalid")).isNotEmpty();
            assertStillLoggedIn(browser, dev);
            dev.terminate();
            dev.awaitExit(STOP_TIMEOUT);
        }
    }

    private void assertStillLoggedIn(ConsoleBrowser browser, ChildJvm dev) throws Exception {
        Path file = data.resolve("console-address");
        assertThat(Files.getPosixFilePermissions(file)).isEqualTo(PosixFilePermissions.fromString("rw-------"));
        String address = Files.readString(file).strip();
        assertThat(dev.output()).filteredOn(line -> line.contains("token=")).containsExactly("Console     " + address);
        String bookmark = address.substring(0, address.indexOf('?'));
        assertThat(browser.get(bookmark).statusCode()).isEqualTo(200);
        assertThat(ConsoleBrowser.open(bookmark).get("/").statusCode()).isEqualTo(403);
    }

    @Test
    @Tag("long")
    void runsWithoutExecutorAndKeepsServersAfterPartFails() throws Exception {
        try (ChildJvm dev = ChildJvm.of(Tailrace.class)
                .heap("768m")
                .arguments("dev", "--no-executor", "--data", data.toString())
                .start()) {
            dev.awaitLine("Ctrl-C stops it.", START_TIMEOUT);
            assertThat(dev.output())
                    .anyMatch(line -> line.contains("tailrace verify --config"))
                    .noneMatch(line -> line.contains("Handlers registered"));

            execute("DROP PUBLICATION " + config().slot());
            insert("sales.order-placed", "{}");
            dev.awaitLine("PostgreSQL and Kafka keep running", START_TIMEOUT);

            execute("SELECT 1");
            assertThat(runVerb("dlq", "list").exitCode()).isZero();
            dev.terminate();
            assertThat(dev.awaitExit(TIMEOUT)).isEqualTo(ExitCodes.FAILED);
            assertThat(dev.output()).noneMatch(line -> line.contains("NetworkClient that has already been closed"));
        }
    }

    @Test
    @Tag("long")
    void runsTheWebhooksOfAnOwnFile(@TempDir Path servers) throws Exception {
        List<String> posted = new CopyOnWriteArrayList<>();
        HttpServer endpoint = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        endpoint.createContext("/", exchange -> {
            posted.add(String.valueOf(exchange.getRequestHeaders().getFirst("ce-type")));
            exchange.sendResponseHeaders(204, -1);
            exchange.close();
        });
        endpoint.start();
        Path file = Files.writeString(data.resolve("tailrace.yml"), """
                namespace: dev
                source: {host: 127.0.0.1, port: %d, database: app, user: postgres, password: another}
                kafka: {bootstrap-servers: "127.0.0.1:%d"}
                router: {state-directory: '%s'}
                http: {enabled: false}
                executor:
                  webhooks:
                    shop.*: {url: "http://127.0.0.1:%d/jobs", allow-private: true}
                """.formatted(
                        LocalPorts.findFree(),
                        LocalPorts.findFree(),
                        servers.resolve("state"),
                        endpoint.getAddress().getPort()));
        try (ChildJvm dev = ChildJvm.of(Tailrace.class)
                .heap("768m")
                .arguments("dev", "--config", file.toString(), "--data", servers.toString())
                .start()) {
            dev.awaitLine("Ctrl-C stops it.", START_TIMEOUT);
            execute("INSERT INTO tailrace.internal_command (command_name, ordering_key)"
                    + " VALUES ('shop.export', 'k'), ('shop.mail', 'k')");
            Awaitility.await().atMost(START_TIMEOUT).until(() -> posted.size() == 2);

            assertThat(posted).containsExactly("shop.export", "shop.mail");
            assertThat(dev.output()).anyMatch(line -> line.contains("tailrace status --config '" + file));
            assertThat(servers.resolve("tailrace.yml")).doesNotExist();
            dev.terminate();
            dev.awaitExit(STOP_TIMEOUT);
        } finally {
            endpoint.stop(0);
        }
    }

    private void assertClosedToOthers(ChildJvm dev) {
        String password = config().source().password().current();
        String url = config().source().jdbcUrl();
        assertThatThrownBy(() ->
                        DriverManager.getConnection(url, "postgres", "postgres").close())
                .hasMessageContaining("password authentication failed");
        assertThat(data.resolve(".gitignore")).hasContent("*");
        assertThat(dev.output())
                .anyMatch(line -> line.matches("PostgreSQL  PGPASSFILE='.*/pgpass' psql .*"))
                .noneMatch(line -> line.contains(password));
    }

    private void assertInvalidRowIsNotReplayed(String deadLetterId) {
        CliResult replay = runVerb("dlq", "replay", deadLetterId);
        assertThat(replay.exitCode()).isEqualTo(ExitCodes.FAILED);
        assertThat(replay.out()).contains("malformed", "insert a corrected row");
    }

    private void createTinyTopic(String name) {
        try (Admin admin = KafkaClients.admin(config().kafka())) {
            NewTopic topic = new NewTopic(name, 1, (short) 1).configs(Map.of("max.message.bytes", "200"));
            AdminCalls.await(admin.createTopics(List.of(topic)).all());
        }
    }

    private void assertUnfixedReplayFailsAgain(String deadLetterId) {
        CliResult dry = runVerb("dlq", "replay", "--id", " " + deadLetterId + " ,", "--dry-run");
        assertThat(dry.exitCode()).isZero();
        assertThat(dry.out()).contains("would-replay");
        CliResult replay = runVerb("dlq", "replay", "--id", deadLetterId, "-o", "json");
        assertThat(replay.exitCode()).isZero();
        assertThat(replay.out()).contains("\"outcome\" : \"replayed\"");
        Awaitility.await()
                .atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(runVerb("dlq", "show", deadLetterId, "-o", "json")
                                .out())
                        .contains("\"replays\" : 1")
                        .doesNotContain("\"n\\\": 2"));
        assertThat(runVerb("subscriptions", "forget", "former").out()).contains("forgotten");
        assertThat(runVerb("dlq", "show", deadLetterId).out()).contains(deadLetterId + "~");
        assertThat(runVerb("dlq", "show", deadLetterId, "--payload").out()).contains("{\"n\": 2}");
    }

    private void assertListOutput() {
        assertThat(runVerb("dlq", "list", "--of", "commands", "-o", "json").out())
                .isEqualTo("[]\n");
        assertThat(runVerb("commands", "list", "-o", "json").out()).isEqualTo("[]\n");
        assertThat(runVerb("commands", "count").out()).contains("pending    0");
        assertThat(runVerb("db", "check", "-o", "json").out()).isEqualTo("[]\n");
        CliResult status = runVerb("status", "-o", "json");
        assertThat(status.exitCode()).as(status.out()).isZero();
        assertThat(status.out()).contains("\"active\" : true", "\"name-invalid\" : 1");
    }

    private String awaitDeadLetter(String reason) {
        Pattern id = Pattern.compile("\"id\" : \"([^\"]+)\"");
        return Awaitility.await()
                .atMost(TIMEOUT)
                .until(
                        () -> {
                            Matcher found = id.matcher(runVerb("dlq", "list", "--reason", reason, "-o", "json")
                                    .out());
                            return found.find() ? found.group(1) : "";
                        },
                        found -> !found.isEmpty());
    }

    private void insert(String name, String payload) throws SQLException {
        execute("INSERT INTO tailrace.outbox (event_name, ordering_key, payload, tenant_id) VALUES ('" + name + "', '"
                + name + "', '" + payload + "', 'acme')");
    }

    private void execute(String sql) throws SQLException {
        try (Connection connection =
                        Sessions.of(config().source(), SessionPurpose.SCHEMA).open();
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    private CliResult runVerb(String... arguments) {
        String[] all = java.util.Arrays.copyOf(arguments, arguments.length + 2);
        all[arguments.length] = "--config";
        all[arguments.length + 1] = data.resolve("tailrace.yml").toString();
        return CliRunner.tailrace(all);
    }

    private TailraceConfig config() {
        return ConfigFile.read(data.resolve("tailrace.yml"));
    }

    private ChildJvm startDev() {
        return ChildJvm.of(Tailrace.class)
                .heap("768m")
                .arguments("dev", "--data", data.toString())
                .start();
    }
}
