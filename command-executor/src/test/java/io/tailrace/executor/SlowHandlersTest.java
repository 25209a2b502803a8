package io.tailrace.executor;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.executor.handler.Result;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that a slow key does not delay other keys, and that the next partition owner reprocesses only that key's rows. */
@RealParts
class SlowHandlersTest {

    /** Several times what one key may queue. */
    private static final int SLOW_ROWS = 1_550;

    private static final int OTHER_ROWS = 120;

    @Test
    @Tag("long")
    void slowKeyDoesNotBlockOthersAndNextOwnerSkipsFinishedRows(Stack stack) throws Exception {
        try (ExecutorFixture shop =
                ExecutorFixture.open(stack, ExecutorTestConfigs.withTimeout(Duration.ofSeconds(100)))) {
            CountDownLatch go = new CountDownLatch(1);
            CommandExecutor first = shop.executor(
                    EffectHandlers.handler("slow", _ -> {
                        go.await();
                        return Result.success();
                    }),
                    EffectHandlers.succeeding("quick"));
            List<UUID> slow = insert(shop);
            shop.sendDue(slow, "slow", "s");
            for (int i = 0; i < OTHER_ROWS; i++) {
                shop.sendDue("quick", i % 3 == 0 ? null : "k" + i % 50);
            }
            // The other keys finish while the first slow row runs. The slow key's queued rows are not stamped.
            shop.awaitCount("SELECT count(*) FROM effect", OTHER_ROWS);
            assertThat(shop.count("SELECT count(*) FROM tailrace.internal_command WHERE command_name = 'slow'"
                            + " AND (status <> 'PENDING' OR turn <> 0 OR place IS NOT NULL)"))
                    .isZero();
            go.countDown();
            first.close();
            assertThat(shop.effectsOf("s")).hasSizeBetween(1, SLOW_ROWS - 1);

            SimpleMeterRegistry meters = new SimpleMeterRegistry();
            shop.executor(shop.config, meters, EffectHandlers.succeeding("slow"), EffectHandlers.succeeding("quick"));
            Awaitility.await()
                    .atMost(Duration.ofMinutes(2))
                    .until(() -> shop.count("SELECT count(*) FROM effect") == SLOW_ROWS + OTHER_ROWS);
            assertThat(shop.effectsOf("s")).isEqualTo(ExecutorFixture.toStrings(slow.toArray(UUID[]::new)));
            // The offset metadata may list one finished row, only to identify the key.
            assertThat(ExecutorFixture.count(meters, "tailrace.executor.processed", "outcome", "settled"))
                    .isLessThanOrEqualTo(1);
            shop.awaitAllCommitted();
        }
    }

    private static List<UUID> insert(ExecutorFixture shop) throws Exception {
        List<UUID> ids = new ArrayList<>();
        try (Connection connection = shop.stack.connect()) {
            connection.setAutoCommit(false);
            for (int i = 0; i < SLOW_ROWS; i++) {
                ids.add(ExecutorFixture.insert(connection, "slow", "s"));
            }
            connection.commit();
        }
        return ids;
    }
}
