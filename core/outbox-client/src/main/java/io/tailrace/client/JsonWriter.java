package io.tailrace.client;

import java.io.IOException;

/** Converts typed events and commands to JSON, for example {@code mapper::writeValueAsString}. Must be thread-safe. */
@FunctionalInterface
public interface JsonWriter {
    /** Returns the payload as JSON text. */
    String write(Object payload) throws IOException;
}
