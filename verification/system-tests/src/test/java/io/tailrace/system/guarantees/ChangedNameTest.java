package io.tailrace.system.guarantees;

import static io.tailrace.system.guarantees.SubscribedShop.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.Health;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.executor.CommandExecutor;
import io.tailrace.executor.FastPath;
import io.tailrace.executor.handler.EventContext;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.method.OnEvent;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.offsets.GroupOffsetInitializer;
import io.tailrace.kafka.subscription.Enrollment;
import io.tailrace.kafka.subscription.Enrollments;
import io.tailrace.system.fixture.BillingHandler;
import io.tailrace.system.fixture.PipelineSettings;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.SQLException;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.UnaryOperator;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.postgresql.ds.PGSimpleDataSource;

/** Deploys the subscription {@code billing} as {@code invoicing}, without renaming it first. */
@RealParts
class ChangedNameTest {

    private static final int KEYS = 50;
    private static final String PLACED = "sales.placed";
    private static final String RENAME = "subscriptions rename billing invoicing";
    private static final String WAITS = "tailrace " + RENAME + " ;";

    private final List<CommandExecutor> executors = new ArrayList<>();
    private final MeterRegistry metrics = new SimpleMeterRegistry();
    private SubscribedShop shop;

    static final class Invoicing {
        @OnEvent(subscription = "invoicing", events = "sales.*")
        public Result invoice(EventContext event) throws Exception {
            return new BillingHandler().handle(event);
        }
    }

    static final class Reporting {
        @OnEvent(subscription = "reporting", events = "sales.*", from = "earliest")
        public Result report(EventContext event) {
            return Result.success();
        }
    }

    @BeforeEach
    void start(Stack stack) throws SQLException {
        shop = new SubscribedShop(stack, KEYS, settings -> settings);
    }

    @AfterEach
    void stop() {
        executors.forEach(CommandExecutor::close);
        shop.close();
    }

    @Test
    @Tag("ci")
    void newNameWaitsThroughTheRolloutAndGoesOnAfterTheRename() throws Exception {
        CommandExecutor old = shop.deploy("sales.*");
        shop.publish(PLACED, 1);
        shop.awaitHandled(1);

        // The file still has the old name.
        CommandExecutor renamed = start(listing("billing", "sales.*"), annotated(new Invoicing()));
        awaitWaiting(renamed);
        assertThat(metrics.get("tailrace.executor.consuming")
                        .tag("subscription", "invoicing")
                        .gauge()
                        .value())
                .isZero();
        stop(old);
        shop.publish(PLACED, 2);
        shop.awaitRouted(shop.parts.topics().subscriptionStream(), 2);
        assertThat(shop.parts.run("status -o json", 0)).contains("tailrace " + RENAME);

        shop.parts.run(RENAME);
        shop.publish(PLACED, 3);

        shop.awaitHandled(1, 2, 3);
        assertThat(enrollments()).containsOnlyKeys("invoicing");
    }

    @Test
    @Tag("long")
    void onlyAPossibleRenamingWaits() throws Exception {
        CommandExecutor old = shop.deploy("sales.*");
        CommandExecutor wider = start(listing("archive", "*"), idle("archive", "*"));
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(wider.health().detail()).contains("rename billing archive"));
        awaitRunning(start(settings -> settings, annotated(new Reporting())), "reporting");
        executors.forEach(CommandExecutor::close);
        shop.parts.run("subscriptions forget archive");
        shop.parts.run("subscriptions forget reporting");
        stop(old);

        awaitRunning(start(listing("mail", "users.*"), idle("mail", "users.*")), "mail");
        CommandExecutor narrower = start(listing("invoicing", PLACED), idle("invoicing", PLACED));
        awaitWaiting(narrower);
        CommandExecutor together = start(
                settings -> listing("billing", "sales.*")
                        .apply(listing("tax", "sales.paid").apply(settings)),
                idle("tax", "sales.paid"));
        awaitRunning(together, "tax");
        CommandExecutor stating = start(
                settings -> listing("crm", "sales.lost").apply(settings).with("subscriptions.crm.from", "earliest"),
                idle("crm", "sales.lost"));
        awaitRunning(stating, "crm");
        assertThat(narrower.health().detail()).contains(WAITS);

