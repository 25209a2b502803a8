package io.tailrace.benchmarks.harness;

import io.tailrace.benchmarks.contender.BenchmarkDatabase;
import io.tailrace.benchmarks.contender.Contender;
import io.tailrace.benchmarks.contender.Contender.OutboxKind;
import io.tailrace.benchmarks.contender.ContenderProcess;
import io.tailrace.embedded.Directories;
import io.tailrace.embedded.EmbeddedBroker;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Starts the servers and contender JVMs of a benchmark. The broker runs in this JVM. Each kind of outbox gets its own
 * PostgreSQL on first use. Not thread-safe.
 */
public final class BenchmarkEnvironment implements AutoCloseable {

    private final BenchmarkOptions options;
    private final Path workDirectory = Directories.createTemporary("tailrace-benchmark-");
    private final Map<OutboxKind, BenchmarkPostgres> servers = new EnumMap<>(OutboxKind.class);
    private final Optional<Path> brokerDirectory;
    private final EmbeddedBroker broker;
    private final BenchmarkTopics topics;
    private int started;

    /** Starts the broker. */
    public BenchmarkEnvironment(BenchmarkOptions options) {
        this.options = options;
        this.brokerDirectory =
                options.brokerDirectory().map(parent -> parent.resolve(workDirectory.getFileName() + "-broker"));
        // Remove the files of deleted topics soon, not during the next measurement. The broker also looks for them at
        // this interval, so 0 would keep one of its threads busy.
        EmbeddedBroker.Builder builder =
                EmbeddedBroker.builder().withKafkaDefaults().setting("log.segment.delete.delay.ms", "200");
        brokerDirectory.ifPresent(builder::dataDirectory);
        options.broker().forEach(builder::setting);
        this.broker = builder.start();
        this.topics = new BenchmarkTopics(broker.bootstrapServers());
    }

    public BenchmarkTopics topics() {
        return topics;
    }

    String bootstrapServers() {
        return broker.bootstrapServers();
    }

    /** Returns the server for a contender's kind of outbox, starting it if needed. */
    public BenchmarkPostgres postgres(Contender contender) throws SQLException {
        BenchmarkPostgres existing = servers.get(contender.outbox());
        if (existing != null) {
            return existing;
        }
        System.err.println("starting PostgreSQL for %s".formatted(contender.text()));
        BenchmarkPostgres postgres = BenchmarkPostgres.start(contender.outbox());
        servers.put(contender.outbox(), postgres);
        return postgres;
    }

    /** Writes the warm-up rows and the rows to drain for all contenders. */
    public void fill(int rows, TransactionSize shape) throws SQLException {
        fill(options.contenders(), rows, shape);
    }

    /** Writes them once on each server of these contenders. */
    public void fill(List<Contender> contenders, int rows, TransactionSize shape) throws SQLException {
        Set<OutboxKind> filled = EnumSet.noneOf(OutboxKind.class);
        for (Contender contender : contenders) {
            if (filled.add(contender.outbox())) {
                postgres(contender).fill(options.warmRows(), rows, shape);
            }
        }
    }

    /** Gives a contender fresh slots and topics. */
    public void reset(Contender contender) throws Exception {
        reset(contender, Set.of());
    }

    public void reset(Contender contender, Set<String> keptTopics) throws Exception {
        if (!contender.readsRaw()) {
            postgres(contender).resetSlots();
        }
        topics.reset(keptTopics, contender.requiredTopics(BenchmarkDatabase.WARM_UP, BenchmarkDatabase.MEASURED));
    }

    /** Returns the path of a temporary file, which {@link #close} deletes. */
    public Path file(String name) {
        return workDirectory.resolve(name);
    }

    /**
     * Starts a contender's JVM.
     *
     * @param recording the name of its flight recording, used with {@code --jfr}
     */
    ContenderJvm start(Contender contender, Optional<String> recording, List<String> extraArguments)
            throws IOException, SQLException {
        BenchmarkPostgres postgres = postgres(contender);
        // Apart from the heap, the JVM keeps its defaults, as it does for a user.
        List<String> arguments = new ArrayList<>(List.of("-Xmx" + options.heap()));
        arguments.addAll(options.java());
        if (recording.isPresent() && options.recordings().isPresent()) {
            Path file = Files.createDirectories(options.recordings().get()).resolve(recording.get() + ".jfr");
            arguments.add("-XX:StartFlightRecording=settings=profile,filename=" + file.toAbsolutePath());
        }
        arguments.add(ContenderProcess.class.getName());
        arguments.addAll(List.of(
                "--contender",
                contender.text(),
                "--postmaster",
                Long.toString(postgres.postmasterPid()),
                "--postgres-port",
                Integer.toString(postgres.port()),
                "--kafka",
                broker.bootstrapServers(),
                "--warm-rows",
                Integer.toString(options.warmRows())));
        options.overrides()
                .getOrDefault(contender.text(), Map.of())
                .forEach((key, value) -> arguments.add("--set=" + key + "=" + value));
        arguments.addAll(extraArguments);
        return new ContenderJvm(arguments, file("contender-%d.log".formatted(++started)));
    }

    @Override
    public void close() {
        topics.close();
        broker.close();
        servers.values().forEach(BenchmarkPostgres::close);
        brokerDirectory.ifPresent(Directories::delete);
        Directories.delete(workDirectory);
    }
}
