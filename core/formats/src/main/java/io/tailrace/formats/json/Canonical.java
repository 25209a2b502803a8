package io.tailrace.formats.json;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiPredicate;

/** Gives values that JSON Schema calls equal the same text: fields are sorted, and {@code 1.0} is {@code 1}. */
final class Canonical {

    private Canonical() {}

    static String of(JsonNode value) {
        return of(value, (_, _) -> false);
    }

    /** @param isIgnored whether to leave out a field of an object */
    static String of(JsonNode value, BiPredicate<JsonNode, String> isIgnored) {
        StringBuilder text = new StringBuilder();
        append(value, isIgnored, text);
        return text.toString();
    }

    private static void append(JsonNode value, BiPredicate<JsonNode, String> isIgnored, StringBuilder text) {
        if (value.isObject()) {
            Map<String, JsonNode> fields = new TreeMap<>();
            value.properties().forEach(field -> fields.put(field.getKey(), field.getValue()));
            text.append('{');
            fields.forEach((name, field) -> {
                if (!isIgnored.test(value, name)) {
                    appendString(name, text);
                    append(field, isIgnored, text);
                }
            });
            text.append('}');
        } else if (value.isArray()) {
            text.append('[');
            value.forEach(element -> append(element, isIgnored, text));
            text.append(']');
        } else if (value.isTextual()) {
            appendString(value.textValue(), text);
        } else {
            text.append(value.isNumber() ? value.decimalValue().stripTrailingZeros() : value.asText())
                    .append(',');
        }
    }

    private static void appendString(String string, StringBuilder text) {
        text.append(string.length()).append('"').append(string);
    }
}
