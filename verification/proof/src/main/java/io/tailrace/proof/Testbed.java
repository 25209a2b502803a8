package io.tailrace.proof;

import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.topic.TopicCatalog;
import io.tailrace.kafka.topic.TopicProvisioner;
import io.tailrace.kafka.topic.TopicSpec;
import io.tailrace.localservers.EmbeddedPostgres;
import io.tailrace.localservers.harness.BrokerJvm;
import io.tailrace.localservers.harness.JavaProcess;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.localservers.harness.TopicScan;
import io.tailrace.localservers.harness.Wait;
import io.tailrace.operations.TimeWindow;
import io.tailrace.operations.verify.Verifier;
import io.tailrace.operations.verify.VerifyReport;
import io.tailrace.operations.verify.VerifyRequest;
import io.tailrace.proof.child.ChildSettings;
import io.tailrace.proof.child.EngineMain;
import io.tailrace.proof.child.ScriptedHandler;
import io.tailrace.proof.load.RowInserter;
import io.tailrace.schema.Ownership;
import io.tailrace.schema.Schema;
import io.tailrace.schema.Scope;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.MemberDescription;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/**
 * The environment of a crash test: PostgreSQL, a broker in its own JVM, child JVMs and progress output. Closing it
 * stops all processes. Data and logs stay in the directory, which the caller removes. Not thread-safe.
 */
public final class Testbed implements AutoCloseable {

    private static final int BATCH_SIZE = 2_048;

    /** The timeout of every wait. Exceeds the default time for which Kafka keeps a dead client's transaction open. */
    public final Duration timeout = Duration.ofMinutes(3);

    public final Path directory;
    public final EmbeddedPostgres postgres;
    public final BrokerJvm broker;
    public final SqlRunner sql;
    public final TailraceConfig config;
    public final Admin admin;

    private final long startNanos = System.nanoTime();
    private final List<ProofProcess> children = new ArrayList<>();
    private final Consumer<String> progress;
    private final BooleanSupplier cancelled;
    private final String classPath;

    /** With an odd number, a key's first and repeated deliveries go to different executors. */
    private int partitions = 5;

    /** Starts both servers, and creates the schema and the engine's topics. */
    public Testbed(Path directory, Consumer<String> progress, BooleanSupplier cancelled)
            throws IOException, SQLException {
        this.directory = Files.createDirectories(directory);
        this.progress = progress;
        this.cancelled = cancelled;
        progress.accept("Starting PostgreSQL and a broker; data and logs are in " + directory);
        classPath = JarClassPath.build(directory);
        postgres = EmbeddedPostgres.builder()
                .dataDirectory(directory.resolve("postgres"))
                // For the executors of several seeds of the proof of deployments.
                .setting("max_connections", "1000")
                .start();
        try {
            // Allows the short sessions of routers and executors.
            Map<String, String> settings = Map.of("group.min.session.timeout.ms", "1000");
            broker = new BrokerJvm(
                    directory.resolve("kafka"),
                    settings,
                    arguments -> start("broker", BrokerJvm.class, "512m", arguments));
            sql = new SqlRunner(postgres.jdbcUrl(ChildSettings.DATABASE));
            config = childSettings().config();
            migrate();
            // The engine would create its topics, but the control does not.
            createTopics(new TopicCatalog(config.topicNames(), config.topics()).engineTopics());
            admin = Admin.create(ClientSettings.admin(config.kafka()));
        } catch (SQLException | RuntimeException | Error e) {
            stopProcesses();
            throw e;
        }
    }

    private void migrate() throws SQLException {
        postgres.createDatabase(ChildSettings.DATABASE);
        Ownership ownership = Ownership.of(config.namespace(), ChildSettings.DATABASE);
        try (Connection connection = sql.connect()) {
            Schema.migrate(connection, config.source().tables(), Scope.ALL, ownership);
        }
        // Without the trigger the rows of a COPY share an LSN, as in release 0.1.0: the hardest case for a resume.
        sql.execute("ALTER TABLE tailrace.outbox DISABLE TRIGGER fill_event", ScriptedHandler.CREATE_TABLES);
    }

    public ChildSettings childSettings() {
        return childSettings(BATCH_SIZE);
    }

    ChildSettings childSettings(int maxBatchSize) {
        return new ChildSettings(postgres.port(), broker.bootstrapServers(), maxBatchSize, partitions);
    }

    /** Gives later {@link #childSettings} the count of a grown namespace. {@link #config} keeps the first count. */
    public void setPartitions(int count) {
        partitions = count;
    }

