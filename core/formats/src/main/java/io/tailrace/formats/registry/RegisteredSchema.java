package io.tailrace.formats.registry;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tailrace.contract.format.InvalidContractException;
import io.tailrace.contract.format.RegistryRule;
import io.tailrace.contract.record.Bytes;
import io.tailrace.formats.schema.Compiled;
import io.tailrace.formats.schema.Fingerprints;
import io.tailrace.formats.schema.Format;
import io.tailrace.formats.schema.Limits;
import io.tailrace.formats.schema.StrictJson;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * A schema as a registry has it.
 *
 * @param type the registry's {@code schemaType}
 * @param references the texts of all schemas that it refers to, directly or not, by their names
 * @param context such as {@code :.sales:}, or {@link #OWN_CONTEXT}; empty if it was stored without one
 */
record RegisteredSchema(
        String type, String text, Map<String, String> references, List<RegistryRule> rules, String context) {

    /** The context that the registry's address selects. */
    static final String OWN_CONTEXT = ".";

    /** Each costs a request. */
    private static final int MAX_REFERENCES = 500;

    /** A registry may print a contract longer than its file is. */
    private static final int MAX_SIZE = 2 * Limits.SCHEMA_BYTES;

    RegisteredSchema(String type, String text, Map<String, String> references) {
        this(type, text, references, List.of(), "");
    }

    /** Reads what {@link #toJson} wrote; empty for anything else. */
    static Optional<RegisteredSchema> fromJson(String json) {
        try {
            JsonNode stored = StrictJson.parse(Bytes.utf8(json));
            Map<String, String> references = new HashMap<>();
            for (Map.Entry<String, JsonNode> each : stored.path("references").properties()) {
                references.put(each.getKey(), each.getValue().asText());
            }
            List<RegistryRule> rules = new ArrayList<>();
            for (JsonNode rule : stored.path("rules")) {
                rules.add(new RegistryRule(
                        rule.path("name").asText(),
                        rule.path("type").asText(),
                        rule.path("changes").asBoolean()));
            }
            return Optional.of(stored.path("schema"))
                    .filter(JsonNode::isTextual)
                    .map(text -> new RegisteredSchema(
                            stored.path("type").asText(),
                            text.asText(),
                            references,
                            rules,
                            stored.path("context").asText()));
        } catch (StrictJson.MalformedException _) {
            return Optional.empty();
        }
    }

    String toJson() {
        ObjectNode json =
                JsonNodeFactory.instance.objectNode().put("type", type).put("schema", text);
        ObjectNode texts = json.putObject("references");
        new TreeMap<>(references).forEach(texts::put);
        ArrayNode list = json.put("context", context).putArray("rules");
        rules.forEach(rule -> list.addObject()
                .put("name", rule.name())
                .put("type", rule.type())
                .put("changes", rule.changesPayload()));
        return json.toString();
    }

    /** Returns a hash of its type and texts. */
    String hash() {
        return Fingerprints.of(new RegisteredSchema(type, text, references).toJson());
    }

    /** Returns the length of all its texts. */
    int size() {
        return text.length()
                + references.entrySet().stream()
                        .mapToInt(
                                each -> each.getKey().length() + each.getValue().length())
                        .sum();
    }

    boolean isTooLarge() {
        return references.size() > MAX_REFERENCES || size() > MAX_SIZE;
    }

    Compiled compile(List<Format> formats) throws InvalidContractException {
        if (isTooLarge()) {
            throw new InvalidContractException(
                    "it has more than %d MiB or %d references".formatted(MAX_SIZE >> 20, MAX_REFERENCES));
        }
        Format format = formats.stream()
                .filter(each -> each.registryType().equals(type))
                .findFirst()
                .orElseThrow(() -> new InvalidContractException("it is not Avro, Protobuf or JSON Schema"));
        String root = "schema" + format.ending();
        while (references.containsKey(root)) {
            root = "_" + root;
        }
        Map<String, String> files = new HashMap<>(references);
        files.put(root, text);
        try {
            return format.compile(root, files, "");
        } catch (RuntimeException | StackOverflowError e) {
            // Whoever may register a schema must not be able to stop its readers.
            throw new InvalidContractException(
                    "reading it ended with " + e.getClass().getSimpleName());
        }
    }
}
