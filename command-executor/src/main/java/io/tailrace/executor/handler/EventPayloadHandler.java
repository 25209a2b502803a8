package io.tailrace.executor.handler;

import java.util.Optional;

/**
 * An event handler that receives its payload deserialized and validated, like a {@link PayloadHandler}.
 *
 * @param <P> the payload type, usually a record; if its constructor throws, the payload is unreadable
 */
public interface EventPayloadHandler<P> extends EventHandler {

    /** Returns the type to deserialize the payload to. Unknown fields are ignored by default. */
    Class<P> payloadType();

    /**
     * Validates the payload. An invalid event becomes a dead letter with reason {@code rejected}.
     *
     * @return empty if valid; otherwise a message, which is stored and must not contain secrets
     */
    default Optional<String> problemIn(P payload) {
        return Optional.empty();
    }

    /** Handles one event with its payload; see {@link EventHandler#handle}. */
    Result handle(P payload, EventContext event) throws Exception;

    @Override
    default Result handle(EventContext event) throws Exception {
        return handle(event.payloadAs(payloadType()), event);
    }

    /** The function that {@link EventHandler#of} turns into a handler. */
    @FunctionalInterface
    interface Body<P> {

        /** See {@link EventPayloadHandler#handle(Object, EventContext)}. */
        Result handle(P payload, EventContext event) throws Exception;
    }
}
