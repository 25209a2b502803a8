package io.tailrace.executor.payload;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

/**
 * What the declaration of a payload's class says about reading it back. Immutable.
 *
 * @param byName the fields that the application expects to be read, by their plain names in the JSON
 * @param equalsComparesAll whether it is a record without any class of the application in it, which might compare only its id
 */
record ExpectedFields(Map<String, Field> byName, boolean equalsComparesAll) {

    private static final ClassValue<ExpectedFields> CLASSES = new ClassValue<>() {
        @Override
        protected ExpectedFields computeValue(Class<?> type) {
            return new ExpectedFields(fieldsOf(type), type.isRecord() && hasOnlyValues(type, new HashSet<>()));
        }
    };

    static ExpectedFields of(Class<?> type) {
        return CLASSES.get(type);
    }

    private static boolean hasOnlyValues(Type type, Set<Class<?>> seen) {
        return switch (type) {
            case ParameterizedType generic ->
                Stream.concat(Stream.of(generic.getRawType()), Stream.of(generic.getActualTypeArguments()))
                        .allMatch(each -> hasOnlyValues(each, seen));
            case Class<?> record
            when record.isRecord() ->
                !seen.add(record)
                        || Stream.of(record.getRecordComponents())
                                .allMatch(each -> hasOnlyValues(each.getGenericType(), seen));
            case Class<?> other ->
                other.isPrimitive()
                        || other.isEnum()
                        || other.isInterface()
                        || other.getName().startsWith("java.");
            default -> false;
        };
    }

    private static Map<String, Field> fieldsOf(Class<?> type) {
        List<Field> all = new ArrayList<>();
        for (Class<?> each = type; each != null && !each.getName().startsWith("java."); each = each.getSuperclass()) {
            all.addAll(List.of(each.getDeclaredFields()));
        }
        Map<String, Field> fields = new HashMap<>();
        for (Field field : all) {
            String name = plain(field.getName());
            List<JsonProperty> annotations = placesOf(field, type)
                    .map(place -> place.getAnnotation(JsonProperty.class))
                    .filter(Objects::nonNull)
                    .toList();
            if ((field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0
                    && annotations.stream().noneMatch(each -> each.access() == JsonProperty.Access.READ_ONLY)
                    && placesOf(field, type).noneMatch(place -> place.isAnnotationPresent(JsonIgnore.class))
                    && !isListedAsUnread(name, type)
                    && !field.isAnnotationPresent(JsonIgnoreProperties.class)
                    && field.trySetAccessible()) {
                fields.putIfAbsent(name, field);
                // Lombok and Kotlin give the field isGift a getter of that name, which is written as gift.
                fields.putIfAbsent(field.getName().matches("is[^a-z].*") ? name.substring(2) : name, field);
                annotations.forEach(each -> fields.putIfAbsent(plain(each.value()), field));
            }
        }
        return Map.copyOf(fields);
    }

    /** Returns where an annotation for the field can stand. Kotlin puts it on the constructor's parameter. */
    private static Stream<AnnotatedElement> placesOf(Field field, Class<?> type) {
        String name = plain(field.getName());
        List<String> accessors = List.of(name, "get" + name, "is" + name, "set" + name);
        Stream<AnnotatedElement> methods = Stream.of(type.getMethods())
                .filter(method -> accessors.contains(plain(method.getName())))
                .map(AnnotatedElement.class::cast);
        Stream<AnnotatedElement> parameters = Stream.of(type.getDeclaredConstructors())
                .flatMap(constructor -> Stream.of(constructor.getParameters()))
                .filter(each -> each.isNamePresent()
                        ? each.getName().equals(field.getName())
                        : each.getType() == field.getType())
                .filter(each -> each.isAnnotationPresent(JsonProperty.class)
                        && each.getAnnotation(JsonProperty.class).access() == JsonProperty.Access.READ_ONLY)
                .map(AnnotatedElement.class::cast);
        return Stream.concat(Stream.of(field), Stream.concat(methods, parameters));
    }

    private static boolean isListedAsUnread(String name, Class<?> type) {
        JsonIgnoreProperties listed = type.getAnnotation(JsonIgnoreProperties.class);
        return (listed != null
                        && Stream.of(listed.value())
                                .anyMatch(each -> plain(each).equals(name)))
                || Stream.concat(Stream.ofNullable(type.getSuperclass()), Stream.of(type.getInterfaces()))
                        .anyMatch(parent -> isListedAsUnread(name, parent));
    }

    /** Removes what naming strategies change. */
    static String plain(String name) {
        return name.replace("-", "").replace("_", "").replace(".", "").toLowerCase(Locale.ROOT);
    }
}
