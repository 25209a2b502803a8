package io.tailrace.benchmarks;

import static io.tailrace.benchmarks.contender.Contender.LIMIT_READ_PRODUCE;
import static io.tailrace.benchmarks.contender.Contender.PEER_DB_SCHEDULER;
import static io.tailrace.benchmarks.contender.Contender.PEER_EVENTROUTER;
import static io.tailrace.benchmarks.contender.Contender.TAILRACE_COMMANDS;
import static io.tailrace.benchmarks.contender.Contender.TAILRACE_COMMANDS_SHARED;
import static io.tailrace.benchmarks.contender.Contender.TAILRACE_TABLE;
import static io.tailrace.benchmarks.contender.Contender.TAILRACE_WHOLE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.tailrace.benchmarks.contender.ResourceUsage;
import io.tailrace.benchmarks.harness.InsertForm;
import io.tailrace.benchmarks.harness.InsertTrial.Cost;
import io.tailrace.benchmarks.harness.LatencySummary;
import io.tailrace.benchmarks.harness.SustainedEvents.Period;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class TableReportTest {

    private static final String PEER = TableLine.COMMANDS.subject(PEER_DB_SCHEDULER);
    private static final String TAILRACE = TableLine.COMMANDS.subject(TAILRACE_COMMANDS);

    private final TableBenchmark benchmark = new TableBenchmark();
    private final TableResults results = benchmark.results;

    @Test
    void printsEveryRowWithItsGoal() {
        rates(PEER, 3000);
        rates(TAILRACE, 1200);
        rates(TableLine.SHARED.subject(TAILRACE_COMMANDS_SHARED), 7500);
        latency(TableLine.LATENCY.subject(PEER_EVENTROUTER), 20, 40);
        latency(TableLine.LATENCY.subject(TAILRACE_WHOLE), 22, 60);
        Map.of(
                        InsertForm.PLAIN_OUTBOX, 100,
                        InsertForm.EVENT_SQL, 120,
                        InsertForm.EVENT_JAVA, 140,
                        InsertForm.DB_SCHEDULER, 160,
                        InsertForm.COMMAND_SQL, 180,
                        InsertForm.COMMAND_JAVA, 200)
                .forEach((form, micros) -> results.addInsert(form, 1, new Cost(micros, 30, 70, 600)));
        rates(TableLine.CAPTURE.subject(LIMIT_READ_PRODUCE), 100_000);
        rates(TableLine.CAPTURE.subject(TAILRACE_TABLE), 70_000);
        rates(TableLine.BACKLOG.subject(PEER_EVENTROUTER), 20_000);
        rates(TableLine.BACKLOG.subject(TAILRACE_WHOLE), 40_000);
        results.addHeldBack(TableLine.VACUUM.subject(PEER_DB_SCHEDULER), 1, usage(3000), usage(1500), usage(3000));
        results.addHeldBack(TableLine.VACUUM.subject(TAILRACE_COMMANDS), 1, usage(1000), usage(950), usage(1000));

        assertThat(text()).startsWith("""
                | work | peer | Tailrace | ratio | goal | result |
                |-|-|-|-|-|-|
                | commands, a transaction each | db-scheduler 3,000/s | 1,200/s | 0.40 | at least 1.0 | missed |
                | commands, shared transactions | db-scheduler 3,000/s | 7,500/s | 2.50 | at least 2.5 | met |
                | commit to consumer, p50 | EventRouter 20.0 ms | 22.0 ms | 1.10 | at most 1.0 | missed |
                | commit to consumer, p99 | EventRouter 40.0 ms | 60.0 ms | 1.50 | at most 1.5 | met |
                | INSERT and commit of an event, SQL | plain table 100.0 µs | 120.0 µs | 1.20 | at most 1.2 | met |
                | INSERT and commit of an event, Java | plain table 100.0 µs | 140.0 µs | 1.40 | at most 1.2 | missed |
                | INSERT and commit of a command, SQL | db-scheduler 160.0 µs | 180.0 µs | 1.13 | | |
                | INSERT and commit of a command, Java | db-scheduler 160.0 µs | 200.0 µs | 1.25 | | |
                | capture alone | the limit 100,000/s | 70,000/s | 0.70 | at least 0.7 | met |
                | capture alone | EventRouter 20,000/s | 70,000/s | 3.50 | | |
                | a backlog from the WAL to its destination | EventRouter 20,000/s | 40,000/s | 2.00 | at least 2.5 | missed |
                | commands while vacuum is held back | db-scheduler keeps 50.0 % | keeps 95.0 % | 0.95 | at least 0.95 | met |
                """);
    }

    @Test
    void comparesMediansAndListsTheRunsWithTheirCosts() {
        rates(PEER, 2000, 9000, 2500);
        rates(TAILRACE, 5000, 1000, 6000);
        results.addWal(TAILRACE, 1234.4);

        JsonNode row = json().at("/table/commands");
        assertThat(row.get("peer").asDouble()).isEqualTo(2500);
        assertThat(row.get("tailrace").asDouble()).isEqualTo(5000);
        assertThat(row.get("ratio").asDouble()).isEqualTo(2);
        assertThat(row.get("met").asBoolean()).isTrue();
        assertThat(json().get("runs")).hasSize(6);
        assertThat(json().at("/versions/commit").asText()).isNotEmpty();
        assertThat(text())
                .contains("| " + TAILRACE + " | rows/s 5,000 / 1,000 / 6,000 | 100.0 | 200.0 | 50.0 | 77.0 | 1,234 |");
    }

    @Test
    void roundingNeverMeetsAGoal() {
        rates(PEER, 3000);
        rates(TAILRACE, 2999);
        latency(TableLine.LATENCY.subject(PEER_EVENTROUTER), 100, 200);
        latency(TableLine.LATENCY.subject(TAILRACE_WHOLE), 100.1, 300);

        assertThat(text()).contains("| 0.99 | at least 1.0 | missed |", "| 1.01 | at most 1.0 | missed |");
    }

    @Test
    void coldMinuteIsReportedApartFromTheRuns() {
        rates(PEER + TableResults.COLD, 2000);
        rates(TAILRACE + TableResults.COLD, 500);
        rates(PEER, 3000);
        rates(TAILRACE, 3000);

        assertThat(json().at("/table/commands/ratio").asDouble()).isEqualTo(1);
        assertThat(json().at("/cold/commands/ratio").asDouble()).isEqualTo(0.25);
        assertThat(text()).contains("| the first 60 s of a cold JVM |");
    }

    @Test
    void steadyDriftIsNotMistakenForTheEffectOfASnapshot() {
        results.addHeldBack(TableLine.VACUUM.subject(PEER_DB_SCHEDULER), 1, usage(4000), usage(0), usage(2000));
        results.addHeldBack(TableLine.VACUUM.subject(TAILRACE_COMMANDS), 1, usage(1000), usage(1500), usage(2000));

        assertThat(json().at("/table/vacuum/peer").asDouble()).isZero();
        assertThat(json().at("/table/vacuum/ratio").asDouble()).isEqualTo(1);
    }

    @Test
    void measuresAndPrintsOnlyTheSelectedLines() {
        rates(PEER, 3000);
        rates(TAILRACE, 3000);
        rates(TableLine.SHARED.subject(TAILRACE_COMMANDS_SHARED), 9000);

        ReportFixtures.prepare(benchmark, "--lines=shared,insert");

        assertThat(benchmark.contendersOf(TableLine.COMMANDS, TableLine.SHARED, TableLine.LATENCY))
                .containsExactly(PEER_DB_SCHEDULER, TAILRACE_COMMANDS_SHARED);
        assertThat(ReportFixtures.json(benchmark.report("18")).get("table").fieldNames())
                .toIterable()
                .containsExactly("shared");
        assertThat(results.rows(List.of(TableLine.SHARED)))
                .containsExactly(
                        "| commands, shared transactions | db-scheduler 3,000/s | 9,000/s | 3.00 | at least 2.5 | met |");
    }

    @Test
    void namesSettingsThatAreNotTheDefaults() {
        ReportFixtures.prepare(benchmark, "--lines=latency", "--tailrace=router.commit-interval=2ms");

        assertThat(benchmark.report("18").text())
                .contains("tailrace-whole with non-default settings: {router.commit-interval=2ms}");
    }

    @Test
    void refusesOptionsThatWouldHaveNoEffect() {
        assertThatThrownBy(() -> ReportFixtures.prepare(new TableBenchmark(), "--warm-up=5000"))
                .hasMessage("--warm-up does not apply to table");
        assertThatThrownBy(() -> ReportFixtures.prepare(new TableBenchmark(), "--contenders=tailrace-whole"))
                .hasMessage("--contenders does not apply to table");
    }

    private void rates(String subject, long... perSecond) {
        for (int i = 0; i < perSecond.length; i++) {
            results.addRate(subject, i + 1, usage(perSecond[i]));
        }
    }

    private void latency(String subject, double p50, double p99) {
        results.addLatency(subject, 1, new Period(new LatencySummary(p50, p99, 900, 10_000, 1000), usage(1000)));
    }

    private static ResourceUsage usage(long perSecond) {
        return new ResourceUsage(
                10 * perSecond, 10, 0, 100, 77, 0, Map.of(), Map.of("broker", 50.0, "postgresql", 200.0));
    }

    private JsonNode json() {
        return ReportFixtures.json(ReportFixtures.of(benchmark, List.of()));
    }

    /** The report without the padding of its columns. */
    private String text() {
        return ReportFixtures.of(benchmark, List.of())
                .text()
                .replaceAll("\\R", "\n")
                .replaceAll(" +", " ")
                .replaceAll("-+", "-");
    }
}
