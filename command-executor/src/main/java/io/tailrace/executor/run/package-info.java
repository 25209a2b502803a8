/**
 * Processes one due row in four steps, for commands and subscriptions alike.
 *
 * <p>{@link Worker} calls the steps in order: {@link Claimer} claims the row, {@link HandlerRun} runs its handler, {@link Decisions} decides
 * what follows a failure, and {@link Stamper} writes the result. {@link SingleRun} runs one row in a caller's transaction.
 */
@NullMarked
package io.tailrace.executor.run;

import org.jspecify.annotations.NullMarked;
