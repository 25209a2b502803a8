package io.tailrace.formats.json;

import com.fasterxml.jackson.databind.JsonNode;
import io.tailrace.contract.format.InvalidContractException;
import io.tailrace.formats.json.Subschema.Document;
import io.tailrace.formats.json.Subschema.Resource;
import io.tailrace.formats.schema.Limits;
import io.tailrace.formats.schema.StrictJson;
import java.net.URI;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Reads a schema and the files that it refers to, and resolves all their references. Used for one schema. */
final class Documents {

    static final List<String> REFERENCES = List.of("$ref", "$dynamicRef", "$recursiveRef");

    private final SchemaFiles files;
    private final boolean isRegistered;
    private final Map<String, Document> byFile = new LinkedHashMap<>();
    private final Map<URI, Resource> resources = new HashMap<>();
    private final Deque<Subschema> unresolved = new ArrayDeque<>();
    private long size;

    private Documents(SchemaFiles files, boolean isRegistered) {
        this.files = files;
        this.isRegistered = isRegistered;
    }

    /**
     * Returns the root's document first, and the others in an order that does not depend on the order of fields.
     *
     * @param isRegistered whether the files are a registry's
     */
    static List<Document> read(String root, SchemaFiles files, boolean isRegistered) throws InvalidContractException {
        Documents documents = new Documents(files, isRegistered);
        documents.open(root, root, files.text(root), SchemaFiles.addressOf(root), Draft.V2020);
        while (!documents.unresolved.isEmpty()) {
            Subschema schema = documents.unresolved.remove();
            for (String keyword : REFERENCES) {
                JsonNode reference = schema.node.path(keyword);
                if (reference.isTextual()) {
                    schema.targets.put(keyword, documents.resolve(schema, reference.textValue()));
                }
            }
        }
        return new ArrayList<>(documents.byFile.values());
    }

    private Resource open(String file, String name, String text, URI address, Draft inherited)
            throws InvalidContractException {
        Document document = byFile.get(file);
        if (document == null) {
            size += text.length();
            if (size > Limits.SCHEMA_BYTES) {
                throw new InvalidContractException(
                        "the schema with the files that it refers to is larger than %d MiB; remove what the event does not need"
                                .formatted(Limits.SCHEMA_BYTES >> 20));
            }
            document = new Document(file, name, text, StrictJson.parseSchema(file, text));
            if (!Term.isSchema(document.tree)) {
                throw new InvalidContractException(file + ": a JSON Schema must be an object");
            }
            byFile.put(file, document);
            index(document.tree, "", new Resource(document, "", address, inherited));
        }
        Resource resource = document.at("").resource;
        resources.putIfAbsent(address, resource);
        return resource;
    }

    private Subschema index(JsonNode node, String pointer, Resource outer) throws InvalidContractException {
        Subschema known = outer.document.byPointer.get(pointer);
        if (known != null) {
            return known;
        }
        Subschema schema = new Subschema(node, pointer, resourceOf(new Subschema(node, pointer, outer)));
        outer.document.byPointer.put(pointer, schema);
        unresolved.add(schema);
        addAnchors(schema);
        for (String keyword : sortedNames(node)) {
            Term term = Term.of(keyword);
            JsonNode value = node.path(keyword);
            String place = pointer + Subschema.step(keyword);
            if (term != null && term.shape().isOneSchema(value)) {
                index(value, place, schema.resource);
            } else if (term != null && term.shape().holdsSchemas(value)) {
                indexEach(value, place, schema.resource);
            }
        }
        return schema;
    }

    private void indexEach(JsonNode container, String pointer, Resource resource) throws InvalidContractException {
        for (int i = 0; container.isArray() && i < container.size(); i++) {
            if (Term.isSchema(container.path(i))) {
                index(container.path(i), pointer + "/" + i, resource);
            }
        }
        for (String name : sortedNames(container)) {
            if (Term.isSchema(container.path(name))) {
                index(container.path(name), pointer + Subschema.step(name), resource);
            }
        }
    }

    /** Returns a new resource if the schema has an id or names a draft, and otherwise the enclosing one. */
    private Resource resourceOf(Subschema schema) throws InvalidContractException {
        Resource outer = schema.resource;
        JsonNode named = schema.node.path("$schema");
        Draft draft =
                named.isMissingNode() ? outer.draft : Draft.of(named.asText()).orElse(null);
        if (draft == null) {
            throw new InvalidContractException(schema.problem(
                    "\"$schema\" is %s, which is none of the drafts 4, 6, 7, 2019-09 and 2020-12; write \"%s\""
                            .formatted(named, Draft.V2020.address())));
        }
        boolean ignoresId = draft.isBefore(Draft.V2019) && schema.node.has("$ref") && !schema.pointer.isEmpty();
        String id = ignoresId ? "" : SchemaFiles.beforeFragment(text(schema.node, draft.idKeyword()));
        if (id.isEmpty() && draft == outer.draft) {
            return outer;
        }
        URI base = id.isEmpty() ? outer.base : address(schema, outer.base, id);
        Resource resource = new Resource(outer.document, schema.pointer, base, draft);
        if (!id.isEmpty()) {
            resources.putIfAbsent(base, resource);
        }
        return resource;
    }

