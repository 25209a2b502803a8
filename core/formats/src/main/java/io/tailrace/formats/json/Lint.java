package io.tailrace.formats.json;

import com.fasterxml.jackson.databind.JsonNode;
import io.tailrace.contract.config.SpellingSuggestion;
import io.tailrace.contract.format.InvalidContractException;
import io.tailrace.formats.json.Subschema.Document;
import io.tailrace.formats.schema.SecretMarker;
import io.tailrace.formats.schema.UnappliedRules;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Refuses malformed keywords, and those that JSON Schema would ignore although their author meant them to check
 * something. Other unknown keywords pass, because tools keep their settings in them, such as {@code javaType}.
 */
final class Lint {

    private static final int MAX_PROBLEMS = 20;

    /** A shorter keyword is one slip from too many words, such as "if" from "id". */
    private static final int MIN_LETTERS = 4;

    private static final Pattern PUNCTUATION = Pattern.compile("[^a-z0-9]");

    /** What other schema languages call a keyword. */
    private static final Map<String, String> FOREIGN_NAMES = Map.of(
            "min", "minimum",
            "max", "maximum",
            "minlen", "minLength",
            "maxlen", "maxLength",
            "regex", "pattern",
            "regexp", "pattern",
            "fields", "properties",
            "property", "properties",
            "additionalproperty", "additionalProperties",
            "divisibleby", "multipleOf");

    /** Documentation, identifiers and the hints of code generators. Any other unknown keyword may be a rule. */
    private static final Pattern HARMLESS = Pattern.compile(
            "\\$.*|id|title|.*[dD]escriptions?|default|examples?|deprecated|"
                    + "readOnly|writeOnly|nullable|discriminator|version|self|components|x-secret|(existingJ|j)ava.*|ts[A-Z].*|connect\\..*");

    private final List<String> problems = new ArrayList<>();
    private final UnappliedRules unapplied = new UnappliedRules();

    private Lint() {}

    /** Returns a warning for each rule that a valid schema states without effect. */
    static List<String> check(List<Document> documents) throws InvalidContractException {
        Lint lint = new Lint();
        for (Document document : documents) {
            if (!SchemaFiles.isMetaSchema(document.file)) {
                document.byPointer.values().forEach(lint::checkKeywords);
            }
        }
        if (!lint.problems.isEmpty()) {
            throw new InvalidContractException(
                    lint.problems.stream().limit(MAX_PROBLEMS).toList());
        }
        return lint.unapplied.warnings();
    }

    private void checkKeywords(Subschema schema) {
        for (Map.Entry<String, JsonNode> field : schema.node.properties()) {
            Term term = Term.of(field.getKey());
            Optional<String> problem = term == null
                    ? ofUnknown(schema.node, field.getKey(), field.getValue())
                    : ofKnown(schema.resource.draft, term, field.getValue());
            problem.ifPresent(text -> problems.add(schema.problem(text)));
            withoutEffect(schema, field.getKey(), field.getValue())
                    .ifPresent(rule -> unapplied.add(
                            Expectations.printable(rule),
                            Expectations.printable(schema.resource.document.file + "#" + schema.pointer)));
        }
    }

    private static Optional<String> withoutEffect(Subschema schema, String keyword, JsonNode value) {
        if (HARMLESS.matcher(keyword).matches() || keyword.equals("definitions")) {
            return Optional.empty();
        }
        if (Term.of(keyword) != null && schema.isOnlyReference()) {
            return Optional.of("\"%s\" beside \"$ref\" before draft 2019-09".formatted(keyword));
        }
        if (keyword.equals("format") && !TextFormats.names().contains(value.asText())) {
            return Optional.of("the format " + value);
        }
        if (keyword.equals(UnappliedRules.TAGS)
                && !schema.node.path(SecretMarker.NAME).asBoolean()) {
            return Optional.of("the keyword \"" + keyword + "\"" + UnappliedRules.NO_SECRET);
        }
        boolean isApplied = switch (keyword) {
            case "contentEncoding" ->
                schema.resource.draft == Draft.V7 && value.asText().equals("base64");
            case "contentMediaType" ->
                schema.resource.draft == Draft.V7 && value.asText().equals("application/json");
            case "contentSchema" -> false;
            case "exclusiveMinimum", "exclusiveMaximum" -> true;
            default -> Term.of(keyword) != null && Linker.isEffective(keyword, schema);
        };
        return isApplied ? Optional.empty() : Optional.of("the keyword \"" + keyword + "\"");
    }

