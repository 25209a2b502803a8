package io.tailrace.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import org.junit.jupiter.api.Test;

class ReadyReportTest {

    @Test
    void judgesTheFirstStartAndReportsTheRestart() {
        ReadyBenchmark benchmark = new ReadyBenchmark();
        benchmark.add(ReadyBenchmark.FIRST, 1, 30, 50);
        benchmark.add(ReadyBenchmark.FIRST, 2, 14, 24);
        benchmark.add(ReadyBenchmark.FIRST, 3, 12, 20);
        benchmark.add(ReadyBenchmark.RESTART, 1, 9, 15);

        JsonNode json = ReportFixtures.json(benchmark.report());

        assertThat(json.at("/goals/firstStart.seconds/measured").asDouble()).isEqualTo(14);
        assertThat(json.at("/goals/firstStart.seconds/met").asBoolean()).isFalse();
        assertThat(json.at("/starts/restart/cpuSeconds").asDouble()).isEqualTo(15);
    }
}
