package io.tailrace.proof.cluster;

import io.tailrace.contract.name.Namespace;
import io.tailrace.contract.name.Topics;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.localservers.EmbeddedPostgres;
import io.tailrace.localservers.harness.BrokerCluster;
import io.tailrace.localservers.harness.JavaProcess;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.localservers.harness.Wait;
import io.tailrace.proof.JarClassPath;
import io.tailrace.proof.ProofAbortedException;
import io.tailrace.proof.child.EffectRecorder;
import io.tailrace.proof.child.PartMain;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The processes of the cluster proof: PostgreSQL, three brokers and two instances of each part. Closing it ends them
 * all. Data, configuration files and logs stay in the directory. Not thread-safe.
 */
final class Cluster implements AutoCloseable {

    static final String DATABASE = "proof";
    static final Namespace NAMESPACE = new Namespace(DATABASE);
    static final Topics TOPICS = new Topics(NAMESPACE);

    /** The first segments of the events' names, which select their destinations. */
    static final List<String> CONTEXTS = List.of("orders", "payments");

    /** The destination of the second context after {@link #changeRoute}. */
    static final String NEW_DESTINATION = TOPICS.defaultDestination("moved");

    static final Duration TIMEOUT = Duration.ofMinutes(3);

    /** On fewer processors, the optimizing compilers of nine starting JVMs would cause the pauses. */
    static final boolean QUICK_COMPILER_ONLY = Runtime.getRuntime().availableProcessors() < 8;

    static final Duration POLL_INTERVAL = Duration.ofMillis(250);

    /** A broker's exit code. The parts exit with 0. */
    private static final int EXIT_AFTER_SIGTERM = 143;

    /** Only addresses, names, the subscriptions and a route. Everything else has its default. */
    private static final String CONFIG = """
            namespace: %1$s
            source: {host: 127.0.0.1, port: %2$s, database: %1$s, user: postgres, sslmode: disable}
            kafka: {bootstrap-servers: '%3$s'}
            subscriptions: {%4$s}
            router: {instance-id: %5$s, state-directory: '%6$s', routes: {rules: [%8$s]}}
            http: {port: %7$s}
            """;

    final Path directory;
    final BrokerCluster brokers;
    final SqlRunner sql;
    final List<PartProcess> parts;

    private final long startNanos = System.nanoTime();
    private final List<JavaProcess> children = new ArrayList<>();
    private final EmbeddedPostgres postgres;
    private final Consumer<String> progress;
    private final BooleanSupplier cancelled;
    private final String commandLine;
    private final String classPath;
    private String routeRule = "";
    private boolean hasAddedSubscription;

    /** Starts PostgreSQL only. */
    Cluster(Path directory, String commandLine, Consumer<String> progress, BooleanSupplier cancelled)
            throws IOException {
        this.directory = Files.createDirectories(directory).toAbsolutePath();
        this.commandLine = commandLine;
        this.progress = progress;
        this.cancelled = cancelled;
        this.classPath = JarClassPath.build(this.directory) + File.pathSeparator + declareHandlers();
        Files.createDirectories(directory.resolve("tmp"));
        this.brokers =
                new BrokerCluster(this.directory, (name, arguments) -> launch(name, BrokerCluster.class, arguments));
        this.parts = Stream.of("engine", "router", "executor")
                .flatMap(part -> Stream.of("a", "b").map(suffix -> new PartProcess(part, suffix, this::launchPart)))
                .toList();
        this.postgres = EmbeddedPostgres.builder()
                .dataDirectory(directory.resolve("postgres"))
                .start();
        this.sql = new SqlRunner(postgres.jdbcUrl(DATABASE));
    }

    /** Starts the brokers and creates the schema. */
    void startServers() throws IOException, SQLException {
        BrokerCluster.NODES.forEach(brokers::start);
        postgres.createDatabase(DATABASE);
        sql.execute(EffectRecorder.CREATE_TABLE);
        writeConfigFiles();
        if (runVerb("db", "migrate") != 0) {
            throw new ProofAbortedException("tailrace db migrate failed; see " + logFile("db"));
        }
        BrokerCluster.NODES.forEach(brokers::awaitStarted);
    }

    /** Adds a route to the parts' files, which the routers then reload, each in its own time. */
    void changeRoute() throws IOException {
        routeRule = "{pattern: '%s.*', topic: %s}".formatted(CONTEXTS.get(1), NEW_DESTINATION);
        writeConfigFiles();
    }

    /** Deploys a second subscription to the executors, one after the other. The routers run on, and their files omit it. */
    void addSubscription() throws IOException {
        hasAddedSubscription = true;
        declareHandlers();
        writeConfigFiles();
        for (PartProcess executor : instances("executor")) {
            stop(executor.release(), executor.name);
            executor.start();
            await(executor.name + " to be ready", executor::isReady);
        }
    }

    boolean hasAddedSubscription() {
        return hasAddedSubscription;
    }

    /** Runs a verb with an executor's configuration, and returns its exit code. Its log is named after the verb. */
    int runVerb(String... verb) {
        return launchVerb(verb[0], List.of(verb), parts.getLast()).awaitExit(TIMEOUT);
    }

