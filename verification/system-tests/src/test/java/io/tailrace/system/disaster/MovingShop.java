package io.tailrace.system.disaster;

import static io.tailrace.system.disaster.DisasterInstallation.awaitUntil;
import static io.tailrace.system.fixture.BillingHandler.BILLING;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.name.Topics;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.system.fixture.PipelineSettings;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import io.tailrace.testkit.guarantees.CommitHistory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;

/**
 * A shop that writes numbered rows while its installation moves from the shared broker to another, and then accounts for
 * them with a plain consumer and the handlers' effects. A row is named {@code <key>/<number>}. It starts no part.
 */
final class MovingShop implements AutoCloseable {

    /** The subscription's name after {@link #rename}. */
    static final String INVOICING = "invoicing";

    /** The name of the events that have the field {@code card}. */
    static final String PAID = "sales.paid";

    private static final Map<String, Object> STOPS_KEYS =
            Map.of("on-dead-letter", "halt-key", "retry.max-attempts", "1000");
    private static final int KEYS = 16;
    private static final String EVENT =
            "INSERT INTO tailrace.outbox (event_name, ordering_key, payload) VALUES ('%s', '%s', '{\"n\":%d%s}');";
    private static final String EMIT =
            "SELECT tailrace.emit(event_name => 'sales.placed', ordering_key => '%s', payload => '{\"n\":%d%s}');";
    private static final String COMMAND =
            "INSERT INTO tailrace.internal_command (command_name, ordering_key, payload, run_at)"
                    + " VALUES ('shop.work', '%s', '{\"n\":%d%s}', %s);";

    final TestPipeline pipeline;
    final TestApplication app;

    private final Stack stack;
    private final String newServers;
    private final Path oldFile;
    private final Set<String> events = ConcurrentHashMap.newKeySet();
    private final Set<String> billed = ConcurrentHashMap.newKeySet();
    private final Set<String> commands = ConcurrentHashMap.newKeySet();
    private final AtomicInteger numbers = new AtomicInteger();
    private final CountDownLatch stopping = new CountDownLatch(1);
    private CompletableFuture<Void> load = CompletableFuture.completedFuture(null);

    /** Until {@link #useNewCluster}, the pipeline's configuration names the shared broker. */
    MovingShop(Stack stack, String newServers, Path directory, UnaryOperator<PipelineSettings> change)
            throws SQLException {
        this.stack = stack;
        this.newServers = newServers;
        this.oldFile = directory.resolve("old.yml");
        this.app = TestApplication.create(stack);
        this.pipeline = TestPipeline.migrated(
                stack,
                settings -> change.apply(settings.route("sales.*")
                        .sessionTimeout(Duration.ofSeconds(12))
                        .subscription(BILLING, "sales.*")
                        .retry("subscriptions." + BILLING, "300ms", "2s")
                        .with("subscriptions." + BILLING + ".from", "latest")
                        .section("subscriptions." + BILLING, STOPS_KEYS)
                        .section("executor", STOPS_KEYS)));
    }

    /** Keeps the old configuration in a file, and returns the arguments of the move. */
    String useNewCluster() {
        pipeline.configure(settings -> {
            write(oldFile, settings);
            return settings.with("kafka.bootstrap-servers", newServers).route("stock.*");
        });
        return "topics move --from " + oldFile;
    }

