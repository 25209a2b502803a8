package io.tailrace.executor.payload;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.util.JsonParserDelegate;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.deser.BeanDeserializerModifier;
import com.fasterxml.jackson.databind.deser.std.DelegatingDeserializer;
import com.fasterxml.jackson.databind.type.ArrayType;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Makes Jackson reject numbers that it would otherwise truncate, overflow or turn into infinity. Jackson's own feature
 * for fractions is unsuitable because it also rejects 42.0.
 */
final class ExactNumberModifier extends BeanDeserializerModifier {

    private static final long serialVersionUID = 1L;

    private enum NumberRange {
        BOOLEAN(boolean.class, Boolean.class, boolean[].class),
        BYTE(byte.class, Byte.class),
        SHORT(short.class, Short.class, short[].class),
        INT(int.class, Integer.class, int[].class, OptionalInt.class, AtomicInteger.class),
        LONG(long.class, Long.class, long[].class, OptionalLong.class, AtomicLong.class),
        /** The elements of a byte array may be unsigned; Jackson checks their range. */
        WHOLE(BigInteger.class, byte[].class),
        FLOAT(float.class, Float.class, float[].class),
        DOUBLE(double.class, Double.class, double[].class, OptionalDouble.class);

        private final Set<Class<?>> types;

        NumberRange(Class<?>... types) {
            this.types = Set.of(types);
        }

        boolean contains(JsonParser number) throws IOException {
            return switch (this) {
                case BOOLEAN -> isBetween(number, 0, 1);
                case BYTE -> isBetween(number, Byte.MIN_VALUE, Byte.MAX_VALUE);
                case SHORT -> isBetween(number, Short.MIN_VALUE, Short.MAX_VALUE);
                case INT -> isBetween(number, Integer.MIN_VALUE, Integer.MAX_VALUE);
                case LONG -> isBetween(number, Long.MIN_VALUE, Long.MAX_VALUE);
                case WHOLE -> true;
                case FLOAT -> Float.isFinite(number.getFloatValue());
                case DOUBLE -> Double.isFinite(number.getDoubleValue());
            };
        }

        private static boolean isBetween(JsonParser number, long min, long max) throws IOException {
            BigDecimal value = number.getDecimalValue();
            return value.compareTo(BigDecimal.valueOf(min)) >= 0 && value.compareTo(BigDecimal.valueOf(max)) <= 0;
        }
    }

    @Override
    public JsonDeserializer<?> modifyDeserializer(
            DeserializationConfig config, BeanDescription bean, JsonDeserializer<?> delegate) {
        return wrap(bean.getBeanClass(), delegate);
    }

    @Override
    public JsonDeserializer<?> modifyArrayDeserializer(
            DeserializationConfig config, ArrayType type, BeanDescription bean, JsonDeserializer<?> delegate) {
        return wrap(type.getRawClass(), delegate);
    }

    private static JsonDeserializer<?> wrap(Class<?> type, JsonDeserializer<?> delegate) {
        for (NumberRange range : NumberRange.values()) {
            if (range.types.contains(type)) {
                return new RangeCheckingDeserializer(delegate, range);
            }
        }
        return delegate;
    }

    private static final class RangeCheckingDeserializer extends DelegatingDeserializer {

        private static final long serialVersionUID = 1L;

        private final NumberRange range;

        RangeCheckingDeserializer(JsonDeserializer<?> delegate, NumberRange range) {
            super(delegate);
            this.range = range;
        }

        @Override
        protected JsonDeserializer<?> newDelegatingInstance(JsonDeserializer<?> delegate) {
            return new RangeCheckingDeserializer(delegate, range);
        }

        @Override
        public Object deserialize(JsonParser parser, DeserializationContext context) throws IOException {
            check(parser);
            JsonParser elements = new JsonParserDelegate(parser) {
                @Override
                public JsonToken nextToken() throws IOException {
                    JsonToken next = parser.nextToken();
                    check(parser);
                    return next;
                }
            };
            return super.deserialize(elements, context);
        }

        private void check(JsonParser parser) throws IOException {
            if (!parser.hasCurrentToken() || !parser.currentToken().isNumeric()) {
                return;
            }
            if (!range.contains(parser)) {
                throw new PayloadMismatchException(
                        parser,
                        "the number is out of range for " + handledType().getTypeName());
            }
            if (range != NumberRange.FLOAT
                    && range != NumberRange.DOUBLE
                    && parser.getDecimalValue().stripTrailingZeros().scale() > 0) {
                throw new PayloadMismatchException(
                        parser, "a fraction does not fit " + handledType().getTypeName());
            }
        }
    }
}
