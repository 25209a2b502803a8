package io.tailrace.executor.handler;

import io.tailrace.client.Commands;
import io.tailrace.client.Outbox;
import java.sql.Connection;

/** A row's data and the database transaction that completes it. Valid only on the handler's thread, until the handler returns. */
public interface TransactionContext extends RowContext {

    /**
     * Returns the connection of the row's transaction. Commit, rollback, close and similar calls throw; savepoints are
     * allowed. {@code SET} without {@code LOCAL} also throws, because it would affect later rows.
     */
    Connection connection();

    /**
     * Returns an outbox to use with {@link #connection()}. Its events inherit {@link #origin()} and have {@link #id()}
     * as their causation id.
     */
    Outbox outbox();

    /**
     * Returns a scheduler to use with {@link #connection()}. Its commands inherit {@link #origin()} and have {@link
     * #id()} as their causation id.
     */
    Commands commands();
}
