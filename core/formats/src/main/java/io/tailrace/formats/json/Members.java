package io.tailrace.formats.json;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.tailrace.formats.json.Evaluation.Keyword;
import io.tailrace.formats.json.Evaluation.Schema;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** The keywords that concern the fields of an object or the elements of an array. */
final class Members {

    private Members() {}

    private interface FieldFilter {
        boolean selects(Outcome outcome, int position, String name);
    }

    private interface ElementFilter {
        boolean selects(Outcome outcome, int index);
    }

    static boolean isFalse(JsonNode schema) {
        return schema.isBoolean() && !schema.booleanValue();
    }

    static Keyword required(JsonNode names) {
        return (_, outcome) -> {
            for (JsonNode name : names) {
                if (outcome.value.isObject() && !outcome.value.has(name.asText())) {
                    outcome.fail("required", names, name.asText());
                }
            }
        };
    }

    static Keyword properties(Map<String, Schema> schemas) {
        return (evaluation, outcome) -> {
            for (Map.Entry<String, Schema> each : schemas.entrySet()) {
                JsonNode field = outcome.value.get(each.getKey());
                if (field != null) {
                    outcome.addFailures(evaluation.apply(each.getValue(), field, outcome.place.child(each.getKey())));
                }
            }
            if (evaluation.needsEvaluated) {
                int position = 0;
                for (Map.Entry<String, JsonNode> field : outcome.value.properties()) {
                    if (schemas.containsKey(field.getKey())) {
                        outcome.evaluated().set(position);
                    }
                    position++;
                }
            }
        };
    }

    static Keyword patternProperties(Map<String, Schema> schemas) {
        List<Keyword> patterns = new ArrayList<>();
        schemas.forEach((pattern, schema) -> {
            Regex regex = Regex.compile(pattern);
            patterns.add(fields(
                    "patternProperties", TextNode.valueOf(pattern), schema, (_, _, name) -> regex.matches(name)));
        });
        return (evaluation, outcome) -> {
            if (outcome.value.isObject() && !outcome.value.isEmpty()) {
                for (Keyword pattern : patterns) {
                    pattern.apply(evaluation, outcome);
                }
            }
        };
    }

    static Keyword additionalProperties(JsonNode parent, Schema schema) {
        JsonNode declared = parent.path("properties");
        List<Regex> patterns = new ArrayList<>();
        parent.path("patternProperties").fieldNames().forEachRemaining(each -> patterns.add(Regex.compile(each)));
        return fields(
                "additionalProperties",
                parent.path("additionalProperties"),
                schema,
                (_, _, name) -> !declared.has(name) && patterns.stream().noneMatch(each -> each.matches(name)));
    }

    static Keyword unevaluatedProperties(JsonNode argument, Schema schema) {
        return fields(
                "unevaluatedProperties",
                argument,
                schema,
                (outcome, at, _) -> !outcome.evaluated().get(at));
    }

    static Keyword propertyNames(JsonNode argument, Schema schema) {
        return (evaluation, outcome) -> {
            for (Map.Entry<String, JsonNode> field : outcome.value.properties()) {
                if (!evaluation
                        .apply(schema, TextNode.valueOf(field.getKey()), outcome.place)
                        .fits()) {
                    outcome.fail("propertyNames", argument);
                    return;
                }
            }
        };
    }

    static Keyword prefixItems(List<Schema> schemas) {
        return (evaluation, outcome) -> {
            for (int i = 0; i < Math.min(schemas.size(), length(outcome)); i++) {
                outcome.addFailures(applyToElement(evaluation, schemas.get(i), outcome, i));
                outcome.evaluated().set(i);
            }
        };
    }

    static Keyword items(JsonNode parent, Schema schema) {
        int first = parent.path("prefixItems").size();
        return elements("items", parent.path("items"), schema, (_, index) -> index >= first);
    }

    static Keyword unevaluatedItems(JsonNode argument, Schema schema) {
        return elements(
                "unevaluatedItems",
                argument,
                schema,
                (outcome, index) -> !outcome.evaluated().get(index));
    }

    static Keyword contains(JsonNode parent, Schema schema) {
        int least = parent.path("minContains").asInt(1);
        int most = parent.path("maxContains").asInt(Integer.MAX_VALUE);
        return (evaluation, outcome) -> {
            int fitting = 0;
            for (int i = 0; i < length(outcome); i++) {
                if (applyToElement(evaluation, schema, outcome, i).fits()) {
                    fitting++;
                    outcome.evaluated().set(i);
                }
            }
            if (outcome.value.isArray() && (fitting < least || fitting > most)) {
                outcome.fail("contains", parent.path("contains"));
            }
        };
    }

    private static Keyword fields(String keyword, JsonNode argument, Schema schema, FieldFilter filter) {
        return (evaluation, outcome) -> {
            int position = 0;
            for (Map.Entry<String, JsonNode> field : outcome.value.properties()) {
                String name = field.getKey();
                if (filter.selects(outcome, position, name)) {
                    outcome.evaluated().set(position);
                    if (isFalse(argument)) {
                        outcome.fail(keyword, argument, name);
                    } else {
                        outcome.addFailures(evaluation.apply(schema, field.getValue(), outcome.place.child(name)));
                    }
                }
                position++;
            }
        };
    }

    private static Keyword elements(String keyword, JsonNode argument, Schema schema, ElementFilter filter) {
        return (evaluation, outcome) -> {
            for (int i = 0; i < length(outcome); i++) {
                if (filter.selects(outcome, i)) {
                    if (isFalse(argument)) {
                        outcome.fail(keyword, argument);
                        return;
                    }
                    outcome.addFailures(applyToElement(evaluation, schema, outcome, i));
                    outcome.evaluated().set(i);
                }
            }
        };
    }

    private static Outcome applyToElement(Evaluation evaluation, Schema schema, Outcome array, int index) {
        return evaluation.apply(schema, array.value.path(index), array.place.child(index));
    }

    private static int length(Outcome outcome) {
        return outcome.value.isArray() ? outcome.value.size() : 0;
    }
}
