package io.tailrace.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class IdleReportTest {

    @Test
    void judgesTheMedianOfEachPart() {
        IdleBenchmark benchmark = new IdleBenchmark();
        benchmark.add(1, Map.of("engine", 0.4, "router", 5.0, "executor", 0.2));
        benchmark.add(2, Map.of("engine", 9.0, "router", 0.1, "executor", 0.2));
        benchmark.add(3, Map.of("engine", 0.6, "router", 1.5, "executor", 0.2));

        assertThat(ReportFixtures.of(benchmark, List.of()).text())
                .contains("met    engine.percentOfCore: at most 1, measured 0.6")
                .contains("missed router.percentOfCore: at most 1, measured 1.5")
                .contains("met    executor.percentOfCore");
    }
}
