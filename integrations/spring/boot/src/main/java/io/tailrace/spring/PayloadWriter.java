package io.tailrace.spring;

import java.io.IOException;

/** Converts payload objects to JSON. A bean of this type replaces the application's Jackson mapper. Must be thread-safe. */
@FunctionalInterface
public interface PayloadWriter {
    /** Returns the payload as JSON text. */
    String write(Object payload) throws IOException;
}
