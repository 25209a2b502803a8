package io.tailrace.console.pages;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.tailrace.console.pages.ChartAxes.Tick;
import io.tailrace.console.pages.StoryAxis.Cut;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class StoryAxisTest {

    @Test
    void longWaitLeavesMostOfTheAxisToTheOtherSteps() {
        StoryAxis axis = axis(0, 100, 400, 3_600_400, 3_600_800);

        assertThat(axis.cuts()).extracting(Cut::length).containsExactly(Duration.ofHours(1));
        assertThat(axis.share(Instant.ofEpochMilli(400))).isCloseTo(0.46, within(1e-9));
        assertThat(axis.share(Instant.ofEpochMilli(3_600_400))).isCloseTo(0.54, within(1e-9));
        assertThat(axis.ticks()).extracting(Tick::label).containsExactly("0", "200 ms");
    }

    @Test
    void similarOrShortStepsKeepTheirProportions() {
        assertThat(axis(0, 60_000, 180_000).cuts()).isEmpty();
        assertThat(axis(0, 10, 3_000).cuts()).isEmpty();
        assertThat(axis(0, 3_600_000).cuts()).isEmpty();
        assertThat(axis(0, 60_000, 240_000).share(Instant.ofEpochMilli(60_000))).isEqualTo(0.25);
        assertThat(axis(7).share(Instant.ofEpochMilli(7))).isZero();
    }

    @Test
    void anyTimesFillTheAxisInTheirOrder() {
        Random random = new Random(1);
        for (int story = 0; story < 1_000; story++) {
            long[] times = LongStream.iterate(0, last -> last + 1 + (long) Math.pow(10, random.nextDouble() * 10))
                    .limit(2 + random.nextInt(20))
                    .toArray();
            StoryAxis axis = axis(times);

            List<Double> shares = LongStream.of(times)
                    .mapToObj(Instant::ofEpochMilli)
                    .map(axis::share)
                    .toList();

            assertThat(shares).as("story %s", story).isSorted().startsWith(0.0);
            assertThat(shares.get(times.length - 1)).isCloseTo(1, within(1e-9));
            assertThat(axis.ticks()).allMatch(tick -> tick.share() >= 0 && tick.share() < 1);
        }
    }

    @Test
    void runsOfAJobAreNotShortenedForTheStepsBeforeThem() {
        assertThat(axis(0, 4, 10, 120_000, 160_000).cuts()).isEmpty();
        assertThat(axis(Duration.ofSeconds(5), 0, 900, 40_000, 80_000, 120_000).cuts())
                .isEmpty();
        assertThat(axis(Duration.ofSeconds(5), 0, 900, 86_400_900, 86_440_000, 86_480_000)
                        .cuts())
                .extracting(Cut::length)
                .containsExactly(Duration.ofDays(1));
    }

    private static StoryAxis axis(long... millis) {
        return axis(Duration.ofMillis(100), millis);
    }

    private static StoryAxis axis(Duration leastPlain, long... millis) {
        return new StoryAxis(
                LongStream.of(millis).mapToObj(Instant::ofEpochMilli).toList(), leastPlain);
    }
}
