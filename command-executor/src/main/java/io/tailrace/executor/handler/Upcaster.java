package io.tailrace.executor.handler;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.function.UnaryOperator;

/**
 * Converts a JSON payload from one version to the next before it is deserialized. The upcasters of a name are chained
 * from the row's version up to the handler's highest version, or until one is missing.
 *
 * <p>Implementations must be thread-safe. Register them through {@link java.util.ServiceLoader} or {@link Handlers}.
 * {@code MapUpcaster} is the form without Jackson types. Both work with every {@link PayloadCodec}.
 */
public interface Upcaster {

    /** Returns the command or event name, without a version suffix. */
    String name();

    /** Returns true if this applies to events, in all subscriptions, and false if it applies to commands. */
    default boolean isForEvents() {
        return false;
    }

    /** Returns the input version, at least 1. The output has the next version. */
    int from();

    /**
     * Returns the converted payload, and may modify the argument. An exception makes the row a dead letter with an
     * unreadable payload.
     */
    JsonNode upcast(JsonNode payload);

    /** Creates a command upcaster from a function. */
    static Upcaster of(String name, int from, UnaryOperator<JsonNode> change) {
        return of(name, false, from, change);
    }

    /** Creates an event upcaster from a function. */
    static Upcaster ofEvent(String name, int from, UnaryOperator<JsonNode> change) {
        return of(name, true, from, change);
    }

    private static Upcaster of(String name, boolean isForEvents, int from, UnaryOperator<JsonNode> change) {
        record Adapter(String name, boolean isForEvents, int from, UnaryOperator<JsonNode> function)
                implements Upcaster, Upcasters.OfFunction {
            @Override
            public JsonNode upcast(JsonNode payload) {
                return function.apply(payload);
            }
        }
        return new Adapter(name, isForEvents, from, change);
    }
}
