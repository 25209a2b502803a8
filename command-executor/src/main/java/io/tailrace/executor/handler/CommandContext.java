package io.tailrace.executor.handler;

import io.tailrace.client.Commands;
import io.tailrace.client.Outbox;
import java.sql.Connection;

/**
 * Gives a handler the command's data and its database transaction. The data comes from the locked row. Valid only on
 * the handler's thread, until the handler returns.
 */
public interface CommandContext extends ExternalContext {

    /**
     * Returns the connection of the command's transaction. Commit, rollback, close and similar calls throw; savepoints
     * are allowed. {@code SET} without {@code LOCAL} also throws, because it would affect later commands.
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
