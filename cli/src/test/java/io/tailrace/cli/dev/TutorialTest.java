package io.tailrace.cli.dev;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tailrace.cli.dev.Terminal.Job;
import io.tailrace.cli.options.ConfigOption;
import io.tailrace.localservers.LocalPorts;
import io.tailrace.testkit.ConsoleBrowser;
import io.tailrace.testkit.Repository;
import io.tailrace.testkit.ShownOutput;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Does what {@code docs/start.md} tells its reader to do, and compares each output with the one on the page. */
@Tag("servers")
class TutorialTest {

    /**
     * The kinds of step: a file to save or extend, variables to set, a command with its output, commands that print
     * nothing, and a page of the console.
     */
    private static final Pattern STEP = Pattern.compile(String.join(
            "|",
            "`(?<file>[\\w/]+\\.(?:java|py))`[^`]*```(?:java|python)\n(?<source>[^`]*)```",
            "```sh\n(?<exports>(?:export .*\n)+)```",
            "```sh\n(?<command>[^`]*)```\n\n```text\n(?<output>(?s:.*?\n))```",
            "```sh\n(?<silent>[^`]*)```",
            "(?:Open the console's address|<(?<address>http://[^>]+)>)(?<paragraph>(?s:.*?))\n\n"));

    /** The rest of the page needs only the variables of the first step. */
    private static final String WITHOUT_JAVA = "\n## Without Java\n";

    private static final Pattern SERVER = Pattern.compile("tailrace dev|gunicorn");

    /** These verbs change nothing, so they are repeated until the parts have caught up, as a reader would. */
    private static final Pattern LOOKING_VERB = Pattern.compile("tailrace (rows|trace|verify)\\b");

    private static final Pattern BOLD = Pattern.compile("\\*\\*([^*]+)\\*\\*");

    private static final Pattern PORT = Pattern.compile("(?<=127\\.0\\.0\\.1:)\\d+");

    private static final int CONSOLE_PORT = 9480;

    private static final int SHOP_PORT = 8000;

    @TempDir
    Path home;

    @Test
    @Tag("ci")
    void everyStepPrintsWhatThePageShows() throws Exception {
        Path folder = Files.createDirectory(home.resolve("shop"));
        String page = Files.readString(Repository.path("docs/start.md"));

        try (Terminal terminal = new Terminal(home, folder)) {
            follow(withFreePorts(page.substring(0, page.indexOf(WITHOUT_JAVA)), folder), terminal, folder);
        }
    }

    @Test
    @Tag("long")
    void readerWithoutJavaRunsAndTestsAJob() throws Exception {
        assumeTrue(hasDjango(), "needs Debian's python3-django, python3-psycopg2 and gunicorn");
        Path folder = Files.createDirectory(home.resolve("shop"));
        int shop = LocalPorts.findFree();
        String page = Files.readString(Repository.path("docs/start.md"));
        String section = page.substring(page.indexOf(WITHOUT_JAVA)).replace(":" + SHOP_PORT, ":" + shop);
        assertThat(section).doesNotContain("```java");
        Matcher variables = STEP.matcher(page);
        assertThat(variables.find()).isTrue();

        try (Terminal terminal = new Terminal(home, folder)) {
            Files.createSymbolicLink(home.resolve("tailrace/examples"), Repository.path("examples"));
            // The first Python on the PATH may be another than Debian's.
            terminal.export("""
                    export PATH="$JAVA_HOME/bin:/usr/bin:$PATH"
                    export PGHOST=127.0.0.1 PGPORT=%d PGDATABASE=app PGUSER=postgres KAFKA_BOOTSTRAP_SERVERS=127.0.0.1:%d
                    export SHOP_URL=http://127.0.0.1:%d
                    """.formatted(LocalPorts.findFree(), LocalPorts.findFree(), shop));
            follow(variables.group() + section, terminal, folder);
        }
    }

    private static boolean hasDjango() throws IOException, InterruptedException {
        ProcessBuilder probe = new ProcessBuilder("sh", "-c", "/usr/bin/python3 -c 'import django, psycopg2'");
        return Files.isExecutable(Path.of("/usr/bin/gunicorn")) && probe.start().waitFor() == 0;
    }

