package io.tailrace.formats.json;

import com.fasterxml.jackson.databind.JsonNode;
import io.tailrace.contract.format.Violation;
import io.tailrace.formats.json.Evaluation.Keyword;
import io.tailrace.formats.json.Evaluation.Schema;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Compiles a linked schema, and checks payloads against it. Thread-safe. */
final class Evaluator {

    private final Schema root;
    private final boolean needsEvaluated;
    private final Expectations expectations;

    Evaluator(Linked linked, boolean hasSecrets) {
        SchemaCompiler compiler = new SchemaCompiler();
        for (Map.Entry<String, JsonNode> each : linked.schema().path("$defs").properties()) {
            compiler.fill(compiler.target(Linked.PREFIX + each.getKey()), each.getValue());
        }
        root = compiler.target(linked.schema().path("$ref").asText());
        needsEvaluated = compiler.hasUnevaluated;
        expectations = new Expectations(linked.fieldNames(), hasSecrets);
    }

    /** Returns an empty list if the payload fits. */
    List<Violation> check(JsonNode payload) {
        try {
            return Budget.within(() -> {
                Outcome outcome =
                        new Evaluation(Budget.current(), needsEvaluated).apply(root, payload, Outcome.Place.ROOT);
                return outcome.fits() ? List.of() : expectations.violations(outcome.failures());
            });
        } catch (Budget.ExhaustedException _) {
            return List.of(new Violation(
                    Violation.ROOT,
                    "a payload that needs fewer steps to check; simplify the contract's alternatives and patterns"));
        }
    }

    private static final class SchemaCompiler {
        private static final List<String> LISTS = List.of("properties", "required", "allOf", "anyOf", "oneOf");
        private static final List<String> DEPENDENCIES =
                List.of("dependencies", "dependentRequired", "dependentSchemas");

        private final Map<String, Schema> targets = new HashMap<>();
        private boolean hasUnevaluated;

        Schema target(String reference) {
            return targets.computeIfAbsent(reference, _ -> new Schema());
        }

        /** A missing node becomes the schema that accepts everything. */
        Schema compile(JsonNode node) {
            Schema schema = new Schema();
            fill(schema, node);
            return schema;
        }

        void fill(Schema schema, JsonNode node) {
            if (Members.isFalse(node)) {
                schema.keywords.add((_, outcome) -> outcome.fail("false", node));
            }
            schema.weight = node.isObject() ? weight(node) : 0;
            List<String> names = new ArrayList<>();
            node.fieldNames().forEachRemaining(names::add);
            names.sort(Comparator.comparingInt(SchemaCompiler::rank));
            for (String name : names) {
                hasUnevaluated |= name.startsWith("unevaluated");
                Keyword keyword = keyword(name, node);
                if (keyword != null) {
                    schema.keywords.add(keyword);
                }
            }
        }

        /** Returns null for a keyword that checks nothing, or that another keyword reads. */
        private @Nullable Keyword keyword(String name, JsonNode schema) {
            JsonNode value = schema.path(name);
            return switch (name) {
                case "$ref" -> Combinations.reference(target(value.asText()));
                case "allOf" -> Combinations.allOf(list(value));
                case "anyOf", "oneOf" -> Combinations.alternatives(name, value, list(value));
                case "not" -> Combinations.not(value, compile(value));
                case "if" ->
                    Combinations.condition(compile(value), compile(schema.path("then")), compile(schema.path("else")));
                case "dependencies", "dependentRequired", "dependentSchemas" ->
                    Combinations.dependencies(name, value, byName(value));
                case "required" -> Members.required(value);
                case "properties" -> Members.properties(byName(value));
                case "patternProperties" -> Members.patternProperties(byName(value));
                case "additionalProperties" -> Members.additionalProperties(schema, compile(value));
                case "unevaluatedProperties" -> Members.unevaluatedProperties(value, compile(value));
                case "propertyNames" -> Members.propertyNames(value, compile(value));
                case "prefixItems" -> Members.prefixItems(list(value));
                case "items" -> Members.items(schema, compile(value));
                case "unevaluatedItems" -> Members.unevaluatedItems(value, compile(value));
                case "contains" -> Members.contains(schema, compile(value));
                default -> Assertions.compile(name, value);
            };
        }

        private List<Schema> list(JsonNode schemas) {
            List<Schema> compiled = new ArrayList<>();
            schemas.forEach(each -> compiled.add(compile(each)));
            return compiled;
        }

        private Map<String, Schema> byName(JsonNode schemas) {
            Map<String, Schema> compiled = new LinkedHashMap<>();
            schemas.properties().forEach(each -> compiled.put(each.getKey(), compile(each.getValue())));
            return compiled;
        }

        /** The most telling violations come first. The unevaluated keywords need the results of all others. */
        private static int rank(String keyword) {
            return switch (keyword) {
                case "type" -> 0;
                case "properties" -> 1;
                case "patternProperties" -> 2;
                case "unevaluatedProperties", "unevaluatedItems" -> 4;
                default -> 3;
            };
        }

        /** Returns the steps of applying a schema once, without its subschemas. */
        private static int weight(JsonNode schema) {
            int weight = 1;
            for (String keyword : LISTS) {
                weight += schema.path(keyword).size();
            }
            for (String keyword : DEPENDENCIES) {
                for (JsonNode dependency : schema.path(keyword)) {
                    weight += 1 + dependency.size();
                }
            }
            return weight;
        }
    }
}
