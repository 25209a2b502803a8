package io.tailrace.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.client.Event;
import io.tailrace.executor.handler.EventContext;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.method.OnEvent;
import io.tailrace.runtime.Tailrace;
import io.tailrace.runtime.parts.PartType;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TcpProxy;
import io.tailrace.testkit.TopicReader;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Deploys a release that adds a handler, and publishes its events before any executor of that release has enrolled. */
@RealParts
@Tag("long")
class AddedHandlerTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final int PAYMENTS = 20;
    private static final String INSERT =
            "INSERT INTO tailrace.outbox (event_name, ordering_key) VALUES ('%s', 'order-1')";

    /** The handler of both releases. */
    public record Orders(List<String> handled) {
        @OnEvent(subscription = "billing", events = "sales.*")
        public void on(EventContext event) {
            handled.add(event.name());
        }
    }

    /** The handler that the second release adds. */
    public record Payments(List<String> handled) {
        @OnEvent(subscription = "billing", events = "bank.paid")
        public void on(EventContext event) {
            handled.add(event.name());
        }
    }

    /** The same handler in a subscription of its own. */
    public record Receipts(List<String> handled) {
        @OnEvent(subscription = "receipts", events = "bank.paid", from = "latest")
        public void on(EventContext event) {
            handled.add(event.name());
        }
    }

    private final List<String> handled = new CopyOnWriteArrayList<>();
    private Stack stack;
    private Tailrace pipeline;

    @BeforeEach
    void runFirstRelease(Stack stack, @TempDir Path state) throws SQLException {
        this.stack = stack;
        TailraceTemplateTest.migrate(stack);
        Properties settings = settings(stack.bootstrapServers());
        settings.setProperty("router.state-directory", state.toString());
        pipeline = Tailrace.builder(settings)
                .parts(PartType.ENGINE, PartType.ROUTER)
                .start();
        try (var _ = startWorker(stack.bootstrapServers(), new Orders(handled))) {
            stack.execute(INSERT.formatted("sales.placed"));
            await().atMost(PATIENCE).until(() -> handled.contains("sales.placed"));
        }
    }

    @AfterEach
    void stopPipeline() {
        pipeline.close();
    }

    @Test
    void webTierPublishesBeforeItsWorkersHaveStarted() throws SQLException {
        AutoConfigurationTest.BOOT
                .withBean(Orders.class, () -> new Orders(handled))
                .withBean(Payments.class, () -> new Payments(handled))
                .withPropertyValues(
                        "tailrace.parts=",
                        "tailrace.namespace=" + stack.namespace(),
                        "spring.datasource.url=" + stack.jdbcUrl(),
                        "spring.kafka.bootstrap-servers=" + stack.bootstrapServers())
                .run(web -> new TransactionTemplate(web.getBean(PlatformTransactionManager.class))
                        .executeWithoutResult(_ -> Collections.nCopies(PAYMENTS, "bank.paid")
                                .forEach(name -> web.getBean(TailraceTemplate.class)
                                        .publish(Event.of(name).key("order-1")))));
        awaitRouted("sales.closed");

        try (var _ = startWorker(stack.bootstrapServers(), new Orders(handled), new Payments(handled))) {
            assertEachPaymentIsHandled();
        }
    }

    @Test
    void executorStartsWhileItCannotReachKafka() throws SQLException {
        publishWhileKafkaIsUnreachable(new Payments(handled));
    }

    @Test
    void newSubscriptionFromLatestStartsWhileItCannotReachKafka() throws SQLException {
        stack.execute(INSERT.formatted("bank.paid"));
        awaitRouted("sales.earlier");

        publishWhileKafkaIsUnreachable(new Receipts(handled));
    }

    private void publishWhileKafkaIsUnreachable(Object added) throws SQLException {
        String[] broker = stack.bootstrapServers().split(":", 2);
        try (TcpProxy kafka = TcpProxy.to(broker[0], Integer.parseInt(broker[1]))) {
            kafka.refuse();
            try (var _ = startWorker("127.0.0.1:" + kafka.port(), new Orders(handled), added)) {
                stack.execute(Collections.nCopies(PAYMENTS, INSERT.formatted("bank.paid"))
                        .toArray(String[]::new));
                awaitRouted("sales.closed");
                kafka.resume();

                assertEachPaymentIsHandled();
            }
        }
    }

    /** The router has decided about the payments once a later event of their key is in the stream. */
    private void awaitRouted(String last) throws SQLException {
        stack.execute(INSERT.formatted(last));
        stack.reader()
                .await(
                        "the last event",
                        records ->
                                records.stream().anyMatch(record -> last.equals(TopicReader.header(record, "ce_type"))),
                        PATIENCE,
                        stack.namespace() + ".subscription-stream");
    }

    private void assertEachPaymentIsHandled() {
        await().atMost(PATIENCE)
                .until(() ->
                        handled.contains("sales.closed") && Collections.frequency(handled, "bank.paid") >= PAYMENTS);
        assertThat(handled).filteredOn("bank.paid"::equals).hasSize(PAYMENTS);
    }

    private Tailrace startWorker(String kafka, Object... methods) {
        Handlers.Builder handlers = Handlers.builder();
        List.of(methods).forEach(handlers::addMethods);
        return Tailrace.builder(settings(kafka)).handlers(handlers.build()).start();
    }

    private Properties settings(String kafka) {
        Properties settings = new Properties();
        settings.setProperty("namespace", stack.namespace());
        settings.setProperty("source.host", "127.0.0.1");
        settings.setProperty("source.port", String.valueOf(stack.postgres().port()));
        settings.setProperty("source.database", stack.database());
        settings.setProperty("source.user", "postgres");
        settings.setProperty("kafka.bootstrap-servers", kafka);
        return settings;
    }
}
