package io.tailrace.proof.child;

import io.tailrace.executor.handler.CommandContext;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.EventContext;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.handler.TransactionContext;
import io.tailrace.localservers.harness.SqlRunner;
import java.sql.SQLException;
import java.util.Set;

/** The cluster proof's handlers. Each run inserts a row into the table {@code effect}, in the handler's transaction. */
public final class EffectRecorder {

    public static final String COMMAND = "record-effect";
    public static final String SUBSCRIPTION = "effects";

    /** Is deployed while the cluster runs, and takes the same events. */
    public static final String ADDED_SUBSCRIPTION = "added";

    /** {@code handler} is {@link #COMMAND} or a subscription. No constraint keeps a repeated effect out. */
    public static final String CREATE_TABLE = "CREATE TABLE effect (seq bigserial PRIMARY KEY, handler text, id uuid,"
            + " ran_at timestamptz DEFAULT clock_timestamp())";

    private EffectRecorder() {}

    /** Public because {@link java.util.ServiceLoader} instantiates it. */
    public static final class OfCommand implements CommandHandler {

        @Override
        public Set<String> names() {
            return Set.of(COMMAND);
        }

        @Override
        public Result handle(CommandContext command) throws SQLException {
            return insertEffect(COMMAND, command);
        }
    }

    /** Public because {@link java.util.ServiceLoader} instantiates it. */
    public static final class OfEvent implements EventHandler {

        @Override
        public String subscription() {
            return SUBSCRIPTION;
        }

        @Override
        public Result handle(EventContext event) throws SQLException {
            return insertEffect(SUBSCRIPTION, event);
        }
    }

    /** Public because {@link java.util.ServiceLoader} instantiates it. */
    public static final class OfAddedSubscription implements EventHandler {

        @Override
        public String subscription() {
            return ADDED_SUBSCRIPTION;
        }

        @Override
        public Result handle(EventContext event) throws SQLException {
            return insertEffect(ADDED_SUBSCRIPTION, event);
        }
    }

    private static Result insertEffect(String handler, TransactionContext row) throws SQLException {
        SqlRunner.execute(row.connection(), "INSERT INTO effect (handler, id) VALUES (?, ?)", handler, row.id());
        return Result.success();
    }
}
