package io.tailrace.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class LimitsReportTest {

    @Test
    void speedOfMachineDoesNotWidenError() {
        BenchmarkReport report = ReportFixtures.of(
                new LimitsBenchmark(), List.of(slow -> slow.add(1000, 900), fast -> fast.add(3000, 2860)));

        assertThat(report.text())
                .contains("2,000 commands/s without the limit, 1,880 with it", "loss 1.0 %")
                .contains("missed percentSlower: at most 5, measured 6.0");
    }
}
