package io.tailrace.benchmarks.harness;

import io.tailrace.benchmarks.contender.BenchmarkDatabase;
import io.tailrace.benchmarks.contender.Contender;
import io.tailrace.benchmarks.contender.ContenderProcess;
import io.tailrace.benchmarks.contender.ResourceUsage;
import io.tailrace.embedded.harness.BackgroundThreads;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Lets contenders drain the same backlog in turns. Each keeps its JVM, and so its compiled code, but gets a new pipeline,
 * new topics and a new copy of the slot for each drain. Between its turns, its JVM runs nothing. Not thread-safe.
 */
public final class RepeatedDrains implements AutoCloseable {

    private final BenchmarkEnvironment environment;
    private final int rows;
    private final Map<Contender, ContenderJvm> jvms = new EnumMap<>(Contender.class);

    /** @param rows the size of the backlog, which the caller writes */
    public RepeatedDrains(BenchmarkEnvironment environment, int rows) {
        this.environment = environment;
        this.rows = rows;
    }

    /**
     * Drains the backlog once, and then counts the rows in the contender's topic.
     *
     * @param untilSeen whether the time runs until a {@code read_committed} consumer has received the last row
     */
    public ResourceUsage drain(Contender contender, boolean untilSeen) throws Exception {
        environment.reset(contender);
        ContenderJvm jvm = jvms.get(contender);
        if (jvm == null) {
            List<String> arguments = List.of("--rows=" + rows, "--on-request");
            jvm = environment.start(contender, Optional.of(contender.text() + "-backlog"), arguments);
            jvms.put(contender, jvm);
        }
        ResourceUsage measured = untilSeen ? drainUntilSeen(contender, jvm) : jvm.ask(ContenderProcess.DRAIN, () -> {});
        new DrainTrial(environment, rows).verify(contender, measured);
        return measured;
    }

    private ResourceUsage drainUntilSeen(Contender contender, ContenderJvm jvm) {
        String topic = contender.topic(BenchmarkDatabase.MEASURED).orElseThrow();
        ArrivalTimes arrivals = new ArrivalTimes(rows);
        try (BackgroundThreads reader = new BackgroundThreads()) {
            arrivals.follow(environment.topics().scan(topic), reader);
            return jvm.ask(ContenderProcess.DRAIN_UNTIL_SEEN, () -> {
                arrivals.await(rows, () -> {
                    reader.requireHealthy();
                    jvm.requireAlive();
                });
                jvm.send(ContenderProcess.SEEN);
            });
        }
    }

    /** Lets the JVMs exit by themselves, so that they write their flight recordings. */
    public void finish() {
        for (ContenderJvm jvm : jvms.values()) {
            jvm.send(ContenderProcess.STOP + 0);
            jvm.awaitSuccess();
        }
    }

    @Override
    public void close() {
        jvms.values().forEach(ContenderJvm::close);
    }
}
