/**
 * Processes one due row in four steps, for commands and subscriptions alike.
 *
 * <p>{@link RowWorker} calls the steps in order: {@link RowClaimer} claims the row, {@link HandlerInvoker} runs its handler,
 * {@link FailurePolicy} decides what follows a failure, and {@link RowStamper} writes the result. A {@link Channel} holds
 * their table, handlers and settings.
 *
 * <p>A row from a key's queue runs in one of three ways. Brackets are transactions. Those with a handler are the executor's,
 * or those of the application's manager.
 *
 * <pre>
 * the row                              is run by              like this
 *
 * is untried, in a backlog, and its    SharedTransaction      [claim A B C, run A, B, C, complete]
 * handler shares transactions            on any failure, each row starts again alone
 *
 * has an external handler              ExternalRunner         [claim, lease]  run  [end lease, stamp]
 *
 * is any other                         HandlerStep            [claim, run, stamp]
 * </pre>
 *
 * <p>Outside the queues, {@link SingleRowRunner} runs one row in its caller's transaction, for the fast path and for tests.
 * Between two tries, a queued row remembers its {@link ClaimState}.
 *
 * <p>See docs/design/claims.md and docs/design/webhooks.md for the design.
 */
@NullMarked
package io.tailrace.executor.run;

import org.jspecify.annotations.NullMarked;
