package io.tailrace.executor;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.ExecutorConfig;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.executor.handler.CommandContext;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.EventContext;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.handler.RunInfo;
import io.tailrace.executor.handler.RunInterceptor;
import io.tailrace.executor.handler.TransactionContext;
import io.tailrace.postgres.Sql;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * An executor whose only worker is held until a backlog of commands or events has formed. Each run writes a row of
 * {@code effect}, with its transaction and its contexts.
 */
final class Backlog implements AutoCloseable {

    enum Mode {
        COMMANDS,
        EVENTS,
        MANAGED_COMMANDS,
        MANAGED_EVENTS;

        boolean isManaged() {
            return this == MANAGED_COMMANDS || this == MANAGED_EVENTS;
        }

        boolean isEvents() {
            return this == EVENTS || this == MANAGED_EVENTS;
        }
    }

    interface Script {
        Result run(TransactionContext row) throws Exception;
    }

    static final String SUBSCRIPTION = "billing";

    private static final ExecutorConfig ONE_PATIENT_WORKER = ExecutorTestConfigs.settings(
            1, Duration.ofMinutes(4), ExecutorConfig.MissingHandler.DEAD, Duration.ofSeconds(5));

    private static final String ADD_COLUMNS =
            "ALTER TABLE effect ADD xid xid8 DEFAULT pg_current_xact_id(), ADD origin text, ADD thread text, ADD session text";

    final ExecutorFixture shop;
    final CountingManager manager = new CountingManager();
    final Map<UUID, Script> scripts = new ConcurrentHashMap<>();
    final String table;
    volatile Script usualScript = _ -> Result.success();

    private final Mode mode;
    private final String topic;
    private final Connection writer;
    private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
    private final CountDownLatch held = new CountDownLatch(1);
    private final CountDownLatch queued = new CountDownLatch(1);
    private final Map<String, List<String>> idsByKey = new HashMap<>();
    private final AtomicInteger nestedRuns = new AtomicInteger();
    private int rows;

    Backlog(Stack stack, Mode mode) throws SQLException {
        this(stack, mode, ONE_PATIENT_WORKER);
    }

    Backlog(Stack stack, Mode mode, ExecutorConfig executor) throws SQLException {
        this.mode = mode;
        this.shop = ExecutorFixture.open(stack, executor);
        this.table = mode.isEvents() ? "tailrace.delivery" : "tailrace.internal_command";
        this.topic =
                mode.isEvents() ? shop.createStream() : shop.config.topicNames().commands();
        this.writer = stack.connect();
        stack.execute(ADD_COLUMNS);
    }

    /** Starts the executor, and returns once its worker is held. */
    void start(boolean sharesTransaction, RunInterceptor... interceptors) throws Exception {
        SubscriptionConfig billing = new SubscriptionConfig(
                SUBSCRIPTION, List.of("shop.*"), SubscriptionConfig.From.EARLIEST, 1, ExecutorTestConfigs.FAST_RETRY);
        startExecutor(billing, sharesTransaction, interceptors);
        send("shop.hold", "hold", "nobody", "nobody");
        assertThat(held.await(2, TimeUnit.MINUTES)).isTrue();
    }

    /** Instead of holding a worker, starts the executor after the rows were sent. Returns when all have run. */
    void runAtOnce(boolean sharesTransaction) {
        startExecutor(new SubscriptionConfig(SUBSCRIPTION, List.of("shop.*")), sharesTransaction);
        shop.awaitCount("SELECT count(*) FROM effect", rows);
    }

    private void startExecutor(SubscriptionConfig billing, boolean sharesTransaction, RunInterceptor... interceptors) {
        Handlers.Builder handlers = Handlers.builder();
        for (Handler handler : List.of(new Handler("shop.hold", false), new Handler("shop.ship", sharesTransaction))) {
            if (mode.isEvents()) {
                handlers.add(new OfEvents(handler));
            } else {
                handlers.add(new OfCommands(handler));
            }
        }
        List.of(interceptors).forEach(handlers::aroundRuns);
        if (mode.isManaged()) {
            handlers.transactions(manager);
        }
        shop.executor(
                shop.config.subscribing(mode.isEvents() ? List.of(billing) : List.of()), registry, handlers.build());
    }

    /** Sets the thread's tenant and user. */
    RunInterceptor context(boolean allowsSharedSession) {
        return new RunInterceptor() {
            @Override
            public void around(RunInfo run, Next next) {
                nestedRuns.addAndGet(CountingManager.CONTEXT.get() == null ? 0 : 1);
                CountingManager.CONTEXT.set(
                        run.origin().tenantId() + "/" + run.origin().userId());
                next.proceed();
                CountingManager.CONTEXT.remove();
            }

            @Override
            public boolean allowsSharedTransaction() {
                return true;
            }

            @Override
            public boolean allowsSharedSession() {
                return allowsSharedSession;
            }
        };
    }

