package io.tailrace.system.guarantees;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.name.Topics;
import io.tailrace.executor.CommandExecutor;
import io.tailrace.executor.FastPath;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.operations.TimeWindow;
import io.tailrace.operations.reconcile.Reconciliation;
import io.tailrace.operations.subscription.SubscriptionRerun;
import io.tailrace.system.fixture.BillingHandler;
import io.tailrace.system.fixture.EffectHandler;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.postgresql.ds.PGSimpleDataSource;

/** Tests that the other ways to a handler run no row that its first delivery has refused, and keep its order. */
@RealParts
@SuppressWarnings("NullAway.Init") // by start()
class SecondWaysTest {

    private static final String BILLING = BillingHandler.BILLING;
    private static final Duration TIMEOUT = Duration.ofSeconds(90);
    private static final String BAD_HEADERS = "{\"total\": [1]}";
    private static final Handlers HANDLERS = Handlers.of(new EffectHandler()).toBuilder()
            .add(new BillingHandler())
            .build();

    private Stack stack;
    private TestApplication app;
    private TestPipeline pipeline;
    private CommandExecutor executor;

    @BeforeEach
    void start(Stack given) throws SQLException {
        stack = given;
        app = TestApplication.create(stack);
        stack.createTopic("events.shop", 1, Map.of("max.message.bytes", "4000"));
        pipeline = TestPipeline.migrated(
                stack,
                settings -> settings.route("shop.*")
                        .with("topics.partitions", "1")
                        .subscription(BILLING, "shop.*", "void.*")
                        // Later rows overtake the refused ones, which no second way may then deliver.
                        .with("router.routes.on-dead-letter", "continue")
                        .with("subscriptions.billing.on-dead-letter", "continue"));
        pipeline.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
        executor = pipeline.newExecutor(HANDLERS);
        executor.start();
    }

    @AfterEach
    void stop() {
        executor.close();
        pipeline.close();
    }

    @Test
    @Tag("long")
    void reconcileAndRerunLeaveOutRefusedAndDiscardedEvents() throws Exception {
        insert(UUID.randomUUID(), "shop.order", "'{\"n\":91}'", BAD_HEADERS);
        insert(UUID.randomUUID(), "void.order", "'{\"n\":92}'", "{}");
        stack.execute("INSERT INTO tailrace.outbox (event_name, event_version, ordering_key, payload)"
                + " VALUES ('shop.order.v2', 3, 'k', '{\"n\":93}')");
        // Two rows that are corrected under their ids.
        UUID malformed = insert(UUID.randomUUID(), "shop.order", "'{\"n\":94}'", BAD_HEADERS);
        UUID large = insert(UUID.randomUUID(), "shop.order", "('{\"n\":95' || repeat(' ', 9000) || '}')::json", "{}");
        insert(malformed, "shop.order", "'{\"n\":1}'", "{}");
        insert(large, "shop.order", "'{\"n\":2}'", "{}");
        insert(UUID.randomUUID(), "shop.order", "'{\"n\":96,\"unless\":\"fixed\"}'", "{}");
        awaitDeadLetters(Topics.EVENTS, 5);
        awaitDeadLetters(BILLING, 1);
        awaitEffects(1, 2);
        pipeline.run("dlq discard --channel events --key k --why corrected");
        pipeline.run("dlq discard --channel billing --key k --why unwanted");
        app.switchOn("fixed");

        assertThat(rerun().run(TimeWindow.UNBOUNDED, 1, false)).containsEntry(SubscriptionRerun.Outcome.RERUN, 2L);
        awaitEffects(1, 2, 1, 2);

        // The router has not yet seen this event, which it would refuse.
        pipeline.stop(PipelineStage.ROUTER);
        insert(UUID.randomUUID(), "void.order", "'{\"n\":97}'", "{}");
        stack.reader().awaitCount(9, TIMEOUT, pipeline.topics().rawEvents());
        stack.execute("DELETE FROM tailrace.delivery", "DELETE FROM app.effect");
        assertThat(new Reconciliation(pipeline.config(), Clock.systemUTC())
                        .run(Optional.of(Instant.now().minusSeconds(3600)), false))
                .filteredOn(counts -> counts.channel().equals(BILLING))
                .extracting(Reconciliation.Counts::unhandled)
                .containsExactly(2L);
        awaitEffects(1, 2);
    }

