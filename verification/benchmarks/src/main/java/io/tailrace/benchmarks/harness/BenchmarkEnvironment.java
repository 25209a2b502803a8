package io.tailrace.benchmarks.harness;

import io.tailrace.benchmarks.contender.Contender;
import io.tailrace.benchmarks.contender.ContenderProcess;
import io.tailrace.benchmarks.contender.CpuTimes;
import io.tailrace.localservers.Directories;
import io.tailrace.localservers.EmbeddedBroker;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * The servers and contender JVMs of one comparison. Each contender has its own servers, so that none pays for
 * another's WAL or partitions. All brokers run in this JVM, where they share their compiled code. Not thread-safe.
 */
public final class BenchmarkEnvironment implements AutoCloseable {

    private static final Duration START_TIMEOUT = Duration.ofMinutes(4);

    private final BenchmarkOptions options;
    private final Path workDirectory = Directories.createTemporary("tailrace-benchmark-");
    private final List<RunningContender> running = new ArrayList<>();
    private final Deque<AutoCloseable> opened = new ArrayDeque<>();

    /** Starts nothing yet. */
    public BenchmarkEnvironment(BenchmarkOptions options) {
        this.options = options;
        opened.push(() -> Directories.delete(workDirectory));
    }

    /** Starts one broker or three, and returns their addresses. The first is also the only controller. */
    String startBrokers(int count) {
        return startBrokers(count, _ -> {});
    }

    /** @param addition adds settings to each broker in turn */
    String startBrokers(int count, Consumer<EmbeddedBroker.Builder> addition) {
        List<EmbeddedBroker> brokers = new ArrayList<>();
        for (int node = 1; node <= count; node++) {
            EmbeddedBroker.Builder builder = EmbeddedBroker.builder().withKafkaDefaults();
            if (options.brokerDirectory().isPresent()) {
                Path directory =
                        options.brokerDirectory().get().resolve(workDirectory.getFileName() + "-" + opened.size());
                opened.push(() -> Directories.delete(directory));
                builder.dataDirectory(directory);
            }
            if (count > 1) {
                for (String topic : List.of("offsets.topic", "transaction.state.log")) {
                    builder.setting(topic + ".replication.factor", Integer.toString(count));
                    // Each replica fetch visits all partitions, and Kafka's 50 would keep small machines busy.
                    builder.setting(topic + ".num.partitions", "5");
                }
                builder.setting("transaction.state.log.min.isr", "2").setting("min.insync.replicas", "2");
                builder.setting("log.cleaner.dedupe.buffer.size", "4194304");
            }
            if (node > 1) {
                builder.joining(brokers.getFirst(), node);
            }
            addition.accept(builder);
            options.broker().forEach(builder::setting);
            brokers.add(closeLater(builder.start()));
        }
        return brokers.stream().map(EmbeddedBroker::bootstrapServers).collect(Collectors.joining(","));
    }

    /** Starts a server with the contender's tables and an unread slot. */
    BenchmarkPostgres startPostgres(Contender contender) throws SQLException {
        BenchmarkPostgres postgres = closeLater(BenchmarkPostgres.start(contender.outbox()));
        postgres.measured().clearBacklog();
        postgres.measured().resetSlot();
        return postgres;
    }

    /**
     * Starts the contenders side by side, and returns them in the same order when all run.
     *
     * @param brokers for each contender that uses Kafka
     */
    public List<RunningContender> start(List<Contender> contenders, int brokers, String... extraArguments)
            throws Exception {
        for (Contender contender : contenders) {
            String kafka = contender.usesKafka() ? startBrokers(brokers) : "none";
            if (contender.usesKafka()) {
                try (BenchmarkTopics topics = new BenchmarkTopics(kafka, brokers)) {
                    topics.reset(Set.of(), contender.topics());
                }
            }
            BenchmarkPostgres postgres = startPostgres(contender);
            List<String> command = command(contender, postgres, kafka, brokers);
            command.addAll(List.of(extraArguments));
            ContenderJvm jvm = new ContenderJvm(contender.text(), command, file(contender.text() + ".log"));
            System.err.printf("%s has the process id %d%n", contender.text(), jvm.pid());
            running.add(closeLater(
                    new RunningContender(contender, jvm, postgres.measured().sql(), kafka)));
        }
        running.forEach(each -> each.jvm.await(ContenderProcess.STARTED, START_TIMEOUT));
        return List.copyOf(running);
    }

    private List<String> command(Contender contender, BenchmarkPostgres postgres, String kafka, int brokers)
            throws IOException {
        // The time of a compiler thread that exits could not be counted. Otherwise the JVM is as that of `run`.
        List<String> command = new ArrayList<>(
                List.of("-Xms" + options.heap(), "-Xmx" + options.heap(), "-XX:-UseDynamicNumberOfCompilerThreads"));
        command.addAll(options.java());
        if (options.recordings().isPresent()) {
            Path directory = Files.createDirectories(options.recordings().get()).toAbsolutePath();
            Path file = directory.resolve("%s-%d.jfr".formatted(contender.text(), brokers));
            command.add("-XX:StartFlightRecording=settings=profile,filename=" + file);
        }
        command.addAll(List.of(
                ContenderProcess.class.getName(),
                "--contender=" + contender.name(),
                "--postmaster=" + postgres.postmasterPid(),
                "--postgres-port=" + postgres.port(),
                "--kafka=" + kafka));
        Map<String, String> settings = new LinkedHashMap<>();
        if (contender.isTailrace() && brokers > 1) {
            // Back to the defaults, which the configuration for embedded servers lowers.
            settings.putAll(Map.of("topics.replication", "3", "topics.min-insync-replicas", "2"));
        }
        settings.putAll(options.settingsOf(contender));
        settings.forEach((key, value) -> command.add("--set=" + key + "=" + value));
        return command;
    }

    TurnMeter beginTurn(RunningContender contender) throws SQLException {
        return new TurnMeter(contender, running);
    }

    /** The CPU time that the JIT compilers of the contenders and the brokers have used so far. */
    public Duration compilerTime() {
        return Duration.ofNanos(CpuTimes.ownCompilerNanos()
                + running.stream()
                        .mapToLong(each -> each.usage().cpu().compilerNanos())
                        .sum());
    }

    /** Returns the path of a temporary file, which {@link #close} deletes. */
    Path file(String name) {
        return workDirectory.resolve(name);
    }

    <T extends AutoCloseable> T closeLater(T resource) {
        opened.push(resource);
        return resource;
    }

    /** Closes everything in the reverse order of its start, also after a failure. */
    @Override
    public void close() {
        List<Exception> failures = new ArrayList<>();
        while (!opened.isEmpty()) {
            try {
                opened.pop().close();
            } catch (Exception e) {
                failures.add(e);
            }
        }
        if (!failures.isEmpty()) {
            throw new IllegalStateException("the comparison did not end cleanly: " + failures, failures.getFirst());
        }
    }
}
