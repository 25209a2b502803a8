package io.tailrace.executor;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.postgres.Sql;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Tests that failing tenants and keys do not hold up others. There is no router, so a row that is held never runs. */
@RealParts
class FailingNeighbourTest {

    private static final String COMMANDS = "SELECT count(*) FROM tailrace.internal_command WHERE ";
    private static final String PAUSES = "SELECT count(*) FROM tailrace.pause";
    private static final Result UNAVAILABLE = Result.unavailable("receiver", Duration.ofMinutes(5));

    @Test
    void healthyRowsRunBesideFailingOnes(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            CommandHandler[] handlers = {handler("one"), handler("several"), handler("keys")};
            CommandExecutor first = shop.executor(handlers);
            send(shop, "one", "bad", 10, "'north'");
            shop.awaitCount(PAUSES, 1);
            send(shop, "one", "bad", 300, "'north'");
            send(shop, "several", "bad", 60, "'tenant-' || n % 20");
            send(shop, "keys", "bad", 100, "NULL");
            shop.awaitCount(PAUSES, 3);

            assertRuns(shop, "one", "'south'");
            assertRuns(shop, "one", "NULL");
            assertRuns(shop, "several", "'south'");
            assertRuns(shop, "keys", "NULL");
            shop.awaitCount(PAUSES, 1);
            assertThat(shop.count(COMMANDS + "hold = 'one@north' AND last_error IS NULL"))
                    .as("rows that the dependency was spared")
                    .isPositive();
            assertThat(shop.count(COMMANDS + "attempts > 0")).isZero();

            shop.awaitAllCommitted();
            first.close();
            shop.executor(handlers);
            assertRuns(shop, "one", "'south'");
            assertThat(shop.count(PAUSES + " WHERE name = 'one@north'")).isOne();
            assertRuns(shop, "one", "'north'");
            shop.awaitCount(COMMANDS + "hold IS NOT NULL", 0);
        }
    }

    /** The handler asks for five minutes, which would also be the time of the first probe. */
    @Test
    void rowsThatGotNoTrialAreProbedWithoutWaitingForTheFailingOnes(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            shop.executor(handler("keys"));
            send(shop, "keys", "bad", 10, "NULL");
            shop.awaitCount(PAUSES, 1);
            send(shop, "keys", "bad", 300, "NULL");

            shop.awaitCount(COMMANDS + "last_error IS NULL AND id IN (SELECT probe FROM tailrace.pause)", 1);
        }
    }

    @Test
    void subscriptionPausesOnlyTheFailingTenant(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            String topic = shop.createStream();
            var billing = new SubscriptionConfig(
                    "billing", List.of("shop.*"), SubscriptionConfig.From.EARLIEST, 4, ExecutorTestConfigs.FAST_RETRY);
            EventHandler handler = EventHandler.of(
                    "billing",
                    "shop.paid",
                    Object.class,
                    (_, event) -> "north".equals(event.origin().tenantId()) ? UNAVAILABLE : Result.success());
            shop.executor(
                    shop.config.subscribing(List.of(billing)),
                    new SimpleMeterRegistry(),
                    Handlers.builder().add(handler).build());
            Consumer<String> send = tenant ->
                    shop.sendEvent(topic, UUID.randomUUID(), "shop.paid", null, Map.of(HeaderName.CE_TENANTID, tenant));

            shop.awaitUntil(() -> {
                send.accept("north");
                return shop.count("SELECT count(hold) FROM tailrace.delivery") > 0;
            });
            assertThat(shop.count(PAUSES + " WHERE name = 'shop.paid@north'")).isOne();
            send.accept("south");
            shop.awaitCount("SELECT count(*) FROM tailrace.delivery WHERE status = 'COMPLETED'", 1);
            assertThat(shop.count(PAUSES)).isOne();
        }
    }

    private static CommandHandler handler(String name) {
        return EffectHandlers.handler(
                name,
                command -> command.orderingKey().orElseThrow().startsWith("bad") ? UNAVAILABLE : Result.success());
    }

    private static void assertRuns(ExecutorFixture shop, String name, String tenant) throws SQLException {
        assertThat(shop.row(send(shop, name, "good", 1, tenant).get(0)))
                .as("%s of %s", name, tenant)
                .containsEntry("status", "COMPLETED");
    }

    /** Sends commands with a key each, and waits for their outcomes. The tenant is an SQL expression over {@code n}. */
    private static List<UUID> send(ExecutorFixture shop, String name, String keyPrefix, int count, String tenant)
            throws SQLException {
        try (Connection connection = shop.stack.connect()) {
            String insert = "INSERT INTO tailrace.internal_command (command_name, ordering_key, payload, tenant_id)"
                    + " SELECT ?, ?::text || gen_random_uuid(), '{}', " + tenant
                    + " FROM generate_series(1, ?) n RETURNING id";
            List<UUID> ids = Sql.list(connection, insert, row -> row.getObject(1, UUID.class), name, keyPrefix, count);
            shop.sendDue(ids, name, null);
            shop.awaitCount(COMMANDS + "status = 'PENDING' AND turn = 0", 0);
            return ids;
        }
    }
}