    private static void addAnchors(Subschema schema) {
        Resource resource = schema.resource;
        String dynamic = text(schema.node, "$dynamicAnchor");
        String ofId = SchemaFiles.fragment(text(schema.node, resource.draft.idKeyword()));
        for (String anchor : List.of(text(schema.node, "$anchor"), dynamic, ofId)) {
            resource.anchors.putIfAbsent(anchor, schema);
        }
        boolean isRecursive =
                schema.node.path("$recursiveAnchor").booleanValue() && schema.pointer.equals(resource.pointer);
        if (isRecursive || !dynamic.isEmpty()) {
            resource.dynamicAnchors.putIfAbsent(dynamic, schema);
        }
    }

    private Subschema resolve(Subschema from, String reference) throws InvalidContractException {
        String address = SchemaFiles.beforeFragment(reference);
        Resource resource = address.isEmpty() ? from.resource : find(from, address);
        from.resource.document.references.add(resource.document);
        String fragment = SchemaFiles.fragment(reference);
        Subschema target = fragment.isEmpty() || fragment.startsWith("/")
                ? at(resource.document, resource.pointer + fragment)
                : resource.anchors.get(fragment);
        if (target == null) {
            throw new InvalidContractException(
                    from.problem("the reference \"%s\" leads to no schema in %s; correct what follows the #"
                            .formatted(reference, resource.document.file)));
        }
        return target;
    }

    /** A reference can also lead below a keyword that is not JSON Schema's, such as OpenAPI's {@code components}. */
    private @Nullable Subschema at(Document document, String pointer) throws InvalidContractException {
        JsonNode node = document.tree.at(pointer);
        if (!Term.isSchema(node)) {
            return null;
        }
        String ancestor = pointer;
        while (!document.byPointer.containsKey(ancestor)) {
            ancestor = ancestor.substring(0, ancestor.lastIndexOf('/'));
        }
        return index(node, pointer, document.at(ancestor).resource);
    }

    /** Looks among the schemas that were read, then beside the referring file, then at the ids of all files. */
    private Resource find(Subschema from, String reference) throws InvalidContractException {
        URI address = address(from, from.resource.base, reference);
        Resource known = resources.get(address);
        if (known != null) {
            return known;
        }
        Document referrer = from.resource.document;
        Draft draft = from.resource.draft;
        String name = SchemaFiles.nameOf(address);
        String beside = SchemaFiles.nameOf(address(from, SchemaFiles.addressOf(referrer.file), reference));
        if (files.has(beside)) {
            return open(
                    beside, referrer.name.equals(referrer.file) ? beside : name, files.text(beside), address, draft);
        }
        String metaSchema = SchemaFiles.metaSchema(name);
        if (metaSchema != null) {
            return open(name, name, metaSchema, address, draft);
        }
        List<String> matches = isRegistered
                ? List.of(name, reference).stream().filter(files::has).limit(1).toList()
                : List.of();
        matches = matches.isEmpty() ? files.withId(address) : matches;
        if (matches.size() == 1) {
            return open(matches.getFirst(), name, files.text(matches.getFirst()), address, draft);
        }
        if (isRegistered) {
            // A registry has no name for the root, so a reference back to it cannot be registered.
            return byFile.values().iterator().next().at("").resource;
        }
        throw new InvalidContractException(from.problem(
                matches.isEmpty()
                        ? ("the reference \"%s\" leads to no file in the directory, and Tailrace fetches nothing; add"
                                        + " a .json file with that path or that \"$id\"")
                                .formatted(reference)
                        : "the reference \"%s\" is the \"$id\" of %s; give each its own"
                                .formatted(reference, String.join(" and ", matches))));
    }

    private static URI address(Subschema schema, URI base, String reference) throws InvalidContractException {
        try {
            return SchemaFiles.resolve(base, reference);
        } catch (IllegalArgumentException _) {
            throw new InvalidContractException(
                    schema.problem("\"%s\" is neither a path nor a URI; correct it".formatted(reference)));
        }
    }

    private static String text(JsonNode schema, String keyword) {
        return schema.path(keyword).isTextual() ? schema.path(keyword).textValue() : "";
    }

    private static Set<String> sortedNames(JsonNode node) {
        Set<String> names = new TreeSet<>();
        node.fieldNames().forEachRemaining(names::add);
        return names;
    }
}