    public void createTopics(List<TopicSpec> topics) {
        try (Admin creator = Admin.create(ClientSettings.admin(config.kafka()))) {
            new TopicProvisioner(creator, broker.bootstrapServers(), true).ensure(topics);
        }
    }

    public TopicScan scan(List<String> topics) {
        return new TopicScan(broker.bootstrapServers(), topics);
    }

    public void readToEnd(TopicScan scan, Consumer<ConsumerRecord<byte[], byte[]>> action) {
        try {
            scan.readToEnd(timeout, action);
        } catch (IllegalStateException e) {
            throw new ProofAbortedException(e);
        }
    }

    public List<MemberDescription> members(String group) {
        return AdminCalls.await(admin.describeConsumerGroups(List.of(group)).all()).values().stream()
                .flatMap(description -> description.members().stream())
                .toList();
    }

    /** Counts the pending commands, except those scheduled far ahead and those of schedules. */
    public long pendingCommands() throws SQLException {
        return sql.number("SELECT count(*) FROM " + RowInserter.PENDING_COMMANDS);
    }

    /** Waits for as long as the query's number shrinks. Returns whether it reached zero. */
    public boolean awaitZero(String query, Runnable supervise) throws SQLException {
        boolean done;
        long before;
        do {
            before = sql.number(query);
            done = Wait.until(timeout, 100, () -> {
                supervise.run();
                return sql.number(query) == 0;
            });
        } while (!done && sql.number(query) < before);
        return done;
    }

    /** Runs the check of {@code tailrace verify} over all rows of the proof. */
    public VerifyReport verify(RoutesConfig routes) {
        log("Verifying all rows, as tailrace verify does");
        return new Verifier(config, Clock.systemUTC(), _ -> {})
                .run(new VerifyRequest(TimeWindow.UNBOUNDED, routes, Set.of(), timeout, Long.MAX_VALUE));
    }

    /** Starts the engine for a proof of another part. */
    public ProofProcess startEngine() {
        return start("engine", EngineMain.class, "256m", childSettings().arguments());
    }

    /** Starts a child that logs to {@code <name>.log}. */
    public ProofProcess start(String name, Class<?> main, String heap, List<String> arguments) {
        String sharing = Files.exists(archive(main)) ? "-XX:SharedArchiveFile=" + archive(main) : "-Xshare:auto";
        return start(name, main, List.of("-Xmx" + heap, sharing), arguments);
    }

    /** Starts a child that archives its classes at {@link ProofProcess#exit}. The hundreds of later children then start faster. */
    public ProofProcess startArchiving(String name, Class<?> main, String heap, List<String> arguments) {
        return start(name, main, List.of("-Xmx" + heap, "-XX:ArchiveClassesAtExit=" + archive(main)), arguments);
    }

    private ProofProcess start(String name, Class<?> main, List<String> options, List<String> arguments) {
        List<String> command = new ArrayList<>(JavaProcess.SHORT_LIFE);
        // Silences the warnings about an unusable archive.
        command.add("-Xlog:disable");
        command.addAll(options);
        command.add("-Dlogback.configurationFile=io/tailrace/proof/child-logback.xml");
        command.add(main.getName());
        command.addAll(arguments);
        ProofProcess child = new ProofProcess(name, classPath, command, directory.resolve(name + ".log"), timeout);
        children.add(child);
        return child;
    }

    private Path archive(Class<?> main) {
        return directory.resolve(main.getSimpleName() + ".jsa");
    }

    /** Prints a progress line, prefixed with the elapsed time. */
    public void log(String text) {
        progress.accept("%5.0f s  %s".formatted(elapsedSeconds(), text));
    }

    public void print(String text) {
        progress.accept(text);
    }

    double elapsedSeconds() {
        return Math.round((System.nanoTime() - startNanos) / 1e8) / 10.0;
    }

    /** Ends the run if a wait timed out. */
    public void requireInTime(boolean inTime, String problem) {
        if (!inTime) {
            throw new ProofAbortedException(
                    "%s within %d s; see the logs in %s".formatted(problem, timeout.toSeconds(), directory));
        }
    }

    public void requireNotCancelled(long kills, int planned) {
        if (cancelled.getAsBoolean()) {
            throw new ProofAbortedException(
                    "cancelled after %d of %d kills; nothing is proved".formatted(kills, planned));
        }
    }

    @Override
    public void close() {
        try {
            admin.close(Duration.ofSeconds(1));
        } finally {
            stopProcesses();
        }
    }

    private void stopProcesses() {
        try (postgres) {
            children.forEach(ProofProcess::kill);
        }
    }
}
