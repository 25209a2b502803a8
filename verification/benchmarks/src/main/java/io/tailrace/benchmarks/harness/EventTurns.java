package io.tailrace.benchmarks.harness;

import io.tailrace.benchmarks.contender.EventKind;
import io.tailrace.benchmarks.contender.ResourceUsage;
import io.tailrace.benchmarks.harness.EventLedger.Batch;
import io.tailrace.localservers.harness.BackgroundThreads;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.localservers.harness.TopicScan;
import io.tailrace.localservers.harness.Wait;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.StreamSupport;

/** The turns in which one contender delivers events to a {@code read_committed} consumer. Not thread-safe. */
public final class EventTurns {

    /** The transaction size at which Debezium is fastest. */
    public static final int PER_TRANSACTION = 100;

    private final BenchmarkEnvironment environment;
    private final RunningContender running;
    /** The events' name, as an SQL literal. */
    private final String name;

    private final EventLedger ledger = new EventLedger();
    private final BackgroundThreads consumer = new BackgroundThreads();

    /** Returns when a first transaction has reached the consumer. */
    public EventTurns(BenchmarkEnvironment environment, RunningContender running) throws SQLException {
        this(environment, running, RowSql.NAME, running.contender.topic());
    }

    /** As the other constructor, for one of several kinds of event that a contender delivers. */
    public EventTurns(BenchmarkEnvironment environment, RunningContender running, EventKind kind) throws SQLException {
        this(environment, running, "'" + kind.eventName() + "'", kind.topic());
        requireEncoding(kind);
    }

    private EventTurns(BenchmarkEnvironment environment, RunningContender running, String name, String topic)
            throws SQLException {
        this.environment = environment;
        this.running = running;
        this.name = name;
        environment.closeLater(() -> {
            consumer.close();
            // A double can arrive after the last turn.
            consumer.requireHealthy();
        });
        TopicScan scan = new TopicScan(running.bootstrapServers, List.of(topic));
        ArrivalTimes.follow(scan, consumer, ledger::add);
        await(insert(PER_TRANSACTION), PER_TRANSACTION, () -> {});
    }

    /** Times single rows from their commit. Half a second of rows goes first, because contenders adapt to the load. */
    public Turn latency(int rowsPerSecond, int seconds) throws SQLException {
        int leadIn = rowsPerSecond / 2;
        int rows = leadIn + rowsPerSecond * seconds;
        Batch batch = ledger.expect(rows);
        var connections = running.writers();
        TurnMeter meter = environment.beginTurn(running);
        String insert = RowSql.write(running.contender.outbox(), name, PacedWriter.NUMBER);
        PacedWriter writer = new PacedWriter(insert, batch.first(), rowsPerSecond, rows);
        writer.start(connections);
        try {
            await(batch, rows, writer::requireHealthy);
        } finally {
            writer.stop();
        }
        return meter.end(
                rows,
                LatencySummary.of(writer::commitMicros, batch.arrivals(), leadIn, rows)
                        .figures());
    }

    /**
     * Times a backlog, from the moment at which the server begins to send it to its last row. The backlog builds up
     * while the WAL sender is stopped, so the contender need not restart and the inserts are not timed.
     */
    public Turn backlog(int rows) throws SQLException, IOException, InterruptedException {
        String sender = running.sql.texts("SELECT pid FROM pg_stat_replication").stream()
                .findAny()
                .orElseThrow(() -> running.jvm.failure("does not read the WAL"));
        Batch batch;
        TurnMeter meter;
        long startMicros;
        signal("STOP", sender);
        try {
            batch = insert(rows);
            meter = environment.beginTurn(running);
            // The check and the clock precede the signal, because rows can arrive before the kill command has exited.
            if (batch.arrivals().count() > 0) {
                throw running.jvm.failure("read the backlog before its turn");
            }
            startMicros = ResourceUsage.nowMicros();
        } finally {
            signal("CONT", sender);
        }
        await(batch, rows, () -> {});
        long endMicros = IntStream.range(0, rows)
                .mapToLong(batch.arrivals()::micros)
                .max()
                .orElseThrow();
        double seconds = (endMicros - startMicros) / 1e6;
        return meter.end(rows, Map.of(Figure.ROWS_PER_SECOND, rows / seconds, Figure.SECONDS, seconds));
    }

    /** A row's number is found in JSON and in Avro alike, so the ledger cannot tell them apart. */
    private void requireEncoding(EventKind kind) {
        byte firstByte = kind == EventKind.ENCODED ? 0 : (byte) '{';
        try (TopicScan scan = new TopicScan(running.bootstrapServers, List.of(kind.topic()))) {
            Wait.Condition<RuntimeException> hasOne =
                    () -> StreamSupport.stream(scan.poll().spliterator(), false)
                            .anyMatch(record -> record.value()[0] == firstByte);
            if (!Wait.until(Duration.ofMinutes(1), 0, hasOne)) {
                throw running.jvm.failure("wrote the wrong encoding to " + kind.topic());
            }
        }
    }

    private Batch insert(int rows) throws SQLException {
        Batch batch = ledger.expect(rows);
        SqlRunner.execute(
                running.connection(),
                RowSql.fill(running.contender.outbox(), name, batch.first(), batch.first() + rows, PER_TRANSACTION));
        return batch;
    }

    private void await(Batch batch, int rows, Runnable check) throws SQLException {
        running.await(rows, () -> {
            check.run();
            consumer.requireHealthy();
            return batch.arrivals().count();
        });
    }

    private static void signal(String signal, String pid) throws IOException, InterruptedException {
        if (new ProcessBuilder("kill", "-" + signal, pid).inheritIO().start().waitFor() != 0) {
            throw new IllegalStateException("cannot send SIG" + signal + " to the WAL sender " + pid);
        }
    }
}
