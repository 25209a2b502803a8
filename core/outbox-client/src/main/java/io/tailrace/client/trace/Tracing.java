package io.tailrace.client.trace;

/**
 * Records Tailrace's spans with a tracing library. The Spring starter provides one for Micrometer, and the module {@code
 * tailrace-opentelemetry} one for OpenTelemetry. Implementations must be thread-safe.
 */
@FunctionalInterface
public interface Tracing {
    /** Starts a span, which is the thread's current span until it is closed. */
    OpenSpan start(SpanSpec spec);
}
