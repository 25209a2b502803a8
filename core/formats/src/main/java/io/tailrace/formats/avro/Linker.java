package io.tailrace.formats.avro;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.tailrace.contract.format.InvalidContractException;
import io.tailrace.formats.avro.AvroFiles.Definition;
import io.tailrace.formats.schema.Limits;
import io.tailrace.formats.schema.SecretMarker;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Makes one self-contained schema of a file and the named types that it uses, each defined where it is first used.
 * Every client can read such a schema from a registry, whereas many cannot follow references.
 */
final class Linker {

    private static final Set<String> PRIMITIVES =
            Set.of("null", "boolean", "int", "long", "float", "double", "bytes", "string");

    private static final Set<String> COMPLEX = Set.of("record", "error", "enum", "fixed", "array", "map");

    private final AvroFiles files;
    private final boolean isContract;
    private final Map<String, Definition> defined = new HashMap<>();
    private final Map<String, JsonNode> defaults = new HashMap<>();

    /** @param defaults by the record's full name, a dot and the field's name; Avro's API does not give them as JSON */
    record Linked(String text, Map<String, JsonNode> defaults) {}

    /** The file and the namespace in which a type is written, and the number of types around it. */
    private record Place(String file, String namespace, int depth) {
        Place inside() {
            return new Place(file, namespace, depth + 1);
        }
    }

    private Linker(AvroFiles files, boolean isContract) {
        this.files = files;
        this.isContract = isContract;
    }

    /** @param event empty for a schema from a registry */
    static Linked link(AvroFiles files, String event) throws InvalidContractException {
        Linker linker = new Linker(files, !event.isEmpty());
        JsonNode root = event.isEmpty() ? files.rootJson() : mainType(files.rootJson(), event);
        String text = linker.type(root, new Place(files.root(), "", 0)).toString();
        if (text.length() > Limits.SCHEMA_BYTES) {
            throw new InvalidContractException(files.root() + ": with the types that it uses, the schema has more than "
                    + (Limits.SCHEMA_BYTES >> 20) + " MiB; shorten or split it");
        }
        return new Linked(text, linker.defaults);
    }

    /** A list of definitions is how a file holds several types. It means the record named like the event, else its last. */
    private static JsonNode mainType(JsonNode file, String event) {
        if (!file.isArray()) {
            return file;
        }
        String wanted = event.substring(event.lastIndexOf('.') + 1).replaceAll("[-_]", "");
        JsonNode last = file;
        JsonNode named = null;
        for (JsonNode type : file) {
            if (!AvroFiles.isDefinition(type)) {
                return file;
            }
            if (type.has("fields")) {
                last = type;
                String name = Definition.of("", type, "", true).name().replace("_", "");
                named = name.equalsIgnoreCase(wanted) ? type : named;
            }
        }
        return named == null ? last : named;
    }

    /** Leaves whatever is malformed as it is, for Avro's parser to refuse. */
    private JsonNode type(JsonNode type, Place place) throws InvalidContractException {
        if (place.depth() > Limits.DEPTH) {
            throw new InvalidContractException(
                    place.file() + ": types are nested more than " + Limits.DEPTH + " levels deep; flatten them");
        }
        if (type.isTextual()) {
            return PRIMITIVES.contains(type.asText()) ? type : reference(type.asText(), place);
        }
        if (type.isArray()) {
            ArrayNode union = JsonNodeFactory.instance.arrayNode();
            for (JsonNode branch : type) {
                union.add(type(branch, place.inside()));
            }
            return union;
        }
        checkAttributes(type, place);
        if (AvroFiles.isDefinition(type)) {
            return define(Definition.of(place.file(), type, place.namespace(), false), place.depth());
        }
        return type.path("type").isTextual() ? unnamed(type, place) : type;
    }

    private JsonNode unnamed(JsonNode type, Place place) throws InvalidContractException {
        String kind = type.path("type").asText();
        if (!PRIMITIVES.contains(kind) && !COMPLEX.contains(kind)) {
            // Avro before 1.12 took {"type": "Address"} for "Address", and ignored the other properties.
            if (isContract && type.has(SecretMarker.NAME)) {
                throw new InvalidContractException("%s: %s has no effect beside the name %s; move it to the field"
                        .formatted(place.file(), SecretMarker.NAME, kind));
            }
            return reference(kind, place);
        }
        String child = kind.equals("array") ? "items" : "values";
        if ((kind.equals("array") || kind.equals("map")) && type.has(child)) {
            return copy(type).set(child, type(type.path(child), place.inside()));
        }
        return type;
    }

    private JsonNode reference(String name, Place place) throws InvalidContractException {
        return define(files.find(place.file(), name, place.namespace(), defined), place.depth());
    }

    private JsonNode define(Definition definition, int depth) throws InvalidContractException {
        Definition earlier = defined.putIfAbsent(definition.fullName(), definition);
        if (earlier != null) {
            if (!isSame(earlier, definition)) {
                throw new InvalidContractException(
                        "%s: the type %s is defined differently in %s; keep one definition, and name the type elsewhere"
                                .formatted(definition.file(), definition.fullName(), earlier.file()));
            }
            return TextNode.valueOf(definition.fullName());
        }
        Place inside = new Place(definition.file(), definition.namespace(), depth + 1);
        checkAttributes(definition.json(), inside);
        ObjectNode linked = copy(definition.json()).put("name", definition.name());
        linked.put("namespace", definition.namespace());
        if (definition.json().path("fields").isArray()) {
            ArrayNode fields = linked.putArray("fields");
            for (JsonNode field : definition.json().path("fields")) {
                fields.add(field.has("type") ? field(definition, field, inside) : field);
            }
        }
        return linked;
    }

    private JsonNode field(Definition owner, JsonNode field, Place place) throws InvalidContractException {
        String name = owner.fullName() + "." + field.path("name").asText();
        checkAttributes(field, place);
        if (isContract
                && field.path("logicalType").asText().equals("decimal")
                && field.path("type").asText().equals("bytes")) {
            // The amount "1999" would pass as base64.
            throw new InvalidContractException(
                    "%s: Avro ignores the logicalType of the field %s; move it, with precision and scale, into the type"
                            .formatted(place.file(), name));
        }
        if (field.has("default")) {
            defaults.put(name, field.path("default"));
        }
        return copy(field).set("type", type(field.path("type"), place));
    }

    private void checkAttributes(JsonNode owner, Place place) throws InvalidContractException {
        if (!isContract) {
            return;
        }
        for (Map.Entry<String, JsonNode> property : owner.properties()) {
            String key = property.getKey();
            if (SecretMarker.isMisspelt(key)
                    || (key.equals(SecretMarker.NAME) && !property.getValue().isBoolean())) {
                throw new InvalidContractException("%s: this \"%s\" would hide nothing; write \"%s\": true"
                        .formatted(place.file(), key, SecretMarker.NAME));
            }
        }
        Optional<String> misspelling = Misspellings.find(owner);
        if (misspelling.isPresent()) {
            throw new InvalidContractException(place.file() + ": " + misspelling.get());
        }
    }

    /** Ignores the two properties that spell one full name in several ways. */
    private static boolean isSame(Definition one, Definition other) {
        Set<String> ignored = Set.of("name", "namespace");
        return one.json().equals(other.json())
                || copy(one.json()).remove(ignored).equals(copy(other.json()).remove(ignored));
    }

    private static ObjectNode copy(JsonNode object) {
        return JsonNodeFactory.instance.objectNode().setAll((ObjectNode) object);
    }
}
