package io.tailrace.system.deployment;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.system.fixture.KafkaTools;
import io.tailrace.system.fixture.RepositoryFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Types the commands of a runbook into a drill's installation. Verbs and Kafka's tool run in this JVM; JDBC, an HTTP
 * client and a restart of the broker's process stand in for psql, curl and systemctl.
 */
final class RunbookShell {

    private static final Pattern BLOCK = Pattern.compile("(?ms)^```sh\n(.*?)^```");
    private static final Pattern VARIABLE = Pattern.compile("\\$([A-Z_]+)");
    private static final Pattern WORD = Pattern.compile("\"([^\"]*)\"|(\\S+)");

    private final DrillInstallation installation;
    private final Map<String, String> variables = new HashMap<>();
    private final Map<String, Integer> nextExitCodes = new HashMap<>();

    RunbookShell(DrillInstallation installation) {
        this.installation = installation;
        set("BROKER", installation.broker.bootstrapServers());
    }

    void set(String variable, String value) {
        variables.put(variable, value);
    }

    /** Makes the next run of a verb end with this code instead of 0. */
    void expectExitCode(String line, int code) {
        nextExitCodes.put(line, code);
    }

    /** Runs the commands between a heading of an alert's page and the next heading, and returns their output. */
    String follow(String alert, String heading) throws Exception {
        Matcher section = Pattern.compile("(?ms)^#+ " + Pattern.quote(heading) + "$(.*?)(?=^#|\\z)")
                .matcher(Files.readString(RepositoryFiles.path("deploy/runbooks/" + alert + ".md")));
        assertThat(section.find()).as("%s has the heading '%s'", alert, heading).isTrue();
        List<String> lines = BLOCK.matcher(section.group(1))
                .results()
                .flatMap(block -> block.group(1).lines())
                .toList();
        assertThat(lines).as("commands of %s under '%s'", alert, heading).isNotEmpty();
        StringBuilder output = new StringBuilder();
        for (String line : lines) {
            output.append(type(line));
        }
        return output.toString();
    }

    /** Runs one command, which must succeed unless another exit code is expected. */
    String type(String line) throws Exception {
        String expanded = VARIABLE.matcher(line)
                .replaceAll(name ->
                        Matcher.quoteReplacement(Objects.requireNonNull(variables.get(name.group(1)), name.group())));
        List<String> words = WORD.matcher(expanded)
                .results()
                .map(word -> Objects.requireNonNullElse(word.group(1), word.group()))
                .toList();
        List<String> arguments = words.subList(1, words.size());
        return switch (words.get(0)) {
            case "tailrace" ->
                installation.pipeline.run(
                        String.join(" ", arguments), Objects.requireNonNullElse(nextExitCodes.remove(line), 0));
            case "psql" -> psql(arguments);
            case "curl" -> curl(arguments);
            case "kafka-topics.sh" -> {
                KafkaTools.run(String.join(" ", words));
                yield "";
            }
            case "systemctl" -> systemctl(arguments);
            case "df" -> execute(words);
            default -> throw new AssertionError("The drills cannot run: " + line);
        };
    }

    private String psql(List<String> arguments) throws SQLException {
        StringBuilder output = new StringBuilder();
        try (Connection connection = installation.database.connect();
                Statement statement = connection.createStatement()) {
            for (int i = 0; i < arguments.size(); i += 2) {
                assertThat(arguments.get(i)).isEqualTo("-c");
                if (statement.execute(arguments.get(i + 1))) {
                    print(statement.getResultSet(), output);
                }
            }
        }
        return output.toString();
    }

    private static void print(ResultSet rows, StringBuilder output) throws SQLException {
        while (rows.next()) {
            for (int column = 1; column <= rows.getMetaData().getColumnCount(); column++) {
                output.append(rows.getString(column)).append('|');
            }
            output.append('\n');
        }
    }

    private String curl(List<String> arguments) throws IOException, InterruptedException {
        assertThat(arguments).containsExactly("-s", "localhost:9464/health/ready");
        return installation.readiness().body();
    }

    private String systemctl(List<String> arguments) {
        assertThat(arguments).containsExactly("restart", "kafka");
        installation.broker.kill();
        installation.broker.start();
        return "";
    }

    private static String execute(List<String> command) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as("%s: %s", command, output).isZero();
        return output;
    }
}
