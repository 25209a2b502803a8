package io.tailrace.formats.registry;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tailrace.contract.format.InvalidContractException;
import io.tailrace.contract.format.RegistryUnavailableException;
import io.tailrace.formats.registry.RegistryHttp.Answer;
import io.tailrace.formats.schema.Compiled;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Queue;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The calls of Confluent's API. Something is absent only if the registry says so with its error code, because a proxy
 * in front of a stopped registry may answer 404 too. Any other surprise is an outage. Thread-safe.
 */
final class RegistryApi {

    private static final int NO_SUBJECT = 40401;
    private static final int NO_VERSION = 40402;
    private static final int NO_SCHEMA = 40403;
    private static final int READ_ONLY = 42205;

    private static final int NOT_FOUND = 404;
    private static final int INCOMPATIBLE = 409;
    private static final int INVALID = 422;

    private static final int MAX_MESSAGE_LENGTH = 1_000;

    private static final Pattern CONTEXT = Pattern.compile(":\\.[^:]+:");

    private final RegistryHttp http;

    record Reference(String name, String subject, int version) {}

    /** A schema to register. */
    record Draft(String type, String text, List<Reference> references) {

        private String toJson() {
            ObjectNode json = JsonNodeFactory.instance
                    .objectNode()
                    .put("schemaType", type)
                    .put("schema", text);
            ArrayNode list = json.putArray("references");
            for (Reference each : references) {
                list.addObject()
                        .put("name", each.name())
                        .put("subject", each.subject())
                        .put("version", each.version());
            }
            return json.toString();
        }
    }

    RegistryApi(RegistryHttp http) {
        this.http = http;
    }

    String url() {
        return http.url();
    }

    /** Returns none for an unknown subject. */
    List<Integer> versionsNewestFirst(String subject) throws RegistryUnavailableException {
        Answer answer = http.get(path(subject) + "/versions");
        if (lacks(answer, NO_SUBJECT)) {
            return List.of();
        }
        List<Integer> versions = new ArrayList<>();
        for (JsonNode version : answer.require("", JsonNode::isArray)) {
            versions.add(version.asInt());
        }
        versions.sort(Comparator.reverseOrder());
        return versions;
    }

    /** Returns empty if the version has been deleted. */
    OptionalInt idOf(String subject, int version) throws RegistryUnavailableException {
        Answer answer = http.get(path(subject) + "/versions/" + version);
        return lacksVersion(answer)
                ? OptionalInt.empty()
                : OptionalInt.of(answer.require("/id", JsonNode::isInt).intValue());
    }

    /**
     * Returns a schema with those that it refers to; empty if the registry lacks any of them. Stops fetching when the
     * result {@linkplain RegisteredSchema#isTooLarge is too large}.
     */
    Optional<RegisteredSchema> schema(SchemaId id) throws RegistryUnavailableException {
        return schema(id, null);
    }

    /** @param contract if given, only the rules for its payloads are returned */
    Optional<RegisteredSchema> schema(SchemaId id, @Nullable Compiled contract) throws RegistryUnavailableException {
        Answer answer = http.get(id.path());
        if (!id.subject().isEmpty() && answer.status() / 100 == 4 && !answer.isServerTrouble()) {
            // The sender may name its subjects in another way, and a login may have no right to this one.
            return schema(id.withoutSubject(), contract);
        }
        if (lacks(answer, NO_SCHEMA) || (id.isGuid() && answer.status() == NOT_FOUND && knowsNoGuids(id))) {
            return Optional.empty();
        }
        Map<String, String> texts = new HashMap<>();
        RegisteredSchema schema =
                new RegisteredSchema(answer.json().path("schemaType").asText("AVRO"), text(answer), texts);
        String context = contextOf(answer.json().path("subject").asText());
        if (id.isGuid() && !answer.json().path("references").isEmpty()) {
            context = contextOfGuid(id);
        }
        Queue<Reference> open = new ArrayDeque<>(references(answer, context));
        while (!open.isEmpty() && !schema.isTooLarge()) {
            Reference next = open.remove();
            if (!texts.containsKey(next.name())) {
                // A version that was deleted softly still serves the schemas that refer to it.
                Answer other = http.get(path(next.subject()) + "/versions/" + next.version() + "?deleted=true");
                if (lacksVersion(other)) {
                    return Optional.empty();
                }
                texts.put(next.name(), text(other));
                open.addAll(references(other, contextOf(next.subject())));
            }
        }
        boolean isOwn = context.isEmpty() || url().contains("/contexts/");
        return Optional.of(new RegisteredSchema(
                schema.type(),
                schema.text(),
                texts,
                RuleSets.read(answer.json(), texts.values(), contract),
                isOwn ? RegisteredSchema.OWN_CONTEXT : context));
    }

