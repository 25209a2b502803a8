package io.tailrace.jackson3;

import io.tailrace.executor.handler.PayloadCodec.Problem;
import io.tailrace.executor.payload.NumberRange;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.util.JsonParserDelegate;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.deser.DeserializerFactory;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.deser.std.DelegatingDeserializer;
import tools.jackson.databind.ext.jdk8.OptionalDoubleDeserializer;
import tools.jackson.databind.ext.jdk8.OptionalIntDeserializer;
import tools.jackson.databind.ext.jdk8.OptionalLongDeserializer;
import tools.jackson.databind.module.SimpleDeserializers;
import tools.jackson.databind.type.ArrayType;
import tools.jackson.databind.type.ReferenceType;

/**
 * Makes Jackson reject numbers that it would otherwise truncate, overflow or turn into infinity. Jackson's own feature
 * for fractions is unsuitable because it also rejects 42.0.
 */
final class ExactNumberModifier extends ValueDeserializerModifier {

    private static final long serialVersionUID = 1L;

    /**
     * Registers Jackson's own deserializers of optional numbers, because a modifier sees them only then. A module's
     * deserializers still come first.
     */
    static DeserializerFactory withOptionalNumbers(DeserializerFactory factory) {
        return factory.withAdditionalDeserializers(new SimpleDeserializers()
                .addDeserializer(OptionalInt.class, new OptionalIntDeserializer())
                .addDeserializer(OptionalLong.class, new OptionalLongDeserializer())
                .addDeserializer(OptionalDouble.class, new OptionalDoubleDeserializer()));
    }

    @Override
    public ValueDeserializer<?> modifyDeserializer(
            DeserializationConfig config, BeanDescription.Supplier bean, ValueDeserializer<?> delegate) {
        return wrap(bean.getBeanClass(), delegate);
    }

    @Override
    public ValueDeserializer<?> modifyArrayDeserializer(
            DeserializationConfig config,
            ArrayType type,
            BeanDescription.Supplier bean,
            ValueDeserializer<?> delegate) {
        return wrap(type.getRawClass(), delegate);
    }

    @Override
    public ValueDeserializer<?> modifyReferenceDeserializer(
            DeserializationConfig config,
            ReferenceType type,
            BeanDescription.Supplier bean,
            ValueDeserializer<?> delegate) {
        // An application's deserializer may convert a fraction on purpose.
        boolean isJacksons = delegate.getClass().getName().startsWith("tools.jackson.");
        return isJacksons ? wrap(type.getRawClass(), delegate) : delegate;
    }

    private static ValueDeserializer<?> wrap(Class<?> type, ValueDeserializer<?> delegate) {
        if (delegate.handledType() == null) {
            // Jackson cannot delegate to an application's deserializer that does not name its type.
            return delegate;
        }
        for (NumberRange range : NumberRange.values()) {
            if (range.appliesTo(type)) {
                return new RangeCheckingDeserializer(delegate, range);
            }
        }
        return delegate;
    }

    private static final class RangeCheckingDeserializer extends DelegatingDeserializer {

        private final NumberRange range;

        RangeCheckingDeserializer(ValueDeserializer<?> delegate, NumberRange range) {
            super(delegate);
            this.range = range;
        }

        @Override
        protected ValueDeserializer<?> newDelegatingInstance(ValueDeserializer<?> delegate) {
            return new RangeCheckingDeserializer(delegate, range);
        }

        @Override
        public Object deserialize(JsonParser parser, DeserializationContext context) {
            check(parser);
            JsonParser elements = new JsonParserDelegate(parser) {
                @Override
                public JsonToken nextToken() {
                    JsonToken next = parser.nextToken();
                    check(parser);
                    return next;
                }

                // Jackson may convert through a double, which rounds above 2^53.
                @Override
                public long getValueAsLong() {
                    return parser.hasToken(JsonToken.VALUE_NUMBER_FLOAT)
                            ? parser.getDecimalValue().longValueExact()
                            : parser.getValueAsLong();
                }
            };
            return super.deserialize(elements, context);
        }

        private void check(JsonParser parser) {
            if (!parser.hasCurrentToken() || !parser.currentToken().isNumeric()) {
                return;
            }
            Number number = range.isFloatingPoint() ? Double.valueOf(parser.getString()) : parser.getDecimalValue();
            Problem problem = range.check(number);
            if (problem != null) {
                throw new PayloadMismatchException(parser, problem, handledType());
            }
        }
    }
}
