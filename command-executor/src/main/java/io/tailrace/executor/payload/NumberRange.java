package io.tailrace.executor.payload;

import io.tailrace.executor.handler.PayloadCodec.Problem;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** The numbers that a Java type holds without loss. For Tailrace's own codecs. */
public enum NumberRange {
    BOOLEAN(boolean.class, Boolean.class, boolean[].class),
    BYTE(byte.class, Byte.class),
    SHORT(short.class, Short.class, short[].class),
    INT(int.class, Integer.class, int[].class, OptionalInt.class, AtomicInteger.class),
    LONG(long.class, Long.class, long[].class, OptionalLong.class, AtomicLong.class),
    /** The elements of a byte array may be unsigned; Jackson checks their range. */
    WHOLE(BigInteger.class, byte[].class),
    FLOAT(float.class, Float.class, float[].class),
    DOUBLE(double.class, Double.class, double[].class, OptionalDouble.class);

    @SuppressWarnings("ImmutableEnumChecker") // The set is unmodifiable.
    private final Set<Class<?>> types;

    NumberRange(Class<?>... types) {
        this.types = Set.of(types);
    }

    public boolean appliesTo(Class<?> type) {
        return types.contains(type);
    }

    public boolean isFloatingPoint() {
        return this == FLOAT || this == DOUBLE;
    }

    /** Returns null if the number fits. Pass a Double if {@link #isFloatingPoint}, and otherwise a BigDecimal. */
    public @Nullable Problem check(Number number) {
        if (number instanceof BigDecimal exact && exact.stripTrailingZeros().scale() > 0) {
            return Problem.FRACTION;
        }
        boolean fits = switch (this) {
            case BOOLEAN -> isBetween(number, 0, 1);
            case BYTE -> isBetween(number, Byte.MIN_VALUE, Byte.MAX_VALUE);
            case SHORT -> isBetween(number, Short.MIN_VALUE, Short.MAX_VALUE);
            case INT -> isBetween(number, Integer.MIN_VALUE, Integer.MAX_VALUE);
            case LONG -> isBetween(number, Long.MIN_VALUE, Long.MAX_VALUE);
            case WHOLE -> true;
            case FLOAT -> Float.isFinite(number.floatValue());
            case DOUBLE -> Double.isFinite(number.doubleValue());
        };
        return fits ? null : Problem.OUT_OF_RANGE;
    }

    private static boolean isBetween(Number number, long min, long max) {
        BigDecimal value = (BigDecimal) number;
        return value.compareTo(BigDecimal.valueOf(min)) >= 0 && value.compareTo(BigDecimal.valueOf(max)) <= 0;
    }
}
