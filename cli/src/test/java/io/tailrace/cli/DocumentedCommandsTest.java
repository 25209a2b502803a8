package io.tailrace.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.tailrace.testkit.ChildJvm;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.RegistryServer;
import io.tailrace.testkit.Repository;
import io.tailrace.testkit.Stack;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;
import picocli.CommandLine.ParameterException;

/** Parses every command that the manual and the compose file show, and runs the examples on real servers. */
@RealParts
class DocumentedCommandsTest {

    private static final Path PROJECT_ROOT = Repository.path("");

    /** Matches a command on its own line, with an optional leading variable assignment. */
    private static final Pattern LINE = Pattern.compile("(?m)^(?:[A-Z_]+=\\S+ )?(?:\\./)?tailrace (.+)$");

    /** Matches a command after a prompt. Other tests run it, and compare the output that follows. */
    private static final Pattern SAMPLE = Pattern.compile("(?m)^\\$ (?:\\./)?tailrace (.+)$");

    /** Matches a command in backticks, unless it contains a placeholder. */
    private static final Pattern INLINE = Pattern.compile("`(?:\\./)?tailrace ([a-z][^`<…|]*)`");

    private static final Pattern WORD = Pattern.compile("'([^']*)'|\"([^\"]*)\"|(\\S+)");

    private static final Pattern SQL = Pattern.compile("(?ms)^```sql\n(.*?)^```");

    /** These verbs start servers or run until they are stopped. */
    private static final Pattern LONG_RUNNING = Pattern.compile("(run|console|dev|demo|prove)\\b");

    /** These verbs need sections of the configuration that would change what the others find. */
    private static final Pattern BETWEEN_SERVICES = Pattern.compile("(contracts|subscriptions seek)\\b");

    /** These need a dead command, and the other examples need a pending one. */
    private static final Pattern CORRECTION = Pattern.compile("dlq \\w+ \"\\$ID\" --payload");

    private static final Pattern VARIABLE = Pattern.compile("\"\\$([A-Z]+)\"");

    /** Values for the variables that the runbooks ask their reader to set. */
    private static final Map<String, String> VALUES = Map.of(
            "ID", "0190b7a0-0000-7000-8000-000000000001",
            "NAME", "billing.charge-card",
            "KEY", "order-4711",
            "SCHEDULE", "report",
            "CHANNEL", "commands",
            "REASON", "rejected");

    private static final CommandLine PARSER = Tailrace.commandLine();

    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    @TempDir
    Path directory;

    /** Skips the pages that need server-wide roles. The setup tests run those. */
    @Test
    void everySqlExampleRuns(Stack stack) throws Exception {
        run(stack, "db migrate --grant-to shop_app --partition-outbox");
        // The application's own table, as docs/run/moved-tables.md imagines it.
        stack.execute("CREATE TABLE outbox (id bigint GENERATED ALWAYS AS IDENTITY, created_at timestamptz)");
        String publication = queryString(stack, "SELECT quote_ident(pubname) FROM pg_publication");
        String columns = queryString(
                stack, "SELECT array_to_string(attnames, ',') FROM pg_publication_tables WHERE tablename = 'outbox'");
        for (Path page : documents()) {
            if (page.endsWith("rights.md") || page.endsWith("production.md")) {
                continue;
            }
            for (String sql : examples(SQL, page)) {
                stack.execute(sql.replace("shop_app", "postgres")
                        .replace("<publication>", publication)
                        .replace("<columns>", columns)
                        // This outbox is partitioned, so the unique index belongs on a partition.
                        .replace("ON tailrace.outbox (id)", "ON tailrace.outbox_default (id)")
                        .replace("<start>", "MINVALUE")
                        .replace("<end>", "'2999-01-01'"));
                if (sql.contains("DROP VIEW")) {
                    run(stack, "db migrate --grant-to shop_app");
                }
            }
        }
    }

