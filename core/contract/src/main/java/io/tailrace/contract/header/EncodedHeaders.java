package io.tailrace.contract.header;

/** Converts between the headers of an event with its own payload, and those of a record that is encoded for a registry. */
public final class EncodedHeaders {

    private EncodedHeaders() {}

    /**
     * Returns the headers of the encoded record.
     *
     * @param contentType of the encoding
     * @param label the value of {@link HeaderName#SCHEMA}
     */
    public static Headers of(Headers original, String contentType, String label) {
        return original.toBuilder()
                .putIfPresent(HeaderName.ENCODED, original.textOrNull(HeaderName.CONTENT_TYPE))
                .put(HeaderName.CONTENT_TYPE, contentType)
                .put(HeaderName.SCHEMA, label)
                .build();
    }

    /** The inverse of {@link #of}. */
    public static Headers original(Headers encoded) {
        return encoded.toBuilder()
                .putIfPresent(HeaderName.CONTENT_TYPE, encoded.textOrNull(HeaderName.ENCODED))
                .remove(HeaderName.ENCODED)
                .remove(HeaderName.SCHEMA)
                .build();
    }
}