    /** Queues rows of one key. */
    List<UUID> send(String key, int count, String tenant, String user) throws SQLException {
        List<UUID> ids = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            ids.add(send("shop.ship", key, tenant, user));
            idsByKey.computeIfAbsent(key, _ -> new ArrayList<>()).add(ids.get(i).toString());
        }
        return ids;
    }

    private UUID send(String name, String key, String tenant, String user) throws SQLException {
        UUID id = UUID.randomUUID();
        Map<HeaderName, String> headers =
                new HashMap<>(Map.of(HeaderName.CE_TENANTID, tenant, HeaderName.CE_USERID, user));
        if (!mode.isEvents()) {
            Sql.run(writer, """
                    INSERT INTO tailrace.internal_command (id, command_name, ordering_key, tenant_id, user_id, payload)
                    VALUES (?, ?, ?, ?, ?, '{}')""", id, name, key, tenant, user);
            headers.put(HeaderName.KIND, RecordKind.COMMAND.text());
        }
        headers.put(HeaderName.SEQ, "1:" + rows++);
        shop.sendEvent(topic, id, name, key, headers);
        return id;
    }

    /** Lets the backlog run, and checks that each row except these has one effect, in the order of its key. */
    void drainExcept(List<UUID> waiting) throws SQLException {
        shop.awaitUntil(() -> queuedRows() == rows);
        queued.countDown();
        shop.awaitUntil(() -> queuedRows() == 0);
        for (Map.Entry<String, List<String>> key : idsByKey.entrySet()) {
            assertThat(shop.effectsOf(key.getKey()))
                    .isEqualTo(key.getValue().stream()
                            .filter(id -> !waiting.contains(UUID.fromString(id)))
                            .toList());
        }
        assertThat(shop.count("SELECT count(*) FROM " + table + " WHERE status = 'COMPLETED' AND attempts = 0"))
                .isEqualTo(rows - waiting.size());
        assertThat(nestedRuns).hasValue(0);
        assertThat(manager.strayEnds).hasValue(0);
    }

    void drain() throws SQLException {
        drainExcept(List.of());
    }

    long effects(String condition) throws SQLException {
        return shop.count("SELECT count(*) FROM effect WHERE " + condition);
    }

    /** Counts the transactions whose effects meet an aggregate condition. */
    long transactions(String having) throws SQLException {
        return shop.count("SELECT count(*) FROM (SELECT FROM effect GROUP BY xid HAVING " + having + ") t");
    }

    private double queuedRows() {
        return registry.find("tailrace.executor.queued").gauges().stream()
                .mapToDouble(Gauge::value)
                .sum();
    }

    @Override
    public void close() throws Exception {
        queued.countDown();
        try (shop) {
            writer.close();
        }
    }

    private final class Handler {
        private final String name;
        private final boolean shares;

        Handler(String name, boolean shares) {
            this.name = name;
            this.shares = shares;
        }

        Result handle(TransactionContext row) throws Exception {
            if (name.equals("shop.hold")) {
                held.countDown();
                queued.await();
                return Result.success();
            }
            Sql.run(
                    row.connection(),
                    "INSERT INTO effect (command, key, origin, thread, session) VALUES (?, ?, ?, ?, ?)",
                    row.id(),
                    row.orderingKey().orElseThrow(),
                    row.origin().tenantId() + "/" + row.origin().userId(),
                    String.valueOf(CountingManager.CONTEXT.get()),
                    String.valueOf(CountingManager.SESSION.get()));
            return scripts.getOrDefault(row.id(), usualScript).run(row);
        }
    }

    private record OfCommands(Handler handler) implements CommandHandler {
        @Override
        public Set<String> names() {
            return Set.of(handler.name);
        }

        @Override
        public boolean sharesTransaction() {
            return handler.shares;
        }

        @Override
        public Result handle(CommandContext command) throws Exception {
            return handler.handle(command);
        }
    }

    private record OfEvents(Handler handler) implements EventHandler {
        @Override
        public String subscription() {
            return SUBSCRIPTION;
        }

        @Override
        public Set<String> events() {
            return Set.of(handler.name);
        }

        @Override
        public boolean sharesTransaction() {
            return handler.shares;
        }

        @Override
        public Result handle(EventContext event) throws Exception {
            return handler.handle(event);
        }
    }
}
