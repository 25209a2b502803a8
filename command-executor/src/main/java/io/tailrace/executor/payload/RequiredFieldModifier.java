package io.tailrace.executor.payload;

import com.fasterxml.jackson.annotation.Nulls;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.deser.BeanDeserializer;
import com.fasterxml.jackson.databind.deser.BeanDeserializerBuilder;
import com.fasterxml.jackson.databind.deser.BeanDeserializerModifier;
import com.fasterxml.jackson.databind.deser.SettableBeanProperty;
import com.fasterxml.jackson.databind.deser.std.DelegatingDeserializer;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.introspect.BeanPropertyDefinition;
import com.fasterxml.jackson.databind.util.ClassUtil;
import io.tailrace.executor.handler.PayloadCodec.Problem;
import io.tailrace.executor.payload.Jackson2Codec.PayloadMismatchException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Makes Jackson reject a payload that omits a primitive bean property, which would silently stay 0 or false. Jackson
 * itself checks only constructor parameters. A field with another initial value, or with {@code @JsonSetter(nulls =
 * …)}, is optional. So is one that the mapper leaves out when it writes.
 */
final class RequiredFieldModifier extends BeanDeserializerModifier {

    private static final long serialVersionUID = 1L;

    /** The fields that were set on the object being read; an attribute of the context. */
    private record AssignedFields(Set<String> names) {}

    @Override
    public BeanDeserializerBuilder updateBuilder(
            DeserializationConfig config, BeanDescription bean, BeanDeserializerBuilder builder) {
        if (builder.getValueInstantiator().canCreateFromObjectWith()
                || builder.getValueInstantiator().canCreateUsingDelegate()
                || builder.getObjectIdReader() != null) {
            return builder;
        }
        for (BeanPropertyDefinition field : bean.findProperties()) {
            SettableBeanProperty property = builder.findProperty(field.getFullName());
            AnnotatedMember getter = field.getAccessor();
            if (property != null && getter != null && property.getType().isPrimitive()) {
                Nulls nulls = property.getMetadata().getValueNulls();
                if ((nulls == null || nulls == Nulls.FAIL) && !OmittedValues.isOmitted(property, config)) {
                    getter.fixAccess(false);
                    builder.addOrReplaceProperty(new RequiredProperty(property, getter), true);
                }
            }
        }
        return builder;
    }

    @Override
    public JsonDeserializer<?> modifyDeserializer(
            DeserializationConfig config, BeanDescription bean, JsonDeserializer<?> deserializer) {
        Class<?> type = bean.getBeanClass();
        return type.isPrimitive()
                ? new OmittedValues.PrimitiveDeserializer(deserializer, type, false)
                : wrap(deserializer);
    }

    private static JsonDeserializer<?> wrap(JsonDeserializer<?> deserializer) {
        List<RequiredProperty> fields = new ArrayList<>();
        if (deserializer instanceof BeanDeserializer beanDeserializer) {
            beanDeserializer.properties().forEachRemaining(property -> {
                if (property instanceof RequiredProperty required) {
                    fields.add(required);
                }
            });
        }
        return fields.isEmpty()
                ? deserializer
                : new RequiredFieldDeserializer(deserializer, fields.toArray(RequiredProperty[]::new));
    }

    private static final class RequiredProperty extends SettableBeanProperty.Delegating {

        private static final long serialVersionUID = 1L;

        private final AnnotatedMember getter;

        RequiredProperty(SettableBeanProperty property, AnnotatedMember getter) {
            super(property);
            this.getter = getter;
        }

        @Override
        protected SettableBeanProperty withDelegate(SettableBeanProperty property) {
            return new RequiredProperty(property, getter);
        }

        @Override
        public void deserializeAndSet(JsonParser parser, DeserializationContext context, Object bean)
                throws IOException {
            super.deserializeAndSet(parser, context, bean);
            if (context.getAttribute(AssignedFields.class) instanceof AssignedFields assigned) {
                assigned.names().add(getName());
            }
        }
    }

    private static final class RequiredFieldDeserializer extends DelegatingDeserializer {

        private static final long serialVersionUID = 1L;

        private final RequiredProperty[] fields;

        RequiredFieldDeserializer(JsonDeserializer<?> deserializer, RequiredProperty[] fields) {
            super(deserializer);
            this.fields = fields;
        }

        @Override
        protected JsonDeserializer<?> newDelegatingInstance(JsonDeserializer<?> deserializer) {
            return wrap(deserializer);
        }

        @Override
        public Object deserialize(JsonParser parser, DeserializationContext context) throws IOException {
            if (parser.hasCurrentToken() && parser.currentToken().isScalarValue()) {
                return super.deserialize(parser, context);
            }
            Object outer = context.getAttribute(AssignedFields.class);
            AssignedFields assigned = new AssignedFields(new HashSet<>());
            context.setAttribute(AssignedFields.class, assigned);
            Object bean = super.deserialize(parser, context);
            context.setAttribute(AssignedFields.class, outer);
            for (RequiredProperty field : fields) {
                Class<?> type = field.getType().getRawClass();
                if (!assigned.names().contains(field.getName())
                        && ClassUtil.defaultValue(type).equals(field.getter.getValue(bean))) {
                    throw PayloadMismatchException.wrapWithPath(
                            new PayloadMismatchException(parser, Problem.MISSING_VALUE, type), bean, field.getName());
                }
            }
            return bean;
        }
    }
}
