package io.tailrace.cli.verbs.inspect;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tailrace.cli.CliRunner;
import io.tailrace.cli.runtime.RunningConsole;
import io.tailrace.localservers.harness.ConfigTree;
import io.tailrace.operations.RowState;
import io.tailrace.runtime.config.ConfigFile;
import io.tailrace.testkit.ConsoleBrowser;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Puts a command in each state, and expects the same word from each verb and from the console. */
@RealParts
class RowStatesTest {

    private static final ObjectMapper JSON = new ObjectMapper();

    /** Each command is named after its state. No executor has seen the blocked, limited and paused ones. */
    private static final String ROWS = """
            SELECT tailrace.confirm_limit('commands', 'slow', '{limited}', 'rate 5/s', 1),
                   tailrace.park_flow('commands', 'limit slow limited', 'slow', NULL),
                   tailrace.pause_commands('paused', 'ops', '');
            INSERT INTO tailrace.internal_command (command_name, status, ordering_key, place, halts, run_at, not_before) VALUES
                ('due', 'PENDING', NULL, NULL, false, now(), NULL),
                ('running', 'PENDING', NULL, NULL, false, now(), NULL),
                ('scheduled', 'PENDING', 'a', NULL, false, '2999-01-01Z', NULL),
                ('retrying', 'PENDING', 'a', 1, false, now(), '2999-01-01Z'),
                ('blocked', 'PENDING', 'a', NULL, false, now(), NULL),
                ('limited', 'PENDING', NULL, NULL, false, now(), NULL),
                ('paused', 'PENDING', NULL, NULL, false, now(), NULL),
                ('completed', 'COMPLETED', NULL, NULL, false, now(), NULL),
                ('dead', 'DEAD', NULL, NULL, false, now(), NULL),
                ('stopped', 'DEAD', 'b', 1, true, now(), NULL),
                ('cancelled', 'CANCELLED', NULL, NULL, false, now(), NULL);
            UPDATE tailrace.internal_command SET correlation_id = 'all'""";

    private static final List<String> PENDING =
            RowState.PENDING.stream().map(RowState::text).toList();
    private static final List<String> ALL = Stream.concat(
                    PENDING.stream(), RowState.FINISHED.stream().map(RowState::text))
            .toList();

    private Path file = Path.of("");

    @Test
    void everyVerbHasTheSameWord(Stack stack, @TempDir Path directory) throws Exception {
        file = directory.resolve("tailrace.yml");
        JSON.writeValue(
                file.toFile(),
                new ConfigTree(stack.postgres().port(), stack.database(), stack.bootstrapServers()).root());
        run("db migrate");
        stack.execute(ROWS);

        try (Connection handler = stack.connect();
                Statement statement = handler.createStatement()) {
            handler.setAutoCommit(false);
            statement.execute(
                    "SELECT FROM tailrace.internal_command WHERE command_name IN ('running', 'scheduled', 'retrying') FOR UPDATE");

            assertNamedAfterState(json("trace all").path("story"), ALL);
            assertNamedAfterState(json("rows").path("rows"), ALL);
            assertNamedAfterState(json("commands list"), ALL);
            assertNamedAfterState(json("keys"), List.of("retrying", "stopped"));
            for (JsonNode command : json("commands list")) {
                String state = command.path("name").asText();
                assertThat(run("commands show " + command.path("id").asText())).containsPattern("state +" + state);
                assertThat(run("commands count --name " + state)).containsPattern(state + " +1\n");
            }
            assertThat(json("commands names"))
                    .hasSameSizeAs(PENDING)
                    .allSatisfy(name -> assertThat(name.path("states")
                                    .path(name.path("name").asText())
                                    .asInt())
                            .isOne());
            assertThat(run("status"))
                    .contains("7 pending (1 due, 1 running, 1 scheduled, 1 retrying, 1 blocked, 1 limited, 1 paused),"
                            + " 1 completed, 2 dead (1 stopped), 1 cancelled");
            assertThat(json("commands count").toString())
                    .as("the released sums")
                    .startsWith("{'pending':7,'due':3,'scheduled':2,'blocked':2,'completed':1,'dead':2,"
                            .replace('\'', '"'));
            assertConsoleAgrees();
        }
    }

    private static void assertNamedAfterState(JsonNode rows, List<String> states) {
        assertThat(rows)
                .extracting(row ->
                        row.path("name").asText() + " is " + row.path("state").asText())
                .containsExactlyInAnyOrderElementsOf(
                        states.stream().map(state -> state + " is " + state).toList());
    }

    private void assertConsoleAgrees() throws Exception {
        try (RunningConsole console = RunningConsole.startForDevelopment(ConfigFile.read(file))) {
            for (String state : ALL) {
                awaitPage(console, "rows?name=" + state, "badge[^>]*>" + state + "<");
            }
            for (String state : PENDING) {
                awaitPage(console, "commands", "name=%1$s&amp;state=%1$s|state=%1$s&amp;name=%1$s".formatted(state));
            }
        }
    }

    private static void awaitPage(RunningConsole console, String path, String pattern) throws Exception {
        ConsoleBrowser browser = ConsoleBrowser.open(console.url());
        await().atMost(Duration.ofMinutes(2))
                .pollDelay(Duration.ZERO)
                .untilAsserted(() -> assertThat(browser.get("/" + path).body()).containsPattern(pattern));
    }

    private JsonNode json(String command) throws Exception {
        return JSON.readTree(run(command + " -o json"));
    }

    /** Ignores the exit code, because some verbs also report that no part has ever run. */
    private String run(String command) {
        return CliRunner.tailrace(Stream.concat(Stream.of(command.split(" ")), Stream.of("--config=" + file))
                        .toArray(String[]::new))
                .out();
    }
}
