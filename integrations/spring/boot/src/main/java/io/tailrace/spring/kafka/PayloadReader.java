package io.tailrace.spring.kafka;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Reads the payloads for Kafka listeners. A bean of this type replaces the application's Jackson mapper. Must be thread-safe. */
@FunctionalInterface
public interface PayloadReader {
    /** Returns the payload as an instance of the type. Null skips the event; after an exception, it is retried. */
    @Nullable
    Object read(byte[] payload, Class<?> type) throws IOException;
}
