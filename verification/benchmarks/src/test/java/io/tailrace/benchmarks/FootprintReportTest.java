package io.tailrace.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.benchmarks.harness.Footprint;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class FootprintReportTest {

    @Test
    void reportsTotalsAndTheirLargestSharesFirst() {
        Map<String, Double> requests = Map.of("FETCH", 6.0, "HEARTBEAT", 7.75);
        FootprintBenchmark benchmark = new FootprintBenchmark();
        benchmark.footprint = new Footprint(
                2,
                15,
                3,
                12,
                13.75,
                requests,
                List.of(new Footprint.Clients("executor", "consumer-N", 2, 12, requests)),
                Map.of("restart", new Footprint.Logins(9, 4, 20, Map.of("consumer-N", 9L))),
                Map.of("at rest", Map.of("engine", 2L, "executor", 5L)));

        BenchmarkReport report = ReportFixtures.of(benchmark);

        assertThat(report.text().replaceAll(" +", " "))
                .contains(
                        "| partitions (compacted) | 15 (3) |",
                        "| idle requests a second | 14 |",
                        "| logins for the restart (on the busiest broker) | 9 (4) |",
                        "| database connections at rest | 7 |",
                        "| executor | consumer-N | 2 | 12 | HEARTBEAT 7.75, FETCH 6.00 |");
        assertThat(ReportFixtures.json(report).at("/footprint/connections").asInt())
                .isEqualTo(12);
    }
}
