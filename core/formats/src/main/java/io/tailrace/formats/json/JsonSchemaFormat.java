package io.tailrace.formats.json;

import com.fasterxml.jackson.databind.JsonNode;
import io.tailrace.contract.format.Checked;
import io.tailrace.contract.format.Decoded;
import io.tailrace.contract.format.InvalidContractException;
import io.tailrace.contract.format.Violation;
import io.tailrace.contract.record.Bytes;
import io.tailrace.formats.json.Subschema.Document;
import io.tailrace.formats.schema.Compiled;
import io.tailrace.formats.schema.Compiled.Source;
import io.tailrace.formats.schema.Fingerprints;
import io.tailrace.formats.schema.Format;
import io.tailrace.formats.schema.SecretMarker;
import io.tailrace.formats.schema.StrictJson;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** JSON Schema. The body of an encoded record is the payload as it was inserted. Thread-safe. */
public final class JsonSchemaFormat implements Format {

    /** The keywords that change nothing for a consumer, so that a change to them needs no new schema id. */
    private static final Set<String> DOCUMENTATION =
            Set.of("description", "$comment", "example", "examples", SecretMarker.NAME);

    /** The files of the last call. All contracts of a directory share them, and so one index of their ids. */
    private volatile SchemaFiles directory = new SchemaFiles(Map.of());

    @Override
    public String ending() {
        return ".schema.json";
    }

    @Override
    public String registryType() {
        return "JSON";
    }

    /** Does not end in {@code +json}, because the schema id precedes the JSON. */
    @Override
    public String contentType() {
        return "application/vnd.schemaregistry.json-schema";
    }

    @Override
    public Compiled compile(String root, Map<String, String> files, String event) throws InvalidContractException {
        if (event.isEmpty()) {
            return registered(root, new SchemaFiles(files));
        }
        SchemaFiles last = directory;
        SchemaFiles current = last.holds(files) ? last : new SchemaFiles(files);
        directory = current;
        List<Document> documents = Documents.read(root, current, false);
        List<String> warnings = Lint.check(documents);
        Linked linked = Linker.link(documents.getFirst().at(""));
        List<String> secretPaths = linked.secretPaths();
        return UnusedDefinitions.check(
                documents.getFirst().at(""),
                describe(documents, secretPaths, warnings, new Evaluator(linked, !secretPaths.isEmpty())));
    }

    /** Decoding needs no schema, so nothing that another producer has registered is refused. */
    private static Compiled registered(String root, SchemaFiles files) {
        try {
            return describe(Documents.read(root, files, true), List.of(), List.of(), null);
        } catch (InvalidContractException _) {
            String text = files.text(root);
            return new JsonSchema(
                    null, List.of(), List.of(), "", Fingerprints.of(text), new Source(root, text, List.of()));
        }
    }

    private static Compiled describe(
            List<Document> documents, List<String> secretPaths, List<String> warnings, @Nullable Evaluator evaluator) {
        Document root = documents.getFirst();
        JsonNode title = root.tree.path("title");
        return new JsonSchema(
                evaluator,
                secretPaths,
                warnings,
                title.isTextual() ? title.textValue().strip() : "",
                fingerprint(documents),
                source(root, new HashSet<>(), new HashMap<>()));
    }

    private static String fingerprint(List<Document> documents) {
        StringBuilder canonical = new StringBuilder();
        for (Document document : documents) {
            Set<JsonNode> schemas = Collections.newSetFromMap(new IdentityHashMap<>());
            document.byPointer.values().forEach(schema -> schemas.add(schema.node));
            if (!SchemaFiles.isMetaSchema(document.file)) {
                canonical.append(Canonical.of(
                        document.tree, (object, field) -> DOCUMENTATION.contains(field) && schemas.contains(object)));
            }
        }
        return Fingerprints.of(canonical.toString());
    }

    /** Leaves out a reference that closes a cycle, because a registry needs each file after those that it refers to. */
    private static Source source(Document document, Set<Document> begun, Map<Document, Source> finished) {
        begun.add(document);
        List<Source> references = new ArrayList<>();
        for (Document reference : document.references) {
            Source known = finished.get(reference);
            if (known != null) {
                references.add(known);
            } else if (!begun.contains(reference) && !SchemaFiles.isMetaSchema(reference.file)) {
                references.add(source(reference, begun, finished));
            }
        }
        Source source = new Source(document.name, document.text, List.copyOf(references));
        finished.put(document, source);
        return source;
    }

    /** @param evaluator null for a registry's schema */
    private record JsonSchema(
            @Nullable Evaluator evaluator,
            List<String> secretPaths,
            List<String> warnings,
            String recordName,
            String fingerprint,
            Source source)
            implements Compiled {

        @Override
        public Checked check(JsonNode tree, Bytes json) {
            if (evaluator == null) {
                throw new IllegalStateException("a registry's schema serves only to decode");
            }
            List<Violation> violations = evaluator.check(tree);
            return violations.isEmpty() ? Checked.fits(json) : Checked.violates(violations);
        }

        @Override
        public Decoded decode(Bytes body) {
            try {
                StrictJson.parse(body);
                return Decoded.of(body, recordName);
            } catch (StrictJson.MalformedException e) {
                return Decoded.unreadable(e.violation().toString());
            }
        }
    }
}