    /** A registry without GUIDs lacks their path, and differs from a proxy without a registry by answering another. */
    private boolean knowsNoGuids(SchemaId id) throws RegistryUnavailableException {
        return http.get("/schemas/types").json().isArray()
                && http.get(id.path()).status() == NOT_FOUND;
    }

    /** The answer for a GUID names no subject. Its schema is that of the first context that has it. */
    private String contextOfGuid(SchemaId id) throws RegistryUnavailableException {
        Answer answer = http.get(id.path() + "/ids");
        if (answer.status() / 100 == 4 && !answer.isServerTrouble()) {
            return "";
        }
        return contextOf(
                ":" + answer.require("", JsonNode::isArray).at("/0/context").asText() + ":");
    }

    /** Returns the beginning of a subject such as {@code :.sales:orders-value}; empty for the default context. */
    private static String contextOf(String subject) {
        Matcher context = CONTEXT.matcher(subject);
        return context.lookingAt() ? context.group() : "";
    }

    /** Returns the id. Registering what the subject has already changes nothing. */
    int register(String subject, Draft draft) throws RegistryUnavailableException, InvalidContractException {
        Answer answer = http.post(path(subject) + "/versions", draft.toJson());
        if (answer.errorCode() == READ_ONLY) {
            throw http.unavailable("is read-only for the subject " + subject + "; publish to the primary registry");
        }
        if (answer.status() == INCOMPATIBLE || answer.status() == INVALID) {
            throw new InvalidContractException(refusal(subject, draft, answer));
        }
        return answer.require("/id", JsonNode::isInt).intValue();
    }

    /** Returns the version of what was just registered. */
    int versionOf(String subject, Draft draft) throws RegistryUnavailableException {
        return http.post(path(subject), draft.toJson())
                .require("/version", JsonNode::isInt)
                .intValue();
    }

    private static String refusal(String subject, Draft draft, Answer answer) {
        String message = answer.json().path("message").asText("no reason given").replaceAll("[\\p{C}\\p{Z}]+", " ");
        String reason = message.substring(0, Math.min(message.length(), MAX_MESSAGE_LENGTH));
        if (answer.status() == INVALID) {
            return "the registry refuses the schema for the subject %s as invalid (%s)".formatted(subject, reason);
        }
        return ("the registry refuses the schema as incompatible with the earlier versions of the subject %s (%s);"
                                + " make it compatible, or change the subject's compatibility level")
                        .formatted(subject, reason)
                + (draft.type().equals("JSON")
                        ? ". Even an optional new property is incompatible, unless the earlier versions have"
                                + " \"additionalProperties\": false"
                        : "");
    }

    private static String text(Answer answer) throws RegistryUnavailableException {
        return answer.require("/schema", JsonNode::isTextual).textValue();
    }

    /** A reference that names no context means that of the schema which has it. */
    private static List<Reference> references(Answer answer, String context) {
        List<Reference> references = new ArrayList<>();
        for (JsonNode each : answer.json().path("references")) {
            String subject = each.path("subject").asText();
            references.add(new Reference(
                    each.path("name").asText(),
                    subject.startsWith(":.") ? subject : context + subject,
                    each.path("version").asInt()));
        }
        return references;
    }

    private static boolean lacksVersion(Answer answer) {
        return lacks(answer, NO_SUBJECT) || lacks(answer, NO_VERSION);
    }

    private static boolean lacks(Answer answer, int errorCode) {
        return answer.status() == NOT_FOUND && answer.errorCode() == errorCode;
    }

    private static String path(String subject) {
        return "/subjects/" + URLEncoder.encode(subject, StandardCharsets.UTF_8).replace("+", "%20");
    }
}
