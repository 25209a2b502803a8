package io.tailrace.contract.timing;

import static java.time.ZoneOffset.UTC;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Runs the examples in the tables of {@code docs/reference/cron.md}. */
class CronPageTest {

    private static final Instant NOON = Instant.parse("2027-01-01T12:00:00Z");

    @Test
    void examplesAreDueAsShown() throws IOException {
        for (MatchResult row : rows("`(.+)`", ".+", "(20.+)", "(20.+)")) {
            assertThat(Timing.cron(row.group(1), UTC).preview(NOON, 2))
                    .map(due -> LocalDateTime.ofInstant(due, UTC).toString().replace('T', ' '))
                    .containsExactly(row.group(2), row.group(3));
        }
    }

    @Test
    void namesStandForTheirExpressions() throws IOException {
        for (MatchResult row : rows("`(@.+)`", "`(0 .+)`")) {
            for (String name : row.group(1).split("`, `", -1)) {
                assertThat(Timing.cron(name, UTC).preview(NOON, 3))
                        .as(name)
                        .isEqualTo(Timing.cron(row.group(2), UTC).preview(NOON, 3));
            }
        }
    }

    @Test
    void refusalsReadAsShown() throws IOException {
        for (MatchResult row : rows("`(.+)`", "`(the .+)`")) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> Timing.cron(row.group(1), UTC))
                    .withMessage(row.group(2));
        }
    }

    @Test
    void clockChangesWorkAsShown() throws IOException {
        ZoneId berlin = ZoneId.of("Europe/Berlin");
        for (MatchResult row : rows("`([^`]+)`", "(2027-..-..)", "(.+)")) {
            ZonedDateTime one = LocalDate.parse(row.group(2)).atTime(1, 0).atZone(berlin);

            assertThat(Timing.cron(row.group(1), berlin).preview(one.toInstant(), 9))
                    .filteredOn(due -> due.isBefore(one.withHour(4).toInstant()))
                    .map(due ->
                            due.atZone(berlin).toOffsetDateTime().toOffsetTime().toString())
                    .containsExactly(row.group(3).split(", ", -1));
        }
    }

    private static List<MatchResult> rows(String... cells) throws IOException {
        List<MatchResult> rows = Pattern.compile("(?m)^\\| " + String.join(" \\| ", cells) + " \\|$")
                .matcher(Files.readString(Path.of("../../docs/reference/cron.md")))
                .results()
                .toList();
        assertThat(rows).hasSizeGreaterThanOrEqualTo(5);
        return rows;
    }
}
