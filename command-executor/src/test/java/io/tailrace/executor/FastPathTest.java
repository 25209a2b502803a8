package io.tailrace.executor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.client.Event;
import io.tailrace.client.TailraceClient;
import io.tailrace.contract.config.RedactConfig;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.executor.FastPath.Dispatched;
import io.tailrace.executor.FastPath.Outcome;
import io.tailrace.executor.handler.EventContext;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.postgresql.PGConnection;
import org.postgresql.ds.PGSimpleDataSource;
import org.slf4j.MDC;

/** Tests events that reach a handler through both the fast path and Kafka, in either order or concurrently. */
@RealParts
class FastPathTest {

    private static final String BILLING = "billing";

    /** Writes its effect, then blocks, fails or succeeds as configured for the event. */
    private static final class BillingHandler implements EventHandler {

        final Map<UUID, CountDownLatch> entered = new ConcurrentHashMap<>();
        final Map<UUID, CountDownLatch> exitLatches = new ConcurrentHashMap<>();
        final Set<UUID> failing = ConcurrentHashMap.newKeySet();
        volatile Map<String, String> logged = Map.of();

        @Override
        public String subscription() {
            return BILLING;
        }

        @Override
        public Set<String> events() {
            return Set.of("shop.*");
        }

        @Override
        public Result handle(EventContext event) throws Exception {
            logged = MDC.getCopyOfContextMap();
            try (PreparedStatement insert = event.connection()
                    .prepareStatement("INSERT INTO effect (command, attempt, note) VALUES (?, ?, ?)")) {
                insert.setObject(1, event.id());
                insert.setInt(2, event.attempt());
                insert.setString(
                        3,
                        event.origin().userId() + " "
                                + event.payload().orElseThrow().utf8());
                insert.executeUpdate();
            }
            event.commands().schedule(event.connection(), io.tailrace.client.Command.of("caused-" + event.id()));
            CountDownLatch entryLatch = entered.get(event.id());
            if (entryLatch != null) {
                entryLatch.countDown();
                Objects.requireNonNull(exitLatches.get(event.id())).await(1, TimeUnit.MINUTES);
            }
            return failing.contains(event.id()) ? Result.failure("it is told to") : Result.success();
        }
    }

    /** A running subscription executor and a fast path that share one handler. */
    private static final class FastPathFixture implements AutoCloseable {

        final BillingHandler billing = new BillingHandler();
        final SimpleMeterRegistry meters = new SimpleMeterRegistry();
        final SimpleMeterRegistry fastPathMeters = new SimpleMeterRegistry();
        final PGSimpleDataSource database = new PGSimpleDataSource();
        final ExecutorFixture shop;
        final String topic;
        final FastPath fast;

        FastPathFixture(Stack stack) throws SQLException {
            this.shop = ExecutorFixture.open(stack, ExecutorTestConfigs.withTimeout(Duration.ofMinutes(1)));
            this.topic = shop.createStream();
            database.setUrl(stack.jdbcUrl());
            TailraceConfig config = shop.config.subscribing(List.of(
                    new SubscriptionConfig(BILLING, List.of("shop.*")), new SubscriptionConfig("other", List.of("*"))));
            Handlers handlers = Handlers.builder().add(billing).build();
            this.fast = new FastPath(config, BILLING, handlers, fastPathMeters, Clock.systemUTC());
            CommandExecutor executor = shop.executor(config, meters, handlers);
            Awaitility.await()
                    .atMost(Duration.ofMinutes(2))
                    .until(() -> executor.health().isReady());
        }

        UUID publish(@Nullable String key) throws SQLException {
            try (Connection connection = database.getConnection()) {
                connection.setAutoCommit(false);
                UUID id = publish(connection, key);
                connection.commit();
                return id;
            }
        }

        UUID publish(Connection connection, @Nullable String key) throws SQLException {
            Event event = Event.of("shop.ordered").json("{\"n\": 1}");
            return TailraceClient.builder()
                    .origin(() -> new io.tailrace.contract.record.Origin(null, "u7", null, null, null, null))
                    .build()
                    .outbox()
                    .publish(connection, key == null ? event : event.key(key));
        }

        Dispatched dispatch(UUID id) {
            return fast.dispatch(database, List.of(id)).get(0);
        }

        void sendViaKafka(UUID id) {
            shop.sendEvent(topic, id, "shop.ordered", null, Map.of());
        }

