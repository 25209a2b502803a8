package io.tailrace.contract.timing;

import static java.time.ZoneOffset.UTC;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TimingTest {

    private static final ZoneId BERLIN = ZoneId.of("Europe/Berlin");

    private static final Instant START = Instant.parse("2027-01-01T12:00:00Z");

    @ParameterizedTest
    @CsvSource({
        "PT1S, 2027-01-01T12:00:01Z, every 1s (from 00:00 UTC)",
        "PT90M, 2027-01-01T13:30:00Z, every 90m (from 00:00 UTC)",
        "PT8H, 2027-01-01T16:00:00Z, every 8h (from 00:00 UTC)",
        "P7D, 2027-01-07T00:00:00Z, every 7d (from Thursday 00:00 UTC)",
        "P3650D, 2029-12-17T00:00:00Z, every 3650d (from 1970-01-01 00:00 UTC)"
    })
    void intervalCountsFromTheEpoch(Duration interval, Instant first, String description) {
        assertThat(Timing.every(interval).preview(START, 2)).containsExactly(first, first.plus(interval));
        assertThat(Timing.every(interval).describe()).isEqualTo(description);
    }

    @ParameterizedTest
    @CsvSource({"PT0S, too short", "PT-5S, too short", "PT0.5S, too short", "PT1.5S, fraction", "P3651D, too long"})
    void refusesAnUnusableInterval(Duration interval, String cause) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Timing.every(interval))
                .withMessageContaining(cause);
    }

    @Test
    void equalityFollowsCleanExpressionAndZone() {
        Timing same = Timing.cron(" 0 2 * * mon", ZoneId.of("Etc/UTC"));

        assertThat(Timing.cron("0 2 * * MON", UTC))
                .isEqualTo(same)
                .hasSameHashCodeAs(same)
                .isNotEqualTo(Timing.cron("0 2 * * MON", BERLIN))
                .isNotEqualTo(Timing.cron("0 3 * * MON", UTC))
                .hasToString("0 2 * * MON (UTC)");
    }

    @Test
    void endsAfterItsLastYear() {
        Timing past = Timing.cron("0 0 * * * ? 2020", BERLIN);

        assertThat(past.preview(START, 5)).isEmpty();
        assertThat(past.latest(Instant.EPOCH, START)).contains(Instant.parse("2020-12-31T22:00:00Z"));
    }

    @Test
    void extremeSpansNeitherOverflowNorAreWalked() {
        for (Timing timing : List.of(Timing.cron("* * * * * *", BERLIN), Timing.every(Duration.ofSeconds(1)))) {
            assertThat(timing.next(Instant.MIN)).contains(Instant.EPOCH);
            assertThat(timing.next(Instant.MAX)).isEmpty();
            assertThat(timing.latest(Instant.MIN, Instant.MAX)).contains(Instant.parse("9999-12-31T23:59:59Z"));
            assertThat(timing.latest(Instant.MAX, Instant.MIN)).isEmpty();
        }
    }

    @Test
    void latestExcludesItsStartAndIncludesItsEnd() {
        Random random = new Random(1);
        for (int i = 0; i < 100; i++) {
            Instant after = START.plusSeconds(random.nextInt(100_000_000)).plusNanos(random.nextInt(1_000_000_000));
            for (Timing timing : List.of(
                    Timing.every(Duration.ofSeconds(random.nextInt(1, 100_000))),
                    Timing.cron("*/" + random.nextInt(1, 30) + " * * * * *", BERLIN),
                    Timing.cron("0-2 30 2 " + random.nextInt(1, 32) + " * *", BERLIN))) {
                List<Instant> due = timing.preview(after, random.nextInt(2, 30));
                Instant last = due.get(due.size() - 1);
                String label = timing + " after " + after;

                assertThat(timing.latest(after, last)).as(label).contains(last);
                assertThat(timing.latest(after, last.minusNanos(1))).as(label).contains(due.get(due.size() - 2));
                assertThat(timing.latest(last.minusNanos(1), last)).as(label).contains(last);
                assertThat(timing.latest(last, last.plusMillis(999))).as(label).isEmpty();
            }
        }
    }
}
