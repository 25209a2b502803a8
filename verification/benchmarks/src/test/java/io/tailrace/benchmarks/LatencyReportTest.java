package io.tailrace.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tailrace.benchmarks.LatencyBenchmark.Subject;
import io.tailrace.benchmarks.contender.Contender;
import io.tailrace.benchmarks.harness.LatencySummary;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LatencyReportTest {

    private static final Subject PEER = new Subject(Contender.PEER_EVENTROUTER, false);
    private static final Subject WHOLE = new Subject(Contender.TAILRACE_WHOLE, false);
    private static final Subject TIMERS = new Subject(Contender.TAILRACE_WHOLE, true);

    @Test
    void reportsMediansPerSubject() {
        JsonNode json = json(List.of(
                trial(PEER, 1, 16.0, 30.0, 90.0),
                trial(WHOLE, 1, 40.0, 100.0, 150.0),
                trial(WHOLE, 2, 30.04, 260.0, 300.0),
                trial(WHOLE, 3, 60.0, 90.0, 120.0),
                trial(TIMERS, 1, 20.0, 100.0, 130.0)));

        assertThat(json.at("/contenders/tailrace-whole")).isEqualTo(figures(40.0, 100.0, 150.0));
        assertThat(json.at("/contenders/peer-eventrouter")).isEqualTo(figures(16.0, 30.0, 90.0));
        assertThat(json.get("timer")).isEqualTo(figures(20.0, 100.0, 130.0));
        assertThat(json.get("runs")).hasSize(5);
    }

    @Test
    void goalBoundsAreInclusive() {
        Consumer<LatencyBenchmark> peer = trial(PEER, 1, 10.0, 20.0, 90.0);
        JsonNode met = json(List.of(peer, trial(WHOLE, 1, 10.0, 30.0, 900.0), trial(TIMERS, 1, 50.0, 100.0, 900.0)))
                .get("goals");
        JsonNode missed = json(List.of(peer, trial(WHOLE, 1, 10.1, 30.2, 900.0), trial(TIMERS, 1, 50.0, 100.1, 900.0)))
                .get("goals");

        for (String goal :
                List.of("p50Ms.percentOf.peer-eventrouter", "p99Ms.percentOf.peer-eventrouter", "timer.p99Ms")) {
            assertThat(met.get(goal).get("met").asBoolean()).as(goal).isTrue();
            assertThat(missed.get(goal).get("met").asBoolean()).as(goal).isFalse();
        }
        assertThat(met).hasSize(3);
    }

    @Test
    void omitsUnmeasuredFiguresAndTheirGoals() {
        JsonNode json = json(List.of(trial(PEER, 1, 16.0, 30.0, 90.0)));

        assertThat(json.has("timer")).isFalse();
        assertThat(json.at("/contenders/tailrace-whole")).isEmpty();
        assertThat(json.get("goals")).isEmpty();
        assertThat(report(List.of()).text()).contains("tailrace-whole", "-");
    }

    @Test
    void namesTheBrokerDirectory(@TempDir Path directory) {
        LatencyBenchmark benchmark = new LatencyBenchmark();
        ReportFixtures.prepare(benchmark, "--broker-directory", directory.toString());
        assertThat(benchmark.report("18").text()).contains("broker with non-default settings: {directory=" + directory);

        String missing = directory.resolve("missing").toString();
        assertThatThrownBy(() -> ReportFixtures.prepare(new LatencyBenchmark(), "--broker-directory", missing))
                .hasMessageContaining("must be an existing, writable directory");
    }

    @Test
    void rotatesSubjectsBetweenRuns() {
        LatencyBenchmark benchmark = new LatencyBenchmark();
        ReportFixtures.prepare(benchmark, "--contenders", "peer-eventrouter,tailrace-whole");
        assertThat(Benchmark.inOrderOf(1, benchmark.subjects())).containsExactly(PEER, WHOLE, TIMERS);
        assertThat(Benchmark.inOrderOf(2, benchmark.subjects())).containsExactly(WHOLE, TIMERS, PEER);
        assertThat(Benchmark.inOrderOf(3, benchmark.subjects())).containsExactly(TIMERS, PEER, WHOLE);
    }

    private static JsonNode figures(double p50, double p99, double max) {
        return new ObjectMapper()
                .createObjectNode()
                .put("p50Ms", p50)
                .put("p99Ms", p99)
                .put("maxMs", max);
    }

    private static JsonNode json(List<Consumer<LatencyBenchmark>> trials) {
        return ReportFixtures.json(report(trials));
    }

    private static Consumer<LatencyBenchmark> trial(Subject subject, int run, double p50, double p99, double max) {
        return benchmark -> benchmark.add(subject, run, new LatencySummary(p50, p99, max, 20_000, 1000.0));
    }

    private static BenchmarkReport report(List<Consumer<LatencyBenchmark>> trials) {
        return ReportFixtures.of(new LatencyBenchmark(), trials);
    }
}