        void awaitOutcome(String outcome, int times) {
            shop.awaitMeter(meters, "tailrace.executor.processed", "outcome", outcome, times);
        }

        /** Makes the handler block on this event. */
        void block(UUID id) {
            billing.exitLatches.put(id, new CountDownLatch(1));
            billing.entered.put(id, new CountDownLatch(1));
        }

        void awaitEntered(UUID id) throws InterruptedException {
            assertThat(Objects.requireNonNull(billing.entered.get(id)).await(1, TimeUnit.MINUTES))
                    .isTrue();
        }

        void unblock(UUID id) {
            Objects.requireNonNull(billing.exitLatches.get(id)).countDown();
        }

        String queryText(String sql) throws SQLException {
            try (Connection connection = database.getConnection();
                    PreparedStatement select = connection.prepareStatement(sql);
                    ResultSet row = select.executeQuery()) {
                row.next();
                return String.valueOf(row.getString(1));
            }
        }

        String row(UUID id) throws SQLException {
            return queryText("SELECT coalesce(max(status || ' turn=' || turn || ' attempts=' || attempts), 'none')"
                    + " FROM tailrace.delivery WHERE event_id = '" + id + "'");
        }

        @Override
        public void close() throws Exception {
            fast.close();
            shop.close();
        }
    }

    @Test
    void leavesAnEventThatAnotherSubscriptionMayHandle(Stack stack) throws Exception {
        String change = "SELECT tailrace.change_pattern('%s', '%s', '%s', '{%s}', NULL, false)";
        String wait = "SELECT tailrace.add_pattern_wait('%s', '%s', '%s', '%s', 'shop.*', now())";
        String exists = change.formatted(BILLING, "stock.*", "OPENED", "");
        String open = change.formatted(BILLING, "shop.*", "OPENED", "");
        String waits = wait.formatted(BILLING, "shop.*", "MOVED_HERE", "mail");
        Map<List<String>, Outcome> cases = Map.of(
                List.of(exists), Outcome.HANDLED,
                List.of(exists, waits), Outcome.WAITING,
                List.of(change.formatted(BILLING, "shop.ordered", "OPENED", ""), waits), Outcome.WAITING,
                List.of(open, change.formatted(BILLING, "shop.*", "MOVED", "mail")), Outcome.WAITING,
                List.of(open, wait.formatted("mail", "stock.*", "MOVING", BILLING)), Outcome.WAITING,
                List.of(wait.formatted(BILLING, "stock.*", "FORMER_NAME", "mail")), Outcome.WAITING,
                // No executor has recorded the wait yet.
                List.of(exists, change.formatted("mail", "shop.*", "OPENED", BILLING)), Outcome.WAITING);
        PGSimpleDataSource database = new PGSimpleDataSource();
        try (ExecutorFixture shop = ExecutorFixture.open(stack);
                Connection writer = stack.connect();
                FastPath fast = new FastPath(
                        shop.config,
                        BILLING,
                        Handlers.builder().add(new BillingHandler()).build(),
                        new SimpleMeterRegistry(),
                        Clock.systemUTC())) {
            database.setUrl(stack.jdbcUrl());
            writer.setAutoCommit(false);
            for (Map.Entry<List<String>, Outcome> each : cases.entrySet()) {
                stack.execute("TRUNCATE tailrace.subscription_pattern, tailrace.subscription_wait");
                stack.execute(each.getKey().toArray(String[]::new));
                UUID id = TailraceClient.builder()
                        .build()
                        .outbox()
                        .publish(writer, Event.of("shop.ordered").json("{}"));
                writer.commit();

                assertThat(fast.dispatch(database, List.of(id)))
                        .as("%s", each.getKey())
                        .extracting(Dispatched::outcome)
                        .containsExactly(each.getValue());
                assertThat(shop.effects(id)).isEqualTo(each.getValue() == Outcome.HANDLED ? 1 : 0);
            }
        }
    }

