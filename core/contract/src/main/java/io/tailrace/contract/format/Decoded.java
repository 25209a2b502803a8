package io.tailrace.contract.format;

import io.tailrace.contract.record.Bytes;
import org.jspecify.annotations.Nullable;

/**
 * The result of decoding a value.
 *
 * @param json null if the value cannot be read
 * @param problem why not, without any of its content; otherwise empty
 */
public record Decoded(@Nullable Bytes json, String problem) {

    public static Decoded of(Bytes json) {
        return new Decoded(json, "");
    }

    public static Decoded unreadable(String problem) {
        return new Decoded(null, problem);
    }
}
