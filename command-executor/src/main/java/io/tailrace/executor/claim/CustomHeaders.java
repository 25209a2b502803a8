package io.tailrace.executor.claim;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.HeaderRules;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Converts an application's headers between a row's JSON column and Kafka headers. */
public final class CustomHeaders {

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
        return bytes > HeaderRules.MAX_BYTES ? List.of() : entries;
    }

    /** Returns why the engine refuses a row with these headers as malformed; empty if it accepts them. */
    public static Optional<String> findProblem(@Nullable String json) {
        if (json == null) {
            return Optional.empty();
        }
        try (JsonParser parser = JSON.createParser(json)) {
            JsonToken first = parser.nextToken();
            if (first != JsonToken.START_OBJECT) {
                return first == JsonToken.VALUE_NULL ? Optional.empty() : Optional.of(HeaderRules.NOT_AN_OBJECT);
            }
            HeaderRules rules = new HeaderRules();
            Optional<String> problem = Optional.empty();
            while (problem.isEmpty() && parser.nextToken() == JsonToken.FIELD_NAME) {
                String name = parser.currentName();
                problem = rules.add(name, parser.nextToken() == JsonToken.VALUE_STRING ? parser.getText() : null);
            }
            return problem;
        } catch (IOException e) {
            // The exception's message would quote row data.
            return Optional.of("headers cannot be read: " + e.getClass().getSimpleName());
        }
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