    @Test
    void secondDeliveryIsDeduplicatedOnEitherPath(Stack stack) throws Exception {
        try (FastPathFixture two = new FastPathFixture(stack)) {
            UUID fastFirst = two.publish(null);
            assertThat(two.dispatch(fastFirst).outcome()).isEqualTo(Outcome.HANDLED);
            assertThat(two.row(fastFirst)).isEqualTo("COMPLETED turn=0 attempts=0");
            two.sendViaKafka(fastFirst);
            two.awaitOutcome("settled", 1);
            assertThat(two.dispatch(fastFirst).outcome()).isEqualTo(Outcome.DUPLICATE);

            UUID kafkaFirst = two.publish(null);
            two.sendViaKafka(kafkaFirst);
            two.awaitOutcome("completed", 1);
            assertThat(two.dispatch(kafkaFirst).outcome()).isEqualTo(Outcome.DUPLICATE);

            for (UUID id : List.of(fastFirst, kafkaFirst)) {
                assertThat(two.shop.effects(id)).isEqualTo(1);
                assertThat(two.shop.count("SELECT count(*) FROM tailrace.internal_command WHERE command_name = 'caused-"
                                + id + "' AND causation_id = '" + id + "'"))
                        .as("commands scheduled by the handler")
                        .isEqualTo(1);
            }
            assertThat(two.queryText("SELECT min(note) FROM effect WHERE command = '" + fastFirst + "'"))
                    .as("origin and payload of the row")
                    .isEqualTo("u7 {\"n\": 1}");
            assertThat(ExecutorFixture.count(two.fastPathMeters, "tailrace.executor.fast.path", "outcome", "handled"))
                    .isEqualTo(1);
            assertThat(ExecutorFixture.count(two.fastPathMeters, "tailrace.executor.fast.path", "outcome", "duplicate"))
                    .isEqualTo(2);
        }
    }

    @Test
    void concurrentDeliveriesRunHandlerOnce(Stack stack) throws Exception {
        try (FastPathFixture two = new FastPathFixture(stack)) {
            UUID fastFirst = two.publish(null);
            two.block(fastFirst);
            CompletableFuture<Dispatched> dispatched = CompletableFuture.supplyAsync(() -> two.dispatch(fastFirst));
            two.awaitEntered(fastFirst);
            two.sendViaKafka(fastFirst);
            two.shop.awaitMeter(two.meters, "tailrace.executor.backoffs", "why", "busy", 1);
            two.unblock(fastFirst);
            assertThat(dispatched.get(1, TimeUnit.MINUTES).outcome()).isEqualTo(Outcome.HANDLED);
            two.awaitOutcome("settled", 1);

            UUID kafkaFirst = two.publish(null);
            two.block(kafkaFirst);
            two.sendViaKafka(kafkaFirst);
            two.awaitEntered(kafkaFirst);
            assertThat(two.dispatch(kafkaFirst).outcome()).isEqualTo(Outcome.RUNNING);
            two.unblock(kafkaFirst);
            two.awaitOutcome("completed", 1);

            assertThat(two.shop.effects(fastFirst)).isEqualTo(1);
            assertThat(two.shop.effects(kafkaFirst)).isEqualTo(1);
        }
    }

    @Test
    void failureRollsBackAndUsesNoAttempt(Stack stack) throws Exception {
        try (FastPathFixture two = new FastPathFixture(stack)) {
            UUID id = two.publish(null);
            two.billing.failing.add(id);
            Dispatched failed = two.dispatch(id);
            assertThat(failed.outcome()).isEqualTo(Outcome.FAILED);
            assertThat(failed.error()).contains("Failure: it is told to");
            assertThat(two.row(id)).isEqualTo("none");
            assertThat(two.shop.effects(id)).isZero();

            // Only a failure in the subscription counts. After it, the fast path skips the event.
            two.sendViaKafka(id);
            two.awaitOutcome("failed", 1);
            assertThat(two.row(id)).isEqualTo("PENDING turn=1 attempts=1");
            two.shop.awaitMeter(two.meters, "tailrace.executor.attempts", "name", "shop.ordered", 1);
            assertThat(ExecutorFixture.count(two.meters, "tailrace.executor.attempts", "name", "shop.ordered"))
                    .isEqualTo(1);
            two.billing.failing.clear();
            assertThat(two.dispatch(id).outcome()).isEqualTo(Outcome.WAITING);
            assertThat(two.row(id)).isEqualTo("PENDING turn=1 attempts=1");
            assertThat(two.shop.effects(id)).isZero();

            UUID next = two.publish(null);
            two.billing.failing.add(next);
            two.dispatch(next);
            two.billing.failing.clear();
            two.sendViaKafka(next);
            two.awaitOutcome("completed", 1);
            assertThat(two.queryText("SELECT max(attempt)::text FROM effect WHERE command = '" + next + "'"))
                    .as("the fast path failure did not count as an attempt")
                    .isEqualTo("1");
        }
    }

