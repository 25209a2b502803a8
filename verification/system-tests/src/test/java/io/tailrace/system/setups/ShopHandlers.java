package io.tailrace.system.setups;

import io.tailrace.executor.handler.CommandContext;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.EventContext;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;

/** Handlers that record each row in {@code app.effect}. Row 2 of each key fails once. Thread-safe. */
final class ShopHandlers {

    static final String TABLES = """
            CREATE SCHEMA app;
            CREATE TABLE app.effect (seq bigint GENERATED ALWAYS AS IDENTITY, name text);
            GRANT USAGE ON SCHEMA app TO tailrace_executor;
            GRANT INSERT ON app.effect TO tailrace_executor;
            """;

    record Payload(int n) {}

    private final AtomicBoolean wasUnavailable = new AtomicBoolean();
    private volatile boolean repaired;

    /** Until this call, rows of the key {@code broken} are rejected. Those of keys that begin with {@code dead} always are. */
    void repair() {
        repaired = true;
    }

    Handlers handlers() {
        return Handlers.builder()
                .add(new CommandHandler() {
                    @Override
                    public Set<String> names() {
                        return Set.of("sales.work");
                    }

                    @Override
                    public Result handle(CommandContext row) throws Exception {
                        if (!wasUnavailable.getAndSet(true)) {
                            return Result.unavailable("the bank", Duration.ofSeconds(1));
                        }
                        return work(
                                row.connection(),
                                "commands",
                                row.orderingKey().orElseThrow(),
                                row.payloadAs(Payload.class),
                                row.attempt());
                    }
                })
                .add(new EventHandler() {
                    @Override
                    public String subscription() {
                        return "billing";
                    }

                    @Override
                    public Result handle(EventContext row) throws Exception {
                        return work(
                                row.connection(),
                                "billing",
                                row.orderingKey().orElseThrow(),
                                row.payloadAs(Payload.class),
                                row.attempt());
                    }
                })
                .build();
    }

    private Result work(Connection connection, String channel, String key, Payload payload, int attempt)
            throws SQLException {
        try (PreparedStatement insert = connection.prepareStatement("INSERT INTO app.effect (name) VALUES (?)")) {
            insert.setString(1, channel + "/" + key + "/" + payload.n());
            insert.executeUpdate();
        }
        if (key.startsWith("dead") || (key.equals("broken") && !repaired)) {
            return Result.rejected("as planned");
        }
        return payload.n() == 2 && attempt == 1 ? Result.failure("as planned") : Result.success();
    }
}