        shop.parts.run("subscriptions forget billing");
        awaitRunning(narrower, "invoicing");
    }

    /** The old name has stopped before it could read, and the new name has other patterns, whose fast path waits too. */
    @Test
    @Tag("long")
    void newNameFinishesTheCatchUp() throws Exception {
        shop.publish(PLACED, 1);
        shop.awaitRouted(shop.parts.destination("sales"), 1);
        CommandExecutor old =
                start(listing("billing", PLACED), idle("billing", PLACED).beginWhen(() -> false));
        await().atMost(TIMEOUT).until(() -> enrollments().values().stream().anyMatch(Enrollment::isConfirmed));
        stop(old);
        shop.publish(PLACED, 2);

        awaitWaiting(start(settings -> settings, annotated(new Invoicing())));
        runFastPath();
        shop.parts.run(RENAME);
        shop.publish(PLACED, 3);

        shop.awaitHandled(1, 2, 3);
    }

    @Test
    @Tag("long")
    void subscriptionThatReadsTheDestinationsIsRenamedBeforeItIsEnrolled() throws Exception {
        String sales = shop.parts.destination("sales");
        shop.publish(PLACED, 1);
        shop.awaitRouted(sales, 1);
        TailraceConfig config = shop.parts.config();
        String redelivery = shop.stack.createTopic("billing.redelivery", 1);
        try (Admin admin = shop.stack.admin()) {
            new GroupOffsetInitializer(admin, config, group("billing"))
                    .ensureOffsets(List.of(sales, redelivery), OffsetSpec.latest());
        }
        shop.stack.execute("INSERT INTO tailrace.subscription_start VALUES ('billing', 'sales.*', now(), true)");
        shop.publish(PLACED, 2);
        shop.awaitRouted(sales, 2);

        awaitWaiting(start(settings -> settings, annotated(new Invoicing())));
        shop.parts.run(RENAME);
        shop.publish(PLACED, 3);

        shop.awaitHandled(2, 3);
    }

    /** Kafka has lost the subscription, but the database has its start and its inbox. */
    @Test
    @Tag("long")
    void subscriptionThatOnlyTheDatabaseKnowsCountsToo() throws Exception {
        shop.publish(PLACED, 1);
        shop.stack.execute("""
                INSERT INTO tailrace.subscription_start VALUES ('billing', 'sales.*', now(), true);
                INSERT INTO tailrace.delivery (subscription, event_id, status, completed_at)
                SELECT 'billing', id, 'COMPLETED', now() FROM tailrace.outbox""");
        shop.publish(PLACED, 2);
        shop.awaitRouted(shop.parts.destination("sales"), 2);

        awaitWaiting(start(settings -> settings, annotated(new Invoicing())));
        shop.parts.run(RENAME);
        shop.publish(PLACED, 3);

        shop.awaitHandled(2, 3);
    }

    @Test
    @Tag("long")
    void forgottenNameGetsNoEventsAndCanBeginAnew() throws Exception {
        CommandExecutor first = shop.deploy("sales.*");
        shop.publish(PLACED, 1);
        shop.awaitHandled(1);
        stop(first);

        shop.parts.run("subscriptions forget billing");
        // Once the routers have confirmed a later enrollment, they know of the end too.
        awaitRunning(start(listing("mail", "users.*"), idle("mail", "users.*")), "mail");
        shop.publish(PLACED, 2);
        shop.awaitRouted(shop.parts.destination("sales"), 2);
        assertThat(shop.stack.reader().read(shop.parts.topics().subscriptionStream()))
                .hasSize(KEYS);

        shop.deploy("sales.*");
        shop.publish(PLACED, 3);
        shop.awaitHandled(1, 2, 3);
    }

    private void runFastPath() throws SQLException {
        UUID id = shop.app.insertEvent("sales.noted", null, 0);
        PGSimpleDataSource database = new PGSimpleDataSource();
        database.setUrl(shop.stack.jdbcUrl());
        try (FastPath fastPath = new FastPath(
                shop.parts.config(listing("invoicing", "sales.*")),
                "invoicing",
                idle("invoicing", "sales.*").build(),
                new SimpleMeterRegistry(),
                Clock.systemUTC())) {
            assertThat(fastPath.dispatch(database, List.of(id)))
                    .extracting(FastPath.Dispatched::outcome)
                    .containsExactly(FastPath.Outcome.WAITING);
        }
    }

    private static UnaryOperator<PipelineSettings> listing(String name, String pattern) {
        return settings -> settings.section("subscriptions." + name, Map.of("events", List.of(pattern)));
    }

    private static Handlers.Builder annotated(Object handler) {
        return Handlers.builder().addMethods(handler);
    }

    /** Its handler has no effect. */
    private static Handlers.Builder idle(String name, String pattern) {
        return Handlers.builder().add(EventHandler.of(name, pattern, Object.class, (_, _) -> Result.success()));
    }

    private CommandExecutor start(UnaryOperator<PipelineSettings> file, Handlers.Builder handlers) {
        CommandExecutor executor =
                new CommandExecutor(shop.parts.config(file), handlers.build(), metrics, Clock.systemUTC());
        executors.add(executor);
        executor.start();
        return executor;
    }

    private void stop(CommandExecutor billing) {
        billing.close();
        try (Admin admin = shop.stack.admin()) {
            await().atMost(TIMEOUT).until(() -> AdminCalls.isKnownToBeIdle(admin, group("billing")));
        }
    }

    private static void awaitWaiting(CommandExecutor executor) {
        await().atMost(TIMEOUT).untilAsserted(() -> {
            Health health = executor.health();
            assertThat(health.detail()).contains(WAITS);
            assertThat(health.isReady()).as("the rollout goes on").isTrue();
        });
    }

    private void awaitRunning(CommandExecutor executor, String name) {
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(executor.health()).isEqualTo(Health.ready()));
        assertThat(enrollments()).containsKey(name);
    }

    private Map<String, Enrollment> enrollments() {
        return new Enrollments(shop.parts.config()).read();
    }

    private String group(String name) {
        TailraceConfig config = shop.parts.config();
        return config.namespace().executorGroup(name, config.source().name());
    }
}
