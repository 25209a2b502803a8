package io.tailrace.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.client.Command;
import io.tailrace.contract.header.Received;
import io.tailrace.contract.name.Namespace;
import io.tailrace.contract.name.TableNames;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.schema.Ownership;
import io.tailrace.schema.Schema;
import io.tailrace.schema.Scope;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@RealParts
class ContractCheckTest {

    @Test
    void anEventThatARouterWouldRefuseFailsTheTest(Stack stack, @TempDir Path directory) throws Exception {
        Files.writeString(
                directory.resolve("sales.paid.v1.schema.json"),
                "{\"type\": \"object\", \"properties\": {\"cents\": {\"type\": \"integer\"}}}");
        try (Connection connection = stack.connect()) {
            Ownership ownership = Ownership.of(new Namespace(stack.namespace()), stack.database());
            Schema.migrate(connection, TableNames.DEFAULT, Scope.ALL, ownership);
            connection.setAutoCommit(false);
            Handlers handlers = Handlers.of(CommandHandler.of("pay", Object.class, (_, command) -> {
                insert(command.connection(), "(event_name, payload) VALUES ('sales.paid', '{\"cents\": \"hidden\"}')");
                return Result.success();
            }));
            TailraceTesting testing = TailraceTesting.builder(connection)
                    .handlers(handlers)
                    .contracts(directory.toString())
                    .build();
            UUID id = UUID.randomUUID();
            Received mark = new Received(id, "shop", "topic", 0, 0, "shop", "", Optional.empty(), Optional.empty());
            insert(connection, """
                    (id, event_name, payload, headers) VALUES
                        (DEFAULT, 'sales.paid', '{"cents": 1}', NULL),
                        (DEFAULT, 'sales.other', '1', NULL),
                        ('%s', 'sales.paid', '1', '{"%s": "%s"}')""".formatted(id, Received.HEADER, mark.text()));
            assertThat(testing.published()).hasSize(3);

            connection.rollback();
            insert(connection, "(event_name, payload_binary) VALUES ('sales.paid', '{}'), ('sales.paid.v2', NULL)");
            assertThatThrownBy(testing::published)
                    .isInstanceOf(AssertionError.class)
                    .hasMessageContainingAll("$: expected a JSON payload", "a version that has a contract (1)");

            connection.rollback();
            testing.run(Command.of("pay").json("{}"));
            assertThatThrownBy(testing::drain)
                    .isInstanceOf(AssertionError.class)
                    .hasMessageContaining("sales.paid.v1 breaks its contract: $.cents: expected")
                    .hasMessageNotContaining("hidden");
        }
    }

    private static void insert(Connection connection, String rows) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute("INSERT INTO tailrace.outbox " + rows);
        }
    }
}
