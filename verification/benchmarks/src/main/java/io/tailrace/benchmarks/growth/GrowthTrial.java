package io.tailrace.benchmarks.growth;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.tailrace.benchmarks.contender.BenchmarkDatabase;
import io.tailrace.benchmarks.contender.Contender.OutboxKind;
import io.tailrace.benchmarks.contender.CpuTimes;
import io.tailrace.benchmarks.contender.TailracePipeline;
import io.tailrace.benchmarks.harness.BenchmarkTopics;
import io.tailrace.benchmarks.harness.DatabaseSetup;
import io.tailrace.cli.verbs.act.CommandsVerbs;
import io.tailrace.cli.verbs.dlq.DlqVerbs;
import io.tailrace.contract.config.ConfigReader;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.localservers.harness.ConfigTree;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.localservers.harness.Wait;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.replay.DeadLetterAdmin;
import io.tailrace.operations.replay.Replay.OperatorRequest;
import java.io.PrintWriter;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/** Measures the steps of one growth benchmark workload at one size, on a new database and new topics. Single use. */
final class GrowthTrial {

    static final String WALL = "wall ms";
    static final String CPU = "CPU ms";

    private static final Duration TIMEOUT = Duration.ofMinutes(30);

    /** Connects to another database of the same server. */
    final SqlRunner server;

    final SqlRunner sql;
    final GrowthProcess process;
    final DatabaseSetup setup;
    final BenchmarkDatabase database;
    private final ConfigTree config;
    private final Path configFile;
    private final Map<String, Map<String, Double>> figures = new LinkedHashMap<>();

    interface Step {
        void run() throws Exception;
    }

    GrowthTrial(GrowthProcess process, String name) {
        this.process = process;
        this.database = new BenchmarkDatabase(name);
        this.sql = new SqlRunner(process.servers().jdbcUrl(database));
        this.server = new SqlRunner(process.servers().jdbcUrl(BenchmarkDatabase.MEASURED));
        this.setup = new DatabaseSetup(database, OutboxKind.COMMANDS, sql);
        this.config = new ConfigTree(
                process.servers().postgresPort(), name, process.servers().bootstrapServers());
        this.configFile = process.directory().resolve(name + ".yml");
    }

    /** Returns the figures by step and column. An infinite time means that the step was given up. */
    Map<String, Map<String, Double>> run(GrowthItem item, int size) throws Exception {
        server.execute("CREATE DATABASE " + database.name());
        setup.create();
        setup.clearBacklog();
        setup.resetSlot();
        try (BenchmarkTopics topics = new BenchmarkTopics(process.servers().bootstrapServers(), 1)) {
            topics.reset(Set.of(), List.of(database.routedTopic()));
        }
        new ObjectMapper().writeValue(configFile.toFile(), config.root());
        item.measure(this, size);
        // An active slot would prevent the drop. The tables stay full, because a TRUNCATE records the id of each
        // command.
        setup.dropSlot();
        server.execute("DROP DATABASE " + database.name() + " WITH (FORCE)");
        return figures;
    }

    TailraceConfig config() {
        return ConfigReader.readOrThrow(config.root());
    }

    /** Returns an engine and a router with an empty state directory, not yet started. */
    TailracePipeline pipeline(Map<String, ?> settings) {
        return new TailracePipeline(process.servers(), database, settings)
                .withEngine()
                .withRouter();
    }

    void replayAll(String channel) {
        new DeadLetterAdmin(config())
                .replay(channel, DeadLetterFilter.ALL, new OperatorRequest("growth", "benchmark", false));
    }

    /** Measures a pipeline from its start until a meter reaches the count. */
    void measureStart(String name, TailracePipeline pipeline, String meter, int count) throws Exception {
        measure(name, () -> {
            pipeline.start();
            await(pipeline, meter, count);
        });
    }

    void await(TailracePipeline pipeline, String meter, int count) {
        // delivered() throws if a part has failed.
        if (!Wait.until(TIMEOUT, 50, () -> pipeline.delivered() >= 0 && pipeline.meter(meter) >= count)) {
            throw new IllegalStateException(
                    "timed out: metric %s reached only %.0f of %d".formatted(meter, pipeline.meter(meter), count));
        }
    }

    /** Measures a {@code dlq} or {@code commands} verb, and checks that it prints at least that many lines. */
    void measureVerb(String line, int minLines) throws Exception {
        Path output = process.directory().resolve("output");
        String[] arguments = Stream.concat(Stream.of(line.split(" ")), Stream.of("--config=" + configFile))
                .toArray(String[]::new);
        measure(line, () -> {
            try (PrintWriter out = new PrintWriter(Files.newBufferedWriter(output))) {
                int exitCode = new CommandLine(CommandSpec.create())
                        .addSubcommand(new DlqVerbs())
                        .addSubcommand(new CommandsVerbs())
                        .setCaseInsensitiveEnumValuesAllowed(true)
                        .setOut(out)
                        .execute(arguments);
                if (exitCode != 0) {
                    throw new IllegalStateException(
                            "the measured command '%s' exited with %d".formatted(line, exitCode));
                }
            }
        });
        try (Stream<String> lines = Files.lines(output)) {
            if (lines.count() < minLines) {
                throw new IllegalStateException(
                        "the measured command '%s' printed fewer than %d lines".formatted(line, minLines));
            }
        }
    }

    void measure(String name, Step step) throws Exception {
        process.heap().reset();
        CpuTimes before = CpuTimes.now(process.postmaster());
        long startNanos = System.nanoTime();
        step.run();
        double wallMillis = (System.nanoTime() - startNanos) / 1e6;
        CpuTimes after = CpuTimes.now(process.postmaster());
        double peakMiB = process.heap().maxMiB();
        System.gc();
        double liveMiB =
                ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed() / 1024.0 / 1024;
        put(name, WALL, wallMillis);
        put(name, CPU, ownMillis(after) - ownMillis(before));
        put(name, "servers' CPU ms", serverMillis(after) - serverMillis(before));
        put(name, "live heap MiB", liveMiB);
        put(name, "peak heap MiB", Math.max(liveMiB, peakMiB));
    }

    /** Adds a line with a single figure, whose unit is milliseconds unless the name says otherwise. */
    void put(String name, double figure) {
        put(name, WALL, figure);
    }

    void put(String name, String column, double figure) {
        figures.computeIfAbsent(name, _ -> new LinkedHashMap<>()).put(column, figure);
    }

    private static double ownMillis(CpuTimes times) {
        return (times.processNanos() - times.nanosByThread().getOrDefault("(compiler)", 0L)) / 1e6;
    }

    private static double serverMillis(CpuTimes times) {
        return times.nanosByServer().values().stream()
                        .mapToLong(Long::longValue)
                        .sum()
                / 1e6;
    }
}
