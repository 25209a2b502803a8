package io.tailrace.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.tailrace.benchmarks.CommandsBenchmark.Trial;
import io.tailrace.benchmarks.contender.Contender;
import io.tailrace.benchmarks.contender.ResourceUsage;
import io.tailrace.benchmarks.harness.CommandTrial.Outcome;
import io.tailrace.benchmarks.harness.LatencySummary;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class CommandsReportTest {

    private static final Contender TAILRACE = Contender.TAILRACE_COMMANDS;
    private static final Contender PEER = Contender.PEER_SKIP_LOCKED;

    @Test
    void reportsMediansPerTrial() {
        JsonNode json = json(List.of(
                trial(TAILRACE, Trial.DRAIN, 1, 1000, null),
                trial(TAILRACE, Trial.DRAIN, 2, 3000, null),
                trial(TAILRACE, Trial.DRAIN, 3, 2500, null),
                trial(TAILRACE, Trial.HOT_KEY, 1, 700, null),
                trial(TAILRACE, Trial.BEHIND, 1, 600, null),
                trial(TAILRACE, Trial.LATENCY, 1, 500, new LatencySummary(40.04, 90, 120, 10_000, 500)),
                trial(PEER, Trial.DRAIN, 1, 5000, null)));

        JsonNode tailrace = json.at("/contenders/tailrace-commands");
        assertThat(tailrace.get("perSecond").asDouble()).isEqualTo(2500);
        assertThat(tailrace.get("hotKeyPerSecond").asDouble()).isEqualTo(700);
        assertThat(tailrace.get("behindPerSecond").asDouble()).isEqualTo(600);
        assertThat(tailrace.get("p50Ms").asDouble()).isEqualTo(40.0);
        assertThat(tailrace.get("cpuMicrosPerCommand").asDouble()).isEqualTo(100);
        assertThat(tailrace.get("allCpuMicrosPerCommand").asDouble()).isEqualTo(350);
        assertThat(json.at("/ratios/peer-skip-locked/perSecond").asDouble()).isEqualTo(0.5);
        assertThat(json.get("runs")).hasSize(7);
    }

    @Test
    void goalBoundsAreInclusive() {
        JsonNode met = goals(2000, 500, 500, 60);
        JsonNode missed = goals(1999, 499, 499, 60.1);

        for (String goal : List.of("hotKeyPerSecond", "behindPerSecond", "p50Ms")) {
            assertThat(met.at("/" + goal + "/met").asBoolean()).as(goal).isTrue();
            assertThat(missed.at("/" + goal + "/met").asBoolean()).as(goal).isFalse();
        }
        assertThat(met.get("perSecond.of.peer-skip-locked").get("met").asBoolean())
                .isTrue();
        assertThat(missed.get("perSecond.of.peer-skip-locked").get("met").asBoolean())
                .isFalse();
    }

    @Test
    void sharedTransactionsHaveAHigherGoal() {
        String text = report(List.of(
                        trial(TAILRACE, Trial.DRAIN, 1, 2000, null),
                        trial(Contender.TAILRACE_COMMANDS_SHARED, Trial.DRAIN, 1, 4900, null),
                        trial(Contender.PEER_DB_SCHEDULER, Trial.DRAIN, 1, 2000, null)))
                .text();

        assertThat(text)
                .contains("met    perSecond.of.peer-db-scheduler: at least 1,")
                .contains("missed perSecond.of.peer-db-scheduler.shared: at least 2.5, measured 2.45");
    }

    @Test
    void omitsUnmeasuredFiguresAndTheirGoals() {
        JsonNode json = json(List.of(trial(PEER, Trial.DRAIN, 1, 2000, null)));

        assertThat(json.at("/contenders/tailrace-commands")).isEmpty();
        assertThat(json.at("/contenders/peer-skip-locked").has("p50Ms")).isFalse();
        assertThat(json.get("goals")).isEmpty();
        assertThat(report(List.of()).text()).contains("tailrace-commands", "-");
    }

    @Test
    void comparesLimitsWithUnlimitedDrain() {
        List<Consumer<CommandsBenchmark>> trials = List.of(
                trial(TAILRACE, Trial.DRAIN, 1, 2000, null),
                trial(Contender.TAILRACE_COMMANDS_LIMITED, Trial.DRAIN, 1, 1900, null),
                trial(Contender.TAILRACE_OTHER_LIMITED, Trial.DRAIN, 1, 1980, null));
        String contenders = "--contenders=tailrace-commands,tailrace-commands-limited,tailrace-other-limited";

        BenchmarkReport report = ReportFixtures.of(new CommandsBenchmark(), trials, contenders);

        assertThat(report.text())
                .contains("met    percentSlower.tailrace-commands-limited: at most 5, measured 5.0")
                .contains("missed percentSlower.tailrace-other-limited: at most 0, measured 1.0");
    }

    @Test
    void blockedKeyTrialAppliesOnlyToTailrace() {
        assertThat(Trial.BEHIND.appliesTo(PEER)).isFalse();
        assertThat(Trial.BEHIND.appliesTo(TAILRACE)).isTrue();
    }

    private static JsonNode goals(double perSecond, double hot, double blocked, double p50) {
        return json(List.of(
                        trial(TAILRACE, Trial.DRAIN, 1, perSecond, null),
                        trial(TAILRACE, Trial.HOT_KEY, 1, hot, null),
                        trial(TAILRACE, Trial.BEHIND, 1, blocked, null),
                        trial(TAILRACE, Trial.LATENCY, 1, 500, new LatencySummary(p50, 90, 120, 10_000, 500)),
                        trial(PEER, Trial.DRAIN, 1, perSecond < 2000 ? 2100 : 2000, null)))
                .get("goals");
    }

    private static JsonNode json(List<Consumer<CommandsBenchmark>> trials) {
        return ReportFixtures.json(report(trials));
    }

    private static Consumer<CommandsBenchmark> trial(
            Contender contender, Trial trial, int run, double perSecond, @Nullable LatencySummary latency) {
        ResourceUsage measured =
                new ResourceUsage(30_000, 10, 0, 100, 50, 0, Map.of(), Map.of("broker", 50.0, "postgresql", 200.0));
        return benchmark -> benchmark.add(
                contender, trial, run, new Outcome(perSecond, Optional.ofNullable(latency), measured, 0, 0));
    }

    private static BenchmarkReport report(List<Consumer<CommandsBenchmark>> trials) {
        return ReportFixtures.of(new CommandsBenchmark(), trials);
    }
}
