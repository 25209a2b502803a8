package io.tailrace.executor;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.executor.handler.CommandRejected;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.ExternalHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.testkit.AbsentStandby;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Ends a commit's wait for a synchronous standby. The commit is then visible, but Kafka must not learn of it yet. */
@RealParts
class UnconfirmedCommitTest {

    private static final String COMMANDS = "tailrace.internal_command";

    private static final String INBOX = "tailrace.delivery";

    @ParameterizedTest
    @ValueSource(strings = {"ship", "reject"})
    void outcomeOfCommandIsReportedOnlyAfterTheStandbyHasIt(String name, Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            shop.executor(EffectHandlers.succeeding("ship"), EffectHandlers.handler("reject", _ -> {
                throw new CommandRejected("no");
            }));
            UUID id = shop.insert(name, "k");
            try (AbsentStandby standby = new AbsentStandby(stack)) {
                shop.redeliver(id, name, "k", 0, "1:0");

                for (String function : List.of("pg_cancel_backend", "pg_cancel_backend", "pg_terminate_backend")) {
                    standby.endWait(COMMANDS, function);
                    shop.awaitUntil(() -> standby.isAwaited(COMMANDS) || shop.allCommitted());
                    assertThat(shop.allCommitted())
                            .as("offset after " + function)
                            .isFalse();
                    assertThat(shop.allReplies()).isEmpty();
                }
            }
            shop.awaitAllCommitted();
            assertThat(shop.effects(id)).isEqualTo(name.equals("ship") ? 1 : 0);
        }
    }

    @Test
    @Tag("long")
    void externalHandlerRunsOnlyWithALeaseThatTheStandbyHas(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            AtomicInteger calls = new AtomicInteger();
            shop.executor(ExternalHandler.of("call", Object.class, (_, _) -> {
                calls.incrementAndGet();
                return Result.success();
            }));
            UUID id = shop.insert("call", "k");
            try (AbsentStandby standby = new AbsentStandby(stack)) {
                shop.redeliver(id, "call", "k", 0, "1:0");

                standby.endWait(COMMANDS, "pg_cancel_backend");
                shop.awaitUntil(() -> standby.isAwaited(COMMANDS));
                assertThat(calls).hasValue(0);
            }
            assertThat(shop.awaitStatus(id, "COMPLETED")).containsEntry("attempts", "0");
            assertThat(calls).hasValue(1);
        }
    }

    @Test
    @Tag("long")
    void externalSuccessIsReportedOnlyAfterTheStandbyHasIt(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            AtomicInteger calls = new AtomicInteger();
            CountDownLatch mayReturn = new CountDownLatch(1);
            shop.executor(ExternalHandler.of("call", Object.class, (_, _) -> {
                calls.incrementAndGet();
                mayReturn.await();
                return Result.success();
            }));
            shop.sendDue("call", "k");
            shop.awaitUntil(() -> calls.get() > 0);
            try (AbsentStandby standby = new AbsentStandby(stack)) {
                mayReturn.countDown();

                standby.endWait(COMMANDS, "pg_cancel_backend");
                shop.awaitUntil(() -> standby.isAwaited(COMMANDS) || shop.allCommitted());
                assertThat(shop.allCommitted()).isFalse();
            }
            shop.awaitAllCommitted();
            assertThat(calls).hasValue(1);
        }
    }

    @Test
    @Tag("long")
    void handledEventWaitsForTheStandbyAgain(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            String topic = shop.createStream();
            SubscriptionConfig billing = new SubscriptionConfig(
                    "billing", List.of("shop.*"), SubscriptionConfig.From.EARLIEST, 2, ExecutorTestConfigs.FAST_RETRY);
            shop.executor(
                    shop.config.subscribing(List.of(billing)),
                    new SimpleMeterRegistry(),
                    Handlers.builder()
                            .add(EventHandler.of("billing", "shop.*", Object.class, (_, _) -> Result.success()))
                            .build());
            String completed = "SELECT count(*) FROM tailrace.delivery WHERE status = 'COMPLETED' AND attempts = 0";
            shop.sendEvent(topic, UUID.randomUUID(), "shop.bill", "k", Map.of());
            shop.awaitCount(completed, 1);
            try (AbsentStandby standby = new AbsentStandby(stack)) {
                shop.sendEvent(topic, UUID.randomUUID(), "shop.bill", "k", Map.of());

                for (String function : List.of("pg_cancel_backend", "pg_terminate_backend")) {
                    standby.endWait(INBOX, function);
                    shop.awaitUntil(() -> standby.isAwaited(INBOX));
                }
            }
            shop.awaitCount(completed, 2);
        }
    }
}
