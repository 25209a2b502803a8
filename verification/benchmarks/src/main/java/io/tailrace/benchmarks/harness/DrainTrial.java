package io.tailrace.benchmarks.harness;

import io.tailrace.benchmarks.contender.BenchmarkDatabase;
import io.tailrace.benchmarks.contender.Contender;
import io.tailrace.benchmarks.contender.ResourceUsage;
import java.io.IOException;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Measures how fast a contender delivers a backlog, then verifies its output topic. A missing row fails the run, as
 * does a duplicate from an exactly-once contender.
 *
 * @param rows the size of the backlog
 */
public record DrainTrial(BenchmarkEnvironment environment, int rows) {

    /**
     * Measures a contender whose slots, topics and rows are prepared.
     *
     * @param recording the name of the flight recording, used with {@code --jfr}
     */
    public ResourceUsage measure(Contender contender, String recording) throws IOException, SQLException {
        ResourceUsage measured;
        List<String> arguments = List.of("--rows", Integer.toString(rows));
        try (ContenderJvm jvm = environment.start(contender, Optional.of(recording), arguments)) {
            measured = jvm.result();
        }
        verify(contender, measured);
        return measured;
    }

    /** Checks that a finished drain was long enough to be timed, and counts its rows. */
    void verify(Contender contender, ResourceUsage measured) {
        if (measured.rows() < rows / 2) {
            throw new IllegalStateException("%s delivered most of the %d rows in its first batch; increase --rows"
                    .formatted(contender.text(), rows));
        }
        Optional<String> topic = contender.topic(BenchmarkDatabase.MEASURED);
        if (topic.isPresent()) {
            environment.topics().requireRows(contender, topic.get(), rows);
        }
    }

    public static String progressLine(ResourceUsage measured) {
        String serverCpu = measured.cpuMicrosPerRowByNeighbour().entrySet().stream()
                .map(entry -> "%s %.1f".formatted(entry.getKey(), entry.getValue()))
                .collect(Collectors.joining(", "));
        return "%.0f rows/s, %.1f µs CPU per row (%s), %.0f MiB"
                .formatted(measured.rowsPerSecond(), measured.cpuMicrosPerRow(), serverCpu, measured.maxHeapMiB());
    }
}
