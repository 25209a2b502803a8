package io.tailrace.formats.avro;

import com.fasterxml.jackson.databind.JsonNode;
import io.tailrace.contract.config.SpellingSuggestion;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/** Finds misspelt attributes and logical types. Avro takes them for custom ones, and so ignores them. */
final class Misspellings {

    private static final String LOGICAL_TYPE = "logicalType";

    private static final List<String> ATTRIBUTES = List.of(LOGICAL_TYPE, "default", "aliases");

    private static final List<String> DECIMAL_ATTRIBUTES = List.of("precision", "scale");

    private static final List<String> LOGICAL_TYPES = List.of(
            "decimal",
            "big-decimal",
            "uuid",
            "date",
            "duration",
            "time-millis",
            "time-micros",
            "timestamp-millis",
            "timestamp-micros",
            "timestamp-nanos",
            "local-timestamp-millis",
            "local-timestamp-micros",
            "local-timestamp-nanos");

    /** One slip turns a shorter word into another, such as uuid into ulid. */
    private static final int MIN_LETTERS = 5;

    private static final Pattern SEPARATOR = Pattern.compile("[-_. ]");

    private Misspellings() {}

    /** Returns the first problem among the attributes of a type or field. */
    static Optional<String> find(JsonNode owner) {
        String logicalType = owner.path(LOGICAL_TYPE).asText();
        for (Map.Entry<String, JsonNode> property : owner.properties()) {
            String key = property.getKey();
            Optional<String> meant = key.equals("alias") ? Optional.of("aliases") : meant(key, ATTRIBUTES);
            if (meant.isEmpty() && logicalType.equals("decimal")) {
                meant = meant(key, DECIMAL_ATTRIBUTES);
            }
            if (meant.isPresent() && !owner.has(meant.get())) {
                return Optional.of(problem("attribute", key, meant.get()));
            }
        }
        return meant(logicalType, LOGICAL_TYPES).map(name -> problem("logical type", logicalType, name));
    }

    private static Optional<String> meant(String text, List<String> known) {
        if (known.contains(text) || text.startsWith("x-")) {
            return Optional.empty();
        }
        String letters = letters(text);
        return known.stream()
                .filter(name -> name.length() < MIN_LETTERS
                        ? letters.equals(name)
                        : SpellingSuggestion.isOneSlipFrom(letters, letters(name)))
                .findFirst();
    }

    private static String letters(String word) {
        return SEPARATOR.matcher(word.toLowerCase(Locale.ROOT)).replaceAll("");
    }

    private static String problem(String kind, String text, String meant) {
        return "Avro ignores the %s \"%s\"; did you mean \"%s\"? One of your own can begin with x-"
                .formatted(kind, text, meant);
    }
}