    private static void follow(String page, Terminal terminal, Path folder) throws Exception {
        assertThat(STEP.matcher(page).replaceAll(""))
                .as("the page without the steps that this test follows")
                .doesNotContain("```");
        ConsoleBrowser browser = null;
        for (Matcher step = STEP.matcher(page); step.find(); ) {
            if (step.group("file") != null) {
                Files.writeString(folder.resolve(step.group("file")), step.group("source"), CREATE, APPEND);
            } else if (step.group("exports") != null) {
                assertCoversACheckout(step.group("exports"));
                terminal.export(step.group("exports"));
            } else if (step.group("command") != null) {
                type(terminal, step.group("command"), new ShownOutput(step.group("output")));
            } else if (step.group("silent") != null) {
                for (String line : step.group("silent").lines().toList()) {
                    runToEnd(terminal.start(line), new ShownOutput(""));
                }
            } else if (step.group("address") == null) {
                browser = ConsoleBrowser.open(terminal.printedLine("Console     "));
                visit(browser, "/", step.group("paragraph"));
            } else {
                visit(Objects.requireNonNull(browser), step.group("address"), step.group("paragraph"));
            }
        }
    }

    /** Writes the configuration of a {@code dev} whose usual ports were taken, and puts its ports into the page. */
    private static String withFreePorts(String page, Path folder) throws IOException {
        int postgres = LocalPorts.findFree();
        int kafka = LocalPorts.findFree();
        int console = LocalPorts.findFree();
        Path data = Files.createDirectories(folder.resolve(ConfigOption.DEV_DIRECTORY));
        Files.writeString(
                data.resolve(DevConfig.FILE_NAME),
                DevConfig.initialYaml(postgres, kafka, 0, DevConfig.stateDirectory(data))
                        + "console: {port: %d}\n".formatted(console));
        Map<Integer, Integer> ports =
                Map.of(DevConfig.POSTGRES_PORT, postgres, DevConfig.KAFKA_PORT, kafka, CONSOLE_PORT, console);
        return PORT.matcher(page).replaceAll(usual -> {
            Integer port = Integer.valueOf(usual.group());
            assertThat(ports).as("the usual ports of dev").containsKey(port);
            return String.valueOf(ports.get(port));
        });
    }

    /** The terminal has a package, so the paths for a checkout are only compared with its launcher. */
    private static void assertCoversACheckout(String exports) throws IOException {
        Matcher libraries = Pattern.compile("\nlib=\\$home(.+)").matcher(Files.readString(Repository.path("tailrace")));
        assertThat(libraries.find()).isTrue();
        assertThat(exports).contains("PATH=\"$TAILRACE:", "$TAILRACE" + libraries.group(1) + "/*");
    }

    private static void type(Terminal terminal, String command, ShownOutput shown) throws Exception {
        assertThat(command).as("a single command").matches(".*\n|.*<<'SQL'\n(?s:.*)\nSQL\n");
        if (SERVER.matcher(command).lookingAt()) {
            awaitOutput(terminal.start(command), shown);
        } else if (shown.endsWithInterrupt()) {
            Job job = terminal.start(command);
            awaitOutput(job, shown);
            job.stop();
            shown.assertMatches(job.output());
        } else if (LOOKING_VERB.matcher(command).lookingAt()) {
            patiently().untilAsserted(() -> runToEnd(terminal.start(command), shown));
        } else {
            runToEnd(terminal.start(command), shown);
        }
    }

    private static void runToEnd(Job job, ShownOutput shown) throws IOException, InterruptedException {
        assertThat(job.awaitExit()).as("the exit code after:%n%s", job.output()).isZero();
        shown.assertMatches(job.output());
    }

    private static void awaitOutput(Job job, ShownOutput shown) {
        patiently()
                .failFast(() -> assertThat(job.process().isAlive())
                        .withFailMessage("The command has ended by itself, after:%n%s", job.output())
                        .isTrue())
                .untilAsserted(() -> shown.assertMatches(job.output()));
    }

    /** Expects the console's page to have each phrase that the paragraph prints in bold. */
    private static void visit(ConsoleBrowser browser, String address, String paragraph) {
        List<String> phrases = BOLD.matcher(paragraph)
                .results()
                .map(bold -> bold.group(1).replace('\n', ' '))
                .toList();
        patiently().untilAsserted(() -> assertThat(browser.get(address).body()).contains(phrases));
    }

    private static ConditionFactory patiently() {
        return await().atMost(Terminal.TIMEOUT)
                .pollInSameThread()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(250));
    }
}
