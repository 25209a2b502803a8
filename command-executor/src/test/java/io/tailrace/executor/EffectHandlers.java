package io.tailrace.executor;

import io.tailrace.executor.handler.CommandContext;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.Result;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.Set;

/** Test handlers that record each run as a row of the {@code effect} table. */
final class EffectHandlers {

    private EffectHandlers() {}

    interface AfterEffect {
        Result run(CommandContext command) throws Exception;
    }

    /** Returns a handler that writes its effect and then runs the callback. */
    static CommandHandler handler(String name, AfterEffect then) {
        return new CommandHandler() {
            @Override
            public Set<String> names() {
                return Set.of(name);
            }

            @Override
            public Result handle(CommandContext command) throws Exception {
                write(command, "");
                return then.run(command);
            }
        };
    }

    static CommandHandler succeeding(String name) {
        return handler(name, _ -> Result.success());
    }

    static void write(CommandContext command, String note) throws SQLException {
        try (PreparedStatement insert = command.connection()
                .prepareStatement("INSERT INTO effect (command, key, attempt, note) VALUES (?, ?, ?, ?)")) {
            insert.setObject(1, command.id());
            insert.setString(2, command.orderingKey().orElse(null));
            insert.setInt(3, command.attempt());
            insert.setString(4, note);
            insert.executeUpdate();
        }
    }
}
