package io.tailrace.executor;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.testkit.LimitedBroker;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@RealParts
@Tag("long")
class ExecutorLoginTest {

    /** A new consumer would need all its logins again, and could use up a broker's limit alone. */
    @Test
    void consumerOutlastsRefusedLogins(Stack stack) throws Exception {
        try (LimitedBroker broker = LimitedBroker.start();
                ExecutorFixture shop = ExecutorFixture.open(stack)) {
            broker.refuseLogins(number -> number % 2 == 0);
            SimpleMeterRegistry registry = new SimpleMeterRegistry();
            KafkaConfig kafka =
                    new KafkaConfig(broker.bootstrapServers(), LimitedBroker.login("shop", LimitedBroker.PASSWORD));

            CommandExecutor executor =
                    shop.executor(shop.config.with(kafka), registry, EffectHandlers.succeeding("ship"));
            shop.awaitUntil(() -> executor.health().isReady());

            assertThat(broker.refusedLogins()).isPositive();
            assertThat(registry.find("tailrace.executor.client.restarts").counters())
                    .allMatch(restarts -> restarts.count() == 0);
        }
    }
}
