package io.tailrace.contract.record;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;

/** A byte array wrapper that compares by content. The array is shared with the caller and must not be modified. */
public final class Bytes {

    private final byte[] array;

    private Bytes(byte[] array) {
        this.array = array;
    }

    /** Wraps the array without copying it. */
    public static Bytes of(byte[] array) {
        return new Bytes(array);
    }

    /** Encodes text as UTF-8. */
    public static Bytes utf8(String text) {
        return new Bytes(text.getBytes(StandardCharsets.UTF_8));
    }

    /** Returns the backing array, not a copy. */
    public byte[] array() {
        return array;
    }

    public int length() {
        return array.length;
    }

    /** Decodes the bytes as UTF-8, replacing malformed input with U+FFFD. */
    public String utf8() {
        return new String(array, StandardCharsets.UTF_8);
    }

    /** Decodes UTF-8. Other bytes are shown as {@code \x} followed by hex digits. */
    public String display() {
        String text = utf8();
        return equals(utf8(text)) ? text : "\\x" + HexFormat.of().formatHex(array());
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Bytes bytes && Arrays.equals(array, bytes.array);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(array);
    }

    /** Shows only the size and the first bytes in hex, to keep payloads out of logs. */
    @Override
    public String toString() {
        int shown = Math.min(array.length, 8);
        return array.length + " bytes " + HexFormat.of().formatHex(array, 0, shown) + (shown < array.length ? "…" : "");
    }
}
