package io.tailrace.engine.mapping;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.tailrace.contract.header.HeaderRules;
import io.tailrace.contract.record.Bytes;
import java.io.IOException;
import java.util.Map;

/**
 * Parses a row's {@code headers} column, a JSON object with string values. Invalid headers are omitted and reported as
 * a validation error.
 */
final class RowHeaders {

    private static final JsonFactory JSON = new JsonFactory();

    private RowHeaders() {}

    /** The valid headers, in the row's order. */
    static Map<String, Bytes> parse(String json, RowValidation validation) {
        // Too long even if every character is escaped.
        if (json.length() > 8 * HeaderRules.MAX_BYTES) {
            validation.addError(HeaderRules.TOO_LARGE);
            return Map.of();
        }
        try (JsonParser parser = JSON.createParser(json)) {
            JsonToken first = parser.nextToken();
            if (first == JsonToken.START_OBJECT) {
                return read(parser, validation);
            }
            // Some ORMs write an unset JSON field as JSON null.
            if (first != JsonToken.VALUE_NULL) {
                validation.addError(HeaderRules.NOT_AN_OBJECT);
            }
        } catch (IOException e) {
            // The exception's message would quote row data.
            validation.addError("headers cannot be read: " + e.getClass().getSimpleName());
        }
        return Map.of();
    }

    private static Map<String, Bytes> read(JsonParser parser, RowValidation validation) throws IOException {
        HeaderRules rules = new HeaderRules();
        while (!rules.isTooLarge() && parser.nextToken() == JsonToken.FIELD_NAME) {
            String name = parser.currentName();
            String text = parser.nextToken() == JsonToken.VALUE_STRING ? parser.getText() : null;
            parser.skipChildren();
            rules.add(name, text).ifPresent(validation::addError);
        }
        return rules.valid();
    }
}
