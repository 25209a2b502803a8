package io.tailrace.testing;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.client.TailraceCommand;
import io.tailrace.client.TailraceEvent;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.method.OnCommand;
import io.tailrace.executor.method.OnEvent;
import io.tailrace.schema.SchemaUpdate;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Test;

@RealParts
class DrainDefaultTest {
    @TailraceCommand(value = "ship", version = 2)
    public record Ship(int n) {}

    @TailraceEvent("stock.counted")
    public record Counted(int n) {}

    public static final class Shipping {
        @OnCommand
        public void ship(Ship order) {}
    }

    public static final class Stock {
        @OnEvent(subscription = "stock")
        public void count(Counted stock) {}
    }

    @Test
    void eventsRunUnlessTheOptionLeavesThemOut(Stack stack) throws Exception {
        try (Connection connection = stack.connect()) {
            SchemaUpdate.of(stack.namespace()).withoutSlot().run(connection);
            stack.execute(
                    "INSERT INTO tailrace.internal_command (command_name, payload) VALUES ('remind', '1')",
                    "INSERT INTO tailrace.outbox (event_name, payload) VALUES ('sales.placed', '1')");
            connection.setAutoCommit(false);

            assertThat(drain(connection, builder(connection, new Stock()).drainEvents(false)))
                    .containsExactly("remind");
            for (var enabled : List.of(
                    builder(connection),
                    builder(connection).drainEvents(true),
                    builder(connection, new Shipping()),
                    builder(connection, new Stock()))) {
                assertThat(drain(connection, enabled)).containsExactly("remind", "sales.placed");
            }
        }
    }

    private static TailraceTesting.Builder builder(Connection connection, Object... owners) {
        return TailraceTesting.builder(connection)
                .handlers(Handlers.builder()
                        .add(CommandHandler.of("remind", Integer.class, (_, _) -> Result.success()))
                        .add(EventHandler.of("billing", "sales.*", Integer.class, (_, _) -> Result.success()))
                        .addMethods(owners)
                        .build());
    }

    private static List<String> drain(Connection connection, TailraceTesting.Builder builder) throws SQLException {
        Found<Run> runs = builder.build().drain();
        connection.rollback();
        return runs.stream().map(Run::name).toList();
    }
}
