package io.tailrace.formats.json;

import com.fasterxml.jackson.databind.JsonNode;
import com.networknt.schema.Error;
import com.networknt.schema.path.NodePath;
import io.tailrace.contract.format.Violation;
import io.tailrace.formats.schema.Walk;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/**
 * Words the validator's errors from the schema alone. The validator's own messages quote the payload.
 *
 * @param fieldNames those that a path may show
 */
record Expectations(Set<String> fieldNames, boolean hasSecrets) {

    private static final int MAX_QUOTED = 200;
    private static final Pattern UNPRINTABLE = Pattern.compile("[\\p{Cc}\\p{Cs}\\p{Zl}\\p{Zp}]");

    static String printable(String text) {
        return UNPRINTABLE.matcher(text).replaceAll("?");
    }

    List<Violation> violations(List<Error> errors) {
        Walk walk = new Walk();
        for (Error error : errors) {
            NodePath place = error.getInstanceLocation();
            int depth = place.getNameCount();
            for (int i = 0; i < depth; i++) {
                enter(walk, place.getElement(i));
            }
            add(walk, error);
            for (int i = 0; i < depth; i++) {
                walk.leave();
            }
        }
        return walk.violations().stream().distinct().toList();
    }

    private void enter(Walk walk, Object step) {
        if (step instanceof Integer index) {
            walk.enter(index);
        } else if (fieldNames.contains(step.toString())) {
            walk.enter(step.toString());
        } else {
            walk.enterKey();
        }
    }

    private void add(Walk walk, Error error) {
        switch (error.getKeyword()) {
            case "additionalProperties", "unevaluatedProperties" -> walk.unknownField(error.getProperty(), hasSecrets);
            case "required" -> {
                enter(walk, error.getProperty());
                walk.expected("a value, because the field is required");
                walk.leave();
            }
            default -> walk.expected(printable(expected(error)));
        }
    }

    private static String expected(Error error) {
        JsonNode value = error.getSchemaNode();
        return switch (error.getKeyword()) {
            case "type" -> String.join(" or ", types(value).distinct().toList());
            case Assertions.NO_FRACTION -> "integer, written without a fraction";
            case "const" -> quote(value.toString());
            case "enum" -> "one of " + quote(value.toString());
            case "minimum" -> "at least " + quote(value.asText());
            case "maximum" -> "at most " + quote(value.asText());
            case "exclusiveMinimum" -> "more than " + quote(value.asText());
            case "exclusiveMaximum" -> "less than " + quote(value.asText());
            case "multipleOf" -> "a multiple of " + quote(value.asText());
            case "minLength" -> "at least " + count(value, "character");
            case "maxLength" -> "at most " + count(value, "character");
            case "minItems" -> "at least " + count(value, "element");
            case "maxItems" -> "at most " + count(value, "element");
            case "minProperties" -> "at least " + count(value, "field");
            case "maxProperties" -> "at most " + count(value, "field");
            case "pattern" -> "text that matches " + quote(value.asText());
            case Assertions.FORMAT -> "the format " + value.asText();
            case Assertions.CONTENT -> "text that contains " + value.asText();
            case "uniqueItems" -> "elements that all differ";
            case "items", "unevaluatedItems" -> "no further elements";
            case "contains", "minContains", "maxContains" -> "the allowed number of elements that fit \"contains\"";
            case "dependentRequired", "dependencies" ->
                "the fields %s beside \"%s\""
                        .formatted(quote(value.path(error.getProperty()).toString()), error.getProperty());
            case "propertyNames" -> "field names that fit \"propertyNames\"";
            case "anyOf", "oneOf" -> "one of the %d alternatives of \"%s\"".formatted(value.size(), error.getKeyword());
            case Trials.SEVERAL -> "only one alternative of \"oneOf\" to fit";
            case "not" -> "a value that does not fit \"not\"";
            case "false" -> "no value";
            default -> "a value that fits \"" + error.getKeyword() + "\"";
        };
    }

    private static Stream<String> types(JsonNode value) {
        return value.isArray()
                ? StreamSupport.stream(value.spliterator(), false).flatMap(Expectations::types)
                : Stream.of(value.asText());
    }

    private static String count(JsonNode value, String noun) {
        return value.intValue() + " " + noun + (value.intValue() == 1 ? "" : "s");
    }

    private static String quote(String text) {
        return text.length() <= MAX_QUOTED ? text : text.substring(0, MAX_QUOTED) + "…";
    }
}
