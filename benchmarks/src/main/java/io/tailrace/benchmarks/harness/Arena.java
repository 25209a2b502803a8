package io.tailrace.benchmarks.harness;

import io.tailrace.benchmarks.contender.Contender;
import io.tailrace.benchmarks.contender.Contender.Outbox;
import io.tailrace.benchmarks.contender.ContenderProcess;
import io.tailrace.benchmarks.contender.Site;
import io.tailrace.embedded.Directories;
import io.tailrace.embedded.EmbeddedBroker;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Starts the servers and contender JVMs of a benchmark. The broker runs in this JVM. Each kind of outbox gets its own
 * PostgreSQL on first use. Not thread-safe.
 */
public final class Arena implements AutoCloseable {

    private final RunOptions run;
    private final Path work = Directories.temporary("tailrace-benchmark-");
    private final Map<Outbox, Ground> grounds = new EnumMap<>(Outbox.class);
    private final EmbeddedBroker broker;
    private final KafkaTopics topics;
    private int started;

    /** Starts the broker. */
    public Arena(RunOptions run) {
        this.run = run;
        // Remove the files of deleted topics immediately, not during the next measurement.
        this.broker = EmbeddedBroker.builder()
                .setting("log.segment.delete.delay.ms", "0")
                .start();
        this.topics = new KafkaTopics(broker.bootstrapServers());
    }

    public KafkaTopics topics() {
        return topics;
    }

    /** Returns the server for a contender's kind of outbox, starting it if needed. */
    public Ground ground(Contender contender) throws SQLException {
        Ground known = grounds.get(contender.outbox());
        if (known != null) {
            return known;
        }
        System.err.println("starting PostgreSQL for %s".formatted(contender.text()));
        Ground ground = Ground.start(contender.outbox());
        grounds.put(contender.outbox(), ground);
        return ground;
    }

    /** Writes the warm-up rows and the rows to drain on every started server. */
    public void fill(int rows, Shape shape) throws SQLException {
        for (Ground ground : grounds.values()) {
            ground.fill(run.warmRows(), rows, shape);
        }
    }

    /** Gives a contender fresh slots and topics. */
    public void reset(Contender contender) throws Exception {
        reset(contender, Set.of());
    }

    public void reset(Contender contender, Set<String> keptTopics) throws Exception {
        if (!contender.readsRaw()) {
            ground(contender).makeSlots();
        }
        topics.reset(keptTopics, contender.wantedTopics(Site.WARM, Site.BENCH));
    }

    /** Returns the path of a temporary file, which {@link #close} deletes. */
    public Path file(String name) {
        return work.resolve(name);
    }

    /**
     * Starts a contender's JVM.
     *
     * @param recording the name of its flight recording, used with {@code --jfr}
     */
    ContenderJvm start(Contender contender, Optional<String> recording, List<String> more)
            throws IOException, SQLException {
        Ground ground = ground(contender);
        // Apart from the heap, the JVM keeps its defaults, as it does for a user.
        List<String> arguments = new ArrayList<>(List.of("-Xmx" + run.heap()));
        arguments.addAll(run.java());
        if (recording.isPresent() && run.recordings().isPresent()) {
            Path file = Files.createDirectories(run.recordings().get()).resolve(recording.get() + ".jfr");
            arguments.add("-XX:StartFlightRecording=settings=profile,filename=" + file.toAbsolutePath());
        }
        arguments.add(ContenderProcess.class.getName());
        arguments.addAll(List.of(
                "--contender",
                contender.text(),
                "--postmaster",
                Long.toString(ground.postmaster()),
                "--postgres-port",
                Integer.toString(ground.port()),
                "--kafka",
                broker.bootstrapServers(),
                "--warm-rows",
                Integer.toString(run.warmRows())));
        run.unusual()
                .getOrDefault(contender.text(), Map.of())
                .forEach((key, value) -> arguments.add("--set=" + key + "=" + value));
        arguments.addAll(more);
        return new ContenderJvm(arguments, file("contender-%d.log".formatted(++started)));
    }

    @Override
    public void close() {
        topics.close();
        broker.close();
        grounds.values().forEach(Ground::close);
        Directories.delete(work);
    }
}
