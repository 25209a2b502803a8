package io.tailrace.executor.run;

import io.tailrace.executor.handler.ExternalHandler;
import java.time.Duration;

/**
 * A built-in handler whose work runs in another process. That work outlives a crash of the executor, and goes on while
 * the row snoozes. The handler gets a {@link WebhookContext}.
 */
public interface RemoteHandler extends ExternalHandler {

    /** Returns how long the other process may work on one request. The row's lease lasts at least as long. */
    Duration longestRequest();
}
