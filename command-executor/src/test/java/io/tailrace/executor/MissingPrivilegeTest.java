package io.tailrace.executor;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.Result;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Statement;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Tests SQLSTATE 42501 in a handler: a missing grant waits for an operator, while a policy violation uses an attempt. */
@RealParts
class MissingPrivilegeTest {

    @Test
    void onlyAMissingGrantWaitsWithoutAnAttempt(Stack stack) throws Exception {
        String role = stack.namespace() + "_clerk";
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            stack.execute(
                    "CREATE ROLE " + role,
                    "CREATE TABLE invoice (n int)",
                    "CREATE TABLE ledger (n int)",
                    "ALTER TABLE ledger ENABLE ROW LEVEL SECURITY",
                    "GRANT INSERT ON ledger TO " + role);
            CommandExecutor executor = shop.executor(
                    handler("bill", role, "INSERT INTO invoice VALUES (1)"),
                    handler("policy", role, "INSERT INTO ledger VALUES (1)"),
                    handler("raise", role, "DO $$ BEGIN RAISE insufficient_privilege; END $$"),
                    EffectHandlers.succeeding("ship"));
            for (String name : List.of("policy", "raise")) {
                assertThat(shop.repliesTo(shop.sendDue(name, null), 1).get(0)).containsEntry("tailrace-attempt", "1");
            }

            UUID bill = shop.sendDue("bill", "o-1");

            assertThat(shop.repliesTo(bill, 1).get(0)).containsEntry("tailrace-attempt", "0");
            shop.awaitUntil(() -> !executor.health().isReady()
                    && executor.health().detail().matches(".*bill.*permission denied for table invoice.*GRANT.*"));
            shop.awaitStatus(shop.sendDue("ship", "o-2"), "COMPLETED");

            stack.execute(
                    "GRANT INSERT ON invoice TO " + role,
                    "UPDATE tailrace.internal_command SET not_before = now() WHERE command_name = 'bill'");
            shop.dispatch(shop.replyRecordsTo(bill, 1).get(0));
            assertThat(shop.awaitStatus(bill, "COMPLETED")).containsEntry("attempts", "0");
            assertThat(shop.effects(bill)).isEqualTo(1);
            shop.awaitUntil(() -> executor.health().isReady());
        }
    }

    private static CommandHandler handler(String name, String role, String sql) {
        return EffectHandlers.handler(name, command -> {
            try (Statement statement = command.connection().createStatement()) {
                statement.execute("SET LOCAL ROLE " + role);
                statement.execute(sql);
                statement.execute("SET LOCAL ROLE NONE");
            }
            return Result.success();
        });
    }
}
