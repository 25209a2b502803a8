package io.tailrace.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.tailrace.benchmarks.contender.Contender;
import io.tailrace.benchmarks.harness.LatencySummary;
import io.tailrace.benchmarks.harness.TransactionSize;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

class CaptureReportTest {

    @Test
    void reportsMediansPerContender() {
        JsonNode json = json(List.of(
                drain(Contender.TAILRACE_TABLE, 1, 10.0, 40.04),
                drain(Contender.TAILRACE_TABLE, 2, 30.0, 90.0),
                drain(Contender.TAILRACE_TABLE, 3, 15.0, 50.0),
                drain(Contender.PEER_EVENTROUTER, 1, 60.0, 100.0),
                latency(Contender.TAILRACE_TABLE, 12.34, 56.78)));

        JsonNode tailrace = json.at("/shapes/one/contenders/tailrace-table");
        assertThat(tailrace.get("rowsPerSecond").asDouble()).isEqualTo(20_000);
        assertThat(tailrace.get("cpuMicrosPerRow").asDouble()).isEqualTo(50.0);
        assertThat(tailrace.get("p50Ms").asDouble()).isEqualTo(12.3);
        assertThat(tailrace.get("p99Ms").asDouble()).isEqualTo(56.8);
        assertThat(tailrace.get("maxHeapMiB").asDouble()).isEqualTo(77.0);
        assertThat(json.at("/shapes/one/ratios/tailrace-table/toPeer").asDouble())
                .isEqualTo(4.0);
        assertThat(json.at("/shapes/one/runs")).hasSize(5);
    }

    @Test
    void omitsUnmeasuredFigures() {
        JsonNode json = json(List.of(drain(Contender.PEER_EVENTROUTER, 1, 60.0, 100.0)));

        assertThat(json.at("/shapes/one/contenders/peer-eventrouter").has("p50Ms"))
                .isFalse();
        assertThat(json.at("/shapes/one/contenders/tailrace-table")).isEmpty();
        assertThat(json.at("/shapes/one/contenders").has("limit-read")).isFalse();
        assertThat(json.at("/shapes/one/ratios/peer-eventrouter").has("toLimitRead"))
                .isFalse();
    }

    @Test
    void includesSettingsMachineAndVersions() {
        JsonNode json = json(List.of());

        assertThat(json.get("benchmark").asText()).isEqualTo("capture");
        assertThat(json.at("/settings/rows").asInt()).isEqualTo(300_000);
        assertThat(json.at("/machine/cores").asInt()).isPositive();
        assertThat(json.at("/machine/memoryMiB").asLong()).isPositive();
        for (String part : List.of("tailrace", "debezium", "kafka", "pgjdbc", "postgresql", "java")) {
            assertThat(json.at("/versions/" + part).asText())
                    .as(part)
                    .isNotEmpty()
                    .doesNotContain("$");
        }
    }

    @Test
    void tableShowsDashForUnmeasuredFigures() {
        String table =
                report(List.of(drain(Contender.TAILRACE_TABLE, 1, 15.0, 50.0))).text();

        assertThat(table.lines().filter(line -> line.startsWith("tailrace-table")))
                .singleElement()
                .asString()
                .contains("20,000", "50.0", "-");
    }

    private static JsonNode json(List<Consumer<CaptureBenchmark>> trials) {
        return ReportFixtures.json(report(trials));
    }

    private static Consumer<CaptureBenchmark> drain(Contender contender, int run, double seconds, double cpu) {
        return benchmark ->
                benchmark.results(TransactionSize.ONE).addDrain(contender, run, ReportFixtures.drain(seconds, cpu));
    }

    private static Consumer<CaptureBenchmark> latency(Contender contender, double p50, double p99) {
        return benchmark ->
                benchmark.add(TransactionSize.ONE, contender, 1, new LatencySummary(p50, p99, 99.9, 20_000, 1000.0));
    }

    private static BenchmarkReport report(List<Consumer<CaptureBenchmark>> trials) {
        return ReportFixtures.of(
                new CaptureBenchmark(), trials, "--shape=ONE", "--contenders=peer-eventrouter,tailrace-table");
    }
}
