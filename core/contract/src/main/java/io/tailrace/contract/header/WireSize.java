package io.tailrace.contract.header;

import io.tailrace.contract.record.Bytes;
import org.jspecify.annotations.Nullable;

/** Estimates the serialized size of a Kafka record, as an uncompressed single-record batch in message format v2. */
public final class WireSize {

    private static final int BATCH_OVERHEAD = 61;

    /** The maximum size of a record's length, attributes, timestamp delta and offset delta. */
    private static final int RECORD_OVERHEAD = 21;

    private WireSize() {}

    /** Returns the upper bound in bytes that Kafka's producer also computes, so both accept the same records. */
    public static int of(@Nullable Bytes key, @Nullable Bytes value, Headers headers) {
        return of(key, value == null ? -1 : value.length(), headers);
    }

    /** @param valueBytes the length of the value; negative if the value is null */
    public static int of(@Nullable Bytes key, int valueBytes, Headers headers) {
        long size =
                BATCH_OVERHEAD + RECORD_OVERHEAD + fieldSize(key == null ? -1 : key.length()) + fieldSize(valueBytes);
        size += varintSize(headers.count());
        for (int i = 0; i < headers.count(); i++) {
            Headers.Entry entry = headers.entry(i);
            byte[] value = entry.array();
            size += fieldSize(entry.keyBytes()) + fieldSize(value == null ? -1 : value.length);
        }
        return (int) Math.min(size, Integer.MAX_VALUE);
    }

    private static long fieldSize(int length) {
        return length < 0 ? 1 : (long) varintSize(length) + length;
    }

    /** Returns the size of a zig-zag varint in bytes. */
    private static int varintSize(int value) {
        int zigzag = (value << 1) ^ (value >> 31);
        return 1 + (31 - Integer.numberOfLeadingZeros(zigzag | 1)) / 7;
    }
}
