package io.tailrace.benchmarks.harness;

import io.tailrace.benchmarks.contender.BenchmarkDatabase;
import io.tailrace.benchmarks.contender.Contender;
import io.tailrace.benchmarks.contender.ContenderProcess;
import io.tailrace.benchmarks.contender.ResourceUsage;
import io.tailrace.embedded.harness.BackgroundThreads;
import io.tailrace.embedded.harness.SqlRunner;
import io.tailrace.embedded.harness.Wait;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.IntToLongFunction;

/**
 * Measures how soon a contender delivers rows that are written at a steady rate.
 *
 * @param leadIn the seconds from the first delivered row to the first measured one
 */
public record LatencyTrial(
        BenchmarkEnvironment environment, TransactionSize shape, int rowsPerSecond, int leadIn, int seconds) {

    /** From the insert of a command to when it is due. */
    private static final long AHEAD_MICROS = TimeUnit.SECONDS.toMicros(3);

    /** How much longer than planned a writer may have to run, because it starts before the first row arrives. */
    private static final Duration SPARE = Duration.ofMinutes(3);

    /**
     * Rows of one kind, from their writer to their reader.
     *
     * @param since when a row's latency starts, in microseconds since the epoch
     * @param topic empty if the contender records the arrivals itself
     */
    private record RowFlow(PacedWriter writer, ArrivalTimes arrivals, IntToLongFunction since, Optional<String> topic) {

        void await(int rows) {
            if (topic.isPresent()) {
                arrivals.await(rows, () -> {});
            }
        }
    }

    /** Times events from their commit. If {@code commandsPerSecond} is above 0, times commands from when they are due while events flow. */
    public LatencySummary measure(Contender contender, Optional<String> recording, int commandsPerSecond)
            throws Exception {
        DatabaseSetup tables = environment.postgres(contender).measured();
        tables.clearBacklog();
        environment.reset(contender);
        Path recorded = environment.file("arrivals");
        try (ContenderJvm jvm = environment.start(contender, recording, List.of("--arrivals", recorded.toString()));
                BackgroundThreads readers = new BackgroundThreads()) {
            jvm.await(ContenderProcess.FOLLOWING);
            // A writer's schedule starts when it is created.
            List<RowFlow> flows = commandsPerSecond == 0
                    ? List.of(events(tables.sql(), contender))
                    : List.of(commands(tables.sql(), commandsPerSecond), events(tables.sql(), contender));
            for (RowFlow flow : flows) {
                flow.topic()
                        .map(environment.topics()::scan)
                        .ifPresent(scan -> flow.arrivals().follow(scan, readers));
                flow.writer().start();
            }
            flows.forEach(flow -> flow.await(1));
            RowFlow measured = flows.get(0);
            Wait.millis(1000L * leadIn);
            int from = measured.writer().nextRow();
            Wait.millis(1000L * seconds);
            int to = measured.writer().nextRow();
            int all = 0;
            for (RowFlow flow : flows) {
                int written = flow.writer().stop();
                readers.requireHealthy();
                flow.await(written);
                all += written;
            }
            jvm.send(ContenderProcess.STOP + all);
            jvm.result();
            if (measured.topic().isEmpty()) {
                measured.arrivals().load(recorded);
            }
            return LatencySummary.of(measured.since(), measured.arrivals(), from, to);
        }
    }

    private RowFlow events(SqlRunner sql, Contender contender) {
        int maxRows = maxRows(rowsPerSecond);
        String insert = RowSql.write(contender.outbox(), RowSql.NUMBERED);
        PacedWriter writer = new PacedWriter(sql, insert, shape, rowsPerSecond, maxRows);
        return new RowFlow(
                writer, new ArrivalTimes(maxRows), writer::commitMicros, contender.topic(BenchmarkDatabase.MEASURED));
    }

    private RowFlow commands(SqlRunner sql, int perSecond) {
        long step = TimeUnit.SECONDS.toMicros(1) / perSecond;
        long first = ResourceUsage.nowMicros() + AHEAD_MICROS;
        String insert = RowSql.schedule(RowSql.NUMBERED, first, step);
        PacedWriter writer = new PacedWriter(sql, insert, TransactionSize.ONE, perSecond, maxRows(perSecond));
        ArrivalTimes arrivals = new ArrivalTimes(maxRows(perSecond));
        IntToLongFunction since = row -> {
            long due = first + row * step;
            if (writer.commitMicros(row) > due) {
                throw new IllegalStateException(
                        "invalid run: scheduled command %d was committed after its due time".formatted(row));
            }
            if (arrivals.micros(row) < due) {
                throw new IllegalStateException("scheduled command %d arrived before its due time".formatted(row));
            }
            return due;
        };
        return new RowFlow(writer, arrivals, since, Optional.of(BenchmarkDatabase.MEASURED.commandsTopic()));
    }

    private int maxRows(int perSecond) {
        return Math.toIntExact((seconds + leadIn + SPARE.toSeconds()) * perSecond);
    }
}
