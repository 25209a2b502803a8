package io.tailrace.client.trace;

import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Describes a span to start.
 *
 * @param stored the context of the row or its origin; {@link Kind} says when it is the parent
 * @param attributes those that a sampler can see
 */
public record SpanSpec(Kind kind, String name, Optional<W3cContext> stored, Map<String, String> attributes) {

    /** What the span measures. */
    public enum Kind {
        /** A write of rows. Its parent is the thread's current span, or else the stored context. */
        SEND,
        /** One attempt. It is a child of the stored context and links to it. Without one, it begins a trace. */
        PROCESS,
        /** A webhook's request. Its parent is chosen as for {@link #SEND}. */
        WEBHOOK
    }

    /**
     * Describes a write or an attempt by OpenTelemetry's conventions for messaging.
     *
     * @param rowName null for a write of rows with different names
     */
    public static SpanSpec messaging(Kind kind, @Nullable String rowName, Optional<W3cContext> stored) {
        String operation = kind.name().toLowerCase(Locale.ROOT);
        Map<String, String> attributes = new HashMap<>();
        attributes.put("messaging.system", "tailrace");
        attributes.put("messaging.operation.name", operation);
        attributes.put("messaging.operation.type", operation);
        if (rowName != null) {
            attributes.put("messaging.destination.name", rowName);
        }
        return new SpanSpec(kind, rowName == null ? operation : operation + " " + rowName, stored, attributes);
    }
}