    @Test
    void leavesPausedEventToSubscription(Stack stack) throws Exception {
        try (FastPathFixture two = new FastPathFixture(stack)) {
            UUID id = two.publish(null);
            stack.execute("SELECT tailrace.pause_events('billing', 'shop.ordered')");
            assertThat(two.dispatch(id).outcome()).isEqualTo(Outcome.WAITING);
            assertThat(two.row(id)).isEqualTo("none");
            stack.execute("SELECT tailrace.resume_events('billing', 'shop.ordered')");
            assertThat(two.dispatch(id).outcome()).isEqualTo(Outcome.HANDLED);
        }
    }

    @Test
    void leavesEventOfAWaitingOrMovedPatternToSubscription(Stack stack) throws Exception {
        try (FastPathFixture two = new FastPathFixture(stack)) {
            UUID id = two.publish(null);
            stack.execute(
                    "SELECT tailrace.add_pattern_wait('billing', 'shop.*', 'MOVED_HERE', 'old', 'shop.*', now())");
            assertThat(two.dispatch(id).outcome()).isEqualTo(Outcome.WAITING);
            stack.execute(
                    "DELETE FROM tailrace.subscription_wait",
                    "SELECT tailrace.change_pattern('billing', 'shop.*', 'MOVED', '{new}', NULL, false)");
            assertThat(two.dispatch(id).outcome()).isEqualTo(Outcome.WAITING);
            assertThat(two.row(id)).isEqualTo("none");
        }
    }

    /** The inbox would otherwise skip the delivery through Kafka, which has the secret. */
    @Test
    void leavesScrubbedOrMalformedRowToSubscription(Stack stack) throws Exception {
        try (FastPathFixture two = new FastPathFixture(stack)) {
            UUID whole = two.publish(null);
            UUID scrubbed = two.publish(null);
            UUID malformed = two.publish(null);
            UUID older = two.publish(null);
            String update = "UPDATE tailrace.outbox SET payload = '{\"n\": null}', headers = %s WHERE id = '%s'";
            stack.execute(
                    update.formatted("NULL", whole),
                    update.formatted("'{\"tailrace-scrubbed\":\"true\"}'", scrubbed),
                    update.formatted("'{\"a\": [1]}'", malformed),
                    update.formatted("NULL", older));

            assertThat(dispatchWithSecret(two, RedactConfig.Scrub.ON_DONE, List.of(whole, scrubbed, malformed)))
                    .containsExactly(Outcome.HANDLED, Outcome.NOT_TAKEN, Outcome.NOT_TAKEN);
            assertThat(two.row(scrubbed)).isEqualTo("none");

            stack.execute("INSERT INTO tailrace.unmarked_scrubs VALUES ('infinity')");
            assertThat(dispatchWithSecret(two, RedactConfig.Scrub.ON_DONE, List.of(older)))
                    .as("an earlier release leaves no mark")
                    .containsExactly(Outcome.NOT_TAKEN);
            assertThat(dispatchWithSecret(two, RedactConfig.Scrub.NEVER, List.of(older)))
                    .as("without scrubbing, a null is the application's own")
                    .containsExactly(Outcome.HANDLED);
        }
    }

    private static List<Outcome> dispatchWithSecret(FastPathFixture two, RedactConfig.Scrub scrub, List<UUID> ids) {
        TailraceConfig config = two.shop
                .config
                .subscribing(List.of(new SubscriptionConfig(BILLING, List.of("shop.*"))))
                .with(new RedactConfig(Map.of("shop.*", List.of("n")), Map.of(), scrub));
        Handlers handlers = Handlers.builder().add(two.billing).build();
        try (FastPath fast = new FastPath(config, BILLING, handlers, two.fastPathMeters, Clock.systemUTC())) {
            return fast.dispatch(two.database, ids).stream()
                    .map(Dispatched::outcome)
                    .toList();
        }
    }

    /** An application that shuts down relies on the interrupt flag. */
    @Test
    void interruptAbortsDispatchAndPreservesFlag(Stack stack) throws Exception {
        try (FastPathFixture two = new FastPathFixture(stack)) {
            UUID running = two.publish(null);
            UUID next = two.publish(null);
            two.block(running);
            CompletableFuture<Boolean> isInterrupted = new CompletableFuture<>();
            List<Dispatched> dispatched = new CopyOnWriteArrayList<>();
            Thread caller = new Thread(() -> {
                dispatched.addAll(two.fast.dispatch(two.database, List.of(running, next)));
                isInterrupted.complete(Thread.currentThread().isInterrupted());
            });
            caller.start();
            two.awaitEntered(running);
            caller.interrupt();
            assertThat(isInterrupted.get(1, TimeUnit.MINUTES)).isTrue();
            assertThat(dispatched).extracting(Dispatched::outcome).containsExactly(Outcome.FAILED, Outcome.FAILED);
            assertThat(two.shop.effects(next)).as("the next event did not run").isZero();
        }
    }

