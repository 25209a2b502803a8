package io.tailrace.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cli.output.ExitCodes;
import io.tailrace.cli.output.TerminalWriter;
import io.tailrace.localservers.LocalPorts;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(value = 2, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class WatchTest {

    private final StringWriter screen = new StringWriter();
    private final StringWriter errors = new StringWriter();

    @Test
    void redrawsWithinTheTerminalAndOutlastsFailure() {
        var codes = List.of(ExitCodes.FAILED, ExitCodes.OK, ExitCodes.REFUSED).iterator();
        PrintWriter terminal = new TerminalWriter(screen, () -> new TerminalWriter.Size(80, 12));

        int code = new Watch(terminal, new PrintWriter(errors), Clock.systemUTC(), Duration.ZERO).repeat((out, err) -> {
            out.print("HEADING\n" + "row\n".repeat(40));
            err.println("The summary.");
            return codes.next();
        });

        assertThat(code).isEqualTo(ExitCodes.REFUSED);
        assertThat(screen.toString().split("(?=\033\\[H)"))
                .hasSize(2)
                .allSatisfy(frame -> assertThat(frame)
                        .hasLineCount(11)
                        .contains("As of", "HEADING", "a higher window")
                        .endsWith("The summary.\n"));
    }

    @Test
    void repeatsVerbUntilThePipeIsClosed(@TempDir Path directory) throws Exception {
        Path file = Files.writeString(directory.resolve("tailrace.yml"), """
                namespace: shop
                source: {host: 127.0.0.1, port: %d, database: shop, user: app}
                kafka: {bootstrap-servers: "kafka:9092"}
                """.formatted(LocalPorts.findFree()));
        String[] arguments = {"-c", file.toString(), "commands", "count", "--watch"};
        PrintWriter closedAfterTwoRounds = new PrintWriter(screen) {
            @Override
            public boolean checkError() {
                return errors.toString().lines().count() >= 2;
            }
        };

        Tailrace.commandLine(arguments)
                .setOut(closedAfterTwoRounds)
                .setErr(new PrintWriter(errors))
                .execute(arguments);

        assertThat(errors.toString().lines()).hasSize(2).allMatch(line -> line.startsWith("PostgreSQL at"));
        assertThat(screen.toString()).isEmpty();
    }

    @Test
    void noVerbThatActsCanBeRepeated() {
        assertThat(TailraceTest.verbs()
                        .map(verb -> verb.getCommandSpec().optionsMap().keySet()))
                .filteredOn(options -> options.contains("--watch"))
                .isNotEmpty()
                .noneMatch(options -> options.contains("--why") || options.contains("--dry-run"));
        assertThat(CliRunner.tailrace("dlq", "replays", "--watch", "--stop", "x")
                        .exitCode())
                .isEqualTo(ExitCodes.USAGE);
    }
}
