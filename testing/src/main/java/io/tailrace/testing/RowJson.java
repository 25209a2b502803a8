package io.tailrace.testing;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tailrace.contract.record.Bytes;
import io.tailrace.executor.payload.PayloadMapping;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Deserializes the JSON payload and headers of a row, and reports failures as assertion errors. */
final class RowJson {

    private static final ObjectMapper JSON = new ObjectMapper();

    private RowJson() {}

    static <T> T readPayload(Class<T> type, ObjectMapper mapper, Optional<Bytes> payload, Named row) {
        Bytes bytes = payload.orElseThrow(() -> new AssertionError("the row has no payload: " + row));
        try {
            T value = mapper.readValue(bytes.array(), type);
            if (value == null) {
                throw new AssertionError("the payload is JSON null: " + row);
            }
            return value;
        } catch (IOException e) {
            throw new AssertionError("the payload cannot be read as " + type.getName() + ": " + row + ": "
                    + PayloadMapping.describe(e, false));
        }
    }

    static Map<String, String> readHeaders(@Nullable String json) {
        if (json == null) {
            return Map.of();
        }
        try {
            return Map.copyOf(JSON.readValue(json, new TypeReference<Map<String, String>>() {}));
        } catch (JsonProcessingException e) {
            throw new AssertionError("headers must be a JSON object of strings", e);
        }
    }
}
