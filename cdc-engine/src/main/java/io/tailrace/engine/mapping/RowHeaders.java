package io.tailrace.engine.mapping;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.record.Bytes;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Parses a row's {@code headers} column, a JSON object with string values. Invalid headers are omitted and reported as
 * a validation error.
 */
final class RowHeaders {

    /** Names and values together, in bytes of UTF-8. */
    private static final int MAX_BYTES = 16 * 1024;

    private static final String TOO_LARGE = "headers take more than " + MAX_BYTES + " bytes";
    private static final JsonFactory JSON = new JsonFactory();

    private RowHeaders() {}

    /** The valid headers, in the row's order. */
    static Map<String, Bytes> parse(String json, RowValidation validation) {
        // Too long even if every character is escaped.
        if (json.length() > 8 * MAX_BYTES) {
            validation.addError(TOO_LARGE);
            return Map.of();
        }
        try (JsonParser parser = JSON.createParser(json)) {
            JsonToken first = parser.nextToken();
            if (first == JsonToken.START_OBJECT) {
                return read(parser, validation);
            }
            // Some ORMs write an unset JSON field as JSON null.
            if (first != JsonToken.VALUE_NULL) {
                validation.addError("headers are not a JSON object");
            }
        } catch (IOException e) {
            // The exception's message would quote row data.
            validation.addError("headers cannot be read: " + e.getClass().getSimpleName());
        }
        return Map.of();
    }

    private static Map<String, Bytes> read(JsonParser parser, RowValidation validation) throws IOException {
        Map<String, Bytes> headers = new LinkedHashMap<>();
        int bytes = 0;
        while (parser.nextToken() == JsonToken.FIELD_NAME) {
            String key = parser.currentName();
            String displayName = key.length() <= 64 ? key : key.substring(0, 64) + "…";
            if (parser.nextToken() != JsonToken.VALUE_STRING) {
                parser.skipChildren();
                validation.addError("header '" + displayName + "' is not a string");
            } else if (key.isEmpty()) {
                validation.addError("a header has no name");
            } else if (HeaderName.isReserved(key)) {
                validation.addError("header name '" + displayName
                        + "' is reserved: Tailrace writes it. Use the row's column for that value, or another name");
            } else if (!isWellFormed(key) || !isWellFormed(parser.getText())) {
                validation.addError("header '" + displayName + "' is not well-formed text");
            } else if (headers.containsKey(key)) {
                validation.addError("header '" + displayName + "' is given twice");
            } else {
                Bytes value = Bytes.utf8(parser.getText());
                bytes += Bytes.utf8(key).length() + value.length();
                headers.put(key, value);
            }
            if (bytes > MAX_BYTES) {
                validation.addError(TOO_LARGE);
                return Map.of();
            }
        }
        return headers;
    }

    /** JSON can escape an unpaired surrogate, which UTF-8 cannot encode. */
    private static boolean isWellFormed(String text) {
        return Bytes.utf8(text).utf8().equals(text);
    }
}
