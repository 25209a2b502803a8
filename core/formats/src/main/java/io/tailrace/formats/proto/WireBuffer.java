package io.tailrace.formats.proto;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import java.util.Arrays;

/** Writes Protobuf's binary encoding in one pass, and fills in each length afterwards. Not thread-safe. */
final class WireBuffer {

    private static final int MAX_VARINT_BYTES = 10;

    private byte[] bytes = new byte[256];
    private int size;

    void tag(int number, int wireType) {
        varint((long) number << 3 | wireType);
    }

    void number(int wireType, long bits) {
        if (wireType == WireFormat.WIRETYPE_VARINT) {
            varint(bits);
            return;
        }
        int length = wireType == WireFormat.WIRETYPE_FIXED32 ? Integer.BYTES : Long.BYTES;
        reserve(length);
        for (int i = 0; i < length; i++) {
            bytes[size++] = (byte) (bits >>> (i * Byte.SIZE));
        }
    }

    void varint(long value) {
        reserve(MAX_VARINT_BYTES);
        size = put(value, size);
    }

    void delimited(int number, byte[] value) {
        tag(number, WireFormat.WIRETYPE_LENGTH_DELIMITED);
        varint(value.length);
        reserve(value.length);
        System.arraycopy(value, 0, bytes, size, value.length);
        size += value.length;
    }

    /** Begins a field whose length is not known yet, and returns what {@link #end} needs. */
    int begin(int number) {
        tag(number, WireFormat.WIRETYPE_LENGTH_DELIMITED);
        varint(0);
        return size;
    }

    void end(int start) {
        int length = size - start;
        int further = CodedOutputStream.computeUInt32SizeNoTag(length) - 1;
        if (further > 0) {
            reserve(further);
            System.arraycopy(bytes, start, bytes, start + further, length);
            size += further;
        }
        put(length, start - 1);
    }

    int size() {
        return size;
    }

    void truncate(int earlierSize) {
        size = earlierSize;
    }

    byte[] toArray() {
        return Arrays.copyOf(bytes, size);
    }

    /** Returns the position after the varint. */
    private int put(long value, int position) {
        int next = position;
        long rest = value;
        while ((rest & ~0x7FL) != 0) {
            bytes[next++] = (byte) (rest | 0x80);
            rest >>>= 7;
        }
        bytes[next] = (byte) rest;
        return next + 1;
    }

    private void reserve(int length) {
        if (bytes.length - size < length) {
            bytes = Arrays.copyOf(bytes, Math.max(bytes.length * 2, size + length));
        }
    }
}
