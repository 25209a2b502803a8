package io.tailrace.formats.json;

import com.fasterxml.jackson.databind.JsonNode;
import io.tailrace.formats.schema.SecretFinder;
import io.tailrace.formats.schema.SecretMarker;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The one schema that {@link Linker} makes of a contract's files.
 *
 * @param fieldNames all that it declares, which are therefore not data
 */
record Linked(JsonNode schema, Set<String> fieldNames) {

    /** Of every reference. */
    static final String PREFIX = "#/$defs/";

    /** A marker counts wherever it stands, also in a branch or a condition that a payload does not meet. */
    List<String> secretPaths() {
        return SecretFinder.find(schema, this::describe);
    }

    private void describe(JsonNode subschema, SecretFinder.Node<JsonNode> node) {
        for (Map.Entry<String, JsonNode> keyword : subschema.properties()) {
            JsonNode value = keyword.getValue();
            switch (keyword.getKey()) {
                case SecretMarker.NAME -> node.secret();
                case "$ref" -> node.same(schema.at(value.asText().substring(1)));
                case "not", "if", "then", "else" -> node.same(value);
                case "allOf", "anyOf", "oneOf", "dependentSchemas", "dependencies" -> value.forEach(node::same);
                case "properties" -> value.properties().forEach(field -> node.field(field.getKey(), field.getValue()));
                case "patternProperties" -> value.forEach(node::values);
                case "additionalProperties", "unevaluatedProperties" -> node.values(value);
                case "items", "contains", "unevaluatedItems" -> node.elements(value);
                case "prefixItems" -> {
                    for (int i = 0; i < value.size(); i++) {
                        node.element(i, value.path(i));
                    }
                }
                case "propertyNames", "contentSchema" -> node.somewhere(value);
                default -> {}
            }
        }
    }
}
