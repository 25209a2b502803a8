package io.tailrace.formats.avro;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.json.JsonReadFeature;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tailrace.contract.format.InvalidContractException;
import io.tailrace.formats.schema.Limits;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Finds named types in the files of a directory or a registry. Avro has no imports, so any file may define one. */
final class AvroFiles {

    private static final Set<String> NAMED = Set.of("record", "error", "enum", "fixed");

    /** Comments are not JSON, but Avro's own parser takes them, and many files begin with a licence. */
    private static final ObjectMapper MAPPER = new ObjectMapper(JsonFactory.builder()
                    .enable(JsonReadFeature.ALLOW_JAVA_COMMENTS)
                    .streamReadConstraints(StreamReadConstraints.builder()
                            .maxNestingDepth(Limits.DEPTH)
                            .maxNumberLength(Limits.DIGITS)
                            .build())
                    .build())
            .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);

    private final String root;
    private final Map<String, String> texts;
    private final Map<String, ParsedFile> parsed = new HashMap<>();

    /**
     * Where a named type is defined.
     *
     * @param namespace empty for none
     * @param isTopLevel whether it stands outside any other type
     */
    record Definition(String file, JsonNode json, String namespace, String name, boolean isTopLevel) {

        /** @param enclosing the namespace of the surrounding type */
        static Definition of(String file, JsonNode json, String enclosing, boolean isTopLevel) {
            String name = json.path("name").asText();
            int dot = name.lastIndexOf('.');
            String namespace =
                    json.path("namespace").isTextual() ? json.path("namespace").asText() : enclosing;
            return new Definition(
                    file, json, dot < 0 ? namespace : name.substring(0, dot), name.substring(dot + 1), isTopLevel);
        }

        String fullName() {
            return namespace.isEmpty() ? name : namespace + "." + name;
        }
    }

    private record ParsedFile(JsonNode json, Map<String, Definition> definitions) {}

    AvroFiles(String root, Map<String, String> texts) {
        this.root = root;
        this.texts = new TreeMap<>(texts);
    }

    static boolean isDefinition(JsonNode type) {
        return NAMED.contains(type.path("type").asText()) && type.path("name").isTextual();
    }

    String root() {
        return root;
    }

    JsonNode rootJson() throws InvalidContractException {
        return parse(root).json();
    }

    /**
     * Finds the type that a file refers to: in that file, else in the root, else in any other.
     *
     * @param namespace that of the surrounding type
     * @param known the types that the schema has already, by their full names
     */
    Definition find(String file, String name, String namespace, Map<String, Definition> known)
            throws InvalidContractException {
        String fullName = name.contains(".") || namespace.isEmpty() ? name : namespace + "." + name;
        // Like Avro's parser, this falls back on a type without a namespace.
        List<String> candidates = List.of(fullName, name.startsWith(".") ? name.substring(1) : name);
        for (String candidate : candidates) {
            Definition near = parse(file).definitions().get(candidate);
            near = near == null ? parse(root).definitions().get(candidate) : near;
            near = near == null ? known.get(candidate) : near;
            if (near != null) {
                return near;
            }
        }
        List<String> unreadable = new ArrayList<>();
        for (String candidate : candidates) {
            Definition far = findAnywhere(file, candidate, unreadable);
            if (far != null) {
                return far;
            }
        }
        throw new InvalidContractException("%s: no file defines the type %s; mend the name, or add its .avsc file%s"
                .formatted(file, fullName, unreadable.isEmpty() ? "" : " (unreadable: " + unreadable.getFirst() + ")"));
    }

    /** Whether the list of the type's file defines the same name in another way. */
    boolean hasRival(Definition type) throws InvalidContractException {
        for (JsonNode other : parse(type.file()).json()) {
            if (isDefinition(other)
                    && Definition.of(type.file(), other, "", true).fullName().equals(type.fullName())
                    && !Linker.isSame(type, Definition.of(type.file(), other, "", true))) {
                return true;
            }
        }
        return false;
    }

    private @Nullable Definition findAnywhere(String from, String fullName, List<String> unreadable)
            throws InvalidContractException {
        String name = fullName.substring(fullName.lastIndexOf('.') + 1);
        List<Definition> found = new ArrayList<>();
        for (Map.Entry<String, String> file : texts.entrySet()) {
            try {
                if (file.getValue().contains(name + "\"")) {
                    Definition definition = parse(file.getKey()).definitions().get(fullName);
                    if (definition != null) {
                        found.add(definition);
                    }
                }
            } catch (InvalidContractException e) {
                unreadable.addAll(e.problems());
            }
        }
        if (found.stream().anyMatch(Definition::isTopLevel)) {
            found.removeIf(definition -> !definition.isTopLevel());
        }
        for (Definition other : found) {
            if (!other.json().equals(found.getFirst().json())) {
                throw new InvalidContractException(
                        "%s: %s and %s define the type %s differently; define it in this file, or rename one"
                                .formatted(from, found.getFirst().file(), other.file(), fullName));
            }
        }
        return found.isEmpty() ? null : found.getFirst();
    }

    private ParsedFile parse(String file) throws InvalidContractException {
        ParsedFile result = parsed.get(file);
        if (result == null) {
            result = new ParsedFile(read(file), new HashMap<>());
            index(file, result.json(), "", true, result.definitions());
            parsed.put(file, result);
        }
        return result;
    }

    private JsonNode read(String file) throws InvalidContractException {
        try {
            return MAPPER.readTree(texts.getOrDefault(file, ""));
        } catch (JsonProcessingException e) {
            JsonLocation place = e.getLocation();
            throw new InvalidContractException(
                    place == null
                            ? "%s: expected at most %d levels of nesting, and numbers of at most %d digits"
                                    .formatted(file, Limits.DEPTH, Limits.DIGITS)
                            : file + ": expected valid JSON at line " + place.getLineNr() + ", column "
                                    + place.getColumnNr());
        }
    }

    private static void index(
            String file, JsonNode type, String namespace, boolean isTopLevel, Map<String, Definition> definitions) {
        if (type.isArray()) {
            type.forEach(branch -> index(file, branch, namespace, isTopLevel, definitions));
        } else if (isDefinition(type)) {
            Definition definition = Definition.of(file, type, namespace, isTopLevel);
            definitions.putIfAbsent(definition.fullName(), definition);
            type.path("fields")
                    .forEach(field -> index(file, field.path("type"), definition.namespace(), false, definitions));
        } else if (type.isObject()) {
            index(file, type.path("items"), namespace, false, definitions);
            index(file, type.path("values"), namespace, false, definitions);
        }
    }
}
