package io.tailrace.executor.handler;

import io.tailrace.contract.record.Origin;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/** What a {@link RunInterceptor} knows of the row that is about to run. The values are those of its {@link RowContext}. */
public interface RunInfo {
    UUID id();

    String source();

    String name();

    /** Returns the subscription that handles an event; empty for a command. */
    Optional<String> subscription();

    Optional<String> orderingKey();

    Map<String, String> headers();

    Origin origin();

    int attempt();

    /** Returns whether an operator replayed the row's dead letter. */
    boolean isReplay();

    /** Returns the registered {@link CommandHandler} or {@link EventHandler}. */
    Object handler();
}
