package io.tailrace.executor.handler;

import io.tailrace.client.Commands;
import io.tailrace.client.Outbox;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Origin;
import java.sql.Connection;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * Gives a handler the event's data and its database transaction. Valid only on the handler's thread, until the handler
 * returns.
 */
public interface EventContext {

    /**
     * Returns the event id ({@code ce_id}). It is stable across retries and replays, so use it as the idempotency key
     * for external effects.
     */
    UUID id();

    /** Returns the name of the subscription that handles the event. */
    String subscription();

    /** Returns the configured name of the event's source, by default the database name. */
    String source();

    /** Returns the event name as published. */
    String name();

    /**
     * Returns the payload version after any {@link Upcaster}s. The original version is the explicit one, else N of a
     * {@code .vN} name suffix, else 1.
     */
    int version();

    /** Returns the ordering key. Events with the same key run one at a time, in commit order. */
    Optional<String> orderingKey();

    /** Returns the commit time of the publishing transaction. */
    Instant committedAt();

    /** Returns the payload as published, or empty if there is none. */
    Optional<Bytes> payload();

    /** Returns the payload's media type. */
    String contentType();

    /**
     * Applies the {@link Upcaster}s and deserializes the JSON payload. Unknown fields are ignored by default.
     *
     * @throws PayloadUnreadable if the payload is missing, is not JSON or does not fit the type; unless the handler
     *     catches it, the event becomes a dead letter without retries
     */
    <T> T payloadAs(Class<T> type) throws PayloadUnreadable;

    /** Returns the headers that the publisher set. */
    Map<String, String> headers();

    /** Returns the tenant, user and trace context of the publisher. */
    Origin origin();

    /** Returns 1 plus the number of attempts used so far. A replay resets the count. */
    int attempt();

    /** Returns whether an operator replayed the event's dead letter. */
    boolean isReplay();

    /**
     * Returns the connection of the transaction that marks the event as handled. Commit, rollback, close and similar
     * calls throw; savepoints are allowed. Use {@code SET LOCAL} instead of {@code SET}.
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
