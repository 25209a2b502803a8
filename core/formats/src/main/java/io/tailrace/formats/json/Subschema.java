package io.tailrace.formats.json;

import com.fasterxml.jackson.databind.JsonNode;
import java.net.URI;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/** A schema at one place in a file. {@link Documents} fills the collections; instances are compared by identity. */
final class Subschema {

    final JsonNode node;
    final String pointer;
    final Resource resource;

    /** Where its references lead, by their keywords, before a dynamic scope is considered. */
    final Map<String, Subschema> targets = new HashMap<>();

    Subschema(JsonNode node, String pointer, Resource resource) {
        this.node = node;
        this.pointer = pointer;
        this.resource = resource;
    }

    /** One file. */
    static final class Document {
        final String file;

        /** By which a registry is to know it. */
        final String name;

        final String text;
        final JsonNode tree;
        final Map<String, Subschema> byPointer = new LinkedHashMap<>();
        final Set<Document> references = new LinkedHashSet<>();

        Document(String file, String name, String text, JsonNode tree) {
            this.file = file;
            this.name = name;
            this.text = text;
            this.tree = tree;
        }

        Subschema at(String pointer) {
            return Objects.requireNonNull(byPointer.get(pointer), pointer);
        }
    }

    /** A file's root or a schema with {@code $id}, from which references and anchors are resolved. */
    static final class Resource {
        final Document document;
        final String pointer;
        final URI base;
        final Draft draft;
        final Map<String, Subschema> anchors = new HashMap<>();

        /** {@code $recursiveAnchor} counts as one with the empty name. */
        final Map<String, Subschema> dynamicAnchors = new HashMap<>();

        Resource(Document document, String pointer, URI base, Draft draft) {
            this.document = document;
            this.pointer = pointer;
            this.base = base;
            this.draft = draft;
        }
    }

    /** Returns one step of a JSON pointer. */
    static String step(String name) {
        return "/" + name.replace("~", "~0").replace("/", "~1");
    }

    /** Returns the schema at a pointer that is relative to this one. */
    Subschema child(String steps) {
        return resource.document.at(pointer + steps);
    }

    /** Before draft 2019-09, the keywords beside {@code $ref} have no effect. */
    boolean isOnlyReference() {
        return resource.draft.isBefore(Draft.V2019) && node.has("$ref");
    }

    /** Returns a problem in one line, with its file and place. */
    String problem(String text) {
        return Expectations.printable(
                resource.document.file + (pointer.isEmpty() ? "" : " at " + pointer) + ": " + text);
    }
}
