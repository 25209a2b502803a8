package io.tailrace.executor.claim;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Converts an application's headers between a row's JSON column and Kafka headers. */
public final class CustomHeaders {

    /** Limit on all names and values together, in UTF-8. If it is exceeded, all headers are dropped. */
    private static final int MAX_BYTES = 16 * 1024;

    private static final ObjectMapper JSON = new ObjectMapper();

    private CustomHeaders() {}

    /** Never throws: invalid and reserved headers are dropped, as they are when the row is captured. */
    public static List<Headers.Entry> parse(@Nullable String json) {
        List<Headers.Entry> entries = new ArrayList<>();
        int bytes = 0;
        for (Map.Entry<String, JsonNode> field : fields(json)) {
            String key = field.getKey();
            if (field.getValue().isTextual() && !key.isEmpty() && !HeaderName.isReserved(key)) {
                Bytes value = Bytes.utf8(field.getValue().textValue());
                bytes += Bytes.utf8(key).length() + value.length();
                entries.add(new Headers.Entry(key, value));
            }
        }
        return bytes > MAX_BYTES ? List.of() : entries;
    }

    private static Iterable<Map.Entry<String, JsonNode>> fields(@Nullable String json) {
        if (json == null) {
            return List.of();
        }
        try {
            return JSON.readTree(json).properties();
        } catch (JsonProcessingException e) {
            return List.of();
        }
    }

    /** Returns a JSON object of strings, or null if there are no application headers. */
    public static @Nullable String toJson(Headers headers) {
        ObjectNode custom = JSON.createObjectNode();
        for (Headers.Entry entry : headers.entries()) {
            Bytes value = entry.value();
            if (value != null && !HeaderName.isReserved(entry.key())) {
                custom.put(entry.key(), value.utf8());
            }
        }
        return custom.isEmpty() ? null : custom.toString();
    }
}
