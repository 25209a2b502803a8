package io.tailrace.spring.events;

import io.tailrace.client.Outbox;
import java.util.function.Consumer;
import org.springframework.jdbc.core.ConnectionCallback;

/**
 * Where application events are written.
 *
 * @param transaction flushes the entities of the current transaction, and then runs a callback on its connection
 */
public record EventTarget(Outbox outbox, Consumer<ConnectionCallback<?>> transaction) {}
