package io.tailrace.benchmarks.harness;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class InnocentTimesTest {

    private static final long SECOND = 1_000_000;

    private final ArrivalTimes starts = new ArrivalTimes(4);
    private final InnocentTimes times = new InnocentTimes(4, row -> row * SECOND, starts, 10 * SECOND);

    @Test
    void commandThatHasNotRunCountsWithItsAge() {
        starts.add(0, 1_000);

        NoisyTrial.Window window = times.window(0, 4 * SECOND, 0).orElseThrow();

        assertThat(window.notRun()).isEqualTo(3);
        assertThat(window.latency().p50Millis()).isEqualTo(7_000);
        assertThat(window.latency().maxMillis()).isEqualTo(9_000);
    }

    @Test
    void commandCountsInPhaseOfItsCommit() {
        starts.add(1, 6 * SECOND);

        LatencySummary latency =
                times.window(SECOND, 2 * SECOND, 0).orElseThrow().latency();

        assertThat(latency.rows()).isEqualTo(1);
        assertThat(latency.maxMillis()).isEqualTo(5_000);
        assertThat(times.window(5 * SECOND, 7 * SECOND, 0)).isEmpty();
    }
}