    static Path write(Path file, PipelineSettings settings) {
        try {
            return Files.writeString(file, settings.yaml());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Delivers an event that is older than the subscription, which must never handle it. Needs engine and router. */
    void writeHistory() throws SQLException {
        stack.execute(EVENT.formatted("sales.placed", "history", 1, ""));
        events.add("history/1");
        awaitUntil("the destination exists", () -> stack.topics().contains(pipeline.destination("sales")));
        stack.reader().awaitCount(1, Duration.ofSeconds(90), pipeline.destination("sales"));
    }

    /** Commits an event and a command. The further fields of their payload steer the handlers. */
    void write(String key, String fields) throws SQLException {
        int n = numbers.incrementAndGet();
        stack.execute(EVENT.formatted("sales.placed", key, n, fields) + COMMAND.formatted(key, n, fields, "now()"));
        Stream.of(events, billed, commands).forEach(rows -> rows.add(key + "/" + n));
    }

    /** Commits an event that exists only in the WAL. */
    void emit(String key, String fields) throws SQLException {
        int n = numbers.incrementAndGet();
        stack.execute(EMIT.formatted(key, n, fields));
        Stream.of(events, billed).forEach(rows -> rows.add(key + "/" + n));
    }

    /** Commits an event of the name {@link #PAID}. */
    void writePayment(String key, String fields) throws SQLException {
        int n = numbers.incrementAndGet();
        stack.execute(EVENT.formatted(PAID, key, n, ",\"card\":\"x\"" + fields));
        Stream.of(events, billed).forEach(rows -> rows.add(key + "/" + n));
    }

    /** Renames the subscription, whose executor must have stopped. A failed event then waits for an hour. */
    void rename() {
        pipeline.configure(settings -> settings.without("subscriptions")
                .subscription(INVOICING, "sales.*")
                .retry("subscriptions." + INVOICING, "1h", "1h")
                .section("subscriptions." + INVOICING, STOPS_KEYS));
        pipeline.run("subscriptions rename %s %s".formatted(BILLING, INVOICING));
    }

    /** Delivers an event on the route that only the new configuration has. */
    void writeStockEvent() throws SQLException {
        stack.execute(EVENT.formatted("stock.moved", "stock", 1, ""));
        events.add("stock/1");
        try (Admin admin = KafkaClients.admin(pipeline.config().kafka())) {
            awaitUntil(
                    "the destination exists",
                    () -> admin.listTopics().names().get().contains(pipeline.destination("stock")));
        }
    }

    void writeCommand(String key) throws SQLException {
        int n = numbers.incrementAndGet();
        stack.execute(COMMAND.formatted(key, n, "", "now()"));
        commands.add(key + "/" + n);
    }

    /** Writes an event in the caller's transaction, which must commit later. */
    void writeEvent(Connection connection, String key) throws SQLException {
        int n = numbers.incrementAndGet();
        SqlRunner.execute(connection, EVENT.formatted("sales.placed", key, n, ""));
        Stream.of(events, billed).forEach(rows -> rows.add(key + "/" + n));
    }

    /**
     * Leaves rows that only Kafka can bring on: a stopped key and a failing one in both channels, each with a row behind
     * it, a scheduled command, and an event that is dead because only the new configuration has its route.
     */
    void leaveUnfinishedRows() throws SQLException {
        write("stopped", ",\"rejectUnless\":\"mended\"");
        write("failing", ",\"unless\":\"mended\"");
        write("stopped", "");
        write("failing", "");
        stack.execute(
                COMMAND.formatted("scheduled", 1, "", "now() + interval '1 day'"),
                EVENT.formatted("stock.moved", "dead", 1, ""));
        commands.add("scheduled/1");
        events.add("dead/1");
        for (String channel : List.of(Topics.EVENTS, Topics.COMMANDS, BILLING)) {
            awaitUntil(
                    channel + " has its dead letter",
                    () -> pipeline.deadLetters()
                                    .list(channel, DeadLetterFilter.ALL)
                                    .size()
                            == 1);
        }
    }

    /** Writes until {@link #finish}. Every fifth event exists only in the WAL. */
    void startLoad() {
        load = CompletableFuture.runAsync(this::writeUntilStopped, task -> new Thread(task, "load").start());
    }

    private void writeUntilStopped() {
        try (Connection connection = stack.connect()) {
            while (!stopping.await(100, TimeUnit.MILLISECONDS)) {
                int n = numbers.incrementAndGet();
                String key = "load-" + n % KEYS;
                String event = n % 5 == 0 ? EMIT.formatted(key, n, "") : EVENT.formatted("sales.placed", key, n, "");
                SqlRunner.execute(
                        connection, event + COMMAND.formatted(key, n, n % 50 == 0 ? ",\"fail\":1" : "", "now()"));
                Stream.of(events, billed, commands).forEach(rows -> rows.add(key + "/" + n));
            }
        } catch (SQLException | InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Waits until both handlers have completed a row that is written after this call. */
    void awaitFlow() throws SQLException {
        String key = "flow-" + numbers.get();
        write(key, "");
        awaitUntil(key + " is handled", () -> app.effectsOf(key).size() == 2);
    }

    /** Waits until the dry run of a verb objects only to running parts. Needs a router and an executor. */
    void awaitDrained(String dryRun) {
        awaitUntil("routers and executors have finished", () -> {
            String output = pipeline.run(dryRun, 3);
            return Stream.of("have not read", "has not finished", "is catching up")
                    .noneMatch(output::contains);
        });
    }

    /** Ends the load, releases the unfinished rows on the new cluster, and requires each row once and in order. */
    void finish() throws SQLException {
        write("stopped", "");
        write("failing", "");
        awaitFlow();
        stopLoad();
        assertThat(Stream.of("stopped", "failing", "scheduled"))
                .allSatisfy(key -> assertThat(app.effectsOf(key)).isEmpty());
        app.switchOn("mended");
        pipeline.run("dlq replay --key stopped");
        pipeline.run("dlq replay --key dead");
        pipeline.run("commands run-now "
                + app.queryString("SELECT id FROM tailrace.internal_command WHERE ordering_key = 'scheduled'"));
        requireEachRowOnce();
    }

    void requireEachRowOnce() throws SQLException {
        try {
            awaitAllRows();
        } finally {
            compare().forEach((title, found) -> System.out.println(title + ": " + found.counts()));
            compare().values().forEach(CommitHistory.Findings::assertClean);
        }
    }

    void awaitAllRows() {
        awaitUntil(
                "all rows have arrived",
                () -> compare().values().stream()
                        .allMatch(found -> found.missing().isEmpty()));
    }

    /** Compares what was written with what the destinations and each channel have received. */
    Map<String, CommitHistory.Findings> compare() throws SQLException {
        return Map.of(
                "destinations",
                CommitHistory.ofNumbered(events).compare(consume()),
                BILLING,
                CommitHistory.ofNumbered(billed)
                        .compare(Stream.concat(
                                        app.numberedEffects(BILLING).stream(), app.numberedEffects(INVOICING).stream())
                                .toList()),
                Topics.COMMANDS,
                CommitHistory.ofNumbered(commands).compare(app.numberedEffects(Topics.COMMANDS)));
    }

    /** A consumer finishes the old destinations, and then reads the new ones from their start. */
    private List<String> consume() {
        String[] topics = {pipeline.destination("sales"), pipeline.destination("stock")};
        return Stream.of(
                        stack.reader().read(topics[0]),
                        TopicReader.on(newServers).read(topics))
                .flatMap(List::stream)
                .map(record -> TopicReader.text(record.key()) + "/"
                        + String.valueOf(TopicReader.text(record.value())).replaceAll("\\D", ""))
                .toList();
    }

    /** Requires that verification has nothing to mend, and then that a recovery would send no event again. */
    void requireNothingToMend(Runnable stopEngine) {
        assertThat(pipeline.run("verify --since 1h")).contains("Clean", "took over from an earlier topic");
        stopEngine.run();
        assertThat(pipeline.run("engine recover --from-table")).contains("published 0 events and 0 commands");
    }

    private void stopLoad() {
        stopping.countDown();
        load.join();
    }

    @Override
    public void close() {
        try (pipeline) {
            stopLoad();
        }
    }
}
