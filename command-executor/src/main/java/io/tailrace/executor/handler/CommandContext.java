package io.tailrace.executor.handler;

/**
 * Gives a handler the command's data and its database transaction. The data comes from the locked row. Valid only on
 * the handler's thread, until the handler returns.
 */
public interface CommandContext extends ExternalContext, TransactionContext {}
