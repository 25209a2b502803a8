package io.tailrace.client.trace;

import java.util.Optional;

/** A span that has started. Confined to the thread that started it. */
public interface OpenSpan extends AutoCloseable {
    /** Returns the context for the span's descendants, sampled or not; empty if the library made no span. */
    Optional<W3cContext> context();

    void set(String attribute, String value);

    void set(String attribute, long value);

    /**
     * Marks the span as failed. It takes no exception, because a message may quote a payload.
     *
     * @param errorType a class name or a code
     */
    void fail(String errorType);

    /** Ends the span, and restores the thread's previous one. */
    @Override
    void close();
}
