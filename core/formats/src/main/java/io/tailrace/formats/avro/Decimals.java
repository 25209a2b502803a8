package io.tailrace.formats.avro;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeType;
import io.tailrace.formats.avro.AvroType.Preference;
import io.tailrace.formats.avro.Decoding.UnreadableException;
import io.tailrace.formats.schema.Limits;
import io.tailrace.formats.schema.Numbers;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.RoundingMode;
import java.util.Arrays;
import java.util.Set;

/** The logical types {@code decimal} and {@code big-decimal}. They take a number or its text, and give a number. */
final class Decimals {

    private static final Set<JsonNodeType> KINDS = Set.of(JsonNodeType.NUMBER, JsonNodeType.STRING);

    /** A digit has fewer than four bits. This is checked first, because counting the digits of a huge number is slow. */
    private static final int MAX_BITS = 4 * Limits.DIGITS;

    static final Scalar BIG_DECIMAL =
            new Scalar("a decimal", Preference.CONVERTED, KINDS, Decimals::writeWithScale, Decimals::readWithScale);

    private Decimals() {}

    /** @param size that of a {@code fixed}, which has room for the precision, or {@link Scalar#ANY_SIZE} */
    static Scalar decimal(int precision, int scale, int size) {
        return new Scalar(
                "decimal(" + precision + "," + scale + ")",
                Preference.CONVERTED,
                KINDS,
                (value, out) -> write(value, precision, scale, size, out),
                in -> copy(size == Scalar.ANY_SIZE ? in.readBytes() : in.readFixed(size), scale, in));
    }

    private static boolean write(JsonNode value, int precision, int scale, int size, Encoding out) {
        BigDecimal number = Numbers.numberOrText(value);
        if (number == null) {
            return false;
        }
        BigDecimal scaled = number.setScale(scale, RoundingMode.DOWN);
        if (scaled.compareTo(number) != 0 || scaled.precision() > precision) {
            return false;
        }
        byte[] unscaled = scaled.unscaledValue().toByteArray();
        if (size == Scalar.ANY_SIZE) {
            out.writeBytes(unscaled);
        } else {
            byte[] sign = new byte[size - unscaled.length];
            Arrays.fill(sign, (byte) (scaled.signum() < 0 ? -1 : 0));
            out.writeFixed(sign);
            out.writeFixed(unscaled);
        }
        return true;
    }

    private static boolean writeWithScale(JsonNode value, Encoding out) {
        BigDecimal number = Numbers.numberOrText(value);
        if (number == null) {
            return false;
        }
        // The specification allows no negative scale, which 5e3 would have.
        BigDecimal scaled = number.setScale(Math.max(0, number.scale()), RoundingMode.UNNECESSARY);
        int start = out.size();
        out.writeBytes(scaled.unscaledValue().toByteArray());
        out.writeLong(scaled.scale());
        byte[] both = out.bytesFrom(start);
        out.truncate(start);
        out.writeBytes(both);
        return true;
    }

    private static void readWithScale(Decoding in) throws IOException {
        long length = in.readLong();
        int start = in.position();
        byte[] unscaled = in.readBytes();
        int scale = in.readInt();
        if (in.position() - start != length) {
            throw new UnreadableException("has a big-decimal of the wrong length");
        }
        copy(unscaled, scale, in);
    }

    private static void copy(byte[] bytes, int scale, Decoding in) throws IOException {
        if (bytes.length == 0) {
            throw new UnreadableException("has a decimal without digits");
        }
        BigInteger unscaled = new BigInteger(bytes);
        BigDecimal number = new BigDecimal(unscaled, scale);
        if (unscaled.bitLength() > MAX_BITS
                || Math.max(scale, number.precision() - Math.min(0L, scale)) > Limits.DIGITS) {
            throw new UnreadableException("has a decimal of more than " + Limits.DIGITS + " digits");
        }
        in.json().writeNumber(number.toPlainString());
    }
}
