package io.tailrace.executor.handler;

import java.util.Optional;

/**
 * A command handler that receives its payload deserialized and validated. {@link Upcaster}s run first, then Jackson
 * creates a {@code P}. An unreadable payload makes the command a dead letter without retries, with reason {@code
 * payload-unreadable} and the failing field and position.
 *
 * @param <P> the payload type, usually a record; if its constructor throws, the payload is unreadable
 */
public interface PayloadHandler<P> extends CommandHandler {

    /** Returns the type to deserialize the payload to. Unknown fields are ignored by default. */
    Class<P> payloadType();

    /**
     * Validates the payload. An invalid command becomes a dead letter with reason {@code rejected}.
     *
     * @return empty if valid; otherwise a message, which is stored and must not contain secrets
     */
    default Optional<String> problemIn(P payload) {
        return Optional.empty();
    }

    /** Executes one command with its payload; see {@link CommandHandler#handle}. */
    Result handle(P payload, CommandContext command) throws Exception;

    @Override
    default Result handle(CommandContext command) throws Exception {
        return handle(command.payloadAs(payloadType()), command);
    }

    /** The function that {@link CommandHandler#of} turns into a handler. */
    @FunctionalInterface
    interface Body<P> {

        /** See {@link PayloadHandler#handle(Object, CommandContext)}. */
        Result handle(P payload, CommandContext command) throws Exception;
    }
}
