package io.tailrace.formats.json;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/** A keyword that has an effect on the check, with the form of its value and the drafts that have it. */
record Term(String name, Shape shape, Draft first, Draft last) {

    private static final Set<String> TYPE_NAMES =
            Set.of("null", "boolean", "object", "array", "number", "integer", "string");

    private static final Map<String, Term> ALL = new LinkedHashMap<>();

    static {
        add(Shape.TEXT, Draft.V4, "$ref", "pattern", "format");
        add(Shape.TEXT, Draft.V2020, "$dynamicRef");
        add(Shape.TYPES, Draft.V4, "type");
        add(Shape.LIST, Draft.V4, "enum");
        add(Shape.ANY, Draft.V6, "const");
        add(Shape.NUMBER, Draft.V4, "minimum", "maximum");
        add(Shape.BOUND, Draft.V4, "exclusiveMinimum", "exclusiveMaximum");
        add(Shape.POSITIVE, Draft.V4, "multipleOf");
        add(Shape.COUNT, Draft.V4, "minLength", "maxLength", "minItems", "maxItems", "minProperties", "maxProperties");
        add(Shape.COUNT, Draft.V2019, "minContains", "maxContains");
        add(Shape.FLAG, Draft.V4, "uniqueItems");
        add(Shape.NAMES, Draft.V4, "required");
        add(Shape.NAMES_BY_NAME, Draft.V2019, "dependentRequired");
        add(Shape.DEPENDENCIES, Draft.V4, "dependencies");
        add(Shape.ITEMS, Draft.V4, "items");
        add(Shape.SCHEMA, Draft.V4, "additionalProperties", "not");
        add(Shape.SCHEMA, Draft.V6, "contains", "propertyNames");
        add(Shape.SCHEMA, Draft.V7, "if", "then", "else");
        add(Shape.SCHEMA, Draft.V2019, "unevaluatedItems", "unevaluatedProperties");
        add(Shape.SCHEMAS, Draft.V4, "allOf", "anyOf", "oneOf");
        add(Shape.SCHEMAS, Draft.V2020, "prefixItems");
        add(Shape.SCHEMAS_BY_NAME, Draft.V4, "properties", "patternProperties");
        add(Shape.SCHEMAS_BY_NAME, Draft.V2019, "dependentSchemas");
        // These check nothing, but can hold references and secrets, so they count in every draft.
        add(Shape.SCHEMAS_BY_NAME, Draft.V4, "$defs", "definitions");
        add(Shape.SCHEMA, Draft.V4, "contentSchema");
        ALL.put("additionalItems", new Term("additionalItems", Shape.SCHEMA, Draft.V4, Draft.V2019));
        ALL.put("$recursiveRef", new Term("$recursiveRef", Shape.TEXT, Draft.V2019, Draft.V2019));
    }

    /** The form of a keyword's value. */
    enum Shape {
        ANY("any value"),
        TEXT("a string"),
        FLAG("true or false"),
        NUMBER("a number"),
        BOUND("a number, or in draft 4 true or false"),
        POSITIVE("a number above 0"),
        COUNT("a whole number, 0 or more"),
        LIST("an array"),
        TYPES("null, boolean, object, array, number, integer or string, in quotation marks, or an array of these"),
        NAMES("an array of field names, beside \"properties\""),
        NAMES_BY_NAME("an object with an array of field names for each field"),
        DEPENDENCIES("an object with a schema or an array of field names for each field"),
        ITEMS("a schema; since draft 2020-12, an array of schemas is named \"prefixItems\""),
        SCHEMA("a schema, which is an object, true or false"),
        SCHEMAS("an array of at least one schema"),
        SCHEMAS_BY_NAME("an object with a schema for each name, such as {\"id\": {\"type\": \"string\"}}");

        private final String description;

        Shape(String description) {
            this.description = description;
        }

        String description() {
            return description;
        }

        boolean accepts(JsonNode value, Draft draft) {
            return switch (this) {
                case ANY -> true;
                case TEXT -> value.isTextual();
                case FLAG -> value.isBoolean();
                case NUMBER -> value.isNumber();
                case BOUND -> draft == Draft.V4 ? value.isBoolean() : value.isNumber();
                case POSITIVE -> value.isNumber() && value.decimalValue().signum() > 0;
                case COUNT ->
                    value.canConvertToExactIntegral() && value.decimalValue().signum() >= 0;
                case LIST -> value.isArray();
                case TYPES -> isType(value) || (value.isArray() && !value.isEmpty() && all(value, Term::isType));
                case NAMES -> isNames(value);
                case NAMES_BY_NAME -> value.isObject() && all(value, Term::isNames);
                case DEPENDENCIES -> value.isObject() && all(value, each -> isNames(each) || isSchema(each));
                case ITEMS ->
                    isSchema(value) || (draft != Draft.V2020 && value.isArray() && all(value, Term::isSchema));
                case SCHEMA -> isSchema(value);
                case SCHEMAS -> value.isArray() && !value.isEmpty() && all(value, Term::isSchema);
                case SCHEMAS_BY_NAME -> value.isObject() && all(value, Term::isSchema);
            };
        }

        /** Whether the value is itself a schema. */
        boolean isOneSchema(JsonNode value) {
            return (this == SCHEMA || this == ITEMS) && isSchema(value);
        }

        /** Whether the value's elements or fields are schemas. */
        boolean holdsSchemas(JsonNode value) {
            return value.isArray()
                    ? this == SCHEMAS || this == ITEMS
                    : value.isObject() && (this == SCHEMAS_BY_NAME || this == DEPENDENCIES);
        }
    }

    static @Nullable Term of(String name) {
        return ALL.get(name);
    }

    static Collection<String> names() {
        return ALL.keySet();
    }

    static boolean isSchema(JsonNode value) {
        return value.isObject() || value.isBoolean();
    }

    boolean isIn(Draft draft) {
        return !draft.isBefore(first) && !last.isBefore(draft);
    }

    private static void add(Shape shape, Draft first, String... names) {
        for (String name : names) {
            ALL.put(name, new Term(name, shape, first, Draft.V2020));
        }
    }

    private static boolean isType(JsonNode value) {
        return value.isTextual() && TYPE_NAMES.contains(value.textValue());
    }

    private static boolean isNames(JsonNode value) {
        return value.isArray() && all(value, JsonNode::isTextual);
    }

    private static boolean all(JsonNode container, Predicate<JsonNode> test) {
        return StreamSupport.stream(container.spliterator(), false).allMatch(test);
    }
}