    @Test
    @Tag("long")
    void eventThatOvertakesRerunRunsAgainAfterIt() throws Exception {
        // The rerun waits for this key before it reaches the other.
        String first = app.queryString("""
                SELECT 'x' || n FROM generate_series(1, 1000) n
                ORDER BY tailrace.lock_key('billing', '%s', 'x' || n) LIMIT 1""".formatted(pipeline.config().ceSource()));
        app.insertEvent("shop.order", first, 0);
        app.insertEvent("shop.order", "k", 1);
        await().atMost(TIMEOUT).until(() -> app.effects().size() == 2);

        CompletableFuture<?> running;
        try (Connection blocker = stack.connect();
                Statement statement = blocker.createStatement()) {
            blocker.setAutoCommit(false);
            statement.execute("SELECT pg_advisory_xact_lock(tailrace.lock_key(subscription, source, ordering_key))"
                    + " FROM tailrace.delivery WHERE ordering_key <> 'k' FOR UPDATE");
            running = CompletableFuture.runAsync(() -> rerun().run(TimeWindow.UNBOUNDED, 1, false));
            String waiting =
                    "SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock'";
            await().atMost(TIMEOUT).until(() -> app.queryLong(waiting) > 0);
            app.insertEvent("shop.order", "k", 2);
            awaitEffects(1, 2);
            blocker.rollback();
        }
        running.get();
        app.insertEvent("shop.order", "k", 3);
        await().atMost(TIMEOUT).until(() -> app.effectsOf("k").contains(3));
        assertThat(app.effectsOf("k")).containsExactly(1, 2, 1, 2, 3);
    }

    @Test
    void fastPathAndRequeueRunNoMalformedRow() throws Exception {
        UUID event = UUID.fromString(app.queryString("INSERT INTO tailrace.outbox (event_name, payload, headers)"
                + " VALUES ('shop.order', '{}', '" + BAD_HEADERS + "') RETURNING id"));
        PGSimpleDataSource database = new PGSimpleDataSource();
        database.setUrl(stack.jdbcUrl());
        try (FastPath fast =
                new FastPath(pipeline.config(), BILLING, HANDLERS, new SimpleMeterRegistry(), Clock.systemUTC())) {
            assertThat(fast.dispatch(database, List.of(event)))
                    .extracting(FastPath.Dispatched::outcome)
                    .containsExactly(FastPath.Outcome.NOT_TAKEN);
        }

        UUID command = UUID.fromString(app.queryString(
                "INSERT INTO tailrace.internal_command (command_name, ordering_key, payload, headers) VALUES ('%s', 'k', '{}', '%s') RETURNING id"
                        .formatted(EffectHandler.NAME, BAD_HEADERS)));
        awaitDeadLetters(Topics.COMMANDS, 1);
        assertThat(app.queryString("SELECT tailrace.requeue_command('" + command + "')"))
                .isEqualTo("OK");
        await().atMost(TIMEOUT)
                .until(() -> !app.commandColumn(command, "status").equals("PENDING"));
        assertThat(app.commandColumn(command, "reason")).isEqualTo("malformed");
        assertThat(app.effects()).isEmpty();
    }

    private SubscriptionRerun rerun() {
        return new SubscriptionRerun(pipeline.config(), BILLING);
    }

    /** @param payload an SQL expression */
    private UUID insert(UUID id, String name, String payload, String headers) throws SQLException {
        stack.execute(
                "INSERT INTO tailrace.outbox (id, event_name, ordering_key, payload, headers) VALUES ('%s', '%s', 'k', %s, '%s')"
                        .formatted(id, name, payload, headers));
        return id;
    }

    private void awaitDeadLetters(String channel, int count) {
        await().atMost(TIMEOUT)
                .ignoreExceptions()
                .until(() -> pipeline.deadLetters().rowIds(channel).size() == count);
    }

    private void awaitEffects(Integer... expected) throws SQLException {
        await().atMost(TIMEOUT).until(() -> app.effectsOf("k").size() >= expected.length);
        assertThat(app.effectsOf("k")).containsExactly(expected);
    }
}