    @Test
    @Tag("long")
    void everyCommandExampleSucceeds(Stack stack) throws Exception {
        run(stack, "db migrate");
        stack.execute("""
                INSERT INTO tailrace.internal_command (id, command_name, run_at)
                VALUES ('0190b7a0-0000-7000-8000-000000000001', 'send-reminder', '2999-01-01');
                INSERT INTO tailrace.outbox (id, event_name) VALUES ('0190b7a0-0000-7000-8000-000000000002', 'invalid');
                INSERT INTO tailrace.outbox (event_name, ordering_key)
                VALUES ('sales.order-placed', 'customer-4711'), ('sales.order-placed', 'order-2');
                SELECT tailrace.declare_schedule('report', 'reports.nightly', cron => '0 2 * * *', overlap => 'allow')
                """);
        List<String> commands = new ArrayList<>();
        for (Path page : documents()) {
            commands.addAll(examples(LINE, page));
        }
        commands.removeIf(command -> LONG_RUNNING.matcher(command).lookingAt());
        List<String> recoveries = commands.stream()
                .filter(command -> command.startsWith("engine recover"))
                .toList();
        commands.removeAll(recoveries);
        List<String> betweenServices = commands.stream()
                .filter(command -> BETWEEN_SERVICES.matcher(command).lookingAt())
                .toList();
        commands.removeAll(betweenServices);
        List<String> corrections = commands.stream()
                .filter(command -> CORRECTION.matcher(command).lookingAt())
                .toList();
        commands.removeAll(corrections);
        try (ChildJvm parts = ChildJvm.of(Tailrace.class)
                .heap("512m")
                .arguments("run", "--config", config(stack))
                .start()) {
            await().atMost(TIMEOUT)
                    .pollInterval(Duration.ofSeconds(1))
                    .until(() -> stack.topics().contains(stack.namespace() + ".events.sales"));
            stack.reader().awaitCount(2, TIMEOUT, stack.namespace() + ".events.sales");
            stack.reader().awaitCount(1, TIMEOUT, stack.namespace() + ".events.dlq");
            for (String command : new LinkedHashSet<>(commands)) {
                if (command.startsWith("end-lease")) {
                    // A reservation, whose end leaves the row as the other examples need it.
                    stack.execute(
                            "UPDATE tailrace.internal_command SET claim_token = id, claimed_until = '2999-01-01' WHERE id = '%s'"
                                    .formatted(VALUES.get("ID")));
                }
                if (command.contains("--pattern sales.order-shipped")) {
                    // As an executor with that handler has left it.
                    stack.execute(
                            "SELECT tailrace.change_pattern('billing', 'sales.order-shipped', 'OPENED', '{}', NULL, false)");
                }
                run(stack, command);
            }
            runCorrections(stack, corrections);
            parts.terminate();
            parts.awaitExit(TIMEOUT);
        }
        runBetweenServices(stack, betweenServices);
        await().atMost(TIMEOUT)
                .ignoreExceptions()
                .untilAsserted(
                        () -> stack.execute(
                                "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE database = current_database()"));
        for (String command : recoveries) {
            run(stack, command);
        }
    }

    @Test
    void everyDocumentedCommandParses() throws IOException {
        List<String> problems = new ArrayList<>();
        int found = 0;
        for (Path document : documents()) {
            String text = Files.readString(document);
            for (String command : Stream.of(LINE, SAMPLE, INLINE)
                    .flatMap(pattern -> pattern.matcher(text).results())
                    .map(match -> match.group(1))
                    // The system tests have the proofs, and parse these in ProveVerbsTest.
                    .filter(command -> !command.matches("prove\\b.*"))
                    .toList()) {
                parseError(splitArguments(command))
                        .ifPresent(error -> problems.add(document + ": " + command + ": " + error));
                found++;
            }
        }
        assertThat(problems).isEmpty();
        // Guards against patterns that no longer match.
        assertThat(found).isGreaterThan(20);
    }

    @Test
    void everyComposeServiceCommandParses() throws IOException {
        JsonNode services = new YAMLMapper()
                .readTree(PROJECT_ROOT.resolve("docker-compose.yml").toFile())
                .get("services");
        for (String service : List.of("migrate", "engine", "router", "executor")) {
            List<String> command = StreamSupport.stream(
                            services.get(service).get("command").spliterator(), false)
                    .map(JsonNode::asText)
                    .toList();
            assertThat(parseError(command)).as(service).isEmpty();
        }
    }

    @Test
    void dockerfileNamesMainClass() throws IOException {
        assertThat(Files.readString(PROJECT_ROOT.resolve("Dockerfile")))
                .contains("\"" + Tailrace.class.getName() + "\"");
    }

    private void runCorrections(Stack stack, List<String> commands) throws Exception {
        String id = "0190b7a0-0000-7000-8000-000000000003";
        // The headers make it a dead letter, although no handler runs.
        stack.execute("INSERT INTO tailrace.internal_command (id, command_name, headers) VALUES ('%s', 'book', '[]')"
                .formatted(id));
        await().atMost(TIMEOUT).untilAsserted(() -> run(stack, "dlq show " + id));
        await().atMost(TIMEOUT)
                .until(() -> queryString(
                                stack, "SELECT status FROM tailrace.internal_command WHERE id = '%s'".formatted(id))
                        .equals("DEAD"));
        stack.execute("UPDATE tailrace.internal_command SET headers = NULL WHERE id = '%s'".formatted(id));
        Path file = Files.writeString(directory.resolve("corrected.json"), "{}");
        for (String command : commands) {
            run(stack, command.replace("\"$ID\"", id).replace("corrected.json", file.toString()));
        }
    }

