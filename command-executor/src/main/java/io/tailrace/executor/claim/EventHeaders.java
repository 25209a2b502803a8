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
    public static @Nullable String toJson(Headers headers) {
        Map<String, String> custom = new LinkedHashMap<>();
        for (Headers.Entry entry : headers.entries()) {
            Bytes value = entry.value();
            if (value != null && !HeaderName.isReserved(entry.key())) {
                custom.put(entry.key(), value.utf8());
            }
        }
        if (custom.isEmpty()) {
            return null;
        }
        try {
            return JSON.writeValueAsString(custom);
        } catch (JsonProcessingException e) {
            throw new IllegalStateException("failed to serialize headers as JSON", e);
        }
    }
}
