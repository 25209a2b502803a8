package io.tailrace.executor.inbound;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Sha256;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Digests what a sender has written. The digests are stored, so a change here would turn repeats into new events. */
final class ContentDigest {

    /** A longer object or array is replaced by its digest, so that deep nesting does not copy it at each level. */
    private static final int MAX_NESTED_LENGTH = 1024;

    private static final List<String> HEADERS = List.of(
            HeaderName.CE_TYPE.key(),
            HeaderName.CE_EVENTVERSION.key(),
            HeaderName.CE_PARTITIONKEY.key(),
            HeaderName.CE_TENANTID.key(),
            HeaderName.CE_USERID.key(),
            "ce_subject");

    private ContentDigest() {}

    /**
     * Other headers are left out, because a record that is sent again has a new trace, time or attempt.
     *
     * @param types the values from which the event's name is made
     * @param isInKey whether the event's key is made from a header
     */
    static UUID of(RecordFields fields, List<String> types, Predicate<String> isInKey, boolean isJson) {
        StringBuilder text = new StringBuilder();
        HEADERS.forEach(header -> append(text, fields.envelope().attributes().get(header)));
        append(text, fields.key());
        append(text, fields.type());
        append(text, joined(types));
        Bytes payload = fields.payload();
        append(text, payload == null ? null : ofPayload(payload, isJson));
        fields.envelope().attributes().entrySet().stream()
                .filter(header -> isInKey.test(header.getKey()) && !HEADERS.contains(header.getKey()))
                .sorted(Map.Entry.comparingByKey())
                .forEach(header -> text.append(joined(List.of(header.getKey(), header.getValue()))));
        ByteBuffer sha = ByteBuffer.wrap(Sha256.bytes(text.toString()));
        return new UUID(sha.getLong(), sha.getLong());
    }

    /** Whether the payloads differ at most in JSON's blanks, escapes and order of members, as {@code jsonb} changes them. */
    static boolean areEqual(Bytes one, Bytes other) {
        return ofPayload(one, JsonSlice.parse(one) != null).equals(ofPayload(other, JsonSlice.parse(other) != null));
    }

    /** Joins texts so that 1 and 23 differ from 12 and 3. */
    static String joined(List<String> parts) {
        StringBuilder text = new StringBuilder();
        parts.forEach(part -> append(text, part));
        return text.toString();
    }

    private static void append(StringBuilder text, @Nullable String part) {
        if (part == null) {
            text.append('-');
        } else {
            text.append(part.length()).append(':').append(part);
        }
    }

    private static String ofPayload(Bytes payload, boolean isJson) {
        if (isJson) {
            try (JsonParser parser = JsonSlice.JSON.createParser(payload.array())) {
                parser.nextToken();
                return canonical(parser);
            } catch (IOException notText) {
                // Its bytes are compared instead.
            }
        }
        return "b" + HexFormat.of().formatHex(Sha256.bytes(payload.array()));
    }

    /** The parser's limit of depth bounds the recursion. */
    private static String canonical(JsonParser parser) throws IOException {
        JsonToken first = parser.currentToken();
        if (!first.isStructStart()) {
            return (first == JsonToken.VALUE_STRING ? "s" : "v") + wellFormed(parser.getText());
        }
        List<Map.Entry<String, String>> members = new ArrayList<>();
        while (!parser.nextValue().isStructEnd()) {
            members.add(Map.entry(
                    first == JsonToken.START_OBJECT ? wellFormed(parser.currentName()) : "", canonical(parser)));
        }
        // The sort is stable, so an array keeps its order.
        members.sort(Map.Entry.comparingByKey());
        StringBuilder text = new StringBuilder(first.asString());
        for (Map.Entry<String, String> member : members) {
            append(text, member.getKey());
            append(text, member.getValue());
        }
        return text.length() > MAX_NESTED_LENGTH ? "#" + Sha256.hex(text.toString()) : text.toString();
    }

    private static String wellFormed(String text) throws IOException {
        if (!JsonSlice.isWellFormed(text)) {
            throw new IOException("UTF-8 would give all unpaired surrogates the same bytes");
        }
        return text;
    }
}
