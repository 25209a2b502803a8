package io.tailrace.contract.header;

import io.tailrace.contract.record.Bytes;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Checks the members of one row's {@code headers} column. A row that breaks a rule is malformed, whether the engine
 * reads it from the WAL or an executor from the table. Not thread-safe.
 */
public final class HeaderRules {

    /** Names and values together, in bytes of UTF-8. */
    public static final int MAX_BYTES = 16 * 1024;

    public static final String TOO_LARGE = "headers take more than " + MAX_BYTES + " bytes";
    public static final String NOT_AN_OBJECT = "headers are not a JSON object";

    private final Map<String, Bytes> valid = new LinkedHashMap<>();
    private long bytes;

    /**
     * Takes the next member, and returns its problem if it has one.
     *
     * @param text null if the value is an object or an array
     */
    public Optional<String> add(String name, @Nullable String text) {
        String displayName = name.length() <= 64 ? name : name.substring(0, 64) + "…";
        if (text == null) {
            return Optional.of("header '" + displayName + "' is an object or an array");
        } else if (name.isEmpty()) {
            return Optional.of("a header has no name");
        } else if (HeaderName.isReserved(name)) {
            return Optional.of("header name '" + displayName
                    + "' is reserved: Tailrace writes it. Use the row's column for that value, or another name");
        } else if (!isWellFormed(name)) {
            return Optional.of("header name '" + displayName + "' is not well-formed text");
        } else if (valid.containsKey(name)) {
            return Optional.of("header '" + displayName + "' is given twice");
        }
        Bytes value = Bytes.utf8(text);
        bytes += Bytes.utf8(name).length() + value.length();
        valid.put(name, value);
        return isTooLarge() ? Optional.of(TOO_LARGE) : Optional.empty();
    }

    public boolean isTooLarge() {
        return bytes > MAX_BYTES;
    }

    /** The valid headers, in the row's order; none if they are too large together. */
    public Map<String, Bytes> valid() {
        return isTooLarge() ? Map.of() : valid;
    }

    /** JSON can escape an unpaired surrogate, which UTF-8 cannot encode. */
    private static boolean isWellFormed(String text) {
        return Bytes.utf8(text).utf8().equals(text);
    }
}