    private void runBetweenServices(Stack stack, List<String> commands) throws IOException {
        String sender = stack.createTopic("sender", 1);
        Path contracts = Files.createDirectory(directory.resolve("contracts"));
        Files.writeString(contracts.resolve("sales.paid.v1.avsc"), """
                {"type": "record", "name": "Paid", "fields": [{"name": "cents", "type": "long"}]}""");
        String registry = RegistryServer.shared().url().toString();
        String sections = """
                inbound: {shop: {topics: [%s]}}
                contracts: {directory: '%s', registry: {url: '%s', topics: [%s.events.sales]}}
                """.formatted(sender, contracts, registry, stack.namespace());
        String common = Files.readString(Path.of(config(stack)));
        Path file = Files.writeString(directory.resolve("between.yml"), common + sections);
        for (String command : commands) {
            run(file.toString(), command.replace("shop.events.sales", sender));
        }
    }

    private void run(Stack stack, String command) throws IOException {
        run(config(stack), command);
    }

    private static void run(String config, String command) {
        List<String> line = splitArguments(command.replace("shop_app", "postgres"));
        line.addAll(List.of("--config", config));
        var result = CliRunner.tailrace(line.toArray(String[]::new));
        assertThat(result.exitCode())
                .as("%s%n%s%s", command, result.out(), result.err())
                .isZero();
    }

    private String config(Stack stack) throws IOException {
        Path file = directory.resolve("tailrace.yml");
        if (!Files.exists(file)) {
            Files.writeString(file, """
                    namespace: %s
                    source: {host: 127.0.0.1, port: %d, database: %s, user: postgres, sslmode: disable}
                    kafka: {bootstrap-servers: "%s"}
                    topics: {partitions: 1, replication: 1, min-insync-replicas: 1}
                    engine: {heartbeat-interval: 500ms}
                    router: {state-directory: "%s"}
                    subscriptions: {billing: {events: ["sales.*"]}}
                    http: {enabled: false}
                    """.formatted(
                            stack.namespace(),
                            stack.postgres().port(),
                            stack.database(),
                            stack.bootstrapServers(),
                            directory.resolve("state")));
        }
        return file.toString();
    }

    private static String queryString(Stack stack, String query) throws SQLException {
        try (Connection connection = stack.connect();
                Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(query)) {
            assertThat(row.next()).as(query).isTrue();
            return row.getString(1);
        }
    }

    private static List<String> examples(Pattern pattern, Path page) throws IOException {
        return pattern.matcher(Files.readString(page))
                .results()
                .map(match -> match.group(1))
                .toList();
    }

    private static Optional<String> parseError(List<String> words) {
        try {
            PARSER.parseArgs(words.toArray(String[]::new));
            return Optional.empty();
        } catch (ParameterException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    /** Splits a command as a shell would, up to a comment, redirection or next command. */
    private static List<String> splitArguments(String command) {
        List<String> words = new ArrayList<>();
        var matcher = WORD.matcher(
                VARIABLE.matcher(command).replaceAll(variable -> VALUES.getOrDefault(variable.group(1), "$0")));
        while (matcher.find()) {
            String word = Stream.of(1, 2, 3)
                    .map(matcher::group)
                    .filter(group -> group != null)
                    .findFirst()
                    .orElseThrow();
            if (word.startsWith("#") || word.equals("|") || word.equals(">") || word.equals("&&")) {
                break;
            }
            words.add(word);
        }
        return words;
    }

    private static List<Path> documents() throws IOException {
        List<Path> documents =
                new ArrayList<>(List.of(PROJECT_ROOT.resolve("README.md"), PROJECT_ROOT.resolve("CHANGELOG.md")));
        for (String directory : List.of("docs", "connect-config", "deploy")) {
            try (Stream<Path> files = Files.walk(PROJECT_ROOT.resolve(directory))) {
                files.filter(file -> file.toString().endsWith(".md"))
                        // A build of the packages leaves a copy of the manual there.
                        .filter(file -> !file.startsWith(PROJECT_ROOT.resolve("deploy/packages/target")))
                        .sorted()
                        .forEach(documents::add);
            }
        }
        return documents;
    }
}
