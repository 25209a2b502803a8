/**
 * Processes one due row in four steps, for commands and subscriptions alike.
 *
 * <p>{@link RowWorker} calls the steps in order: {@link RowClaimer} claims the row, {@link HandlerInvoker} runs its handler,
 * {@link FailurePolicy} decides what follows a failure, and {@link RowStamper} writes the result. A {@link Channel} holds
 * their table, handlers and settings. {@link SingleRowRunner} runs one row in a caller's transaction.
 */
@NullMarked
package io.tailrace.executor.run;

import org.jspecify.annotations.NullMarked;
