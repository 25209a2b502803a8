package io.tailrace.operations;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import java.io.IOException;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Parses the JSON {@code headers} column of a row. This is not done in SQL: PostgreSQL stores JSON that its own
 * functions reject, such as {@code \u0000}, and its error message would quote the value.
 */
final class StoredHeaders {

    private static final JsonFactory JSON = new JsonFactory();

    private StoredHeaders() {}

    /**
     * Returns the string members of the object, as the engine does. Null or a non-object yields no headers.
     *
     * @return empty if the JSON cannot be parsed
     */
    static Optional<Headers> read(@Nullable String json) {
        Headers.Builder headers = Headers.builder();
        Set<String> seen = new HashSet<>();
        if (json == null) {
            return Optional.of(headers.build());
        }
        try (JsonParser parser = JSON.createParser(json)) {
            if (parser.nextToken() == JsonToken.START_OBJECT) {
                while (parser.nextToken() == JsonToken.FIELD_NAME) {
                    String name = parser.currentName();
                    if (parser.nextToken() != JsonToken.VALUE_STRING) {
                        parser.skipChildren();
                    } else if (!name.isEmpty() && seen.add(name)) {
                        headers.add(name, Bytes.utf8(parser.getText()));
                    }
                }
            }
            return Optional.of(headers.build());
        } catch (IOException e) {
            return Optional.empty();
        }
    }
}
