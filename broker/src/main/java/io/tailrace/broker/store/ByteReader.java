package io.tailrace.broker.store;

import io.tailrace.contract.record.Bytes;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Decodes the binary values that {@link ByteWriter} encodes. Throws {@link UnusableState} for malformed input. Not
 * thread-safe.
 */
public final class ByteReader {

    private final byte[] array;
    private int at;

    public ByteReader(Bytes bytes) {
        this.array = bytes.array();
    }

    /** Reads a format version byte and rejects unsupported versions. */
    public ByteReader version(int newest, String what) {
        int version = byte1();
        if (version < 1 || version > newest) {
            throw new UnusableState(
                    "%s has layout %d, but this release supports 1 to %d: it was written by a newer release. Upgrade to that release"
                            .formatted(what, version, newest));
        }
        return this;
    }

    /** Whether all bytes are read. Values from an older release end before the fields that were added later. */
    public boolean isAtEnd() {
        return at == array.length;
    }

    /** Reads an unsigned byte. */
    public int byte1() {
        if (at == array.length) {
            throw torn();
        }
        return array[at++] & 0xFF;
    }

    /** Reads one byte as a 1-based index into the constants. */
    public <T> T constant(T[] constants, String what) {
        int code = byte1();
        if (code < 1 || code > constants.length) {
            throw new UnusableState(what + " " + code + ": it was written by a newer release. Upgrade to that release");
        }
        return constants[code - 1];
    }

    /** Reads eight bytes, big endian. */
    public long long8() {
        long value = 0;
        for (int i = 0; i < 8; i++) {
            value = value << 8 | byte1();
        }
        return value;
    }

    /** Reads a value written by {@link ByteWriter#varint(long)}. */
    public long varint() {
        long value = 0;
        for (int shift = 0; shift < 64; shift += 7) {
            int next = byte1();
            value |= (long) (next & 0x7F) << shift;
            if (next < 0x80) {
                return value;
            }
        }
        throw torn();
    }

    /** Reads a varint that must fit an int. */
    public int int4() {
        return Math.toIntExact(varint());
    }

    /** Reads length-prefixed bytes. */
    public Bytes bytes() {
        return take(int4());
    }

    /** Reads a value written by {@link ByteWriter#nullable}. */
    public @Nullable Bytes nullable() {
        int length = int4();
        return length == 0 ? null : take(length - 1);
    }

    public String text() {
        return bytes().utf8();
    }

    private Bytes take(int length) {
        if (length < 0 || length > array.length - at) {
            throw torn();
        }
        at += length;
        return Bytes.of(Arrays.copyOfRange(array, at - length, at));
    }

    private static UnusableState torn() {
        return new UnusableState(
                "a state store contains a corrupt value. Delete this instance's state directory; it is rebuilt from Kafka");
    }
}
