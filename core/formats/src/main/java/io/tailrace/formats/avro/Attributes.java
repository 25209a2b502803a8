package io.tailrace.formats.avro;

import com.fasterxml.jackson.databind.JsonNode;
import io.tailrace.formats.schema.SecretMarker;
import io.tailrace.formats.schema.UnappliedRules;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Finds the attributes that have no effect where they stand. Any custom attribute may be a rule, such as {@code
 * maxLength} or {@code confluent:tags}, so only documentation and the hints of known tools are passed over.
 */
final class Attributes {

    private static final Pattern HARMLESS = Pattern.compile(
            "type|name|namespace|aliases|order|docs?|description|title" + "|_*comment|examples?|version|deprecated|"
                    + SecretMarker.NAME + "|(avro\\.java|java|connect\\.|arg\\.).*");

    private static final Set<String> OF_LOGICAL_TYPES = Set.of("logicalType", "precision", "scale");

    private Attributes() {}

    static void checkField(JsonNode field, String place, UnappliedRules rules) {
        for (String name : others(field, Set.of("default"))) {
            String fix = OF_LOGICAL_TYPES.contains(name) ? " on a field; move it into the field's type" : "";
            boolean isExposed = name.equals(UnappliedRules.TAGS)
                    && !field.path(SecretMarker.NAME).asBoolean();
            rules.add(describe(name) + (isExposed ? UnappliedRules.NO_SECRET : fix), place);
        }
    }

    /** {@link TypeCompiler} checks whether a logical type is known, and fits its type. */
    static void checkType(JsonNode type, String place, UnappliedRules rules) {
        boolean isDecimal = type.path("logicalType").asText().equals("decimal");
        String kind = type.path("type").asText();
        Set<String> known = switch (kind) {
            case "record", "error" -> Set.of("fields", "logicalType");
            case "enum" -> Set.of("symbols", "default", "logicalType");
            case "fixed" -> Set.of("size", "logicalType");
            // The specification's examples give these a default, which many files have copied.
            case "array" -> Set.of("items", "default", "logicalType");
            case "map" -> Set.of("values", "default", "logicalType");
            default -> Linker.PRIMITIVES.contains(kind) ? Set.of("logicalType") : Set.of();
        };
        for (String name : others(type, known)) {
            if (!isDecimal || known.isEmpty() || !OF_LOGICAL_TYPES.contains(name)) {
                rules.add(describe(name) + (name.equals("default") ? " in a type; move it to the field" : ""), place);
            }
        }
    }

    private static List<String> others(JsonNode owner, Set<String> known) {
        return owner.properties().stream()
                .map(attribute -> attribute.getKey())
                .filter(name -> !known.contains(name) && !HARMLESS.matcher(name).matches())
                .toList();
    }

    private static String describe(String name) {
        return "the attribute \"" + name + "\"";
    }
}
