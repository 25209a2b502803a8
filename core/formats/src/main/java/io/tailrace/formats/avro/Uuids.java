package io.tailrace.formats.avro;

import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.UUID;

/** The logical type {@code uuid}, on a string or on 16 bytes. */
final class Uuids {

    private static final String FORM = "00000000-0000-0000-0000-000000000000";
    private static final int SIZE = 16;

    static final Scalar STRING = Scalar.converted(
            "a UUID",
            (value, out) -> {
                out.writeString(value.textValue());
                return isUuid(value.textValue());
            },
            // Many writers do not check the form, and the string loses nothing in JSON.
            Scalar.STRING::read);

    static final Scalar FIXED = Scalar.converted(
            "a UUID",
            (value, out) -> {
                boolean fits = isUuid(value.textValue());
                if (fits) {
                    out.writeFixed(HexFormat.of().parseHex(value.textValue().replace("-", "")));
                }
                return fits;
            },
            in -> {
                ByteBuffer bytes = ByteBuffer.wrap(in.readFixed(SIZE));
                in.json().writeString(new UUID(bytes.getLong(), bytes.getLong()).toString());
            });

    private Uuids() {}

    /** {@link UUID#fromString} also takes {@code 1-1-1-1-1}. */
    private static boolean isUuid(String text) {
        if (text.length() != FORM.length()) {
            return false;
        }
        for (int i = 0; i < FORM.length(); i++) {
            if (FORM.charAt(i) == '-' ? text.charAt(i) != '-' : !HexFormat.isHexDigit(text.charAt(i))) {
                return false;
            }
        }
        return true;
    }
}
