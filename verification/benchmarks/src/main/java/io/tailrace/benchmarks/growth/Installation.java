package io.tailrace.benchmarks.growth;

import io.tailrace.benchmarks.contender.CommandWork;
import io.tailrace.benchmarks.contender.TailracePipeline;
import io.tailrace.benchmarks.harness.BenchmarkTopics;
import io.tailrace.contract.name.Topics;
import io.tailrace.executor.handler.CommandContext;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.EventContext;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.localservers.harness.Wait;
import java.io.IOException;
import java.io.OutputStream;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.postgresql.PGConnection;
import org.postgresql.copy.PGCopyOutputStream;

/**
 * A service of a given {@link Shape}, with engine, router and executor in this JVM and with the default settings. Each
 * subscription handles all events, which have two destinations. Each handler inserts one effect. Not thread-safe.
 */
final class Installation implements AutoCloseable {

    static final String EVENTS = "outbox (event_name";
    static final String COMMANDS = "internal_command (command_name";

    /** The handlers reject the rows whose key begins with this, until they are mended. */
    static final String BAD_KEY = "bad-";

    /** Spreads rows over six days that end two hours ago, so that none expires and {@code verify} leaves them alone. */
    private static final String OLD_ROWS = """
            (SELECT n, at, overlay(lpad(to_hex(micros / 1000), 12, '0') || '7000' || '8' || lpad(to_hex(n), 15, '0')
                    PLACING '%3$s' FROM 18)::uuid AS id
                FROM (SELECT generate_series(1, %1$s) AS n) numbers,
                    LATERAL (SELECT %2$s + n * (518400000000 / %1$s) AS micros) m,
                    LATERAL (SELECT to_timestamp(micros / 1e6::float8) AS at) t) old""";

    final Shape shape;
    final Map<String, Object> settings = new HashMap<>();
    final TailracePipeline pipeline;
    private final GrowthTrial trial;
    private volatile boolean isMended;
    private final long firstMicros = (System.currentTimeMillis() - 146 * 3_600_000L) * 1000;

    Installation(GrowthTrial trial, Shape shape) throws Exception {
        this.trial = trial;
        this.shape = shape;
        Topics names = new Topics(trial.database.namespace());
        try (BenchmarkTopics topics =
                new BenchmarkTopics(trial.process.servers().bootstrapServers(), 1)) {
            topics.reset(Set.of(), List.of(names.defaultDestination("sales"), names.defaultDestination("billing")));
        }
        settings.put("topics.partitions", shape.partitions);
        Handlers.Builder handlers = Handlers.builder()
                .add(new Jobs(
                        this,
                        IntStream.range(0, shape.names)
                                .mapToObj(n -> "job-" + n)
                                .collect(Collectors.toSet())));
        for (int n = 0; n < shape.subscriptions; n++) {
            settings.put("subscriptions.team-" + n + ".events", List.of("sales.*", "billing.*"));
            handlers.add(new Subscriber(this, "team-" + n));
        }
        pipeline = trial.pipeline(settings).withExecutor(handlers.build());
    }

    /** Writes finished rows and schedules, before the start. The engine never sees them, so Kafka lacks their records. */
    void writeHistory(int commands) throws Exception {
        String rest = "'order-' || n / 5, 'tenant-' || n %% %s, (%s)::json".formatted(shape.tenants, shape.payload);
        trial.sql.execute(
                "ALTER TABLE tailrace.outbox DISABLE TRIGGER USER",
                "ALTER TABLE tailrace.internal_command DISABLE TRIGGER USER");
        load(
                "internal_command",
                "id, command_name, ordering_key, tenant_id, payload, run_at, created_at, completed_at, status",
                "SELECT id, %s, %s, at, at, at, 'COMPLETED' FROM %s"
                        .formatted(commandName(), rest, oldRows(commands, 'c')));
        load(
                "outbox",
                "id, event_name, ordering_key, tenant_id, payload, occurred_at",
                "SELECT id, %s, %s, at FROM %s".formatted(eventName(), rest, oldRows(shape.events, 'e')));
        load(
                "delivery",
                "subscription, event_id, event_name, source, ordering_key, created_at, completed_at, status",
                "SELECT 'team-' || n %% %s, id, %s, '%s', 'order-' || n / 5, at, at, 'COMPLETED' FROM %s"
                        .formatted(
                                Math.max(1, shape.subscriptions),
                                eventName(),
                                trial.config().ceSource(),
                                oldRows(shape.events, 'e')));
        trial.sql.execute(trial.sql
                .texts("SELECT statement FROM tailrace.trigger_repairs()")
                .toArray(String[]::new));
        trial.setup.skipBacklog();
        trial.setup.resetSlot();
        trial.sql.execute("""
                SELECT tailrace.declare_schedule('customer-' || n, 'job-0', cron => '0 0 1 1 *', payload => '{}')
                FROM generate_series(1, %s) n""".formatted(shape.schedules));
    }

