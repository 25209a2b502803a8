package io.tailrace.executor.handler;

import io.tailrace.client.RowType;
import java.util.Optional;
import java.util.stream.Stream;

/** Finds the types as which handlers take their payloads. For Tailrace's own modules. */
public final class PayloadTypes {

    /** A handler whose public interface does not tell its type. */
    interface Declared {
        Class<?> payloadType();
    }

    private PayloadTypes() {}

    /** Returns the types of all command and event handlers. */
    public static Stream<Class<?>> all(Handlers handlers) {
        return Stream.concat(handlers.commandHandlers(), handlers.events().all())
                .<Class<?>>flatMap(handler -> of(handler).stream())
                .distinct();
    }

    /** Returns whether a handler gets the rows of an annotated type as that very type. */
    public static boolean isHandled(Handlers handlers, Class<?> type) {
        return RowType.find(type).stream()
                .flatMap(row -> handlersOf(handlers, row))
                .anyMatch(handler -> of(handler).equals(Optional.of(type)));
    }

    /** Returns empty for a handler that takes no payload, or reads it itself. */
    public static Optional<Class<?>> of(Object handler) {
        if (handler instanceof MethodAdapter method) {
            return method.target().payloadType();
        }
        if (handler instanceof PayloadHandler<?> command) {
            return Optional.ofNullable(command.payloadType());
        }
        if (handler instanceof EventPayloadHandler<?> event) {
            return Optional.ofNullable(event.payloadType());
        }
        return handler instanceof Declared other ? Optional.of(other.payloadType()) : Optional.empty();
    }

    private static Stream<?> handlersOf(Handlers handlers, RowType row) {
        EventHandlers events = handlers.events();
        return row.isEvent()
                ? events.subscriptions().stream().flatMap(name -> events.find(name, row.name(), row.version()).stream())
                : handlers.find(row.storedName()).stream();
    }
}
