package io.tailrace.system.manual;

import io.tailrace.client.Command;
import io.tailrace.client.Event;
import io.tailrace.executor.handler.CommandContext;
import io.tailrace.executor.handler.EventContext;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.method.OnCommand;
import io.tailrace.executor.method.OnEvent;
import io.tailrace.executor.method.Retry;
import java.io.IOException;
import java.sql.SQLException;

/** The application of which the pages for on-call tell. Its bank works, unless the test says otherwise. */
final class ShopHandlers {

    private volatile boolean bankRefuses;

    void letBankRefuse(boolean refuses) {
        bankRefuses = refuses;
    }

    @OnEvent(subscription = "checkout", events = "sales.order-placed")
    void placed(EventContext event) throws SQLException {
        event.commands()
                .schedule(event.connection(), Command.of("billing.charge-card").key("customer-4711"));
    }

    @OnCommand(name = "billing.charge-card")
    Result charge(CommandContext command) throws SQLException {
        if (bankRefuses) {
            return Result.rejected("the bank refused the login");
        }
        if (command.orderingKey().orElseThrow().startsWith("customer")) {
            if (command.attempt() == 1) {
                return Result.failure("the bank did not answer");
            }
            command.outbox()
                    .publish(command.connection(), Event.of("sales.order-paid").key("customer-4711"));
        }
        return Result.success();
    }

    @OnEvent(subscription = "checkout", events = "sales.order-paid")
    void paid(EventContext event) throws SQLException {
        event.commands().schedule(event.connection(), Command.of("mail.send-confirmation"));
    }

    @OnCommand(name = "mail.send-confirmation", retry = @Retry(maxAttempts = 3))
    void confirm(CommandContext command) throws IOException {
        if (command.attempt() <= 3) {
            throw new IOException("the mail server refused the login");
        }
    }

    @OnCommand(name = "ledger.post")
    Result post() {
        return Result.rejected("the period is closed");
    }

    @OnCommand(name = "partner.call")
    void call() {}
}
