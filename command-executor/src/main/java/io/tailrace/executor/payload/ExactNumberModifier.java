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
import com.fasterxml.jackson.databind.type.ReferenceType;
import io.tailrace.executor.handler.PayloadCodec.Problem;
import io.tailrace.executor.payload.Jackson2Codec.PayloadMismatchException;
import java.io.IOException;

/**
 * Makes Jackson reject numbers that it would otherwise truncate, overflow or turn into infinity. Jackson's own feature
 * for fractions is unsuitable because it also rejects 42.0.
 */
final class ExactNumberModifier extends BeanDeserializerModifier {

    private static final long serialVersionUID = 1L;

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

    @Override
    public JsonDeserializer<?> modifyReferenceDeserializer(
            DeserializationConfig config, ReferenceType type, BeanDescription bean, JsonDeserializer<?> delegate) {
        // An application's deserializer may convert a fraction on purpose.
        boolean isJacksons = delegate.getClass().getName().startsWith("com.fasterxml.jackson.");
        return isJacksons ? wrap(type.getRawClass(), delegate) : delegate;
    }

    private static JsonDeserializer<?> wrap(Class<?> type, JsonDeserializer<?> delegate) {
        for (NumberRange range : NumberRange.values()) {
            if (range.appliesTo(type)) {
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

                // Jackson may convert through a double, which rounds above 2^53.
                @Override
                public long getValueAsLong() throws IOException {
                    return parser.hasToken(JsonToken.VALUE_NUMBER_FLOAT)
                            ? parser.getDecimalValue().longValueExact()
                            : parser.getValueAsLong();
                }
            };
            return super.deserialize(elements, context);
        }

        private void check(JsonParser parser) throws IOException {
            if (!parser.hasCurrentToken() || !parser.currentToken().isNumeric()) {
                return;
            }
            Number number = range.isFloatingPoint() ? Double.valueOf(parser.getText()) : parser.getDecimalValue();
            Problem problem = range.check(number);
            if (problem != null) {
                throw new PayloadMismatchException(parser, problem, handledType());
            }
        }
    }
}
