package io.tailrace.spring;

import static java.time.ZoneOffset.UTC;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.timing.Timing;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.springframework.scheduling.support.CronExpression;

/** Checks that an expression from {@code @Scheduled} keeps its times. It uses UTC, which has no clock changes. */
class CronOracleTest {

    private static final Instant START = Instant.parse("2027-01-01T00:00:00Z");

    private final Random random = new Random(1);

    @Test
    void randomExpressionsAreDueWhenSpringRunsThem() {
        List<String> differences = new ArrayList<>();
        for (int i = 0; i < 3_000; i++) {
            String expression = i % 100 == 0
                    ? oneOf("@yearly", "@annually", "@monthly", "@weekly", "@daily", "@midnight", "@hourly")
                    : String.join(" ", field(0, 59), field(0, 59), field(0, 23), date());
            Timing timing = Timing.cron(expression, UTC);
            CronExpression spring = CronExpression.parse(expression);
            Instant after = START.plusSeconds(random.nextInt(300_000_000));
            for (int run = 0; run < 5; run++) {
                Instant expected = Objects.requireNonNull(spring.next(after.atZone(UTC)), expression)
                        .toInstant();
                Instant actual = timing.next(after).orElseThrow();
                if (!actual.equals(expected)) {
                    differences.add("%s after %s: %s, in Spring %s".formatted(expression, after, actual, expected));
                }
                after = expected;
            }
        }
        assertThat(differences).isEmpty();
    }

    private String date() {
        String month = oneOf(field(1, 12), "*", "feb", "MAR-OCT", "JAN,JUL");
        String name = oneOf("MON", "tue", "WED", "THU", "Fri", "SAT", "SUN");
        String nth = "#" + random.nextInt(1, 5);
        return oneOf(
                field(1, 28) + " " + month + " " + oneOf("*", "?"),
                field(1, 31) + " * *",
                oneOf("L", "LW", "L-" + random.nextInt(1, 28), random.nextInt(1, 28) + "W") + " " + month + " *",
                "* " + month + " " + oneOf(field(0, 6), "7", "5-7", "SUN-THU/2", random.nextInt(8) + oneOf("L", nth)),
                "? " + month + " " + oneOf(name, name + "L", name + nth, "MON-" + name, "SUN-WED"));
    }

    private String field(int min, int max) {
        int from = random.nextInt(min, max + 1);
        String range = from + "-" + random.nextInt(from, max + 1);
        String step = "/" + random.nextInt(1, max + 1);
        String value = String.valueOf(random.nextInt(min, max + 1));
        return oneOf("*", value, value, range, "*" + step, value + step, range + step, value + "," + range);
    }

    private String oneOf(String... choices) {
        return choices[random.nextInt(choices.length)];
    }
}
