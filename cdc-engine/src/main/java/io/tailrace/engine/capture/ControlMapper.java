package io.tailrace.engine.capture;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Kind;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.retry.ErrorTrail;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * An act on a command, or on a subscription's row of an event, as the SQL functions write it into the log, to a raw record. Any login role
 * may write such a message. One that the functions cannot have written is dropped: its values would reach SQL statements of the executors.
 */
record ControlMapper(CaptureSettings settings, Surprises surprises) {

    private static final ObjectMapper JSON = new ObjectMapper();

    private static final Set<String> FIELDS =
            Set.of("schema", "act", "subscription", "id", "name", "key", "turn", "place", "runAt");

    /** The most characters that the functions write. A command's name may be as long as a row. */
    private static final Map<String, Integer> LONGEST =
            Map.of("act", 64, "subscription", 64, "key", MessageMapper.MAX_KEY, "name", Integer.MAX_VALUE);

    /** A name longer than any that can be routed is only shown. */
    private static final int SHOWN_NAME_BYTES = 1024;

    /** The record; empty when the message is none of the functions', or speaks of tables in another schema. */
    Optional<RawRecord> map(byte[] content, Bytes ceTime, Bytes xid) {
        JsonNode json;
        try {
            json = read(content);
        } catch (IOException notJson) {
            surprises.foreignControl("it is not JSON");
            return Optional.empty();
        }
        boolean elsewhere = text(json, "schema")
                .filter(schema -> !schema.equals(settings.tables().schema()))
                .isPresent();
        if (elsewhere) {
            return Optional.empty();
        }
        String problem = problem(json);
        if (!problem.isEmpty()) {
            surprises.foreignControl(problem);
            return Optional.empty();
        }
        return Optional.of(settings.limit().fit(record(json, ceTime, xid)));
    }

    /** The plain values of the outermost object. The rest is skipped and never held: a tree of it could take many times its size. */
    private static JsonNode read(byte[] content) throws IOException {
        ObjectNode values = JSON.createObjectNode();
        try (JsonParser parser = JSON.createParser(content)) {
            if (parser.nextToken() != JsonToken.START_OBJECT) {
                return values;
            }
            while (parser.nextToken() == JsonToken.FIELD_NAME) {
                String name = parser.currentName();
                boolean isPlain = parser.nextToken().isScalarValue();
                if (isPlain && FIELDS.contains(name)) {
                    values.set(name, parser.readValueAsTree());
                } else {
                    parser.skipChildren();
                }
            }
        }
        return values;
    }

    /** Why the functions cannot have written it; empty when they can. */
    private static String problem(JsonNode json) {
        if (text(json, "act").isEmpty()
                || !MessageMapper.isUuid(text(json, "id").orElse("").getBytes(StandardCharsets.UTF_8))) {
            return "it needs act and id, a UUID";
        }
        for (Map.Entry<String, Integer> field : LONGEST.entrySet()) {
            String value = text(json, field.getKey()).orElse("");
            if (value.indexOf('\0') >= 0) {
                return field.getKey() + " holds a NUL character, which no text of PostgreSQL does";
            }
            if (value.codePointCount(0, value.length()) > field.getValue()) {
                return "%s has more than %d characters".formatted(field.getKey(), field.getValue());
            }
        }
        return "";
    }

    private RawRecord record(JsonNode json, Bytes ceTime, Bytes xid) {
        String id = text(json, "id").orElseThrow();
        Optional<String> key = text(json, "key");
        Headers.Builder out = Headers.builder()
                .put(HeaderName.CE_SPECVERSION, "1.0")
                .put(HeaderName.CE_ID, id)
                .put(HeaderName.CE_TYPE, ErrorTrail.bounded(text(json, "name").orElse(""), SHOWN_NAME_BYTES))
                .put(HeaderName.CE_SOURCE, settings.ceSource())
                .add(HeaderName.CE_TIME.key(), ceTime);
        key.ifPresent(text -> out.put(HeaderName.CE_PARTITIONKEY, text));
        out.put(HeaderName.KIND, Kind.CONTROL.text())
                .put(HeaderName.CONTROL, text(json, "act").orElseThrow())
                .put(HeaderName.SEQ, settings.epoch())
                .add(HeaderName.XID.key(), xid);
        text(json, "subscription").ifPresent(name -> out.put(HeaderName.SUBSCRIPTION, name));
        number(json, "turn").ifPresent(turn -> out.put(HeaderName.TURN, turn));
        number(json, "place")
                .filter(packed -> packed >= 0)
                .ifPresent(packed ->
                        out.put(HeaderName.PLACE, Place.unpacked(packed).text()));
        number(json, "runAt").ifPresent(millis -> out.put(HeaderName.NOT_BEFORE, millis));
        return new RawRecord(settings.rawCommands(), Bytes.utf8(key.orElse(id)), null, out.build());
    }

    private static Optional<String> text(JsonNode json, String name) {
        return Optional.ofNullable(json.path(name).textValue());
    }

    private static Optional<Long> number(JsonNode json, String name) {
        JsonNode value = json.path(name);
        return value.canConvertToLong() && value.isIntegralNumber() ? Optional.of(value.longValue()) : Optional.empty();
    }
}
