package io.tailrace.executor;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.ExecutorConfig.MissingHandler;
import io.tailrace.contract.config.MissingConfig;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.SubscriptionConfig.From;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.executor.handler.EventContext;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.EventInterceptor;
import io.tailrace.executor.handler.EventPayloadHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.handler.Upcaster;
import io.tailrace.executor.handler.Versions;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests role checks, validation, interceptors, upcasting and pausing for event handlers. The test acts as the router. */
@RealParts
class EventPipelineTest {

    private static final String BILLING = "billing";

    record Numbered(int n) {}

    /** A handler that requires a role and validates its payload. */
    private record ValidatingHandler(
            ConcurrentLinkedQueue<String> seen,
            String event,
            Optional<Versions> versions,
            Set<String> roles,
            int expected)
            implements EventPayloadHandler<Numbered> {

        @Override
        public String subscription() {
            return BILLING;
        }

        @Override
        public Set<String> events() {
            return Set.of(event);
        }

        @Override
        public Class<Numbered> payloadType() {
            return Numbered.class;
        }

        @Override
        public Optional<String> problemIn(Numbered payload) {
            seen.add("checked");
            return payload.n() == expected ? Optional.empty() : Optional.of("n is not " + expected);
        }

        @Override
        public Result handle(Numbered payload, EventContext event) throws Exception {
            write(event);
            seen.add("handled " + event.version() + " " + payload.n());
            return Result.success();
        }
    }

    private static void write(EventContext event) throws SQLException {
        try (PreparedStatement insert =
                event.connection().prepareStatement("INSERT INTO effect (command, attempt) VALUES (?, ?)")) {
            insert.setObject(1, event.id());
            insert.setInt(2, event.attempt());
            insert.executeUpdate();
        }
    }

    /** An executor fixture with a {@code billing} subscription. */
    private static final class SubscriptionFixture implements AutoCloseable {

        final ExecutorFixture shop;
        final String topic;
        final ConcurrentLinkedQueue<String> seen = new ConcurrentLinkedQueue<>();

        SubscriptionFixture(Stack stack) throws SQLException {
            this.shop = ExecutorFixture.open(stack);
            this.topic = shop.createStream();
        }

        CommandExecutor executor(MissingConfig missing, Handlers.Builder handlers) {
            TailraceConfig config = shop.config.subscribing(List.of(
                    new SubscriptionConfig(BILLING, List.of("shop.*"), From.EARLIEST, 4, ExecutorTestConfigs.FAST_RETRY)
                            .with(missing)));
            CommandExecutor executor = shop.executor(config, new SimpleMeterRegistry(), handlers.build());
            Awaitility.await()
                    .atMost(Duration.ofMinutes(2))
                    .until(() -> executor.health().isReady());
            return executor;
        }

        UUID send(String name, Map<HeaderName, String> extraHeaders) {
            UUID id = UUID.randomUUID();
            shop.sendEvent(topic, id, name, null, extraHeaders);
            return id;
        }

        EventHandler handler(String event) {
            return new ValidatingHandler(seen, event, Optional.empty(), Set.of(), 1);
        }

        String row(UUID id) throws SQLException {
            return queryText(
                    "SELECT status || ' turn=' || turn || ' attempts=' || attempts || ' hold=' || coalesce(hold, '') || ' reason='"
                            + " || coalesce(reason, '') FROM tailrace.delivery WHERE event_id = '" + id + "'");
        }

        void await(UUID id, String row) {
            shop.awaitUntil(() -> row(id).startsWith(row));
        }

        String queryText(String sql) throws SQLException {
            try (Connection connection = shop.stack.connect();
                    PreparedStatement select = connection.prepareStatement(sql);
                    ResultSet rows = select.executeQuery()) {
                return rows.next() ? String.valueOf(rows.getString(1)) : "none";
            }
        }

        /** Redelivers the event as its lane would. */
        void dispatch(UUID id, String name) throws SQLException {
            String revision =
                    queryText("SELECT turn FROM tailrace.delivery WHERE hold IS NULL AND event_id = '" + id + "'");
            Map<HeaderName, String> headers = Map.of(
                    HeaderName.KIND, "redelivery",
                    HeaderName.PLACE, "1:0",
                    HeaderName.TURN, revision,
                    HeaderName.PAYLOAD, "inline");
            shop.sendEvent(shop.config.topicNames().redelivery(BILLING), id, name, null, headers);
        }

