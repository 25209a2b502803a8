package io.tailrace.executor.claim;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Converts the application headers of a Kafka record to the JSON form that the outbox stores. */
public final class EventHeaders {

    private static final ObjectMapper JSON = new ObjectMapper();

    private EventHeaders() {}

    /** Returns a JSON object of strings, or null if there are no application headers. */
    public static @Nullable String json(Headers headers) {
        Map<String, String> own = new LinkedHashMap<>();
        for (Headers.Entry entry : headers.entries()) {
            Bytes value = entry.value();
            if (value != null && !HeaderName.isReserved(entry.key())) {
                own.put(entry.key(), value.utf8());
            }
        }
        if (own.isEmpty()) {
            return null;
        }
        try {
            return JSON.writeValueAsString(own);
        } catch (JsonProcessingException impossible) {
            throw new IllegalStateException("failed to serialize headers as JSON", impossible);
        }
    }
}
