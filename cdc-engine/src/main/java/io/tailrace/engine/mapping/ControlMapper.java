package io.tailrace.engine.mapping;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.contract.retry.ErrorDetails;
import io.tailrace.engine.debezium.WalLocation;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Maps a control message from the WAL, such as the cancellation of a command, to a raw record. The SQL functions write
 * these messages for actions on commands and inbox rows.
 *
 * <p>Any login role can write a WAL message. A message that the functions did not sign, or cannot have written, is
 * dropped, because its values would reach the executors' SQL statements.
 */
record ControlMapper(CaptureSettings settings, CaptureWarnings warnings, MessageSignatures signatures) {

    private static final ObjectMapper JSON = new ObjectMapper();

    private static final Set<String> FIELDS =
            Set.of("schema", "act", "subscription", "id", "name", "key", "turn", "place", "runAt");

    /** The maximum length of each field in characters, as the SQL functions write it. Command names are unlimited. */
    private static final Map<String, Integer> MAX_LENGTHS =
            Map.of("act", 64, "subscription", 64, "key", MessageMapper.MAX_KEY_LENGTH, "name", Integer.MAX_VALUE);

    /** Longer names cannot be routed, so they are truncated for display. */
    private static final int MAX_NAME_BYTES = 1024;

    /** Returns empty if the message is refused, invalid or belongs to another schema. */
    Optional<CapturedRecord> map(byte[] content, WalLocation location, Bytes ceTime, Bytes xid) {
        JsonNode json;
        try {
            json = readScalarFields(content);
        } catch (IOException _) {
            if (signatures.admits(ChangeMapper.CONTROL_PREFIX, content, location)) {
                warnings.warnInvalidControl("the content is not JSON");
            }
            return Optional.empty();
        }
        boolean otherSchema = text(json, "schema")
                .filter(schema -> !schema.equals(settings.tables().schema()))
                .isPresent();
        if (otherSchema || !signatures.admits(ChangeMapper.CONTROL_PREFIX, content, location)) {
            return Optional.empty();
        }
        String problem = validate(json);
        if (!problem.isEmpty()) {
            warnings.warnInvalidControl(problem);
            return Optional.empty();
        }
        return Optional.of(settings.limit().fit(toRecord(json, ceTime, xid)));
    }

    /**
     * Reads the known top-level scalar fields. The rest is skipped, because a JSON tree can take many times the size of
     * its text.
     */
    private static JsonNode readScalarFields(byte[] content) throws IOException {
        ObjectNode values = JSON.createObjectNode();
        try (JsonParser parser = JSON.createParser(content)) {
            if (parser.nextToken() != JsonToken.START_OBJECT) {
                return values;
            }
            while (parser.nextToken() == JsonToken.FIELD_NAME) {
                String name = parser.currentName();
                boolean isScalar = parser.nextToken().isScalarValue();
                if (isScalar && FIELDS.contains(name)) {
                    values.set(name, parser.readValueAsTree());
                } else {
                    parser.skipChildren();
                }
            }
        }
        return values;
    }

    /** Returns why the SQL functions cannot have written the message; empty if it is valid. */
    private static String validate(JsonNode json) {
        if (text(json, "act").isEmpty()
                || !MessageMapper.isUuid(text(json, "id").orElse("").getBytes(StandardCharsets.UTF_8))) {
            return "the fields act and id are required, and id must be a UUID";
        }
        for (Map.Entry<String, Integer> field : MAX_LENGTHS.entrySet()) {
            String value = text(json, field.getKey()).orElse("");
            if (value.indexOf('\0') >= 0) {
                return field.getKey() + " contains a NUL character, which PostgreSQL text cannot store";
            }
            if (value.codePointCount(0, value.length()) > field.getValue()) {
                return "%s has more than %d characters".formatted(field.getKey(), field.getValue());
            }
        }
        return "";
    }

    private CapturedRecord toRecord(JsonNode json, Bytes ceTime, Bytes xid) {
        String id = text(json, "id").orElseThrow();
        Optional<String> key = text(json, "key");
        Headers.Builder headers = Headers.builder()
                .put(HeaderName.CE_SPECVERSION, "1.0")
                .put(HeaderName.CE_ID, id)
                .put(
                        HeaderName.CE_TYPE,
                        ErrorDetails.truncate(text(json, "name").orElse(""), MAX_NAME_BYTES))
                .put(HeaderName.CE_SOURCE, settings.ceSource())
                .add(HeaderName.CE_TIME.key(), ceTime);
        key.ifPresent(text -> headers.put(HeaderName.CE_PARTITIONKEY, text));
        headers.put(HeaderName.KIND, RecordKind.CONTROL.text())
                .put(HeaderName.CONTROL, text(json, "act").orElseThrow())
                .put(HeaderName.SEQ, settings.epoch())
                .add(HeaderName.XID.key(), xid);
        text(json, "subscription").ifPresent(name -> headers.put(HeaderName.SUBSCRIPTION, name));
        number(json, "turn").ifPresent(revision -> headers.put(HeaderName.TURN, revision));
        number(json, "place")
                .filter(packed -> packed >= 0)
                .ifPresent(packed ->
                        headers.put(HeaderName.PLACE, Place.unpacked(packed).text()));
        number(json, "runAt").ifPresent(millis -> headers.put(HeaderName.NOT_BEFORE, millis));
        return new CapturedRecord(settings.rawCommands(), Bytes.utf8(key.orElse(id)), null, headers.build());
    }

    private static Optional<String> text(JsonNode json, String name) {
        return Optional.ofNullable(json.path(name).textValue());
    }

    private static Optional<Long> number(JsonNode json, String name) {
        JsonNode value = json.path(name);
        return value.canConvertToLong() && value.isIntegralNumber() ? Optional.of(value.longValue()) : Optional.empty();
    }
}
