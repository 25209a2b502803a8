package io.tailrace.benchmarks.harness;

import io.tailrace.benchmarks.contender.Contender;
import io.tailrace.benchmarks.contender.ContenderProcess;
import io.tailrace.benchmarks.contender.Measured;
import io.tailrace.benchmarks.contender.Site;
import io.tailrace.embedded.harness.Sql;
import io.tailrace.embedded.harness.Threads;
import io.tailrace.embedded.harness.Wait;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.IntToLongFunction;

/** Measures how soon a contender delivers rows that are written at a steady rate. */
public record LatencyTrial(Arena arena, Shape shape, int rowsPerSecond, int seconds) {

    /** From the first delivered row to the first measured one. */
    private static final long SETTLE_SECONDS = 5;

    /** From the insert of a command to when it is due. */
    private static final long AHEAD_MICROS = TimeUnit.SECONDS.toMicros(3);

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    /**
     * Rows of one kind, from their writer to their reader.
     *
     * @param since when a row's latency starts, in microseconds since the epoch
     * @param topic empty if the contender records the arrivals itself
     */
    private record Track(PacedWriter writer, Arrivals arrivals, IntToLongFunction since, Optional<String> topic) {

        void await(int rows) {
            if (topic.isPresent() && !Wait.until(TIMEOUT, 10, () -> arrivals.seen() >= rows)) {
                throw new IllegalStateException(
                        "only %d of %d rows arrived before the timeout".formatted(arrivals.seen(), rows));
            }
        }
    }

    /** Times events from their commit. If {@code commandsPerSecond} is above 0, times commands from when they are due while events flow. */
    public Latency measure(Contender contender, Optional<String> recording, int commandsPerSecond) throws Exception {
        SiteTables tables = arena.ground(contender).bench();
        tables.beginHere();
        arena.reset(contender);
        Path recorded = arena.file("arrivals");
        try (ContenderJvm jvm = arena.start(contender, recording, List.of("--arrivals", recorded.toString()));
                Threads readers = new Threads()) {
            jvm.await(ContenderProcess.FOLLOWING);
            // A writer's schedule starts when it is created.
            List<Track> tracks = commandsPerSecond == 0
                    ? List.of(events(tables.sql(), contender))
                    : List.of(commands(tables.sql(), commandsPerSecond), events(tables.sql(), contender));
            for (Track track : tracks) {
                track.topic()
                        .map(arena.topics()::scan)
                        .ifPresent(scan -> track.arrivals().follow(scan, readers));
                track.writer().start();
            }
            tracks.forEach(track -> track.await(1));
            Track measured = tracks.get(0);
            Wait.millis(1000 * SETTLE_SECONDS);
            int from = measured.writer().next();
            Wait.millis(1000L * seconds);
            int to = measured.writer().next();
            int all = 0;
            for (Track track : tracks) {
                int written = track.writer().stop();
                readers.requireHealthy();
                track.await(written);
                all += written;
            }
            jvm.send(ContenderProcess.STOP + all);
            jvm.result();
            if (measured.topic().isEmpty()) {
                measured.arrivals().load(recorded);
            }
            return Latency.of(measured.since(), measured.arrivals(), from, to);
        }
    }

    private Track events(Sql sql, Contender contender) {
        int maxRows = maxRows(rowsPerSecond);
        String insert = RowSql.write(contender.outbox(), RowSql.NUMBERED);
        PacedWriter writer = new PacedWriter(sql, insert, shape, rowsPerSecond, maxRows);
        return new Track(writer, new Arrivals(maxRows), writer::commitMicros, contender.topic(Site.BENCH));
    }

    private Track commands(Sql sql, int perSecond) {
        long step = TimeUnit.SECONDS.toMicros(1) / perSecond;
        long first = Measured.nowMicros() + AHEAD_MICROS;
        String insert = RowSql.schedule(RowSql.NUMBERED, first, step);
        PacedWriter writer = new PacedWriter(sql, insert, Shape.ONE, perSecond, maxRows(perSecond));
        Arrivals arrivals = new Arrivals(maxRows(perSecond));
        IntToLongFunction since = row -> {
            long due = first + row * step;
            if (writer.commitMicros(row) > due) {
                throw new IllegalStateException("row %d was committed after its due time".formatted(row));
            }
            if (arrivals.micros(row) < due) {
                throw new IllegalStateException("row %d arrived before its due time".formatted(row));
            }
            return due;
        };
        return new Track(writer, arrivals, since, Optional.of(Site.BENCH.commandsTopic()));
    }

    private int maxRows(int perSecond) {
        return Math.toIntExact((seconds + SETTLE_SECONDS + 2 * TIMEOUT.toSeconds()) * perSecond);
    }
}