    List<PartProcess> instances(String part) {
        return parts.stream().filter(each -> each.part.equals(part)).toList();
    }

    /** Sends SIGTERM, and waits for the exit. */
    void stop(JavaProcess process, String name) {
        process.terminate();
        int code = process.awaitExit(TIMEOUT);
        if (code != 0 && code != EXIT_AFTER_SIGTERM) {
            log("%s exited with %d after SIGTERM; see %s".formatted(name, code, logFile(name)));
        }
    }

    Path logFile(String name) {
        return directory.resolve(name + ".log");
    }

    /** Prints a progress line, prefixed with the elapsed time. */
    void log(String text) {
        progress.accept("%5d s  %s".formatted(elapsed().toSeconds(), text));
    }

    Duration elapsed() {
        return Duration.ofNanos(System.nanoTime() - startNanos);
    }

    /**
     * Polls a condition.
     *
     * @throws Stalled after the timeout, or when a part has ended by itself
     * @throws ProofAbortedException if the proof is cancelled
     */
    <E extends Exception> void await(String what, Wait.Condition<E> condition) throws E {
        boolean holds = Wait.until(TIMEOUT, POLL_INTERVAL.toMillis(), () -> {
            if (cancelled.getAsBoolean()) {
                throw new ProofAbortedException("cancelled; nothing is proved");
            }
            for (PartProcess part : parts) {
                if (part.hasEndedByItself()) {
                    throw new Stalled(part.name + " has ended by itself; see " + logFile(part.name));
                }
            }
            return condition.holds();
        });
        if (!holds) {
            throw new Stalled("waited %d s in vain for %s".formatted(TIMEOUT.toSeconds(), what));
        }
    }

    /** Thrown when the cluster does not recover. The rows are still counted, because some may be missing. */
    static final class Stalled extends RuntimeException {

        private static final long serialVersionUID = 1L;

        Stalled(String message) {
            super(message);
        }
    }

    @Override
    public void close() {
        try (postgres) {
            children.forEach(JavaProcess::kill);
        }
    }

    private void writeConfigFiles() throws IOException {
        for (PartProcess part : parts) {
            Files.writeString(configFile(part), config(part));
        }
    }

    private String config(PartProcess part) {
        String events = CONTEXTS.stream().map("'%s.*'"::formatted).collect(Collectors.joining(", "));
        Stream<String> subscriptions = hasAddedSubscription && part.part.equals("executor")
                ? Stream.of(EffectRecorder.SUBSCRIPTION, EffectRecorder.ADDED_SUBSCRIPTION)
                : Stream.of(EffectRecorder.SUBSCRIPTION);
        return CONFIG.formatted(
                DATABASE,
                postgres.port(),
                brokers.bootstrapServers(),
                subscriptions
                        .map(name -> "%s: {events: [%s]}".formatted(name, events))
                        .collect(Collectors.joining(", ")),
                part.name,
                directory.resolve(part.name).toString().replace("'", "''"),
                part.httpPort,
                routeRule);
    }

    private Path configFile(PartProcess part) {
        return directory.resolve(part.name + ".yml");
    }

    /** Returns a class path entry with service files. Inside Tailrace's jars, every executor would load them. */
    private Path declareHandlers() throws IOException {
        Path entry = directory.resolve("handlers");
        Path services = Files.createDirectories(entry.resolve("META-INF/services"));
        Files.writeString(services.resolve(CommandHandler.class.getName()), EffectRecorder.OfCommand.class.getName());
        Files.writeString(
                services.resolve(EventHandler.class.getName()),
                EffectRecorder.OfEvent.class.getName()
                        + (hasAddedSubscription ? "\n" + EffectRecorder.OfAddedSubscription.class.getName() : ""));
        return entry;
    }

    private JavaProcess launchPart(PartProcess part) {
        return launchVerb(part.name, List.of("run", part.part), part);
    }

    private JavaProcess launchVerb(String name, List<String> verb, PartProcess configured) {
        List<String> arguments = new ArrayList<>(List.of(commandLine));
        arguments.addAll(verb);
        arguments.addAll(List.of("--config", configFile(configured).toString()));
        return launch(name, PartMain.class, arguments);
    }

    private JavaProcess launch(String name, Class<?> main, List<String> arguments) {
        List<String> command = new ArrayList<>(List.of("-Xmx512m"));
        if (QUICK_COMPILER_ONLY) {
            command.addAll(JavaProcess.SHORT_LIFE);
            // Verifying the libraries' classes takes much of a start.
            command.addAll(List.of("-XX:+UnlockDiagnosticVMOptions", "-XX:-BytecodeVerificationRemote"));
        }
        // A killed router leaves RocksDB's library behind, and Kafka Streams warns about stores in this directory.
        command.add("-Djava.io.tmpdir=" + directory.resolve("tmp"));
        command.add("-Dlogback.configurationFile="
                + (main == PartMain.class ? "logback.xml" : "io/tailrace/proof/child-logback.xml"));
        command.add(main.getName());
        command.addAll(arguments);
        JavaProcess child = new JavaProcess(name, classPath, command, logFile(name));
        children.add(child);
        return child;
    }
}
