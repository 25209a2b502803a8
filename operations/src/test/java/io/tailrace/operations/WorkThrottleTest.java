package io.tailrace.operations;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class WorkThrottleTest {

    private static final Duration BUDGET = Duration.ofMinutes(4);
    private static final Duration STEP = Duration.ofMillis(50);

    private final WorkThrottle pace = new WorkThrottle(BUDGET);

    @Test
    void ordinaryWorkTakesUnderAFifthOfAnyMoment() {
        assertThat(pausesFor(Duration.ofSeconds(20)))
                .allSatisfy(pause -> assertThat(pause).isBetween(STEP.multipliedBy(4), STEP.multipliedBy(9)));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 60, 3_600})
    void workOfAnySizeIsDelayedByLessThanTheBudgetAndSpeedsUpEvenly(int seconds) {
        List<Duration> pauses = pausesFor(Duration.ofSeconds(seconds));

        assertThat(pauses.stream().reduce(Duration::plus)).contains(pace.paused());
        assertThat(pace.paused()).isPositive().isLessThan(BUDGET);
        assertThat(IntStream.range(1, pauses.size()))
                .allMatch(i -> pauses.get(i - 1).minus(pauses.get(i)).abs().toMillis() <= 1);
    }

    @Test
    void longWaitGetsAShortPause() {
        assertThat(pace.pauseAfter(Duration.ofMinutes(1))).isEqualTo(Duration.ofSeconds(2));
    }

    @Test
    void stageUsesOnlyItsPartAndLeavesTheRest() {
        pace.allow(Duration.ofSeconds(1));
        pausesFor(Duration.ofMinutes(1));
        assertThat(pace.paused()).isBetween(Duration.ofMillis(900), Duration.ofSeconds(1));

        pace.allow(Duration.ofSeconds(-1));
        assertThat(pace.pauseAfter(STEP)).isZero();

        pace.allowRest();
        pausesFor(Duration.ofHours(1));
        assertThat(pace.paused()).isBetween(BUDGET.minusSeconds(1), BUDGET);
    }

    @Test
    void withoutBudgetNothingPauses() {
        WorkThrottle none = new WorkThrottle(Duration.ZERO);

        assertThat(none.hasBudget()).isFalse();
        assertThat(none.pauseAfter(STEP)).isZero();
    }

    private List<Duration> pausesFor(Duration work) {
        return IntStream.range(0, (int) work.dividedBy(STEP))
                .mapToObj(_ -> pace.pauseAfter(STEP))
                .toList();
    }
}