        @Override
        public void close() throws Exception {
            shop.close();
        }
    }

    @Test
    void runsRoleCheckThenValidationThenInterceptors(Stack stack) throws Exception {
        try (SubscriptionFixture billing = new SubscriptionFixture(stack)) {
            EventInterceptor interceptor = (event, next) -> {
                billing.seen.add("own of " + event.subscription() + " " + event.name());
                write(event);
                Result result = next.proceed();
                return event.name().equals("shop.vetoed") ? Result.rejected("vetoed") : result;
            };
            billing.executor(
                    MissingConfig.DEFAULT,
                    Handlers.builder()
                            .add(new ValidatingHandler(
                                    billing.seen, "shop.forbidden", Optional.empty(), Set.of("owner", "auditor"), 7))
                            .add(new ValidatingHandler(
                                    billing.seen, "shop.refused", Optional.empty(), Set.of("admin"), 7))
                            .add(new ValidatingHandler(
                                    billing.seen, "shop.*", Optional.empty(), Set.of("admin", "owner"), 1))
                            .add(interceptor));
            Map<HeaderName, String> byAdmin = Map.of(HeaderName.CE_USERROLES, "clerk,admin");
            // The payload is invalid too, but the role is checked first.
            UUID forbidden = billing.send("shop.forbidden", byAdmin);
            billing.await(forbidden, "DEAD turn=1 attempts=1 hold= reason=rejected");
            assertThat(billing.queryText(
                            "SELECT last_error FROM tailrace.delivery WHERE event_id = '" + forbidden + "'"))
                    .contains(
                            "the handler needs one of the roles auditor, owner, but the user who published the row has none of them");
            assertThat(billing.seen).isEmpty();

            UUID refused = billing.send("shop.refused", byAdmin);
            billing.await(refused, "DEAD turn=1 attempts=1 hold= reason=rejected");
            assertThat(billing.seen).containsExactly("checked");
            billing.seen.clear();

            UUID allowed = billing.send("shop.allowed", byAdmin);
            billing.await(allowed, "COMPLETED");
            assertThat(billing.seen).containsExactly("checked", "own of billing shop.allowed", "handled 1 1");
            assertThat(billing.shop.effects(allowed))
                    .as("effects of handler and interceptor")
                    .isEqualTo(2);

            UUID vetoed = billing.send("shop.vetoed", byAdmin);
            billing.await(vetoed, "DEAD");
            assertThat(billing.shop.effects(refused) + billing.shop.effects(forbidden) + billing.shop.effects(vetoed))
                    .as("effects of rejected events are rolled back")
                    .isZero();
        }
    }

    @Test
    void upcastsOlderVersionsToHandlerVersion(Stack stack) throws Exception {
        try (SubscriptionFixture billing = new SubscriptionFixture(stack)) {
            billing.executor(
                    MissingConfig.DEFAULT,
                    Handlers.builder()
                            .add(new ValidatingHandler(
                                    billing.seen, "shop.shipped", Optional.of(Versions.upTo(2)), Set.of(), 41))
                            .add(new ValidatingHandler(billing.seen, "shop.*", Optional.empty(), Set.of(), 1))
                            .add(Upcaster.ofEvent(
                                    "shop.shipped",
                                    1,
                                    payload -> ((ObjectNode) payload)
                                            .put("n", payload.get("n").intValue() + 40)))
                            // A command upcaster of the same name must not apply.
                            .add(Upcaster.of("shop.shipped", 1, _ -> {
                                throw new IllegalStateException("not of the event");
                            })));
            UUID first = billing.send("shop.shipped", Map.of());
            billing.await(first, "COMPLETED");
            UUID second = billing.send("shop.shipped", Map.of(HeaderName.CE_EVENTVERSION, "2"));
            billing.await(second, "DEAD turn=1 attempts=1 hold= reason=rejected");
            UUID third = billing.send("shop.shipped", Map.of(HeaderName.CE_EVENTVERSION, "3"));
            billing.await(third, "COMPLETED");
            assertThat(billing.seen)
                    .as("the second event already has the target version and is not upcast")
                    .containsExactly("checked", "handled 2 41", "checked", "checked", "handled 3 1");
        }
    }

