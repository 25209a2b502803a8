package io.tailrace.jackson3;

import com.fasterxml.jackson.annotation.Nulls;
import io.tailrace.executor.handler.PayloadCodec.Problem;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.deser.BeanDeserializerBuilder;
import tools.jackson.databind.deser.SettableBeanProperty;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.deser.bean.BeanDeserializer;
import tools.jackson.databind.deser.std.DelegatingDeserializer;
import tools.jackson.databind.introspect.AnnotatedField;
import tools.jackson.databind.introspect.AnnotatedMember;
import tools.jackson.databind.introspect.BeanPropertyDefinition;
import tools.jackson.databind.util.ClassUtil;

/**
 * Makes Jackson reject a payload that omits a primitive bean property, which would silently stay 0 or false. Jackson
 * itself checks only constructor parameters. A field with another initial value, or with {@code @JsonSetter(nulls =
 * …)}, is optional. So is one that the mapper leaves out when it writes, or that only Tailrace's copy of the mapper sets.
 */
final class RequiredFieldModifier extends ValueDeserializerModifier {

    private static final long serialVersionUID = 1L;

    private final boolean requiresFinalFields;

    /** @param requiresFinalFields whether the application's own mapper sets final fields that have no annotation */
    RequiredFieldModifier(boolean requiresFinalFields) {
        this.requiresFinalFields = requiresFinalFields;
    }

    /** The fields that were set on the object being read; an attribute of the context. */
    private record AssignedFields(Set<String> names) {}

    @Override
    public BeanDeserializerBuilder updateBuilder(
            DeserializationConfig config, BeanDescription.Supplier bean, BeanDeserializerBuilder builder) {
        if (builder.getValueInstantiator().canCreateFromObjectWith()
                || builder.getValueInstantiator().canCreateUsingDelegate()
                || builder.getObjectIdReader() != null) {
            return builder;
        }
        for (BeanPropertyDefinition field : bean.get().findProperties()) {
            SettableBeanProperty property = builder.findProperty(field.getFullName());
            AnnotatedMember getter = field.getAccessor();
            if (property != null
                    && getter != null
                    && property.getType().isPrimitive()
                    && (requiresFinalFields || field.isExplicitlyIncluded() || !isFinalField(property))) {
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
    public ValueDeserializer<?> modifyDeserializer(
            DeserializationConfig config, BeanDescription.Supplier bean, ValueDeserializer<?> deserializer) {
        Class<?> type = bean.getBeanClass();
        // Jackson cannot delegate to an application's deserializer that does not name its type.
        return type.isPrimitive() && deserializer.handledType() != null
                ? new OmittedValues.PrimitiveDeserializer(deserializer, type, false)
                : wrap(deserializer);
    }

    private static boolean isFinalField(SettableBeanProperty property) {
        return property.getMember() instanceof AnnotatedField field && Modifier.isFinal(field.getModifiers());
    }

    private static ValueDeserializer<?> wrap(ValueDeserializer<?> deserializer) {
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
        public void deserializeAndSet(JsonParser parser, DeserializationContext context, Object bean) {
            super.deserializeAndSet(parser, context, bean);
            if (context.getAttribute(AssignedFields.class) instanceof AssignedFields assigned) {
                assigned.names().add(getName());
            }
        }
    }

    private static final class RequiredFieldDeserializer extends DelegatingDeserializer {

        private final RequiredProperty[] fields;

        RequiredFieldDeserializer(ValueDeserializer<?> deserializer, RequiredProperty[] fields) {
            super(deserializer);
            this.fields = fields;
        }

        @Override
        protected ValueDeserializer<?> newDelegatingInstance(ValueDeserializer<?> deserializer) {
            return wrap(deserializer);
        }

        @Override
        public Object deserialize(JsonParser parser, DeserializationContext context) {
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
