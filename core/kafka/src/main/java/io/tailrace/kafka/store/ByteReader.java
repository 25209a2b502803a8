package io.tailrace.kafka.store;

import io.tailrace.contract.record.Bytes;
import java.util.Arrays;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decodes the binary values that {@link ByteWriter} encodes. Throws {@link UnusableStateException} for malformed input. Not
 * thread-safe.
 */
public final class ByteReader {

    private static final String CORRUPT_STORE =
            "a state store contains a corrupt value. Delete this router's state directory; it is rebuilt from Kafka";

    private final byte[] array;
    private final Supplier<String> corruptMessage;
    private int position;

    /** Reads from a router's local state store. Bytes from any other place need their own message. */
    public ByteReader(Bytes bytes) {
        this(bytes, () -> CORRUPT_STORE);
    }

    /** @param corruptMessage says where the bytes come from, and what to do if they are corrupt */
    public ByteReader(Bytes bytes, Supplier<String> corruptMessage) {
        this.array = bytes.array();
        this.corruptMessage = corruptMessage;
    }

    /** Reads a format version byte and rejects unsupported versions. */
    public ByteReader readVersion(int maxVersion, String description) {
        int version = readByte();
        if (version == 0) {
            throw corruptValue();
        }
        if (version > maxVersion) {
            throw new UnusableStateException(
                    "stored state cannot be read: %s has layout %d, but this release supports 1 to %d: it was written by a newer release. Upgrade to that release"
                            .formatted(description, version, maxVersion));
        }
        return this;
    }

    /** Whether all bytes are read. Values from an older release end before the fields that were added later. */
    public boolean isAtEnd() {
        return position == array.length;
    }

    /** Reads an unsigned byte. */
    public int readByte() {
        if (position == array.length) {
            throw corruptValue();
        }
        return array[position++] & 0xFF;
    }

    /** Reads one byte as a 1-based index into the constants. */
    public <T> T readEnum(T[] constants, String description) {
        int code = readByte();
        if (code == 0) {
            throw corruptValue();
        }
        if (code > constants.length) {
            throw new UnusableStateException(
                    description + " " + code + ": it was written by a newer release. Upgrade to that release");
        }
        return constants[code - 1];
    }

    /** Reads eight bytes, big endian. */
    public long readLong() {
        long value = 0;
        for (int i = 0; i < 8; i++) {
            value = value << 8 | readByte();
        }
        return value;
    }

    /** Reads a value written by {@link ByteWriter#writeVarlong(long)}. */
    public long readVarlong() {
        long value = 0;
        for (int shift = 0; shift < 64; shift += 7) {
            int next = readByte();
            value |= (long) (next & 0x7F) << shift;
            if (next < 0x80) {
                return value;
            }
        }
        throw corruptValue();
    }

    /** Reads a varint that must fit an int. */
    public int readVarint() {
        return Math.toIntExact(readVarlong());
    }

    /** Reads length-prefixed bytes. */
    public Bytes readBytes() {
        return readRaw(readVarint());
    }

    /** Reads a value written by {@link ByteWriter#writeNullableBytes}. */
    public @Nullable Bytes readNullableBytes() {
        int length = readVarint();
        return length == 0 ? null : readRaw(length - 1);
    }

    public String readString() {
        return readBytes().utf8();
    }

    private Bytes readRaw(int length) {
        if (length < 0 || length > array.length - position) {
            throw corruptValue();
        }
        position += length;
        return Bytes.of(Arrays.copyOfRange(array, position - length, position));
    }

    private UnusableStateException corruptValue() {
        return new UnusableStateException(corruptMessage.get());
    }
}