    @Test
    void unreadablePayloadBecomesDeadLetterWithoutLeakingValues(Stack stack) throws Exception {
        record Named(String n, @Nullable Integer missing) {
            @SuppressWarnings("UnusedMethod") // Jackson calls it.
            Named {
                if (missing == null) {
                    throw new IllegalArgumentException("its n is " + n);
                }
            }
        }
        try (SubscriptionFixture billing = new SubscriptionFixture(stack)) {
            billing.executor(
                    MissingConfig.DEFAULT,
                    Handlers.builder()
                            .add(EventHandler.of(BILLING, "shop.named", Named.class, (_, _) -> Result.success())));
            UUID id = billing.send("shop.named", Map.of());
            billing.await(id, "DEAD turn=1 attempts=1 hold= reason=payload-unreadable");
            assertThat(billing.queryText("SELECT last_error FROM tailrace.delivery WHERE event_id = '" + id + "'"))
                    .contains(Named.class.getName() + " rejected the value")
                    .doesNotContain("its n is");
        }
    }

    @Test
    @Tag("long")
    void pausedSubscriptionStaysPausedAcrossRestartUntilResumed(Stack stack) throws Exception {
        try (SubscriptionFixture billing = new SubscriptionFixture(stack)) {
            stack.execute("SELECT tailrace.pause_events('billing')", "SELECT tailrace.pause_commands('shop.other')");
            CommandExecutor first =
                    billing.executor(MissingConfig.DEFAULT, Handlers.builder().add(billing.handler("*")));
            UUID id = billing.send("shop.paid", Map.of());
            billing.await(id, "PENDING turn=1 attempts=0 hold=shop.paid");
            first.close();
            billing.executor(MissingConfig.DEFAULT, Handlers.builder().add(billing.handler("*")));
            UUID later = billing.send("shop.other", Map.of());
            billing.await(later, "PENDING turn=1 attempts=0 hold=shop.other");
            assertThat(billing.seen).isEmpty();

            stack.execute("SELECT tailrace.resume_events('billing')");
            billing.await(id, "PENDING turn=2 attempts=0 hold= ");
            // Pausing commands of the same name does not affect events.
            billing.await(later, "PENDING turn=2 attempts=0 hold= ");
            billing.dispatch(id, "shop.paid");
            billing.dispatch(later, "shop.other");
            billing.await(id, "COMPLETED turn=2 attempts=0");
            billing.await(later, "COMPLETED turn=2 attempts=0");
            assertThat(billing.shop.count("SELECT count(*) FROM tailrace.pause WHERE subscription = 'commands'"))
                    .isEqualTo(1);
        }
    }

    /** Both channels send their replies through one producer. */
    @Test
    @Tag("long")
    void refusedRepliesOfASubscriptionHoldUpNoCommand(Stack stack) throws Exception {
        try (SubscriptionFixture billing = new SubscriptionFixture(stack)) {
            ExecutorFixture shop = billing.shop;
            SimpleMeterRegistry registry = new SimpleMeterRegistry();
            CommandExecutor executor = shop.executor(
                    shop.config.subscribing(List.of(new SubscriptionConfig(BILLING, List.of("shop.*")))),
                    registry,
                    Handlers.builder()
                            .add(EventHandler.of(BILLING, "*", Object.class, (_, _) -> Result.failure("no")))
                            .add(EffectHandlers.handler("ship", _ -> Result.failure("no")))
                            .build());
            shop.awaitUntil(() -> executor.health().isReady());
            String retry = shop.config.topicNames().retry(BILLING);
            stack.forbidWrites(retry);
            shop.awaitUntil(() -> {
                billing.send("shop.moved", Map.of());
                return ExecutorFixture.count(registry, "tailrace.executor.replies.failed", "subscription", BILLING) > 0;
            });

            assertThat(shop.repliesTo(shop.sendDue("ship", "o-1"), 1).get(0)).containsEntry("tailrace-kind", "failed");
        }
    }

