package io.tailrace.formats.json;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tailrace.contract.format.InvalidContractException;
import io.tailrace.formats.schema.SecretMarker;
import java.math.BigDecimal;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Joins a schema and all that it refers to into one schema of draft 2020-12, which has only the keywords that matter and
 * only references to its own {@code $defs}. A schema with a dynamic reference is copied for each scope in which it is
 * used. Used for one schema.
 */
final class Linker {

    /** Bounds the memory of a contract, which copies can make far larger than its files. */
    private static final int MAX_SUBSCHEMAS = 50_000;

    /** Their schemas apply to the value itself, not to a part of it. */
    private static final Set<String> IN_PLACE =
            Set.of("allOf", "anyOf", "oneOf", "not", "if", "then", "else", "dependentSchemas", "dependencies");

    private static final BigDecimal MAX_COUNT = BigDecimal.valueOf(Integer.MAX_VALUE);
    private static final JsonNodeFactory NODES = JsonNodeFactory.instance;

    private final Map<Use, Definition> definitions = new HashMap<>();
    private final List<Definition> inOrder = new ArrayList<>();
    private final Set<String> fieldNames = new HashSet<>();
    private int subschemas;

    private Linker() {}

    /** @param scope for each dynamic anchor, the outermost schema that has it */
    private record Use(Subschema schema, Map<String, Subschema> scope) {}

    /** The target of a reference. */
    private static final class Definition {
        final String name;
        final Use use;

        /** The definitions that it applies to the same value. */
        final List<Definition> inPlace = new ArrayList<>();

        final List<Definition> appliedBy = new ArrayList<>();

        Definition(String name, Use use) {
            this.name = name;
            this.use = use;
        }
    }

    static Linked link(Subschema root) throws InvalidContractException {
        Linker linker = new Linker();
        ObjectNode schema = NODES.objectNode().put("$ref", linker.refer(root, Map.of(), null));
        ObjectNode copies = schema.putObject("$defs");
        for (int i = 0; i < linker.inOrder.size(); i++) {
            Definition next = linker.inOrder.get(i);
            copies.set(next.name, linker.copy(next.use.schema, next.use.scope, next));
        }
        linker.refuseEndlessReferences();
        return new Linked(schema, Set.copyOf(linker.fieldNames));
    }

    private String refer(Subschema target, Map<String, Subschema> scope, @Nullable Definition sameValueAs) {
        Definition definition = definitions.computeIfAbsent(new Use(target, enter(scope, target)), use -> {
            inOrder.add(new Definition("d" + inOrder.size(), use));
            return inOrder.getLast();
        });
        if (sameValueAs != null) {
            sameValueAs.inPlace.add(definition);
            definition.appliedBy.add(sameValueAs);
        }
        return Linked.PREFIX + definition.name;
    }

    private static Map<String, Subschema> enter(Map<String, Subschema> scope, Subschema schema) {
        if (scope.keySet().containsAll(schema.resource.dynamicAnchors.keySet())) {
            return scope;
        }
        Map<String, Subschema> inner = new HashMap<>(schema.resource.dynamicAnchors);
        inner.putAll(scope);
        return inner;
    }

    /** @param sameValueAs the definition whose value this schema applies to; null within a part of that value */
    private JsonNode copy(Subschema schema, Map<String, Subschema> outer, @Nullable Definition sameValueAs)
            throws InvalidContractException {
        if (++subschemas > MAX_SUBSCHEMAS) {
            throw new InvalidContractException(
                    "with its references, the schema has more than %d parts; simplify it".formatted(MAX_SUBSCHEMAS));
        }
        if (schema.node.isBoolean()) {
            return schema.node;
        }
        Map<String, Subschema> scope = enter(outer, schema);
        ObjectNode copy = NODES.objectNode();
        for (Map.Entry<String, JsonNode> field : schema.node.properties()) {
            Term term = Term.of(field.getKey());
            if (term != null && isEffective(term.name(), schema)) {
                Definition parent = IN_PLACE.contains(term.name()) ? sameValueAs : null;
                put(copy, schema, term, copyValue(schema, term, scope, parent));
            }
        }
        for (String keyword : Documents.REFERENCES) {
            Subschema target = schema.targets.get(keyword);
            if (target != null && keyword.equals("$ref")) {
                copy.put(keyword, refer(target, scope, sameValueAs));
            } else if (target != null) {
                String anchor = SchemaFiles.fragment(schema.node.path(keyword).asText());
                boolean isDynamic = target.equals(target.resource.dynamicAnchors.get(anchor));
                String reference = refer(isDynamic ? scope.getOrDefault(anchor, target) : target, scope, sameValueAs);
                ArrayNode all = copy.path("allOf") instanceof ArrayNode present ? present : copy.putArray("allOf");
                all.addObject().put("$ref", reference);
            }
        }
        if (schema.resource.draft == Draft.V7 && !schema.isOnlyReference()) {
            putContent(copy, schema.node);
        }
        if (schema.node.path(SecretMarker.NAME).booleanValue()) {
            copy.put(SecretMarker.NAME, true);
        } else if (schema.isOnlyReference() && hasSecretBesideReference(schema.node)) {
            throw new InvalidContractException(
                    schema.problem(
                            "before draft 2019-09, what stands beside \"$ref\" has no effect, and here it declares a secret; put both into \"allOf\""));
        }
        return copy;
    }

