package io.tailrace.formats.avro;

import com.fasterxml.jackson.databind.JsonNode;
import io.tailrace.contract.format.Checked;
import io.tailrace.contract.record.Bytes;
import io.tailrace.formats.schema.Limits;
import io.tailrace.formats.schema.Walk;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.apache.avro.io.BinaryData;

/** One walk through a payload: the bytes so far, and the violations. Not thread-safe. */
final class Encoding {

    /** Nested unions of records can take exponentially many tries. */
    private static final int MAX_STEPS = 10 * Limits.VALUES;

    private static final int BYTES_PER_STEP = 32;
    private static final int MAX_VARINT_BYTES = 10;

    private final Walk walk = new Walk();
    private final boolean hasSecrets;
    private final boolean hasRoundingSetting;
    private byte[] buffer;
    private int size;
    private int steps;
    private boolean isTrying;
    private boolean hasTryFailed;
    private Tolerance tolerance;

    /** Which values a type takes. Each level includes those before it. */
    enum Tolerance {
        /** The spellings that decoding gives. */
        STANDARD,
        /** Other spellings of the same value, such as {@code "4711"} for a long. */
        LOSSLESS,
        /** Times and floats with more digits than the type holds. */
        ROUNDING
    }

    /** Ends a walk that exceeds a limit. The message follows the word "expected". */
    static final class LimitException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        LimitException(String expected) {
            super(expected, null, false, false);
        }
    }

    Encoding(int expectedSize, boolean hasSecrets, Tolerance tolerance) {
        this.buffer = new byte[expectedSize];
        this.hasSecrets = hasSecrets;
        this.tolerance = tolerance;
        this.hasRoundingSetting = tolerance == Tolerance.ROUNDING;
    }

    /** Unlike {@link #rounds}, it is also true within a try that has a lower tolerance. */
    boolean hasRoundingSetting() {
        return hasRoundingSetting;
    }

    boolean tolerates(Tolerance level) {
        return tolerance.compareTo(level) >= 0;
    }

    boolean rounds() {
        return tolerance == Tolerance.ROUNDING;
    }

    Walk walk() {
        return walk;
    }

    void write(AvroType type, JsonNode value) {
        spend(value.isTextual() ? value.textValue().length() : 0);
        type.write(value, this);
    }

    /** Whether the value fits the type. Records no violation, and leaves the bytes for the caller to keep or drop. */
    boolean tryWrite(AvroType type, JsonNode value) {
        boolean wasTrying = isTrying;
        isTrying = true;
        write(type, value);
        boolean fits = !hasTryFailed;
        isTrying = wasTrying;
        hasTryFailed = false;
        return fits;
    }

    /** Like {@link #tryWrite(AvroType, JsonNode)}, with another tolerance. */
    boolean tryWrite(AvroType type, JsonNode value, Tolerance level) {
        Tolerance outside = tolerance;
        tolerance = level;
        boolean fits = tryWrite(type, value);
        tolerance = outside;
        return fits;
    }

    void expected(String expected) {
        if (isTrying) {
            hasTryFailed = true;
        } else {
            walk.expected(expected);
        }
    }

    void unknownField(String name) {
        if (isTrying) {
            hasTryFailed = true;
        } else {
            walk.unknownField(name, hasSecrets);
        }
    }

    /** Whether walking on could tell nothing new. */
    boolean isDecided() {
        return isTrying ? hasTryFailed : walk.isFull();
    }

    Checked result() {
        return walk.count() == 0 ? Checked.fits(Bytes.of(bytesFrom(0))) : Checked.violates(walk.violations());
    }

    int size() {
        return size;
    }

    void truncate(int earlierSize) {
        size = earlierSize;
    }

    byte[] bytesFrom(int start) {
        return Arrays.copyOfRange(buffer, start, size);
    }

    /** Also writes an int, whose encoding is the same, and a count or an index. */
    void writeLong(long value) {
        reserve(MAX_VARINT_BYTES);
        size += BinaryData.encodeLong(value, buffer, size);
    }

    void writeBoolean(boolean value) {
        reserve(1);
        size += BinaryData.encodeBoolean(value, buffer, size);
    }

    void writeFloat(float value) {
        reserve(Float.BYTES);
        size += BinaryData.encodeFloat(value, buffer, size);
    }

    void writeDouble(double value) {
        reserve(Double.BYTES);
        size += BinaryData.encodeDouble(value, buffer, size);
    }

    void writeString(String text) {
        writeBytes(text.getBytes(StandardCharsets.UTF_8));
    }

    void writeBytes(byte[] bytes) {
        writeLong(bytes.length);
        writeFixed(bytes);
    }

    void writeFixed(byte[] bytes) {
        spend(bytes.length);
        reserve(bytes.length);
        System.arraycopy(bytes, 0, buffer, size, bytes.length);
        size += bytes.length;
    }

    /** Counts one step, and more for a long value. */
    void spend(int bytes) {
        steps += 1 + bytes / BYTES_PER_STEP;
        if (steps > MAX_STEPS) {
            throw new LimitException("a payload that can be checked in " + MAX_STEPS + " steps");
        }
    }

    /** Defaults and fixed sizes can make the encoding much larger than the JSON. */
    private void reserve(int bytes) {
        if (size + bytes > buffer.length) {
            int most = Limits.PAYLOAD_BYTES + MAX_VARINT_BYTES;
            if (size + bytes > most) {
                throw new LimitException("a payload of at most " + (Limits.PAYLOAD_BYTES >> 20) + " MiB in Avro");
            }
            buffer = Arrays.copyOf(buffer, Math.min(most, 2 * (size + bytes)));
        }
    }
}
