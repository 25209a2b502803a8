package io.tailrace.proof.deployments;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tailrace.contract.Health;
import io.tailrace.executor.handler.EventContext;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.localservers.harness.TopicScan;
import io.tailrace.localservers.harness.Wait;
import io.tailrace.proof.ProofAbortedException;
import io.tailrace.proof.Testbed;
import io.tailrace.runtime.Tailrace;
import io.tailrace.runtime.parts.PartType;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.NewTopic;
import picocli.CommandLine;

/**
 * The database, namespace and parts of one seed, on servers that all seeds share. The parts and the verbs run in this JVM.
 * Not thread-safe.
 */
final class Installation implements AutoCloseable {

    /** A key waits two minutes for each missing handler in turn, and a subscription can lack three. */
    private static final Duration TIMEOUT = Duration.ofMinutes(8);

    /** A long wait prints this many progress lines. */
    private static final int ROUNDS = 12;

    private static final int POLL_MS = 300;

    /**
     * Only addresses and names. Everything else has its default. Parts with equal Kafka properties would share their
     * clients, so each has a label of its own, and then behaves like a separate process.
     */
    private static final String CONFIG = """
            namespace: %1$s
            source: {host: 127.0.0.1, port: %2$s, database: %1$s, user: postgres, sslmode: disable}
            kafka: {bootstrap-servers: '%3$s', properties: {metrics.context.process: %1$s-%4$s}}
            """;

    private static final String ROUTER_CONFIG = """
            router: {instance-id: %s, state-directory: '%s', routes: {rules: [{pattern: 'shop.*', topic: %s}]}}
            """;

    /** What a verb has printed, on both streams. */
    record Output(int exitCode, String text) {}

    /** Inserts its effect in the event's transaction. No constraint keeps a repeated effect out. */
    private record EffectHandler(int id, String subscription, Set<String> events) implements EventHandler {
        @Override
        public Result handle(EventContext event) throws SQLException {
            SqlRunner.execute(
                    event.connection(),
                    "INSERT INTO effect (handler, subscription, event) VALUES (?, ?, ?)",
                    id,
                    subscription,
                    Load.numberOf(event.id()));
            return Result.success();
        }
    }

    final SqlRunner sql;

    private final Testbed testbed;
    private final BooleanSupplier cancelled;
    private final long seed;
    private final String name;
    private final Path directory;
    private final Path configFile;
    private final List<String> topics;
    private final List<Tailrace> running = new ArrayList<>();
    private final Connection reader;
    private final TopicScan destinations;

    /** Creates the database and the topics that the releases route to. */
    Installation(Testbed testbed, long seed, int topicCount, BooleanSupplier cancelled)
            throws IOException, SQLException {
        this.testbed = testbed;
        this.cancelled = cancelled;
        this.seed = seed;
        name = "seed" + Long.toUnsignedString(seed);
        directory = Files.createDirectories(testbed.directory.resolve(name)).toAbsolutePath();
        configFile = writeConfig("operator", "");
        testbed.postgres.createDatabase(name);
        sql = new SqlRunner(testbed.postgres.jdbcUrl(name));
        sql.execute("CREATE TABLE effect (seq bigserial PRIMARY KEY, handler int, subscription text, event int)");
        topics = IntStream.range(0, topicCount)
                .mapToObj(i -> name + "-topic" + i)
                .toList();
        AdminCalls.await(testbed.admin
                .createTopics(topics.stream()
                        .map(topic -> new NewTopic(topic, 1, (short) 1))
                        .toList())
                .all());
        Output migration = run("db", "migrate");
        if (migration.exitCode() != 0) {
            throw new ProofAbortedException("tailrace db migrate failed: " + migration.text());
        }
        destinations = testbed.scan(topics);
        reader = sql.connect();
    }

    void startEngine() {
        start(Tailrace.builder(writeConfig("engine", "")).parts(PartType.ENGINE));
    }

    /** Routers with the same number share their id and their state directory, as a restarted router does. */
    Tailrace startRouter(Release release, int number) {
        String id = "router" + number;
        String state = directory.resolve(id).toString().replace("'", "''");
        Path file = writeConfig(id, ROUTER_CONFIG.formatted(id, state, topics.get(release.route())));
        return start(Tailrace.builder(file).parts(PartType.ROUTER));
    }

    Tailrace startExecutor(Release release, int number) {
        Handlers.Builder handlers = Handlers.builder();
        release.handlers()
                .forEach((handler, subscription) ->
                        handlers.add(new EffectHandler(handler.id(), subscription, Set.of(handler.event()))));
        return start(Tailrace.builder(writeConfig("executor" + number, "")).handlers(handlers.build()));
    }

