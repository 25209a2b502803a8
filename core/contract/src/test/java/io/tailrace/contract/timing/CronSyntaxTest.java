package io.tailrace.contract.timing;

import static java.time.ZoneOffset.UTC;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.time.Instant;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class CronSyntaxTest {

    private static final Instant START = Instant.parse("2027-01-01T12:00:00Z");

    @ParameterizedTest
    @ValueSource(
            strings = {
                "  0  2 * *   MON ",
                "0\t2\t*\t*\tmon\r\n",
                "0\u00A02\u202F*\u2003*\u3000Mon\u00A0",
                "\uFEFF0 2 * * MON\u200B",
                "\"0 2 * * MON\"",
                " ' 0 2 * * MON ' ",
                "`0 2 * * MON`",
                "“0 2 * * MON”",
                "‘0 2 * * MON’"
            })
    void pastedTextIsCleaned(String pasted) {
        assertThat(Timing.cron(pasted, UTC).expression()).contains("0 2 * * MON");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            0 0 * * 0               | 0 0 * * SUN
            0 0 * * 7               | 0 0 * * SUN
            0 0 * * 0-7             | @DAILY
            0 0 * * MON-SUN         | @daily
            0 0 * * 5-7             | 0 0 * * FRI,SAT,SUN
            0 0 */1 * 1             | 0 0 * * MON
            0 0 0 * * 1             | 0 0 * * MON
            0 0 0 ? * 1 *           | 0 0 * * SUN
            0 0 0 ? * 2-6 *         | 0 0 * * 1-5
            0 0 0 ? * 6L *          | 0 0 * * FRIL
            0 0 0 ? 1/1 7#2 *       | 0 0 * * SAT#2
            0 0 0 ? * SAT-MON *     | 0 0 * * 6,0,1
            0 0 * * */2             | 0 0 * * SUN,TUE,THU,SAT
            0 0 0 * * */2           | 0 0 * * MON,WED,FRI,SUN
            0 0 0 ? * */2 *         | 0 0 * * SUN,TUE,THU,SAT
            0 0 0 * April Wednesday | 0 0 * 4 3
            0 0 0 ? * Tues,Saturday | 0 0 * * 2,6
            0 22-3/2 * * *          | 0 22,0,2 * * *
            0 0 1 NOV-FEB *         | 0 0 1 11,12,1,2 *
            */60 */24 * * *         | @daily
            08 09 * * *             | 8 9 * * *
            """)
    void spellingsAgree(String one, String other) {
        assertThat(Timing.cron(one, UTC).preview(START, 20))
                .hasSize(20)
                .isEqualTo(Timing.cron(other, UTC).preview(START, 20));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            0 0 1W * *       | 2027-04-02 | 2027-05-03
            0 0 15W * *      | 2027-05-01 | 2027-05-14
            0 0 15W * *      | 2027-08-01 | 2027-08-16
            0 0 31W * *      | 2027-01-01 | 2027-01-29
            0 0 31W * *      | 2027-04-01 | 2027-05-31
            0 0 L-1W * *     | 2027-01-01 | 2027-01-29
            0 0 L-30W * *    | 2027-01-02 | 2027-03-01
            0 0 15,L * *     | 2028-02-15 | 2028-02-29
            0 0 29 2 *       | 2096-02-29 | 2104-02-29
            0 0 * 2 MON#5    | 2072-02-29 | 2112-02-29
            0 0 0 1 1 ? 2199 | 2027-01-01 | 2199-01-01
            """)
    void findsSpecialAndRareDays(String expression, LocalDate after, LocalDate expected) {
        assertThat(Timing.cron(expression, UTC).next(after.atStartOfDay().toInstant(UTC)))
                .contains(expected.atStartOfDay().toInstant(UTC));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ' '                              | is empty
            -                                | turns a task off
            0 2 * *                          | has 4 fields
            0 2 * * * 0 3 * * *              | has 10 fields
            0 2 * * * root backup -p s3cret  | remove any user, command
            0 2 * * * PASSWORD=s3cret backup | remove any user, command
            0 2 * * * monitor                | remove any user, command
            0 2 * * MON #2                   | comment
            0 0 2 * * * Europe/Berlin        | zone
            @daily backup s3cret             | remove the command
            TZ=UTC @daily                    | names a time zone
            0 2 * * * UTC                    | names a time zone
            cron: "0 2 * * *"                | text before its fields
            cron(0 2 * * ? *)                | text before its fields
            @Scheduled(cron = "0 0 2 * * *") | text before its fields
            ${report.cron}                   | placeholder
            "0 2 * * *                       | QUOTATION MARK
            0 0 2 * * MON–FRI                | EN DASH
            0 ２ * * *                       | FULLWIDTH DIGIT TWO
            0, 30 2 * * *                    | without blanks
            0 9 - 17 * * *                   | without blanks
            0,,30 2 * * *                    | comma too many
            @every 5m                        | use an interval
            @nightly                         | unknown name
            ? 2 * * *                        | alone in a day field
            */0 * * * *                      | step of 0
            */61 * * * *                     | step beyond
            0-99999999999 * * * *            | write 0 to 59
            0 0 0 * *                        | write 1 to 31
            0 0 * * 8                        | write 0 to 7
            0 0 0 ? * 0 *                    | write 1 to 7
            0 0 L-31 * *                     | before the month
            0 0 * * L                        | names no day
            0 0 * * MON#6                    | 1 to 5
            0 0 */2 * MON                    | both restricted
            0 0 1-31 * MON                   | both restricted
            0 0 0 ? * 6L                     | ambiguous
            0 0 0 ? * MON,6#3                | ambiguous
            0 0 0 ? * */2                    | ambiguous
            0 0 0 * * SUN-SUN                | one day or the whole week
            0 0 0 * * ? 2030-2028            | backwards
            0 0 0 29 2 ? 2100                | never matches
            0 0 31W 4,6 *                    | never matches
            """)
    void refusalNamesTheCause(String expression, String cause) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Timing.cron(expression, UTC))
                .withMessageContaining(cause)
                .withMessageNotContaining("s3cret")
                .withMessageNotContaining("S3CRET");
    }

    @Test
    void lengthIsLimited() {
        String longest = "1,".repeat(123) + "10 * * * *";

        assertThat(Timing.cron(longest, UTC).expression().orElseThrow()).hasSize(256);
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Timing.cron("0" + longest, UTC))
                .withMessageContaining("longer than 256");
    }

    @Test
    void damagedTextWorksOrIsRefusedInOnePrintableLine() {
        List<String> originals =
                List.of("*/5 1-3 * * *", "0 0 2 ? JAN FRI#2", "0 0 * L-3W 2 ? 2030/4", "0 0 * * 5L", "@daily");
        List<String> pieces = new ArrayList<>(List.of("", "", "SUN", "31", "999999999", "99999999999"));
        "0127*?/-,#LWH@~%\"'\\ \t\n\0\u00A0\u202E\uD800ßİ٣".chars().forEach(c -> pieces.add(Character.toString(c)));
        Random random = new Random(1);
        int accepted = 0;
        for (int i = 0; i < 20_000; i++) {
            StringBuilder text = new StringBuilder(originals.get(random.nextInt(originals.size())));
            for (int edits = random.nextInt(1, 4); edits > 0; edits--) {
                int at = random.nextInt(text.length() + 1);
                text.replace(at, at + random.nextInt(2), pieces.get(random.nextInt(pieces.size())));
            }
            Timing timing;
            try {
                timing = Timing.cron(text.toString(), UTC);
            } catch (IllegalArgumentException e) {
                assertThat(e.getMessage()).as("%s", text).matches("the [ -~]+; [ -~]+");
                continue;
            }
            accepted++;
            assertThat(timing.next(Instant.MIN)).as("%s", text).isPresent();
            assertThat(Timing.cron(timing.expression().orElseThrow(), UTC)).isEqualTo(timing);
        }
        assertThat(accepted).isGreaterThan(500);
    }
}