    /**
     * Fills an empty table. One session computes the rows while another stores them. COPY logs whole pages instead of
     * single rows, and FREEZE leaves the pages as a vacuum would, without writing them a second time.
     */
    private void load(String table, String columns, String query) throws SQLException, IOException {
        try (Connection from = trial.sql.connect();
                Connection to = trial.sql.connect()) {
            to.setAutoCommit(false);
            // FREEZE requires this in its transaction.
            SqlRunner.execute(to, "TRUNCATE tailrace." + table);
            String copy = "COPY tailrace.%s (%s) FROM STDIN (FORMAT binary, FREEZE)".formatted(table, columns);
            try (OutputStream rows = new PGCopyOutputStream(to.unwrap(PGConnection.class), copy)) {
                from.unwrap(PGConnection.class)
                        .getCopyAPI()
                        .copyOut("COPY (%s) TO STDOUT (FORMAT binary)".formatted(query), rows);
            }
            to.commit();
        }
        trial.sql.execute("VACUUM ANALYZE tailrace." + table);
    }

    private String oldRows(int count, char table) {
        return OLD_ROWS.formatted(Math.max(1, count), firstMicros, table) + " WHERE " + count + " > 0";
    }

    /** Starts the parts, and waits until every channel has run rows. */
    void start() throws SQLException {
        pipeline.start();
        runTraffic("first-", 100);
    }

    /** Inserts so many events and so many commands, each with its own key, and waits until they have run. */
    void runTraffic(String keyPrefix, int rows) throws SQLException {
        int expected = (int) pipeline.meter(GrowthItem.PROCESSED) + rows * (1 + shape.subscriptions);
        insert(EVENTS, eventName(), "'" + keyPrefix + "' || n", rows);
        insert(COMMANDS, commandName(), "'" + keyPrefix + "' || n", rows);
        trial.await(pipeline, GrowthItem.PROCESSED, expected);
    }

    /** A third of the dead letters are events with an invalid name, a third are commands, and the subscriptions share the rest. */
    void writeDeadLetters() throws SQLException {
        int third = shape.deadLetters / 3;
        int events = third / Math.max(1, shape.subscriptions);
        insert(EVENTS, eventName(), "'" + BAD_KEY + "' || n", events);
        insert(COMMANDS, commandName(), "'" + BAD_KEY + "' || n", third);
        insert(EVENTS, "'Not a name'", "'invalid-' || n", shape.deadLetters - third - events * shape.subscriptions);
        trial.await(pipeline, "tailrace.router.dead.letters", shape.deadLetters);
    }

    /** Waits until the events are dead letters. There must be no others. */
    void writeInvalidEvents(int events) throws SQLException {
        insert(EVENTS, "'Not a name'", "'invalid-' || n", events);
        trial.await(pipeline, "tailrace.router.dead.letters", events);
    }

    /** Inserts rows in one transaction. The name and the key are SQL expressions of the row's number {@code n}. */
    void insert(String into, String name, String key, int rows) throws SQLException {
        trial.sql.execute("""
                INSERT INTO tailrace.%s, ordering_key, tenant_id, payload)
                SELECT %s, %s, 'tenant-' || n %% %s, (%s)::json FROM generate_series(1, %s) n""".formatted(into, name, key, shape.tenants, shape.payload, rows));
    }

    /** Returns whether the condition came to hold within the patience. */
    boolean awaitPatiently(Wait.Condition<SQLException> condition) throws SQLException {
        // delivered() throws if a part has failed.
        return Wait.until(trial.process.patience(), 50, () -> pipeline.delivered() >= 0 && condition.holds());
    }

    private String eventName() {
        return "CASE n % 2 WHEN 0 THEN 'sales' ELSE 'billing' END || '.happened-' || n % " + shape.names;
    }

    private String commandName() {
        return "'job-' || n % " + shape.names;
    }

    @Override
    public void close() {
        pipeline.close();
    }

    void mendHandlers() {
        isMended = true;
    }

    private Result handle(Connection connection, byte[] payload, String key) throws SQLException {
        if (!isMended && key.startsWith(BAD_KEY)) {
            return Result.rejected("the order is unknown");
        }
        CommandWork.run(connection, payload, key);
        return Result.success();
    }

    private record Jobs(Installation service, Set<String> names) implements CommandHandler {
        @Override
        public Result handle(CommandContext row) throws SQLException {
            return service.handle(
                    row.connection(),
                    row.payload().orElseThrow().array(),
                    row.orderingKey().orElse(""));
        }
    }

    private record Subscriber(Installation service, String subscription) implements EventHandler {
        @Override
        public Result handle(EventContext row) throws SQLException {
            return service.handle(
                    row.connection(),
                    row.payload().orElseThrow().array(),
                    row.orderingKey().orElse(""));
        }
    }
}