    /** Only draft 7 has validators check a string's content. */
    private static void putContent(ObjectNode copy, JsonNode schema) {
        String encoding = schema.path("contentEncoding").asText();
        boolean isJson = schema.path("contentMediaType").asText().equals("application/json");
        if (encoding.equals("base64")) {
            copy.put(Assertions.CONTENT, isJson ? "JSON in base64" : "base64");
        } else if (encoding.isEmpty() && isJson) {
            copy.put(Assertions.CONTENT, "JSON");
        }
    }

    private static boolean hasSecretBesideReference(JsonNode schema) {
        return schema.properties().stream()
                .filter(field -> Term.of(field.getKey()) != null && !isDefinitions(field.getKey()))
                .anyMatch(field ->
                        field.getValue().findValues(SecretMarker.NAME).stream().anyMatch(JsonNode::booleanValue));
    }

    private static boolean isDefinitions(String keyword) {
        return keyword.equals("$defs") || keyword.equals("definitions");
    }

    static boolean isEffective(String keyword, Subschema schema) {
        if (schema.isOnlyReference() || Documents.REFERENCES.contains(keyword) || isDefinitions(keyword)) {
            return false;
        }
        return switch (keyword) {
            case "then", "else" -> schema.node.has("if");
            case "minContains", "maxContains" -> schema.node.has("contains");
            case "additionalItems" -> schema.node.path("items").isArray();
            case "exclusiveMinimum", "exclusiveMaximum" -> schema.resource.draft != Draft.V4;
            default -> true;
        };
    }

    private JsonNode copyValue(
            Subschema schema, Term term, Map<String, Subschema> scope, @Nullable Definition sameValueAs)
            throws InvalidContractException {
        JsonNode value = schema.node.path(term.name());
        String step = Subschema.step(term.name());
        if (term.shape().isOneSchema(value)) {
            return copy(schema.child(step), scope, sameValueAs);
        }
        if (!term.shape().holdsSchemas(value)) {
            return value;
        }
        if (value.isArray()) {
            ArrayNode copies = NODES.arrayNode();
            for (int i = 0; i < value.size(); i++) {
                copies.add(copy(schema.child(step + "/" + i), scope, sameValueAs));
            }
            return copies;
        }
        ObjectNode copies = NODES.objectNode();
        for (Map.Entry<String, JsonNode> field : value.properties()) {
            copies.set(
                    field.getKey(),
                    field.getValue().isArray()
                            ? field.getValue()
                            : copy(schema.child(step + Subschema.step(field.getKey())), scope, sameValueAs));
        }
        return copies;
    }

    /** Adds a keyword as draft 2020-12 writes it. The evaluator also knows {@code dependencies} in that draft. */
    private void put(ObjectNode copy, Subschema schema, Term term, JsonNode value) {
        String keyword = switch (term.name()) {
            case "items" -> value.isArray() ? "prefixItems" : "items";
            case "additionalItems" -> "items";
            case "minimum" -> schema.node.path("exclusiveMinimum").booleanValue() ? "exclusiveMinimum" : "minimum";
            case "maximum" -> schema.node.path("exclusiveMaximum").booleanValue() ? "exclusiveMaximum" : "maximum";
            default -> term.name();
        };
        if (term.shape() == Term.Shape.COUNT) {
            copy.put(keyword, value.decimalValue().min(MAX_COUNT).intValue());
        } else if (!keyword.equals("prefixItems") || !value.isEmpty()) {
            copy.set(keyword, value);
        }
        switch (keyword) {
            case "properties" -> value.fieldNames().forEachRemaining(fieldNames::add);
            case "required" -> value.forEach(name -> fieldNames.add(name.asText()));
            case "type" -> {
                String types = value.toString();
                if (schema.resource.draft == Draft.V4 && types.contains("integer") && !types.contains("number")) {
                    copy.put(Assertions.NO_FRACTION, true);
                }
            }
            default -> {}
        }
    }

    /** Removes the definitions that apply no others, until none is left or the rest forms a cycle. */
    private void refuseEndlessReferences() throws InvalidContractException {
        Deque<Definition> ending = new ArrayDeque<>();
        inOrder.stream().filter(each -> each.inPlace.isEmpty()).forEach(ending::add);
        while (!ending.isEmpty()) {
            Definition ended = ending.remove();
            for (Definition outer : ended.appliedBy) {
                outer.inPlace.remove(ended);
                if (outer.inPlace.isEmpty()) {
                    ending.add(outer);
                }
            }
        }
        for (Definition start : inOrder) {
            if (!start.inPlace.isEmpty()) {
                Definition inCycle = start;
                for (Set<Definition> seen = new HashSet<>(); seen.add(inCycle); ) {
                    inCycle = inCycle.inPlace.getFirst();
                }
                throw new InvalidContractException(
                        inCycle.use.schema.problem(
                                "the schema refers to itself for the same value, so a check would never end; a schema can recur only for a field or an element"));
            }
        }
    }
}