    /** A record that omits its payload may carry a redacted one, which must never complete the event. */
    @Test
    @Tag("long")
    void omittedPayloadComesFromTheRawTopicOrTheEventDoesNotRun(Stack stack) throws Exception {
        try (SubscriptionFixture billing = new SubscriptionFixture(stack);
                Admin admin = stack.admin()) {
            ExecutorFixture shop = billing.shop;
            String raw = shop.config.topicNames().rawEvents();
            admin.createTopics(List.of(new NewTopic(raw, shop.config.topics().partitions(), (short) 1)))
                    .all()
                    .get();
            UUID kept = new UUID(0, 1);
            UUID gone = new UUID(0, 2);
            shop.payload = "{\"n\": 7}";
            shop.sendEvent(raw, kept, "shop.sold", "k", Map.of());
            stack.reader().awaitCount(1, ExecutorFixture.TIMEOUT, raw);
            billing.executor(
                    MissingConfig.DEFAULT,
                    Handlers.builder().add(EventHandler.of(BILLING, "shop.sold", Numbered.class, (payload, event) -> {
                        billing.seen.add(event.id() + " " + payload.n());
                        return Result.success();
                    })));

            // Both records point to the same offset of the raw topic, which has only the first event.
            shop.payload = "{\"n\": 0}";
            shop.sendEvent(billing.topic, kept, "shop.sold", "k", Map.of(HeaderName.PAYLOAD, "omitted"));
            shop.sendEvent(billing.topic, gone, "shop.sold", "k", Map.of(HeaderName.PAYLOAD, "omitted"));

            billing.await(kept, "COMPLETED");
            assertThat(billing.seen).first().isEqualTo(kept + " 7");
            billing.await(gone, "DEAD");
            assertThat(billing.row(gone)).endsWith("reason=row-gone");
            assertThat(billing.seen).hasSize(1);
        }
    }

    @Test
    void eventOutsideTheOwnPatternsWaitsUnlessAnOperatorHasClosedItsPattern(Stack stack) throws Exception {
        try (SubscriptionFixture billing = new SubscriptionFixture(stack)) {
            billing.executor(MissingConfig.DEFAULT, Handlers.builder().add(billing.handler("*")));
            Map<HeaderName, String> addressed = Map.of(HeaderName.ADDRESSES, BILLING);
            UUID beforeEnd = billing.send("bank.ended", addressed);
            UUID beforeMove = billing.send("bank.moved", addressed);
            billing.await(beforeEnd, "PENDING turn=1 attempts=0 hold=bank.ended");
            billing.await(beforeMove, "PENDING turn=1 attempts=0 hold=bank.moved");

            stack.execute(
                    "SELECT tailrace.change_pattern('billing', 'bank.ended', 'ENDED', '{}', NULL, false)",
                    "SELECT tailrace.change_pattern('billing', 'bank.moved', 'MOVED', '{bank}', NULL, false)");
            billing.await(billing.send("bank.ended", addressed), "CANCELLED");
            billing.await(billing.send("bank.moved", addressed), "CANCELLED");

            stack.execute("DELETE FROM tailrace.pause");
            billing.await(beforeEnd, "PENDING turn=2 attempts=0 hold= ");
            billing.await(beforeMove, "PENDING turn=2 attempts=0 hold= ");
            billing.dispatch(beforeEnd, "bank.ended");
            billing.dispatch(beforeMove, "bank.moved");
            billing.await(beforeEnd, "CANCELLED");
            billing.await(beforeMove, "CANCELLED");
            assertThat(billing.seen).isEmpty();
        }
    }

    @Test
    void eventWithMissingOrDisabledHandlerWaitsForCapableExecutor(Stack stack) throws Exception {
        try (SubscriptionFixture billing = new SubscriptionFixture(stack)) {
            CommandExecutor old = billing.executor(
                    new MissingConfig(MissingHandler.WAIT, Map.of("shop.closed", "the port is closed"), Duration.ZERO),
                    Handlers.builder().add(billing.handler("shop.closed")));
            UUID missing = billing.send("shop.new", Map.of());
            UUID disabled = billing.send("shop.closed", Map.of());
            billing.await(missing, "PENDING turn=1 attempts=0 hold=shop.new");
            billing.await(disabled, "PENDING turn=1 attempts=0 hold=shop.closed");
            assertThat(billing.queryText(
                            "SELECT last_error FROM tailrace.delivery WHERE event_id = '" + disabled + "'"))
                    .contains("shop.closed is switched off: the port is closed");
            old.close();

            billing.executor(MissingConfig.DEFAULT, Handlers.builder().add(billing.handler("shop.*")));
            billing.await(missing, "PENDING turn=2 attempts=0 hold= ");
            billing.await(disabled, "PENDING turn=2 attempts=0 hold= ");
            billing.dispatch(missing, "shop.new");
            billing.dispatch(disabled, "shop.closed");
            billing.await(missing, "COMPLETED turn=2 attempts=0");
            billing.await(disabled, "COMPLETED turn=2 attempts=0");
            assertThat(billing.shop.count("SELECT count(*) FROM tailrace.pause"))
                    .isZero();
        }
    }
}
