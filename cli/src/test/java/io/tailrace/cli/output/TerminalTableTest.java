package io.tailrace.cli.output;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cli.CliRunner;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

class TerminalTableTest {

    private static final String ID = "0190b7a0-0000-7000-8000-000000000001";
    private static final Instant FAILED = Instant.parse("2020-01-01T09:00:00Z");
    private static final Row LONG = new Row("顧客".repeat(100) + "-4711", "the bank said no, ".repeat(30) + "twice");

    private record Row(String key, String error) {}

    @Test
    void fitsEveryWidthAndKeepsIdsWhole() {
        for (int columns = 44; columns <= 200; columns++) {
            int width = columns;
            String screen = onTerminal(width, List.of(LONG, new Row("a\u001b[2J\nb", "x".repeat(300))));

            assertThat(screen).contains(ID, "4711").doesNotContain("\u001b");
            assertThat(screen.replaceAll("[顧客]", "..").lines()).allMatch(line -> line.length() <= width);
        }
    }

    @Test
    void marksControlCharactersAndALineBreakInAName() {
        assertThat(onTerminal(200, List.of(new Row("a\u001b\u202E\nb", "no\u001b\nway"))))
                .contains("a???b", "no? way");
    }

    @Test
    void movesNoteBelowItsRowAndNamesOmittedColumn() {
        assertThat(onTerminal(56, List.of(new Row("customer-4711", "declined"))))
                .isEqualTo("""
                ID                                    KEY
                0190b7a0-0000-7000-8000-000000000001  customer-4711
                  declined
                Not shown: FAILED. Use --full to see all.
                The summary.
                """);
    }

    @Test
    void cutsLongListAndEndsWithSummary() {
        assertThat(onTerminal(80, Collections.nCopies(2_000, new Row("k", ""))))
                .hasLineCount(33)
                .doesNotContain("ERROR")
                .endsWith(" days ago\nNot shown: 1,970 more rows. Use --full to see all.\nThe summary.\n");
    }

    @Test
    void pipeAndFullLoseNothing() {
        List<Row> rows = Collections.nCopies(50, LONG);
        String piped = CliRunner.run(new Listing(rows, new ResultPrinter())).out();

        assertThat(piped).hasLineCount(51).contains(LONG.key(), LONG.error(), FAILED.toString());
        assertThat(onTerminal(80, rows, "--full")).isEqualTo(piped + "The summary.\n");
    }

    @ParameterizedTest
    @CsvSource({"顧客-1, 6", "한글, 4", "e\u0301, 1", "ｶﾅ, 2", "✅📦, 4", "👩\u200D💻, 2", "🇩🇪, 2"})
    void countsColumnsAndNotCharacters(String text, int columns) {
        assertThat(TextWidth.of(text)).isEqualTo(columns);
    }

    @ParameterizedTest
    @CsvSource({"PT-0.4S, now", "PT-90.5S, 90 s ago", "PT5M, in 5 min", "P-3D, 3 days ago"})
    void writesTimesAsAges(Duration offset, String text) {
        assertThat(ValueText.relative(FAILED.plus(offset), FAILED)).isEqualTo(text);
    }

    @Test
    void neverBreaksSuggestedCommand() {
        assertThat(TextWidth.wrap("Mend the cause, then: ./tailrace dlq replay --key 'a b'", 16))
                .containsExactly("Mend the cause,", "then:", "./tailrace dlq replay --key 'a b'");
    }

    private static String onTerminal(int columns, List<Row> rows, String... arguments) {
        return CliRunner.onTerminal(columns, new CommandLine(new Listing(rows, new ResultPrinter())), arguments);
    }

    @Command(name = "listing")
    private record Listing(List<Row> rows, @Mixin ResultPrinter output) implements Runnable {
        @Override
        public void run() {
            output.printTable(
                    rows,
                    new Table<Row>()
                            .whole("id", _ -> ID)
                            .name("key", Row::key)
                            .whole("failed", _ -> FAILED)
                            .optional()
                            .note("error", Row::error));
            output.printSummary("The summary.");
        }
    }
}
