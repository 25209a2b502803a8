package io.tailrace.cli;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cli.output.ExitCodes;
import io.tailrace.testkit.Repository;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/** Checks the verbs that the jar of the proofs adds to the command line. */
class ProveVerbsTest {

    /** Matches a command up to its end, a pipe or a remark, unless it contains a placeholder. */
    private static final Pattern DOCUMENTED = Pattern.compile("(?m)tailrace (prove(?: [\\w,-]+)*)(?:$|`| [ |#])");

    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();

    static Stream<CommandLine> verbs() {
        CommandLine prove =
                requireNonNull(Tailrace.commandLine().getSubcommands().get("prove"));
        return Stream.concat(Stream.of(prove), prove.getSubcommands().values().stream());
    }

    @ParameterizedTest
    @MethodSource("verbs")
    void helpDescribesEveryVerbAndOption(CommandLine verb) {
        run(verb.getCommandSpec().qualifiedName().substring("tailrace ".length()) + " --help");

        assertThat(out.toString()).contains("Usage: ").isEqualTo(verb.getUsageMessage());
        assertThat(verb.getCommandSpec().usageMessage().description()).isNotEmpty();
        assertThat(verb.getCommandSpec().options()).allMatch(option -> option.description().length > 0);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "prove",
                "prove engine --kills 0",
                "prove engine --fault everything",
                "prove engine --resume stock --fault zombie",
                "prove router --kills 0",
                "prove router --guarantee sometimes",
                "prove cluster --rounds 0",
                "prove cluster --rate 0",
                "prove cluster --fault everything",
                "prove deployments --releases 0",
                "prove deployments --seeds 0",
                "prove deployments --parallel 11",
                "prove commands --kills 0",
                "prove commands --outage 1s",
                "prove commands --guarantee sometimes"
            })
    void invalidCommandLineExitsWithUsageCode(String line) {
        assertThat(run(line)).isEqualTo(ExitCodes.USAGE);
        assertThat(out.toString()).isEmpty();
        assertThat(err.toString()).contains("Run `tailrace prove");
    }

    @Test
    void isAmongTheVerbsWithTheirOwnServers() {
        run("--help");

        assertThat(out.toString()).containsSubsequence("Try it on this machine:", "\n  prove ", "About this program:");
    }

    @Test
    void everyDocumentedCommandParses() throws IOException {
        StringBuilder manual = new StringBuilder(Files.readString(Repository.path("README.md")));
        manual.append(Files.readString(Repository.path("CHANGELOG.md")));
        try (Stream<Path> files = Files.walk(Repository.path("docs"))) {
            for (Path page :
                    files.filter(file -> file.toString().endsWith(".md")).toList()) {
                manual.append(Files.readString(page));
            }
        }
        List<String> commands = DOCUMENTED
                .matcher(manual)
                .results()
                .map(match -> match.group(1))
                .toList();

        assertThat(commands).hasSizeGreaterThan(10);
        commands.forEach(command -> Tailrace.commandLine("prove").parseArgs(command.split(" ")));
    }

    private int run(String line) {
        String[] words = line.split(" ");
        return Tailrace.commandLine(words)
                // The default strategy would change the log levels of this JVM.
                .setExecutionStrategy(new CommandLine.RunLast())
                .setOut(new PrintWriter(out))
                .setErr(new PrintWriter(err))
                .execute(words);
    }
}
