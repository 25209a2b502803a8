package io.tailrace.formats.avro;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.DecimalNode;
import com.fasterxml.jackson.databind.node.JsonNodeType;
import io.tailrace.formats.avro.Encoding.Tolerance;
import io.tailrace.formats.schema.Numbers;
import io.tailrace.formats.schema.Spellings;
import java.io.IOException;
import java.math.BigDecimal;
import java.util.Base64;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalDouble;
import java.util.OptionalLong;
import java.util.Set;

/**
 * A type whose JSON value has no parts. The primitives, enum and fixed are here; {@link Decimals}, {@link Moments} and
 * {@link Uuids} have the logical types.
 */
final class Scalar implements AvroType {

    /** Stands for the size of a type that is {@code bytes} and not {@code fixed}. */
    static final int ANY_SIZE = -1;

    /** JSON has no numbers for these, so they are strings, as in Jackson and PostgreSQL. */
    private static final Set<String> NOT_FINITE = Set.of("NaN", "Infinity", "-Infinity");

    private static final int MAX_LISTED_SYMBOLS = 10;

    static final Scalar NULL = new Scalar(
            "null",
            Preference.NARROWEST,
            Set.of(JsonNodeType.NULL),
            (_, _) -> true,
            in -> in.json().writeNull());

    static final Scalar BOOLEAN = new Scalar(
            "true or false",
            Preference.NARROWEST,
            Set.of(JsonNodeType.BOOLEAN),
            (value, out) -> {
                out.writeBoolean(value.booleanValue());
                return true;
            },
            in -> in.json().writeBoolean(in.readBoolean()));

    static final Scalar INT = new Scalar(
                    "an int (a whole number of 32 bits)",
                    Preference.NARROWEST,
                    Set.of(JsonNodeType.NUMBER),
                    (value, out) -> writeWhole(value, Integer.MIN_VALUE, Integer.MAX_VALUE, out),
                    in -> in.json().writeNumber(in.readInt()))
            .orElse((value, out) -> writeWhole(unquoted(value), Integer.MIN_VALUE, Integer.MAX_VALUE, out));

    static final Scalar LONG = new Scalar(
                    "a long (a whole number of 64 bits)",
                    Preference.WIDER,
                    Set.of(JsonNodeType.NUMBER),
                    (value, out) -> writeWhole(value, Long.MIN_VALUE, Long.MAX_VALUE, out),
                    in -> in.json().writeNumber(in.readLong()))
            .orElse((value, out) -> writeWhole(unquoted(value), Long.MIN_VALUE, Long.MAX_VALUE, out));

    static final Scalar FLOAT = new Scalar(
                    "a number that a float holds without rounding",
                    Preference.FLOAT,
                    Set.of(JsonNodeType.NUMBER, JsonNodeType.STRING),
                    (value, out) -> {
                        OptionalDouble number =
                                value.isNumber() ? Numbers.toFloat(value.decimalValue()) : notFinite(value);
                        number.ifPresent(exact -> out.writeFloat((float) exact));
                        return number.isPresent();
                    },
                    in -> {
                        float value = Float.intBitsToFloat((int) in.readLittleEndian(Float.BYTES));
                        copyFloating(Numbers.text(value), Float.isFinite(value), in);
                    })
            .orElse((value, out) -> writeFloating(value, true, out));

    static final Scalar DOUBLE = new Scalar(
                    "a number that a double holds without rounding",
                    Preference.DOUBLE,
                    Set.of(JsonNodeType.NUMBER, JsonNodeType.STRING),
                    (value, out) -> {
                        OptionalDouble number =
                                value.isNumber() ? Numbers.toDouble(value.decimalValue()) : notFinite(value);
                        number.ifPresent(out::writeDouble);
                        return number.isPresent();
                    },
                    in -> {
                        double value = Double.longBitsToDouble(in.readLittleEndian(Double.BYTES));
                        copyFloating(Numbers.text(value), Double.isFinite(value), in);
                    })
            .orElse((value, out) -> writeFloating(value, false, out));

    static final Scalar STRING = new Scalar(
            "a string",
            Preference.WIDER,
            Set.of(JsonNodeType.STRING),
            (value, out) -> {
                out.writeString(value.textValue());
                return true;
            },
            in -> {
                byte[] text = in.readUtf8().array();
                in.json().writeUTF8String(text, 0, text.length);
            });

    private final String expectation;
    private final Preference preference;
    private final Set<JsonNodeType> kinds;
    private final ValueWriter writer;
    private final ValueReader reader;
    private final ValueWriter tolerantWriter;

    @FunctionalInterface
    interface ValueWriter {
        /** Is given only the kinds of value that the type takes. Returns whether the value fits. */
        boolean write(JsonNode value, Encoding out);
    }

    @FunctionalInterface
    interface ValueReader {
        void read(Decoding in) throws IOException;
    }

    Scalar(String expectation, Preference preference, Set<JsonNodeType> kinds, ValueWriter writer, ValueReader reader) {
        this.expectation = expectation;
        this.preference = preference;
        this.kinds = EnumSet.copyOf(kinds);
        this.writer = writer;
        this.reader = reader;
        this.tolerantWriter = (_, _) -> false;
    }

