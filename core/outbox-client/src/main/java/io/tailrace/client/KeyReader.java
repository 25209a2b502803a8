package io.tailrace.client;

import java.lang.reflect.AccessibleObject;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.math.BigDecimal;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads the {@link OrderingKey} of one type's objects. Thread-safe. */
final class KeyReader {

    /** How far below a composite key its parts are searched. */
    private static final int MAX_DEPTH = 5;

    private final String label;
    private final AccessibleObject member;

    private KeyReader(Class<?> type, String name, AccessibleObject member) {
        this.label = "the @OrderingKey " + type.getName() + "." + name;
        this.member = member;
        if (member instanceof Method method
                && (method.getParameterCount() > 0 || method.getReturnType() == void.class)) {
            throw new IllegalArgumentException(label + " must have no parameters and return the key");
        }
        if (!member.trySetAccessible()) {
            throw new IllegalArgumentException(label + " is not accessible; open its package in module-info.java");
        }
    }

    static Optional<KeyReader> of(Class<?> type) {
        Map<String, AccessibleObject> members = new TreeMap<>();
        collect(type, members);
        if (members.size() > 1) {
            throw new IllegalArgumentException(
                    "%s has @OrderingKey on %s; keep one, or annotate a method that combines them"
                            .formatted(type.getName(), String.join(" and ", members.keySet())));
        }
        return members.entrySet().stream().findFirst().map(only -> new KeyReader(type, only.getKey(), only.getValue()));
    }

    /** A record component's annotation is on both its accessor and its field, so members count by name. */
    private static void collect(Class<?> type, Map<String, AccessibleObject> members) {
        for (Method method : type.getDeclaredMethods()) {
            if (method.isAnnotationPresent(OrderingKey.class)) {
                members.putIfAbsent(method.getName(), method);
            }
        }
        for (Field field : type.getDeclaredFields()) {
            if (field.isAnnotationPresent(OrderingKey.class)) {
                members.putIfAbsent(field.getName(), field);
            }
        }
        Stream.concat(Stream.ofNullable(type.getSuperclass()), Stream.of(type.getInterfaces()))
                .forEach(parent -> collect(parent, members));
    }

    String read(Object payload) {
        Object value;
        try {
            value = member instanceof Method method ? method.invoke(payload) : ((Field) member).get(payload);
        } catch (ReflectiveOperationException e) {
            throw new IllegalArgumentException(label + " cannot be read", e);
        }
        if (value == null) {
            throw new IllegalArgumentException(label + " is null, so the row would be unordered; set it first");
        }
        // Choosing one spelling here would change keys that other writers and the stored rows spell differently.
        if (value instanceof BigDecimal number
                && number.scale() != Math.max(0, number.stripTrailingZeros().scale())) {
            throw new IllegalArgumentException(
                    label + " is a BigDecimal that has several spellings, as 7.0 and 7 are, and each"
                            + " would be a key of its own; annotate a method that returns one spelling as a text");
        }
        String key = value.toString();
        if (isValueClass(value) && partsOf(value).noneMatch(part -> key.equals(String.valueOf(part)))) {
            throw new IllegalArgumentException(
                    label + " is a boxed Kotlin value class, whose text differs from the key that the same value gives"
                            + " unboxed; make the property non-null, or annotate a method that returns the plain value");
        }
        // Object.toString() may differ between equal keys, which would lose their order.
        if (key.startsWith(value.getClass().getName() + "@")) {
            throw new IllegalArgumentException("%s is a %s, which has no toString(); use a text, a number or a UUID"
                    .formatted(label, value.getClass().getTypeName()));
        }
        Optional<Object> unstable = key.indexOf('@') < 0
                ? Optional.empty()
                : withParts(value, MAX_DEPTH)
                        .filter(part -> key.contains(identityOf(part)))
                        .findFirst();
        if (unstable.isPresent()) {
            throw new IllegalArgumentException(
                    "%s contains a %s, which has no toString(); annotate a method that returns a text, a number or a UUID"
                            .formatted(label, unstable.get().getClass().getTypeName()));
        }
        return key;
    }

    private static boolean isValueClass(Object value) {
        return !PayloadClass.isOfJdk(value.getClass())
                && Stream.of(value.getClass().getDeclaredAnnotations())
                        .anyMatch(each -> each.annotationType().getName().equals("kotlin.jvm.JvmInline"));
    }

    /** Returns the text of an object that has neither {@code toString()} nor {@code hashCode()}. */
    private static String identityOf(Object part) {
        return part.getClass().getName() + "@" + Integer.toHexString(System.identityHashCode(part));
    }

    private static Stream<Object> withParts(@Nullable Object value, int depth) {
        return value == null || depth == 0
                ? Stream.ofNullable(value)
                : Stream.concat(Stream.of(value), partsOf(value).flatMap(part -> withParts(part, depth - 1)));
    }

    private static Stream<?> partsOf(Object value) {
        if (value instanceof Object[] array) {
            return Stream.of(array);
        }
        if (!PayloadClass.isOfJdk(value.getClass())) {
            return PayloadClass.fieldsOf(value.getClass()).stream().map(field -> valueOf(field, value));
        }
        if (value instanceof Map<?, ?> map) {
            return map.entrySet().stream();
        }
        if (value instanceof Map.Entry<?, ?> entry) {
            return Stream.of(entry.getKey(), entry.getValue());
        }
        if (value instanceof Optional<?> optional) {
            return optional.stream();
        }
        return value instanceof Collection<?> elements ? elements.stream() : Stream.empty();
    }

    private static @Nullable Object valueOf(Field field, Object owner) {
        try {
            return field.trySetAccessible() ? field.get(owner) : null;
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(e);
        }
    }
}
