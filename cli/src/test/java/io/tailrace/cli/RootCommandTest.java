package io.tailrace.cli;

import static io.tailrace.cli.CliRunner.tailrace;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cli.output.ProgramName;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class RootCommandTest {

    @Test
    void messagesNameEachVerbWithTheInvokedProgram() {
        Set<String> verbs = Tailrace.commandLine().getSubcommands().keySet();
        System.setProperty("tailrace.called", "./tailrace");
        try {
            assertThat(verbs)
                    .isNotEmpty()
                    .allSatisfy(verb -> assertThat(ProgramName.inMessage("tailrace " + verb))
                            .isEqualTo("./tailrace " + verb));
        } finally {
            System.clearProperty("tailrace.called");
        }
    }

    @Test
    void helpGroupsVerbsByTaskWithinTheTerminal() {
        String help = CliRunner.onTerminal(80, "--help");

        assertThat(help)
                .containsSubsequence(
                        "Find trouble and mend it:\n  status", "  trace", "  dlq", "Look further:\n  rows", "  demo");
        assertThat(help.lines()).allMatch(line -> line.length() <= 80);
        assertThat(CliRunner.onTerminal(80)).isEqualTo(help);
    }

    @ParameterizedTest
    @ValueSource(strings = {"-c a.yml config show", "--config=a.yml config show", "-c b.yml config show -c a.yml"})
    void takesConfigBeforeTheVerb(String line) {
        assertThat(tailrace(line.split(" ")).err()).startsWith("a.yml: does not exist");
        assertThat(Tailrace.commandLine(line.split(" ")).getSubcommands()).containsOnlyKeys("config");
    }

    @Test
    void refusesConfigForVerbWithItsOwnServers() {
        assertThat(tailrace("-c", "a.yml", "demo").err()).contains("takes no --config");
    }

    /** This module's class path lacks the proofs, as that of a package does. */
    @ParameterizedTest
    @ValueSource(strings = {"prove", "prove --help", "prove engine", "prove engine --kills 5"})
    void saysWhereTheProofsAre(String line) {
        assertThat(tailrace(line.split(" ")).err()).contains("`./tailrace prove` in a checkout");
    }

    @Test
    void versionIsAlsoAVerb() {
        assertThat(tailrace("-c", "a.yml", "version")).isEqualTo(tailrace("--version"));
    }

    @ParameterizedTest
    @CsvSource({"bash, complete -F", "zsh, #compdef tailrace", "fish, complete -c tailrace"})
    void completionKnowsTheOtherVerbs(String shell, String registration) {
        assertThat(tailrace("completion", shell).out()).contains(registration, "reschedule", "older-than");
    }

    @Test
    void namesSurplusArgument() {
        assertThat(tailrace("version", "x").err())
                .startsWith("The argument 'x' is one too many for `tailrace version`.");
    }
}
