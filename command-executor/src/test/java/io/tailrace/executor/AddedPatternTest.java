package io.tailrace.executor;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Tests that an executor's own rows follow the patterns that it adds. */
@RealParts
class AddedPatternTest {

    @Test
    void noCommandRunsUntilThePatternIsStored(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            stack.execute(
                    "SELECT tailrace.change_pattern('billing', 'shop.ordered', 'OPENED', '{}', NULL, false)",
                    "ALTER TABLE tailrace.subscription_pattern ADD CONSTRAINT broken CHECK (false) NOT VALID");
            UUID command = shop.sendDue("pay", null);
            Handlers handlers = Handlers.builder()
                    .add(EffectHandlers.handler("pay", _ -> Result.success()))
                    .add(EventHandler.of("billing", "shop.paid", String.class, (_, _) -> Result.success()))
                    .add(EventHandler.of("mail", "users.joined", String.class, (_, _) -> Result.success()))
                    .build();

            CommandExecutor executor = shop.executor(shop.config, new SimpleMeterRegistry(), handlers);
            shop.awaitUntil(() -> executor.health().detail().contains("added patterns are not stored"));
            assertThat(shop.row(command)).containsEntry("status", "PENDING");

            stack.execute("ALTER TABLE tailrace.subscription_pattern DROP CONSTRAINT broken");
            shop.awaitStatus(command, "COMPLETED");
            assertThat(shop.count("""
                            SELECT count(*) FROM tailrace.subscription_pattern p, tailrace.internal_command c
                            WHERE (p.pattern, p.others) = ('shop.paid', '{mail}') AND p.changed_at < c.completed_at""")).isPositive();
        }
    }
}
