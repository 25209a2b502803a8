package io.tailrace.cli.demo;

import io.tailrace.client.Event;
import io.tailrace.executor.handler.CommandContext;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.postgres.Sql;
import java.sql.SQLException;
import java.util.Set;

/** The command handlers of the demo shop. Each writes its effect first, so that a failure has a change to roll back. */
final class ShopHandlers {

    private ShopHandlers() {}

    /**
     * The JSON payload of a command.
     *
     * @param n the order's sequence number for its customer
     * @param failures how many attempts must fail
     */
    record OrderPayload(int n, int failures) {}

    static Handlers all() {
        return Handlers.of(
                new ChargeCard(), new SendReminder(), new BookCarrier(), new DemoSchedule(), new DemoLimit());
    }

    static void insertEffect(CommandContext command, OrderPayload order) throws SQLException {
        Sql.run(
                command.connection(),
                "INSERT INTO shop.effects (command_id, name, customer, n) VALUES (?, ?, ?, ?)",
                command.id(),
                command.name(),
                command.orderingKey().orElse(""),
                order.n());
    }

    private static final class ChargeCard implements CommandHandler {
        @Override
        public Set<String> names() {
            return Set.of(DemoScenario.CHARGE_CARD);
        }

        @Override
        public Result handle(CommandContext command) throws Exception {
            OrderPayload order = command.payloadAs(OrderPayload.class);
            insertEffect(command, order);
            if (command.attempt() <= order.failures()) {
                return Result.failure("the bank does not answer");
            }
            command.outbox()
                    .publish(
                            command.connection(),
                            Event.of(DemoScenario.CARD_CHARGED)
                                    .key(command.orderingKey().orElseThrow())
                                    .json("{\"n\": " + order.n() + "}"));
            return Result.success();
        }
    }

    private static final class SendReminder implements CommandHandler {
        @Override
        public Set<String> names() {
            return Set.of(DemoScenario.SEND_REMINDER);
        }

        @Override
        public Result handle(CommandContext command) throws Exception {
            insertEffect(command, command.payloadAs(OrderPayload.class));
            return Result.success();
        }
    }

    private static final class BookCarrier implements CommandHandler {
        @Override
        public Set<String> names() {
            return Set.of(DemoScenario.BOOK_CARRIER);
        }

        @Override
        public Result handle(CommandContext command) throws Exception {
            insertEffect(command, command.payloadAs(OrderPayload.class));
            return Sql.isTrue(
                            command.connection(),
                            "SELECT is_on FROM shop.switches WHERE name = ?",
                            DemoScenario.CARRIER)
                    ? Result.success()
                    : Result.rejected("the carrier is switched off");
        }
    }
}
