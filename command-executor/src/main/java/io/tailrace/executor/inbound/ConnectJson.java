package io.tailrace.executor.inbound;

import io.tailrace.contract.record.Bytes;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Removes what Kafka Connect's {@code JsonConverter} puts around the key, value and headers of Debezium's outbox router. */
final class ConnectJson {

    private ConnectJson() {}

    /**
     * Returns the payload column as the application wrote it. Unless the router expands JSON, the converter writes it as
     * a string.
     */
    static @Nullable Bytes payload(Bytes value) {
        JsonSlice json = withoutSchema(value);
        if (json == null) {
            return value;
        }
        String text = json.isString() ? json.text() : null;
        JsonSlice inner = text == null ? null : JsonSlice.parse(Bytes.utf8(text));
        if (inner != null && inner.isObjectOrArray()) {
            return inner.bytes();
        }
        return json.isNull() ? null : json.bytes();
    }

    /** Returns a key or header without its schema and quotes. */
    static @Nullable Bytes scalar(Bytes value) {
        if (!mayBeWrapped(value)) {
            return value;
        }
        JsonSlice json = withoutSchema(value);
        if (json != null && json.isNull()) {
            return null;
        }
        String text = json == null ? null : json.text();
        return text == null ? value : Bytes.utf8(text);
    }

    /** Saves most keys and ids a parser's exception. */
    static boolean mayBeWrapped(Bytes value) {
        return value.length() > 0
                && (value.array()[0] == '"' || value.array()[0] == '{' || value.equals(Bytes.utf8("null")));
    }

    private static @Nullable JsonSlice withoutSchema(Bytes value) {
        JsonSlice json = JsonSlice.parse(value);
        Map<String, JsonSlice> members = json == null ? Map.of() : json.members();
        JsonSlice schema = members.get("schema");
        boolean isEnvelope = members.size() == 2
                && members.containsKey("payload")
                && schema != null
                && (schema.isNull() || schema.members().containsKey("type"));
        return isEnvelope ? members.get("payload") : json;
    }
}
