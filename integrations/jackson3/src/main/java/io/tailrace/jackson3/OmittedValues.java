package io.tailrace.jackson3;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.BeanProperty;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.deser.SettableBeanProperty;
import tools.jackson.databind.deser.std.DelegatingDeserializer;
import tools.jackson.databind.util.ClassUtil;

/** Makes writer and reader agree on the values that Jackson can be told to leave out. */
final class OmittedValues {

    private OmittedValues() {}

    /** Returns a mapper that writes zeros and empty values, which would otherwise be read as null or as a field's initial value. */
    static ObjectMapper withAllValues(ObjectMapper mapper) {
        JsonInclude.Value given = mapper.serializationConfig().getDefaultPropertyInclusion();
        JsonInclude.Value complete = withAllValues(given);
        return complete.equals(given)
                ? mapper
                : mapper.rebuild().changeDefaultPropertyInclusion(_ -> complete).build();
    }

    private static JsonInclude.Value withAllValues(JsonInclude.Value given) {
        UnaryOperator<Include> widen =
                rule -> rule == Include.NON_DEFAULT || rule == Include.NON_EMPTY ? Include.NON_NULL : rule;
        return given.withValueInclusion(widen.apply(given.getValueInclusion()))
                .withContentInclusion(widen.apply(given.getContentInclusion()));
    }

    /** Returns whether the mapper itself leaves out this property, always or when it is 0 or false. */
    static boolean isOmitted(BeanProperty property, DeserializationConfig config) {
        JsonIgnore ignore = property.getAnnotation(JsonIgnore.class);
        JsonIgnoreProperties listed = property.getContextAnnotation(JsonIgnoreProperties.class);
        if ((ignore != null && ignore.value())
                || (listed != null && List.of(listed.value()).contains(property.getName()))
                || (property instanceof SettableBeanProperty settable && settable.isIgnorable())) {
            return true;
        }
        Class<?> owner = property.getMember() == null
                ? Object.class
                : property.getMember().getDeclaringClass();
        JsonInclude.Value inclusion = config.getDefaultPropertyInclusion(owner)
                .withOverrides(JsonInclude.Value.from(property.getContextAnnotation(JsonInclude.class)))
                .withOverrides(JsonInclude.Value.from(property.getAnnotation(JsonInclude.class)));
        return inclusion.getValueInclusion() == Include.NON_DEFAULT;
    }

    /** Reads an absent primitive parameter as 0 or false only if the mapper leaves that out. An explicit null stays an error. */
    static final class PrimitiveDeserializer extends DelegatingDeserializer {

        private final Class<?> type;
        private final boolean omitted;

        PrimitiveDeserializer(ValueDeserializer<?> delegate, Class<?> type, boolean omitted) {
            super(delegate);
            this.type = type;
            this.omitted = omitted;
        }

        @Override
        protected ValueDeserializer<?> newDelegatingInstance(ValueDeserializer<?> delegate) {
            return new PrimitiveDeserializer(delegate, type, omitted);
        }

        @Override
        public ValueDeserializer<?> createContextual(DeserializationContext context, @Nullable BeanProperty property) {
            ValueDeserializer<?> delegate =
                    context.handleSecondaryContextualization(_delegatee, property, context.constructType(type));
            return property == null
                    ? delegate
                    : new PrimitiveDeserializer(delegate, type, isOmitted(property, context.getConfig()));
        }

        @Override
        public Object getAbsentValue(DeserializationContext context) {
            if (omitted) {
                return ClassUtil.defaultValue(type);
            }
            // Jackson's own deserializers refuse a null here, but newer ones read an absent value as 0.
            getNullValue(context);
            return super.getAbsentValue(context);
        }
    }
}
