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
 * The servers of a run, and the contenders in front of them: a broker in this JVM, a PostgreSQL for each kind of outbox, started when it
 * is first asked for. Not thread-safe.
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
        // The data of a topic that was removed leave the disk at once, not in the middle of another's drain.
        this.broker = EmbeddedBroker.builder()
                .setting("log.segment.delete.delay.ms", "0")
                .start();
        this.topics = new KafkaTopics(broker.bootstrapServers());
    }

    /** The topics of the run. */
    public KafkaTopics topics() {
        return topics;
    }

    /** The server with the outbox of the kind that a contender reads. */
    public Ground ground(Contender contender) throws SQLException {
        Ground known = grounds.get(contender.outbox());
        if (known != null) {
            return known;
        }
        System.err.println("starting a PostgreSQL with a table as %s reads it".formatted(contender.text()));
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

    /** A file that lives as long as this. */
    public Path file(String name) {
        return work.resolve(name);
    }

    /**
     * Starts a contender.
     *
     * @param recording name of its flight recording, if recordings are wanted
     * @param more arguments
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
