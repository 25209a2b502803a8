package io.tailrace.benchmarks.harness;

import io.tailrace.benchmarks.contender.BenchmarkDatabase;
import io.tailrace.benchmarks.contender.Contender;
import io.tailrace.benchmarks.contender.ContenderProcess;
import io.tailrace.benchmarks.contender.ResourceUsage;
import io.tailrace.embedded.harness.BackgroundThreads;
import io.tailrace.embedded.harness.Wait;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Commits events at a steady rate from a cold contender's first row on, and measures consecutive periods of them. */
public record SustainedEvents(BenchmarkEnvironment environment, int rowsPerSecond) {

    /** Row 0 shows that the contender has started, so the writer's row n has the number n + 1. */
    private static final String AFTER_PROBE = "generate_series(?::bigint + 1, ?::bigint + 1) n";

    private static final int SPARE_SECONDS = 120;

    /** The latency of the rows that were committed in one period, and what the contender used during it. */
    public record Period(LatencySummary latency, ResourceUsage usage) {}

    /**
     * Measures periods without a pause between them, and then counts the rows in the contender's topic.
     *
     * @param seconds the length of each period
     */
    public List<Period> measure(Contender contender, List<Integer> seconds) throws Exception {
        DatabaseSetup tables = environment.postgres(contender).measured();
        environment.fill(List.of(contender), 0, TransactionSize.ONE);
        environment.reset(contender);
        String topic = contender.topic(BenchmarkDatabase.MEASURED).orElseThrow();
        int maxRows = rowsPerSecond * (seconds.stream().mapToInt(each -> each).sum() + SPARE_SECONDS);
        ArrivalTimes arrivals = new ArrivalTimes(1 + maxRows);
        List<Integer> firstRows = new ArrayList<>(List.of(1));
        List<ResourceUsage> usages = new ArrayList<>();
        PacedWriter writer;
        int rows;
        try (ContenderJvm jvm = environment.start(contender, Optional.of(contender.text() + "-latency"), List.of());
                BackgroundThreads reader = new BackgroundThreads()) {
            jvm.await(ContenderProcess.FOLLOWING);
            arrivals.follow(environment.topics().scan(topic), reader);
            tables.sql().execute(RowSql.fill(contender.outbox(), 1, 1));
            arrivals.await(1, jvm::requireAlive);
            jvm.interval();
            String insert = RowSql.write(contender.outbox(), AFTER_PROBE);
            writer = new PacedWriter(tables.sql(), insert, TransactionSize.ONE, rowsPerSecond, maxRows);
            writer.start();
            try {
                for (int length : seconds) {
                    Wait.millis(1000L * length);
                    firstRows.add(1 + writer.nextRow());
                    usages.add(jvm.interval());
                }
            } finally {
                rows = 1 + writer.stop();
            }
            arrivals.await(rows, reader::requireHealthy);
            jvm.send(ContenderProcess.STOP + rows);
            jvm.result();
        }
        environment.topics().requireRows(contender, topic, rows);
        List<Period> periods = new ArrayList<>();
        for (int i = 0; i < usages.size(); i++) {
            LatencySummary latency = LatencySummary.of(
                    row -> writer.commitMicros(row - 1), arrivals, firstRows.get(i), firstRows.get(i + 1));
            periods.add(new Period(latency, usages.get(i)));
        }
        return periods;
    }
}
