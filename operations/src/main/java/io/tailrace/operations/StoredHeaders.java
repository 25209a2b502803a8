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
 * Reads the headers column of a row. PostgreSQL stores JSON texts that its own functions refuse, such as one with {@code \u0000}, and its
 * error quotes them: so the column is read as text and parsed here.
 */
public final class StoredHeaders {

    private static final JsonFactory JSON = new JsonFactory();

    private StoredHeaders() {}

    /**
     * The texts of the object, as the engine takes them; none of a column that is null or no object.
     *
     * @return empty when it cannot be read
     */
    public static Optional<Headers> read(@Nullable String json) {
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
        } catch (IOException unreadable) {
            return Optional.empty();
        }
    }
}
