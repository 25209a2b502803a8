package io.tailrace.executor.payload;

import com.fasterxml.jackson.databind.JsonNode;
import io.tailrace.executor.handler.PayloadCodec;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Finds a stored value whose field the handler's type seems to have renamed, by writing the object that was read again. */
final class UnreadFields {

    /** The paths that have a value only in the payload, and beside which the object has a null field that the payload lacks. */
    private final List<List<Object>> renamed = new ArrayList<>();

    private UnreadFields(byte[] json, Object read, PayloadCodec codec) {
        try {
            compare(Payloads.JSON.readTree(json), Payloads.JSON.readTree(codec.write(read)), List.of());
        } catch (IOException | RuntimeException _) {
            // A codec need not be able to write, and then nothing is known.
        }
    }

    static Optional<String> renamed(byte[] json, Object read, PayloadCodec codec) {
        return new UnreadFields(json, read, codec)
                .renamed.stream()
                        .findFirst()
                        .map(path -> "the value" + Payloads.describePath(path)
                                + " is not read, while another field stays null, as after a renaming");
    }

    /** Leaves arrays out, because a set may come back in another order. */
    private void compare(JsonNode stored, JsonNode read, List<Object> parent) {
        boolean hasNewNull =
                read.properties().stream().anyMatch(field -> field.getValue().isNull() && !stored.has(field.getKey()));
        for (Map.Entry<String, JsonNode> field : stored.properties()) {
            List<Object> path =
                    Stream.concat(parent.stream(), Stream.of(field.getKey())).toList();
            if (isSet(read.path(field.getKey()))) {
                compare(field.getValue(), read.get(field.getKey()), path);
            } else if (hasNewNull && isSet(field.getValue()) && !isAliased(field.getValue(), stored, read)) {
                renamed.add(path);
            }
        }
    }

    /** Whether a value differs from that of a Java field which nothing has assigned. */
    private static boolean isSet(JsonNode value) {
        return value.isTextual() || value.isContainerNode() || value.asDouble() != 0;
    }

    private static boolean isAliased(JsonNode value, JsonNode stored, JsonNode read) {
        return read.properties().stream()
                .anyMatch(
                        field -> !stored.has(field.getKey()) && field.getValue().equals(value));
    }
}
