package io.tailrace.executor;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.ExecutorConfig;
import io.tailrace.contract.config.Secret;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.SubscriptionConfig.From;
import io.tailrace.contract.config.WebhookConfig;
import io.tailrace.contract.record.Bytes;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.ExternalHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.postgres.Sql;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.function.Function;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Test;

/** Tests that rows which hang or pile up do not hold up others. The noisy handlers wait until the test releases them. */
@RealParts
class NoisyNeighbourTest {

    private static final String COMPLETED = "SELECT count(*) FROM tailrace.internal_command WHERE status = 'COMPLETED'";
    private static final String BROKEN = "SELECT count(*) FROM tailrace.pause WHERE kind = 'broken'";

    private final CountDownLatch released = new CountDownLatch(1);

    @Test
    void othersRunBehindBacklogsThatHang(Stack stack) throws Exception {
        try (ExecutorFixture shop =
                ExecutorFixture.open(stack, ExecutorTestConfigs.withTimeout(Duration.ofMinutes(2)))) {
            shop.executor(
                    ExternalHandler.of("call", Object.class, (_, _) -> hang()),
                    EffectHandlers.handler("report", _ -> hang()),
                    EffectHandlers.succeeding("ship"),
                    EffectHandlers.handler("bill", _ -> Result.rejected("no")));
            send(shop, "call", 48, "NULL");
            send(shop, "report", 3_000, "NULL");

            // These records wait packed, without their payloads.
            List<UUID> ids = List.of(shop.sendDue("ship", "k"), shop.sendDue("ship", "k"));
            UUID rejected = shop.sendDue("bill", "k");

            ConsumerRecord<byte[], byte[]> letter =
                    shop.replyRecordsTo(rejected, 1).get(0);
            assertThat(Bytes.of(letter.value()).utf8()).isEqualTo("{\"n\": 1}");
            assertThat(TopicReader.headers(letter)).containsEntry("tailrace-payload", "inline");
            assertThat(shop.effectsOf("k")).isEqualTo(ExecutorFixture.toStrings(ids.toArray(UUID[]::new)));
            assertThat(shop.count(COMPLETED)).isEqualTo(2);
            released.countDown();
        }
    }

    /** The subscription holds more connections than the commands' share of the pool. */
    @Test
    void busySubscriptionLeavesConnectionsForCommands(Stack stack) throws Exception {
        int workers = 8;
        ExecutorConfig oneWorker = ExecutorTestConfigs.settings(
                1, Duration.ofMinutes(2), ExecutorConfig.MissingHandler.DEAD, Duration.ofSeconds(5));
        try (ExecutorFixture shop = ExecutorFixture.open(stack, oneWorker)) {
            String topic = shop.createStream();
            CountDownLatch allBusy = new CountDownLatch(workers);
            CommandExecutor executor = shop.executor(
                    shop.config.subscribing(List.of(new SubscriptionConfig(
                            "billing", List.of("shop.*"), From.EARLIEST, workers, ExecutorTestConfigs.FAST_RETRY))),
                    new SimpleMeterRegistry(),
                    Handlers.builder()
                            .add(EffectHandlers.succeeding("ship"))
                            .add(EventHandler.of("billing", "shop.*", Object.class, (_, _) -> {
                                allBusy.countDown();
                                return hang();
                            }))
                            .build());
            for (int i = 0; i < 4 * workers; i++) {
                shop.sendEvent(topic, UUID.randomUUID(), "shop.placed", null, Map.of());
            }
            shop.awaitUntil(() -> allBusy.getCount() == 0);

            shop.awaitStatus(shop.sendDue("ship", "k"), "COMPLETED");
            shop.awaitUntil(() -> executor.health().isReady());
            released.countDown();
        }
    }

    @Test
    void recordWithAnotherNameThanItsRowReachesRightKindOfWorker(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            SimpleMeterRegistry meters = new SimpleMeterRegistry();
            Map<String, Double> externalRuns = new ConcurrentHashMap<>();
            Function<String, Result> note = name -> {
                externalRuns.put(
                        name,
                        meters.get("tailrace.executor.running.external").gauge().value());
                return Result.success();
            };
            shop.executor(
                    shop.config,
                    meters,
                    ExternalHandler.of("call", Object.class, (_, _) -> note.apply("call")),
                    EffectHandlers.handler("ship", _ -> note.apply("ship")));

            shop.sendDue(shop.insert("call", "k"), "ship", "k", 0);
            shop.sendDue(shop.insert("ship", "k"), "call", "k", 0);

            shop.awaitCount(COMPLETED, 2);
            assertThat(externalRuns).isEqualTo(Map.of("call", 1.0, "ship", 0.0));
        }
    }

    @Test
    void timeoutsOfOneTenantOpenOnlyItsOwnBreaker(Stack stack) throws Exception {
        try (StubHttpServer receiver = new StubHttpServer(_ -> _ -> released.await())) {
            Duration second = Duration.ofSeconds(1);
            WebhookConfig hook = ExecutorTestConfigs.webhook(
                    Secret.of(receiver.url()), Duration.ofMillis(150), second, second, true, Map.of());
            ExecutorConfig config =
                    ExecutorTestConfigs.withTimeout(second).with(Duration.ofMinutes(1), Map.of("call", hook));
            try (ExecutorFixture shop = ExecutorFixture.open(stack, config)) {
                shop.executor(
                        EffectHandlers.handler("export", _ -> hang()), EffectHandlers.handler("report", _ -> hang()));
                send(shop, "call", 12, "NULL");
                send(shop, "export", 12, "'one'");
                shop.awaitCount(BROKEN + " AND name = 'export@one'", 1);
                send(shop, "report", 12, "n::text");

                shop.awaitCount(BROKEN + " AND name IN ('call', 'report')", 2);
                assertThat(shop.count(BROKEN)).isEqualTo(3);
            }
        }
    }

    private Result hang() throws InterruptedException {
        released.await();
        return Result.success();
    }

    /** Sends commands without a key. The tenant is an SQL expression over the command's number {@code n}. */
    private static void send(ExecutorFixture shop, String name, int count, String tenant) throws SQLException {
        try (Connection connection = shop.stack.connect()) {
            String insert = "INSERT INTO tailrace.internal_command (command_name, payload, tenant_id) SELECT ?, '{}', "
                    + tenant + " FROM generate_series(1, ?) n RETURNING id";
            shop.sendDue(Sql.list(connection, insert, row -> row.getObject(1, UUID.class), name, count), name, null);
        }
    }
}
