package io.tailrace.client;

import io.tailrace.contract.record.Bytes;
import org.jspecify.annotations.Nullable;

/**
 * The body of an event or command: JSON text, binary data or none. The JSON text {@code null} counts as a body.
 *
 * @param json stored byte for byte; the database validates the syntax
 * @param contentType null for the default of JSON or binary payloads
 */
record Payload(
        @Nullable String json,
        @Nullable Bytes binary,
        @Nullable String contentType) {

    static final int MAX_CONTENT_TYPE_LENGTH = 255;

    static final Payload NONE = new Payload(null, null, null);

    static Payload ofJson(String json) {
        return new Payload(TextValidator.checkStorable("payload", json), null, null);
    }

    static Payload ofBinary(byte[] bytes, String contentType) {
        return new Payload(null, Bytes.of(bytes.clone()), null).withContentType(contentType);
    }

    Payload withContentType(String type) {
        return new Payload(json, binary, TextValidator.checkRequired("content_type", type, MAX_CONTENT_TYPE_LENGTH));
    }
}