    private Scalar(Scalar standard, ValueWriter tolerantWriter) {
        this.expectation = standard.expectation;
        this.preference = standard.preference;
        this.kinds = standard.kinds;
        this.writer = standard.writer;
        this.reader = standard.reader;
        this.tolerantWriter = tolerantWriter;
    }

    /** Adds a writer for the numbers and texts that are not in the type's {@linkplain Tolerance#STANDARD standard} form. */
    Scalar orElse(ValueWriter tolerant) {
        return new Scalar(this, tolerant);
    }

    /** Returns a type that is written as a JSON string of a certain form. */
    static Scalar converted(String expectation, ValueWriter writer, ValueReader reader) {
        return new Scalar(expectation, Preference.CONVERTED, Set.of(JsonNodeType.STRING), writer, reader);
    }

    /** @param size that of a {@code fixed}, or {@link #ANY_SIZE} */
    static Scalar bytes(int size) {
        return converted(
                        size == ANY_SIZE ? "bytes in base64" : size + " bytes in base64",
                        (value, out) -> writeBase64(value.textValue(), size, out),
                        in -> in.json().writeBinary(size == ANY_SIZE ? in.readBytes() : in.readFixed(size)))
                .orElse((value, out) -> {
                    byte[] bytes = value.isTextual() ? Spellings.bytes(value.textValue()) : null;
                    return bytes != null && writeBytes(bytes, size, out);
                });
    }

    /** An unknown symbol is a violation even if the enum has a default, which is for readers of newer data. */
    static Scalar enumeration(String name, List<String> symbols) {
        Map<String, Integer> indexes = new HashMap<>();
        symbols.forEach(symbol -> indexes.put(symbol, indexes.size()));
        return new Scalar(
                symbols.size() > MAX_LISTED_SYMBOLS ? "a symbol of " + name : "one of " + String.join(", ", symbols),
                Preference.NARROWEST,
                Set.of(JsonNodeType.STRING),
                (value, out) -> {
                    Integer index = indexes.get(value.textValue());
                    if (index != null) {
                        out.writeLong(index);
                    }
                    return index != null;
                },
                in -> in.json().writeString(symbols.get(in.readIndex(symbols.size()))));
    }

    @Override
    public String expectation() {
        return expectation;
    }

    @Override
    public Preference preference(JsonNodeType kind) {
        return kinds.contains(kind) ? preference : Preference.NEVER;
    }

    @Override
    public void write(JsonNode value, Encoding out) {
        int start = out.size();
        if (kinds.contains(value.getNodeType()) && writer.write(value, out)) {
            return;
        }
        out.truncate(start);
        boolean isTolerated = out.tolerates(Tolerance.LOSSLESS) && (value.isNumber() || value.isTextual());
        if (!isTolerated || !tolerantWriter.write(value, out)) {
            out.expected(expectation);
        }
    }

    @Override
    public void read(Decoding in) throws IOException {
        reader.read(in);
    }

    private static boolean writeWhole(JsonNode value, long min, long max, Encoding out) {
        OptionalLong number = Numbers.toLong(value);
        if (number.isEmpty() || number.getAsLong() < min || number.getAsLong() > max) {
            return false;
        }
        out.writeLong(number.getAsLong());
        return true;
    }

    private static JsonNode unquoted(JsonNode value) {
        BigDecimal number = Numbers.numberOrText(value);
        return number == null ? value : DecimalNode.valueOf(number);
    }

    private static boolean writeFloating(JsonNode value, boolean isFloat, Encoding out) {
        BigDecimal number = Numbers.numberOrText(value);
        OptionalDouble nearest =
                number == null ? OptionalDouble.empty() : Numbers.toFloating(number, isFloat, out.rounds());
        nearest.ifPresent(isFloat ? each -> out.writeFloat((float) each) : out::writeDouble);
        return nearest.isPresent();
    }

    private static OptionalDouble notFinite(JsonNode text) {
        return NOT_FINITE.contains(text.textValue())
                ? OptionalDouble.of(Double.parseDouble(text.textValue()))
                : OptionalDouble.empty();
    }

    private static void copyFloating(String text, boolean isFinite, Decoding in) throws IOException {
        if (isFinite) {
            in.json().writeNumber(text);
        } else {
            in.json().writeString(text);
        }
    }

    private static boolean writeBase64(String text, int size, Encoding out) {
        byte[] bytes;
        try {
            bytes = Base64.getDecoder().decode(text);
        } catch (IllegalArgumentException _) {
            return false;
        }
        // The decoder drops the spare bits of the last character, so it takes many words that are not base64.
        return Base64.getEncoder().encodeToString(bytes).startsWith(text) && writeBytes(bytes, size, out);
    }

    private static boolean writeBytes(byte[] bytes, int size, Encoding out) {
        if (size == ANY_SIZE) {
            out.writeLong(bytes.length);
        }
        out.writeFixed(bytes);
        return size == ANY_SIZE || size == bytes.length;
    }
}
