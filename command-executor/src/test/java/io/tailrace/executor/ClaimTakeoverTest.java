package io.tailrace.executor;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.executor.handler.Result;
import io.tailrace.testkit.ChildJvm;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TcpProxy;
import java.sql.ResultSet;
import java.sql.Statement;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that a row runs once when its worker is suspended, loses its connection or loses its partition. */
@RealParts
@Tag("long")
class ClaimTakeoverTest {

    /** A claim expires at most 5 s after this. No router runs, so a handler that timed out would never be retried. */
    private static final Duration HANDLER_TIMEOUT = Duration.ofSeconds(10);

    @Test
    void keyOfSuspendedWorkerContinuesOnAnotherExecutor(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack, ExecutorTestConfigs.withTimeout(HANDLER_TIMEOUT))) {
            UUID id = shop.sendDue("ship", "o-1");
            UUID next = shop.sendDue("ship", "o-1");
            try (ChildJvm child = KilledExecutorTest.child(shop, 60_000)) {
                child.awaitLine("in the handler", ExecutorFixture.TIMEOUT.multipliedBy(4));
                child.pause();
                shop.executor(EffectHandlers.succeeding("ship"));
                shop.awaitStatus(id, "COMPLETED");
                shop.awaitStatus(next, "COMPLETED");
                shop.awaitAllCommitted();
                child.kill();
            }
            assertThat(shop.effects(id)).isEqualTo(1);
            assertThat(shop.effects(next)).isEqualTo(1);
            assertThat(shop.row(id)).containsEntry("attempts", "0");
        }
    }

    @Test
    void rerunsRowAfterSilentlyDroppedConnection(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack, ExecutorTestConfigs.withTimeout(HANDLER_TIMEOUT));
                TcpProxy proxy = TcpProxy.to("127.0.0.1", stack.postgres().port())) {
            TailraceConfig proxied = ExecutorTestConfigs.of(
                    stack.namespace(),
                    proxy.port(),
                    stack.database(),
                    stack.bootstrapServers(),
                    ExecutorTestConfigs.withTimeout(HANDLER_TIMEOUT));
            AtomicInteger runs = new AtomicInteger();
            SimpleMeterRegistry meters = new SimpleMeterRegistry();
            shop.executor(proxied, meters, EffectHandlers.handler("ship", command -> {
                if (runs.incrementAndGet() == 1) {
                    try (Statement statement = command.connection().createStatement();
                            ResultSet port = statement.executeQuery("SELECT inet_client_port()")) {
                        port.next();
                        proxy.silenceForEver(port.getInt(1));
                    }
                }
                return Result.success();
            }));
            UUID id = shop.sendDue("ship", "o-1");
            UUID next = shop.sendDue("ship", "o-1");
            shop.awaitStatus(id, "COMPLETED");
            shop.awaitStatus(next, "COMPLETED");
            assertThat(runs).hasValue(3);
            assertThat(ExecutorFixture.lostClaims(meters)).isGreaterThanOrEqualTo(1);
            assertThat(shop.effects(id)).isEqualTo(1);
            assertThat(shop.effects(next)).isEqualTo(1);
            assertThat(shop.row(id)).containsEntry("attempts", "0").containsEntry("turn", "0");
            assertThat(shop.allReplies()).isEmpty();
            shop.awaitAllCommitted();
        }
    }

    @Test
    void revocationLetsRunningHandlersFinishWithoutDuplicates(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            CountDownLatch inHandlers = new CountDownLatch(4);
            CountDownLatch go = new CountDownLatch(1);
            AtomicInteger runs = new AtomicInteger();
            shop.executor(EffectHandlers.handler("ship", _ -> {
                runs.incrementAndGet();
                inHandlers.countDown();
                go.await();
                return Result.success();
            }));
            UUID[] running = new UUID[4];
            UUID[] queued = new UUID[4];
            for (int i = 0; i < 4; i++) {
                running[i] = shop.sendDue("ship", "k" + i);
                queued[i] = shop.sendDue("ship", "k" + i);
            }
            inHandlers.await();
            SimpleMeterRegistry meters = new SimpleMeterRegistry();
            AtomicInteger elsewhere = new AtomicInteger();
            shop.executor(shop.config, meters, EffectHandlers.handler("ship", _ -> {
                elsewhere.incrementAndGet();
                return Result.success();
            }));
            // The new owner finds the running rows locked. A cleanly released partition has no crash suspects.
            shop.awaitMeter(meters, "tailrace.executor.backoffs", "why", "busy", 1);
            go.countDown();
            for (int i = 0; i < 4; i++) {
                shop.awaitStatus(running[i], "COMPLETED");
                shop.awaitStatus(queued[i], "COMPLETED");
                assertThat(shop.effectsOf("k" + i)).isEqualTo(ExecutorFixture.toStrings(running[i], queued[i]));
            }
            assertThat(runs.get() + elsewhere.get()).isEqualTo(8);
            assertThat(elsewhere.get()).isPositive();
            assertThat(shop.count("SELECT count(*) FROM tailrace.internal_command WHERE turn <> 0 OR attempts <> 0"))
                    .isZero();
            assertThat(shop.allReplies()).isEmpty();
            shop.awaitAllCommitted();
        }
    }
}
