package io.tailrace.kafka.store;

import io.tailrace.contract.record.Bytes;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Encodes numbers, strings and byte arrays in the binary format of the router's state stores. Not thread-safe. */
public final class ByteWriter {

    // ByteArrayOutputStream would take a lock for each byte.
    private byte[] buffer;
    private int size;

    /** @param expectedSize the initial buffer capacity in bytes */
    public ByteWriter(int expectedSize) {
        this.buffer = new byte[expectedSize];
    }

    public ByteWriter writeByte(int value) {
        reserve(1);
        buffer[size++] = (byte) value;
        return this;
    }

    /** Writes eight bytes, big endian, so that non-negative numbers sort correctly as bytes. */
    public ByteWriter writeLong(long value) {
        for (int shift = 56; shift >= 0; shift -= 8) {
            writeByte((int) (value >>> shift));
        }
        return this;
    }

    /** Writes seven bits per byte, least significant first. */
    public ByteWriter writeVarlong(long value) {
        long rest = value;
        while ((rest & ~0x7FL) != 0) {
            writeByte((int) (rest & 0x7F) | 0x80);
            rest >>>= 7;
        }
        writeByte((int) rest);
        return this;
    }

    /** Writes the length, then the bytes. */
    public ByteWriter writeBytes(Bytes value) {
        return writeVarlong(value.length()).writeRaw(value);
    }

    /** Writes 0 for null; otherwise the length plus one, then the bytes. */
    public ByteWriter writeNullableBytes(@Nullable Bytes value) {
        return value == null
                ? writeVarlong(0)
                : writeVarlong(value.length() + 1L).writeRaw(value);
    }

    /** Writes length-prefixed UTF-8. */
    public ByteWriter writeString(String value) {
        return writeBytes(Bytes.utf8(value));
    }

    /** Writes the bytes without a length. */
    public ByteWriter writeRaw(Bytes value) {
        reserve(value.length());
        System.arraycopy(value.array(), 0, buffer, size, value.length());
        size += value.length();
        return this;
    }

    public Bytes toBytes() {
        return Bytes.of(Arrays.copyOf(buffer, size));
    }

    private void reserve(int bytes) {
        if (bytes > buffer.length - size) {
            buffer = Arrays.copyOf(buffer, Math.max(Math.addExact(size, bytes), 2 * buffer.length));
        }
    }
}
