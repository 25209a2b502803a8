package io.tailrace.testing;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.name.Namespace;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.record.Reason;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.schema.Ownership;
import io.tailrace.schema.Schema;
import io.tailrace.schema.Scope;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

@RealParts
class MalformedCommandTest {

    @Test
    void commandThatAnEngineWouldRefuseIsDead(Stack stack) throws Exception {
        try (Connection connection = stack.connect()) {
            Ownership ownership = Ownership.of(new Namespace(stack.namespace()), stack.database());
            Schema.migrate(connection, TableNames.DEFAULT, Scope.ALL, ownership);
            stack.execute("INSERT INTO tailrace.internal_command (command_name, payload, headers)"
                    + " VALUES ('bill', '{}', '{\"ce_id\": \"mine\"}')");
            connection.setAutoCommit(false);
            Handlers handlers = Handlers.of(CommandHandler.of("bill", Object.class, (_, _) -> Result.success()));
            TailraceTesting testing = TailraceTesting.on(connection, handlers);

            assertThat(testing.run(testing.scheduled().only().id()).reason()).contains(Reason.MALFORMED);
        }
    }

    @Test
    void nullMeansNoHeaderAndANumberIsItsText(Stack stack) throws Exception {
        try (Connection connection = stack.connect()) {
            Ownership ownership = Ownership.of(new Namespace(stack.namespace()), stack.database());
            Schema.migrate(connection, TableNames.DEFAULT, Scope.ALL, ownership);
            stack.execute("""
                    INSERT INTO tailrace.internal_command (command_name, payload, headers)
                    VALUES ('bill', '{}', 'null'), ('bill', '{}', '{"request": null, "total": 1.50}')""");
            connection.setAutoCommit(false);
            List<Map<String, String>> seen = new ArrayList<>();
            Handlers handlers = Handlers.of(CommandHandler.of("bill", Object.class, (_, command) -> {
                seen.add(command.headers());
                return Result.success();
            }));
            TailraceTesting testing = TailraceTesting.on(connection, handlers);

            testing.drainCommands();

            assertThat(seen).containsExactlyInAnyOrder(Map.of(), Map.of("total", "1.50"));
        }
    }
}
