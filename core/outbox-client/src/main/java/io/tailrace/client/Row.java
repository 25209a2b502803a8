package io.tailrace.client;

import java.util.Map;
import java.util.UUID;

/**
 * Base class of {@link Event} and {@link Command}, with methods to set the id, ordering key, payload and headers.
 *
 * <p>Immutable: each method returns a copy. An invalid value causes an {@link IllegalArgumentException} that names the
 * field and its limit.
 *
 * @param <S> the concrete row type
 */
public abstract sealed class Row<S extends Row<S>> permits Event, Command {

    private final Content content;

    Row(Content content) {
        this.content = content;
    }

    abstract S with(Content changed);

    final Content content() {
        return content;
    }

    /**
     * Sets the ordering key. Rows of the same table and key are delivered in commit order. Rows without a key are
     * unordered.
     *
     * @param key at most 512 characters
     */
    public final S key(String key) {
        return with(content.withKey(key));
    }

    /** Sets a JSON payload, which is delivered byte for byte. The text {@code null} differs from having no payload. */
    public final S json(String json) {
        return with(content.withPayload(Payload.ofJson(json)));
    }

    /** Sets a UTF-8 encoded JSON payload, which is delivered byte for byte. */
    public final S json(byte[] utf8) {
        return json(TextValidator.decodeUtf8("payload", utf8));
    }

    /**
     * Sets a binary payload.
     *
     * @param contentType such as {@code application/octet-stream}, at most 255 characters
     */
    public final S binary(byte[] bytes, String contentType) {
        return with(content.withPayload(Payload.ofBinary(bytes, contentType)));
    }

    /**
     * Overrides the default content type, {@code application/json}. Call this after setting the payload.
     *
     * @param contentType at most 255 characters
     */
    public final S contentType(String contentType) {
        return with(content.withPayload(content.payload().withContentType(contentType)));
    }

    /**
     * Adds or replaces a custom header. All custom headers together may take up to 16 KiB. The names in {@link
     * io.tailrace.contract.header.HeaderName} are reserved.
     */
    public final S header(String name, String value) {
        return with(content.withHeader(name, value));
    }

    /** Adds or replaces several custom headers. See {@link #header}. */
    public final S headers(Map<String, String> headers) {
        Content changed = content;
        for (Map.Entry<String, String> header : headers.entrySet()) {
            changed = changed.withHeader(header.getKey(), header.getValue());
        }
        return with(changed);
    }

    /** Sets the id instead of generating one. Consumers use the id as the idempotency key. An id of all zeros means unset. */
    public final S id(UUID id) {
        return with(content.withId(id));
    }

    /** Allows writing this row in autocommit mode. Use it for a row that does not belong to another database change. */
    public final S standingAlone() {
        return with(content.withAutocommitAllowed());
    }
}
