package io.tailrace.executor.claim;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.header.Received;
import io.tailrace.contract.record.Bytes;
import io.tailrace.postgres.format.HeadersColumn;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Converts an application's headers to and from the JSON in which a {@link ClaimedRow} carries them. It applies no
 * rules; {@link HeadersColumn} decides which headers a row may have.
 */
public final class CustomHeaders {

    private static final ObjectMapper JSON = new ObjectMapper();

    private CustomHeaders() {}

    /**
     * Returns every member of the object, however large. A handler must see all headers of an event's record, to which
     * a producer's interceptor may have added some after the size was checked.
     *
     * @param json SQL NULL and JSON null both mean that there are no headers
     * @throws IllegalArgumentException if the text is not an object, or a member is an object or an array
     */
    public static Map<String, String> fromJson(@Nullable String json) {
        return HeadersColumn.asMap(json);
    }

    /** Like {@link #fromJson}, without the mark of a received event. */
    public static Map<String, String> forHandler(@Nullable String json) {
        return Received.hiddenFrom(fromJson(json));
    }

    /** Returns the mark of a received event. Other rows' headers are not parsed. */
    public static Optional<Received> markOf(UUID rowId, @Nullable String json) {
        return json == null || !json.contains(Received.HEADER) ? Optional.empty() : Received.of(rowId, fromJson(json));
    }

    /** Returns a JSON object with its members in alphabetical order, or null if there are none. */
    public static @Nullable String toJson(Map<String, String> headers) {
        ObjectNode custom = JSON.createObjectNode();
        new TreeMap<>(headers).forEach(custom::put);
        return custom.isEmpty() ? null : custom.toString();
    }

    /** Returns a JSON object of strings, or null if there are no application headers. */
    public static @Nullable String toJson(Headers headers) {
        ObjectNode custom = JSON.createObjectNode();
        for (Headers.Entry entry : headers.entries()) {
            Bytes value = entry.value();
            if (value != null && !HeaderName.isReserved(entry.key())) {
                custom.put(entry.key(), value.utf8());
            }
        }
        return custom.isEmpty() ? null : custom.toString();
    }
}