    @Test
    void preservesCallerMdc(Stack stack) throws Exception {
        try (FastPathFixture two = new FastPathFixture(stack)) {
            UUID id = two.publish(null);
            MDC.put("request", "r-1");
            try {
                assertThat(two.dispatch(id).outcome()).isEqualTo(Outcome.HANDLED);
                assertThat(MDC.getCopyOfContextMap()).isEqualTo(Map.of("request", "r-1"));
            } finally {
                MDC.clear();
            }
            assertThat(two.billing.logged)
                    .containsEntry("rowId", id.toString())
                    .as("the handler does not inherit the caller's MDC")
                    .doesNotContainKey("request");
        }
    }

    @Test
    void reportsHandledWhenConnectionIsLostAfterCommit(Stack stack) throws Exception {
        try (FastPathFixture two = new FastPathFixture(stack)) {
            UUID id = two.publish(null);
            DataSource losing =
                    proxy(DataSource.class, (_, _, _) -> terminatedAfterCommit(two.database.getConnection(), stack));
            assertThat(two.fast.dispatch(losing, List.of(id)))
                    .containsExactly(new Dispatched(id, Outcome.HANDLED, Optional.empty()));
            assertThat(two.shop.effects(id)).isEqualTo(1);
        }
    }

    private static Connection terminatedAfterCommit(Connection real, Stack stack) {
        return proxy(Connection.class, (_, method, arguments) -> {
            Object result;
            try {
                result = method.invoke(real, arguments);
            } catch (InvocationTargetException e) {
                throw e.getCause();
            }
            if (method.getName().equals("commit")) {
                int session = real.unwrap(PGConnection.class).getBackendPID();
                stack.execute("SELECT pg_terminate_backend(" + session + ", 60000)");
            }
            return result;
        });
    }

    private static <T> T proxy(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(FastPathTest.class.getClassLoader(), new Class<?>[] {type}, handler));
    }

    @Test
    void rejectsOrSkipsIneligibleEventsAndSubscriptions(Stack stack) throws Exception {
        try (FastPathFixture two = new FastPathFixture(stack)) {
            UUID keyed = two.publish("order-7");
            UUID unkeyed = two.publish(null);
            assertThatThrownBy(() -> two.fast.dispatch(two.database, List.of(unkeyed, keyed)))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining(keyed.toString())
                    .hasMessageContaining("ordering key")
                    .hasMessageContaining("overtake");
            assertThat(two.row(unkeyed)).as("no event ran").isEqualTo("none");

            try (Connection connection = two.database.getConnection()) {
                connection.setAutoCommit(false);
                UUID uncommitted = two.publish(connection, null);
                UUID unsubscribed = TailraceClient.create()
                        .outbox()
                        .publish(connection, Event.of("mail.sent").json("{}"));
                assertThat(two.dispatch(uncommitted).outcome()).isEqualTo(Outcome.NOT_FOUND);
                connection.commit();
                assertThat(two.fast.dispatch(two.database, List.of(unsubscribed, uncommitted, unsubscribed)))
                        .extracting(Dispatched::id, Dispatched::outcome)
                        .containsExactly(
                                org.assertj.core.groups.Tuple.tuple(unsubscribed, Outcome.NOT_TAKEN),
                                org.assertj.core.groups.Tuple.tuple(uncommitted, Outcome.HANDLED));
            }
            Handlers handlers = Handlers.builder().add(two.billing).build();
            TailraceConfig config = two.shop.config.subscribing(List.of(
                    new SubscriptionConfig("other", List.of("*")), new SubscriptionConfig(BILLING, List.of("*"))));
            assertThatThrownBy(() -> new FastPath(config, "biling", handlers, two.fastPathMeters, Clock.systemUTC()))
                    .hasMessageContaining("biling")
                    .hasMessageContaining(BILLING);
            assertThatThrownBy(() -> new FastPath(config, "other", handlers, two.fastPathMeters, Clock.systemUTC()))
                    .hasMessageContaining("no handler is registered for subscription 'other'");
        }
    }
}