    private Path writeConfig(String process, String addition) {
        String common = CONFIG.formatted(name, testbed.postgres.port(), testbed.broker.bootstrapServers(), process);
        try {
            return Files.writeString(directory.resolve(process + ".yml"), common + addition);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Tailrace start(Tailrace.Builder builder) {
        Tailrace started = builder.keepAlive(false).start();
        running.add(started);
        return started;
    }

    void stop(Tailrace part) {
        running.remove(part);
        part.close();
    }

    /** Runs a verb, and adds what it prints to {@code verbs.log}. */
    Output run(String... verb) {
        String[] arguments = Stream.concat(Stream.of(verb), Stream.of("--config", configFile.toString()))
                .toArray(String[]::new);
        StringWriter text = new StringWriter();
        try {
            // That class is not public.
            Method parser = Class.forName("io.tailrace.cli.Tailrace").getDeclaredMethod("commandLine", String[].class);
            parser.setAccessible(true);
            int exitCode = ((CommandLine) parser.invoke(null, (Object) arguments))
                    // The default strategy would change the log levels of this JVM.
                    .setExecutionStrategy(new CommandLine.RunLast())
                    .setOut(new PrintWriter(text))
                    .setErr(new PrintWriter(text))
                    .execute(arguments);
            note("$ tailrace %s%n%s(exit code %d)".formatted(String.join(" ", verb), text, exitCode));
            return new Output(exitCode, text.toString());
        } catch (ReflectiveOperationException e) {
            throw new ProofAbortedException(e);
        }
    }

    /** Returns all effects, in the order of their runs. */
    List<EffectLedger.Effect> readEffects() {
        try {
            return SqlRunner.list(
                    reader,
                    "SELECT handler, subscription, event FROM effect ORDER BY seq",
                    row -> new EffectLedger.Effect(row.getInt(1), row.getString(2), row.getInt(3)));
        } catch (SQLException e) {
            throw new ProofAbortedException(e);
        }
    }

    /** Tells the ledger of the records that have reached a topic since the last call. */
    void readArrivals(RouteLedger ledger) {
        testbed.readToEnd(destinations, record -> {
            UUID id = UUID.fromString(
                    new String(record.headers().lastHeader("ce_id").value(), UTF_8));
            ledger.noteArrival(Load.numberOf(id), topics.indexOf(record.topic()));
        });
    }

    /**
     * Polls a condition.
     *
     * @throws Stalled after the timeout, or when a part has failed
     */
    void await(String what, BooleanSupplier condition) {
        for (int round = 0; round < ROUNDS; round++) {
            if (Wait.until(TIMEOUT.dividedBy(ROUNDS), POLL_MS, () -> holds(condition))) {
                return;
            }
            log("still waiting for " + what + describeHealth());
        }
        throw new Stalled("waited %d s in vain for %s".formatted(TIMEOUT.toSeconds(), what));
    }

    private boolean holds(BooleanSupplier condition) {
        if (cancelled.getAsBoolean()) {
            throw new ProofAbortedException("cancelled; nothing is proved");
        }
        if (healthOfParts().anyMatch(part -> part.getValue().state() == Health.State.FAILED)) {
            throw new Stalled("a part has failed" + describeHealth());
        }
        return condition.getAsBoolean();
    }

    private String describeHealth() {
        return healthOfParts()
                .filter(part -> !part.getValue().equals(Health.ready()))
                .map(part -> "; %s is %s: %s"
                        .formatted(
                                part.getKey(),
                                part.getValue().state(),
                                part.getValue().detail()))
                .collect(Collectors.joining());
    }

    private Stream<Map.Entry<String, Health>> healthOfParts() {
        return running.stream().flatMap(part -> part.health().entrySet().stream());
    }

    /** Prints a progress line. It also goes to {@code verbs.log}, to show when each verb ran. */
    void log(String text) {
        testbed.log("seed %d  %s".formatted(seed, text));
        note("# " + text);
    }

    private void note(String text) {
        try {
            Files.writeString(
                    directory.resolve("verbs.log"), text + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    void stopParts() {
        List.copyOf(running).reversed().forEach(this::stop);
    }

    @Override
    public void close() throws SQLException {
        try (reader;
                destinations) {
            stopParts();
            // The server has few slots, and later seeds need theirs.
            sql.execute("SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots"
                    + " WHERE database = current_database() AND NOT active");
        }
    }
}
