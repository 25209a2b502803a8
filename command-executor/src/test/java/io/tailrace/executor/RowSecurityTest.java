package io.tailrace.executor;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.Secret;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.TableNames;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.time.Duration;
import java.util.UUID;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Switches row-level security on under a running executor. */
@RealParts
class RowSecurityTest {

    /** Under the first policy a row looks deleted, and under the second it looks locked. */
    @ParameterizedTest
    @ValueSource(strings = {"FOR INSERT WITH CHECK (true)", "FOR SELECT USING (true)"})
    void commandWaitsUntilTheExecutorMayBypassIt(String policy, Stack stack) throws Exception {
        String role = stack.namespace() + "_executor";
        try (ExecutorFixture shop =
                ExecutorFixture.open(stack, ExecutorTestConfigs.withTimeout(Duration.ofSeconds(2)))) {
            stack.execute(
                    "CREATE ROLE " + role + " LOGIN",
                    "GRANT USAGE ON SCHEMA tailrace TO " + role,
                    "GRANT ALL ON ALL TABLES IN SCHEMA tailrace, public TO " + role,
                    "GRANT ALL ON ALL SEQUENCES IN SCHEMA tailrace, public TO " + role,
                    "GRANT ALL ON ALL FUNCTIONS IN SCHEMA tailrace TO " + role);
            CommandExecutor executor =
                    shop.executor(as(role, shop), new SimpleMeterRegistry(), EffectHandlers.succeeding("ship"));
            shop.awaitStatus(shop.sendDue("ship", "o-1"), "COMPLETED");

            stack.execute(
                    "ALTER TABLE tailrace.internal_command ENABLE ROW LEVEL SECURITY",
                    "CREATE POLICY application ON tailrace.internal_command " + policy);
            UUID hidden = shop.sendDue("ship", "o-1");

            shop.awaitUntil(() -> executor.health().detail().matches(".*row-level security.*BYPASSRLS.*"));
            assertThat(executor.health().isReady()).isFalse();

            stack.execute("ALTER ROLE " + role + " BYPASSRLS");
            assertThat(shop.awaitStatus(hidden, "COMPLETED")).containsEntry("attempts", "0");
            assertThat(shop.effects(hidden)).isEqualTo(1);
            assertThat(stack.reader().read(shop.config.topicNames().retry("commands")))
                    .isEmpty();
        }
    }

    private static TailraceConfig as(String role, ExecutorFixture shop) {
        TailraceConfig config = shop.config;
        SourceConfig source = config.source();
        return config.of(new SourceConfig(
                source.host(), source.port(), source.database(), role, Secret.of(""), "disable", TableNames.DEFAULT));
    }
}
