package io.tailrace.system;

import static org.awaitility.Awaitility.await;

import io.tailrace.cli.InProcessCli;
import io.tailrace.contract.Health;
import io.tailrace.contract.Part;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.operations.replay.DeadLetterAdmin;
import io.tailrace.schema.Ownership;
import io.tailrace.schema.Schema;
import io.tailrace.schema.Scope;
import io.tailrace.testkit.ChildJvm;
import io.tailrace.testkit.Stack;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Runs engine, router and executor on a test's database and broker. Each part runs in this JVM, or in a child JVM that
 * the test can kill. Not thread-safe.
 */
final class TestPipeline implements AutoCloseable {

    private static final Duration READY_TIMEOUT = Duration.ofSeconds(60);

    private final Stack stack;
    private final Path directory;
    private PipelineSettings settings;
    private final Map<PipelineStage, Part> parts = new EnumMap<>(PipelineStage.class);
    private final Map<PipelineStage, ChildPart> children = new EnumMap<>(PipelineStage.class);

    private TestPipeline(Stack stack, Path directory, PipelineSettings settings) {
        this.stack = stack;
        this.directory = directory;
        this.settings = settings;
    }

    /** Migrates the database and starts no part. */
    static TestPipeline migrated(Stack stack, UnaryOperator<PipelineSettings> change) {
        TestPipeline pipeline = unmigrated(stack, change);
        TailraceConfig config = pipeline.config();
        try (Connection connection = stack.connect()) {
            Schema.migrate(
                    connection,
                    config.source().tables(),
                    Scope.ALL,
                    Ownership.of(config.namespace(), config.source().name()));
            return pipeline;
        } catch (SQLException e) {
            throw new IllegalStateException("Cannot migrate " + stack.database(), e);
        }
    }

    /** Neither migrates the database nor starts a part. */
    static TestPipeline unmigrated(Stack stack, UnaryOperator<PipelineSettings> change) {
        try {
            Path directory = Files.createTempDirectory("tailrace-pipeline-");
            return new TestPipeline(stack, directory, change.apply(PipelineSettings.of(stack, directory)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Migrates and starts all parts in this JVM. */
    static TestPipeline running(Stack stack, UnaryOperator<PipelineSettings> change) {
        TestPipeline pipeline = migrated(stack, change);
        try {
            return pipeline.start(PipelineStage.EXECUTOR, PipelineStage.ROUTER, PipelineStage.ENGINE);
        } catch (RuntimeException | Error e) {
            pipeline.close();
            throw e;
        }
    }

    TailraceConfig config() {
        return settings.config();
    }

    Topics topics() {
        return config().topicNames();
    }

    /** Returns the default topic for events whose name starts with this segment. */
    String destination(String context) {
        return topics().defaultDestination(context);
    }

    DeadLetterAdmin deadLetters() {
        return new DeadLetterAdmin(config());
    }

    /** Changes the configuration for parts that start later. */
    TestPipeline configure(UnaryOperator<PipelineSettings> change) {
        settings = change.apply(settings);
        return this;
    }

    /** Starts parts in this JVM and waits until they are ready. */
    TestPipeline start(PipelineStage... stages) {
        for (PipelineStage stage : stages) {
            Part part = stage.create(config());
            parts.put(stage, part);
            part.start();
        }
        for (PipelineStage stage : stages) {
            await(stage + " ready")
                    .pollInterval(Duration.ofMillis(20))
                    .atMost(READY_TIMEOUT)
                    .failFast(stage + " has failed", () -> health(stage).state() == Health.State.FAILED)
                    .until(() -> health(stage).isReady());
        }
        return this;
    }

    /** Returns the health of a part that runs in this JVM. */
    Health health(PipelineStage stage) {
        Part part = parts.get(stage);
        if (part == null) {
            throw new IllegalStateException("the " + stage + " does not run in this JVM");
        }
        return part.health();
    }

    /** Gracefully stops a part that runs in this JVM. */
    TestPipeline stop(PipelineStage stage) {
        Part part = parts.remove(stage);
        if (part != null) {
            part.close();
        }
        return this;
    }

    /** Starts a part in a child JVM without waiting for it. Kills the previous child of that kind first. */
    ChildPart startChild(PipelineStage stage) {
        return startChild(stage, () -> ChildPart.start(stage, writeConfigFile("true")));
    }

    /** Starts a child with an additional class path entry. */
    ChildPart startChild(PipelineStage stage, Path classes) {
        return startChild(stage, () -> ChildPart.start(stage, writeConfigFile("true"), classes));
    }

    private ChildPart startChild(PipelineStage stage, Supplier<ChildPart> start) {
        ChildPart previous = children.remove(stage);
        if (previous != null) {
            previous.kill();
        }
        ChildPart child = start.get();
        children.put(stage, child);
        return child;
    }

    /** Atomically replaces the configuration file of the running child JVMs. */
    void rewriteConfigFile(UnaryOperator<PipelineSettings> change) {
        configure(change);
        writeConfigFile("true");
    }

    /** Runs a command-line verb in a child JVM, adding {@code --config}. The caller closes the result. */
    ChildJvm cli(String... arguments) {
        List<String> all = new ArrayList<>(List.of(arguments));
        all.addAll(List.of("--config", writeConfigFile("false").toString()));
        return ChildPart.cli(all.toArray(String[]::new));
    }

    /** Runs a verb that must succeed in this JVM, and returns its output. */
    String run(String arguments) {
        return InProcessCli.run(arguments, writeConfigFile("false"));
    }

    /** Returns the output of a verb that must exit with 1. */
    String runFailing(String arguments) {
        return InProcessCli.run(arguments, writeConfigFile("false"), 1);
    }

    /** Runs a verb that must end with this exit code. */
    String run(String arguments, int exitCode) {
        return InProcessCli.run(arguments, writeConfigFile("false"), exitCode);
    }

    @Override
    public void close() {
        // Kill the children first. In a graceful shutdown they would wait for each other's sessions.
        children.values().forEach(ChildPart::kill);
        for (PipelineStage stage : PipelineStage.values()) {
            stop(stage);
        }
        deleteRecursively(directory);
    }

    private Path writeConfigFile(String httpEnabled) {
        Path file = directory.resolve("http-" + httpEnabled + ".yml");
        try {
            settings.with("http.enabled", httpEnabled).with("http.port", "0");
            Path next = Files.writeString(directory.resolve("next.yml"), settings.yaml());
            Files.move(next, file, StandardCopyOption.REPLACE_EXISTING, StandardCopyOption.ATOMIC_MOVE);
            settings.with("http.enabled", "false");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return file;
    }

    static void deleteRecursively(Path directory) {
        try (Stream<Path> tree = Files.walk(directory)) {
            for (Path path : tree.sorted(Comparator.reverseOrder()).toList()) {
                Files.deleteIfExists(path);
            }
        } catch (IOException e) {
            throw new UncheckedIOException("Cannot remove " + directory, e);
        }
    }

    Stack stack() {
        return stack;
    }
}
