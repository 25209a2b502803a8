package io.tailrace.formats.schema;

import com.fasterxml.jackson.databind.JsonNode;
import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.util.OptionalDouble;
import java.util.OptionalLong;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Converts the numbers of {@link StrictJson}. Unless it may round, a conversion that would lose a digit has no result. */
public final class Numbers {

    private static final Pattern JSON_NUMBER = Pattern.compile("-?(0|[1-9][0-9]*)(\\.[0-9]+)?([eE][+-]?[0-9]+)?");

    /** A sign, a point and an exponent. */
    private static final int MAX_OTHER_CHARACTERS = 16;

    private Numbers() {}

    /** Returns the value of a number, or of a string that contains a JSON number; otherwise null. */
    public static @Nullable BigDecimal numberOrText(JsonNode node) {
        if (node.isNumber()) {
            return node.decimalValue();
        }
        return node.isTextual() && JSON_NUMBER.matcher(node.textValue()).matches() ? parse(node.textValue()) : null;
    }

    /** Accepts a number with a whole value, also if it is written {@code 5.0} or {@code 5e3}. */
    public static OptionalLong toLong(JsonNode node) {
        if (node.isInt() || node.isLong()) {
            return OptionalLong.of(node.longValue());
        }
        try {
            return node.isNumber() ? OptionalLong.of(node.decimalValue().longValueExact()) : OptionalLong.empty();
        } catch (ArithmeticException _) {
            return OptionalLong.empty();
        }
    }

    /** Accepts a number if the nearest double has all its digits: {@code 0.1}, but not {@code 9007199254740993}. */
    public static OptionalDouble toDouble(BigDecimal number) {
        double nearest = number.doubleValue();
        return Double.isFinite(nearest) && hasAllDigits(number, nearest, text(nearest))
                ? OptionalDouble.of(nearest)
                : OptionalDouble.empty();
    }

    /** Like {@link #toDouble}; the result can be cast to {@code float} without a loss. */
    public static OptionalDouble toFloat(BigDecimal number) {
        float nearest = number.floatValue();
        return Float.isFinite(nearest) && hasAllDigits(number, nearest, text(nearest))
                ? OptionalDouble.of(nearest)
                : OptionalDouble.empty();
    }

    /** Like {@link #toFloat} or {@link #toDouble}. With rounding, it accepts any number within the type's range. */
    public static OptionalDouble toFloating(BigDecimal number, boolean isFloat, boolean rounds) {
        if (!rounds) {
            return isFloat ? toFloat(number) : toDouble(number);
        }
        double nearest = isFloat ? number.floatValue() : number.doubleValue();
        return Double.isFinite(nearest) ? OptionalDouble.of(nearest) : OptionalDouble.empty();
    }

    /** Returns the shortest decimal of a finite double. */
    public static String text(double value) {
        return String.valueOf(value);
    }

    public static String text(float value) {
        return String.valueOf(value);
    }

    /** Parses a JSON number; null if it has more than {@link Limits#DIGITS}. */
    static @Nullable BigDecimal parse(String text) {
        if (text.length() > Limits.DIGITS + MAX_OTHER_CHARACTERS) {
            return null;
        }
        try {
            BigDecimal number = new BigDecimal(text);
            long scale = number.scale();
            long digits = scale < 0 ? number.precision() - scale : Math.max(number.precision(), scale);
            return digits > Limits.DIGITS ? null : number;
        } catch (NumberFormatException exponentTooLarge) {
            return null;
        }
    }

    /** Many programs print more digits than the shortest decimal has, such as 0.10000000000000001 for 0.1. */
    private static boolean hasAllDigits(BigDecimal number, double nearest, String shortest) {
        if (new BigDecimal(shortest).compareTo(number) == 0) {
            return true;
        }
        MathContext digits = new MathContext(number.stripTrailingZeros().precision(), RoundingMode.HALF_EVEN);
        return new BigDecimal(nearest).round(digits).compareTo(number) == 0;
    }
}
