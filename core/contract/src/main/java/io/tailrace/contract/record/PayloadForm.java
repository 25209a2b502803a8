package io.tailrace.contract.record;

import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What a record's value is in relation to its row's payload, sent in the {@code tailrace-payload} header. */
public enum PayloadForm {
    /** The value is the payload. */
    INLINE("inline"),
    /** The row has no payload. */
    NULL("null"),
    /** The record lacks the payload, because it is too large, has secrets, or is not needed. */
    OMITTED("omitted");

    private static final Map<String, PayloadForm> BY_TEXT =
            Stream.of(values()).collect(Collectors.toMap(PayloadForm::text, each -> each));

    private final String text;

    PayloadForm(String text) {
        this.text = text;
    }

    /** The header's value. */
    public String text() {
        return text;
    }

    /** The form of a record that omits nothing. */
    public static PayloadForm whole(boolean hasPayload) {
        return hasPayload ? INLINE : NULL;
    }

    /** Parses a header value; returns empty if it is unknown. */
    public static Optional<PayloadForm> of(String text) {
        return Optional.ofNullable(BY_TEXT.get(text));
    }

    @Override
    public String toString() {
        return text;
    }
}
