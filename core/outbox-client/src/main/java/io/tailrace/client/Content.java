package io.tailrace.client;

import io.tailrace.contract.header.HeaderName;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The fields that events and commands share: id, ordering key, payload and headers. Immutable.
 *
 * @param id null to generate one
 * @param headers custom headers, in insertion order
 * @param standsAlone whether the row may be written in autocommit mode
 */
record Content(
        @Nullable UUID id, @Nullable String key, Payload payload, Map<String, String> headers, boolean standsAlone) {

    /** In characters. A key of this length fits in a database index entry and a Kafka record key. */
    static final int MAX_KEY_LENGTH = 512;

    /** Limit on the total UTF-8 size of a row's custom header names and values. */
    static final int MAX_HEADER_BYTES = 16 * 1024;

    private static final UUID NIL_ID = new UUID(0, 0);

    static final Content EMPTY = new Content(null, null, Payload.NONE, Map.of(), false);

    Content withId(UUID value) {
        return new Content(NIL_ID.equals(value) ? null : value, key, payload, headers, standsAlone);
    }

    Content withKey(@Nullable String value) {
        return new Content(
                id, TextValidator.checkOptional("ordering_key", value, MAX_KEY_LENGTH), payload, headers, standsAlone);
    }

    Content withPayload(Payload value) {
        return new Content(id, key, value, headers, standsAlone);
    }

    Content withHeader(String name, String value) {
        if (name.isEmpty() || HeaderName.isReserved(name)) {
            throw new IllegalArgumentException(
                    "header '" + name + "' cannot be used: the name is empty or reserved by Tailrace");
        }
        Map<String, String> updated = new LinkedHashMap<>(headers);
        updated.put(
                TextValidator.checkStorable("header name", name), TextValidator.checkStorable("header " + name, value));
        int bytes = sizeOf(updated);
        if (bytes > MAX_HEADER_BYTES) {
            throw new IllegalArgumentException("with header '%s' the headers have %d bytes, at most %d are allowed"
                    .formatted(name, bytes, MAX_HEADER_BYTES));
        }
        return new Content(id, key, payload, Collections.unmodifiableMap(updated), standsAlone);
    }

    boolean canAddHeader(String name, String value) {
        return !headers.containsKey(name) && sizeOf(headers) + utf8Length(name) + utf8Length(value) <= MAX_HEADER_BYTES;
    }

    private static int sizeOf(Map<String, String> headers) {
        return headers.entrySet().stream()
                .mapToInt(header -> utf8Length(header.getKey()) + utf8Length(header.getValue()))
                .sum();
    }

    Content withAutocommitAllowed() {
        return new Content(id, key, payload, headers, true);
    }

    private static int utf8Length(String text) {
        return text.getBytes(StandardCharsets.UTF_8).length;
    }
}