    private static Optional<String> ofKnown(Draft draft, Term term, JsonNode value) {
        if (!term.isIn(draft)) {
            return Optional.of("\"%s\" has no effect in this schema's draft; remove it, or set \"$schema\" to \"%s\""
                    .formatted(term.name(), term.last().address()));
        }
        if (!term.shape().accepts(value, draft)) {
            return Optional.of(
                    "\"%s\" must be %s".formatted(term.name(), term.shape().description()));
        }
        return switch (term.name()) {
            case "pattern" -> ofPattern(value.textValue());
            case "patternProperties" ->
                value.properties().stream()
                        .flatMap(field -> ofPattern(field.getKey()).stream())
                        .findFirst();
            case "format" -> ofFormat(value.textValue());
            case "properties" ->
                value.path(SecretMarker.NAME).isBoolean()
                        ? Optional.of("\"x-secret\" stands among the \"properties\"; move it into the field's schema")
                        : Optional.empty();
            default -> Optional.empty();
        };
    }

    private static Optional<String> ofUnknown(JsonNode schema, String keyword, JsonNode value) {
        if (keyword.equals(SecretMarker.NAME)) {
            return value.isBoolean() ? Optional.empty() : Optional.of("\"x-secret\" must be true or false");
        }
        if (SecretMarker.isMisspelt(keyword)) {
            return Optional.of("\"%s\" hides nothing; write \"x-secret\": true".formatted(keyword));
        }
        if (keyword.startsWith("x-")) {
            return Optional.empty();
        }
        JsonNode type = schema.path("type");
        if (keyword.equals("nullable")
                && value.booleanValue()
                && type.isTextual()
                && !type.asText().equals("null")) {
            return Optional.of("\"nullable\" belongs to OpenAPI 3.0 and has no effect; write \"type\": [%s, \"null\"]"
                    .formatted(type));
        }
        boolean looksLikeField = value.path("type").isTextual()
                && !schema.has("properties")
                && type.asText().equals("object");
        if (looksLikeField || value.has(SecretMarker.NAME)) {
            return Optional.of(
                    "\"%s\" is no keyword; if it is a field, move it into \"properties\"".formatted(keyword));
        }
        return meant(keyword)
                .map(meant -> "\"%s\" is no keyword; did you mean \"%s\"? A keyword of your own can begin with x-"
                        .formatted(keyword, meant));
    }

    private static Optional<String> meant(String keyword) {
        String letters = letters(keyword);
        return Optional.ofNullable(FOREIGN_NAMES.get(letters))
                .or(() -> Term.names().stream()
                        .filter(name -> letters(name).equals(letters))
                        .findFirst())
                .or(() -> Term.names().stream()
                        .filter(name -> name.length() >= MIN_LETTERS
                                && SpellingSuggestion.isOneSlipFrom(letters, letters(name)))
                        .findFirst());
    }

    private static Optional<String> ofPattern(String pattern) {
        try {
            Regex.compile(pattern);
            return Optional.empty();
        } catch (IllegalArgumentException e) {
            return Optional.of(
                    "the pattern %s is no regular expression of ECMA-262: %s".formatted(pattern, e.getMessage()));
        }
    }

    private static Optional<String> ofFormat(String format) {
        return TextFormats.names().stream()
                .filter(name -> !name.equals(format) && letters(name).equals(letters(format)))
                .findFirst()
                .map(name -> "the format \"%s\" checks nothing; did you mean \"%s\"?".formatted(format, name));
    }

    private static String letters(String word) {
        return PUNCTUATION.matcher(word.toLowerCase(Locale.ROOT)).replaceAll("");
    }
}
