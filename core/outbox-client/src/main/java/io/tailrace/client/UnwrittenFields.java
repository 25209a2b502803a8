package io.tailrace.client;

import java.io.IOException;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the fields of a typed payload that its JSON lacks because they have no getter. Mappers skip those without an
 * error. Works with any mapper, by looking at what it wrote. One instance serves one payload.
 */
final class UnwrittenFields {
    private static final Pattern EMPTY_OBJECT = Pattern.compile("\\{\\s*}");
    private static final Pattern NAME = Pattern.compile("\"([^\"]{1,100})\"\\s*:");
    private static final Pattern SEPARATOR = Pattern.compile("[-_.]");

    /** Annotations with which the application has itself decided whether and how something is written. */
    private static final Pattern DECIDED =
            Pattern.compile("Json(?!Include$|Type|Naming|PropertyOrder|IgnoreProperties).*|.*Transient|SerializedName");

    private final JsonWriter writer;
    private final boolean hasEmptyObject;
    private final Set<String> written;
    private final Set<Object> visited = Collections.newSetFromMap(new IdentityHashMap<>());
    private final Set<String> lost = new TreeSet<>();

    private UnwrittenFields(String json, JsonWriter writer) {
        this.writer = writer;
        hasEmptyObject = hasEmptyObject(json);
        written = NAME.matcher(json).results().map(name -> plain(name.group(1))).collect(Collectors.toSet());
    }

    static boolean hasEmptyObject(String json) {
        return EMPTY_OBJECT.matcher(json).find();
    }

    /**
     * Describes the fields whose values are lost. One beside written fields may be a cache, so the caller only warns.
     *
     * @throws IllegalArgumentException if an object has values, and none of them is written
     */
    static Optional<String> check(Object payload, String json, JsonWriter writer) {
        UnwrittenFields search = new UnwrittenFields(json, writer);
        search.visit(payload);
        return search.lost.isEmpty() ? Optional.empty() : Optional.of(describe(search.lost));
    }

    private static String describe(Collection<String> fields) {
        return "the JSON mapper does not write " + String.join(", ", fields)
                + "; use a record, give each field a public getter, or make it transient if it may be lost";
    }

    private void visit(@Nullable Object value) {
        if (value == null || value instanceof Enum || !visited.add(value)) {
            return;
        }
        if (value instanceof Object[] array) {
            Stream.of(array).forEach(this::visit);
        } else if (!isOfJdk(value.getClass())) {
            visitFields(value);
        } else if (value instanceof Collection<?> elements) {
            elements.forEach(this::visit);
        } else if (value instanceof Map<?, ?> map) {
            map.values().forEach(this::visit);
        } else if (value instanceof Optional<?> optional) {
            optional.ifPresent(this::visit);
        }
    }

    private void visitFields(Object owner) {
        // The containers of libraries, such as JSON trees and lazy collections, have serializers of their own.
        if (owner instanceof Iterable || owner instanceof Map || isDecided(owner.getClass())) {
            return;
        }
        List<Field> hidden = new ArrayList<>();
        for (Class<?> type = owner.getClass(); type != null && !isOfJdk(type); type = type.getSuperclass()) {
            for (Field field : type.getDeclaredFields()) {
                Object value = valueOf(field, owner);
                if (written.contains(plain(field.getName()))) {
                    visit(value);
                }
                if (isSet(value) && !isExposed(field, owner.getClass())) {
                    hidden.add(field);
                }
            }
        }
        if (!hidden.isEmpty()) {
            report(hidden, jsonOf(owner));
        }
    }

    private void report(List<Field> hidden, String ownJson) {
        // A key is not lost, because it has its own column.
        if (hasEmptyObject
                && EMPTY_OBJECT.matcher(ownJson).matches()
                && hidden.stream().anyMatch(field -> !field.isAnnotationPresent(OrderingKey.class))) {
            throw new IllegalArgumentException(
                    describe(hidden.stream().map(UnwrittenFields::label).toList()));
        }
        if (ownJson.startsWith("{")) {
            hidden.stream()
                    .filter(field -> !written.contains(plain(field.getName())))
                    .forEach(field -> lost.add(label(field)));
        }
    }

    /** Empty if the mapper can write the object only as a part of the payload. */
    private String jsonOf(Object part) {
        try {
            return writer.write(part);
        } catch (IOException | RuntimeException e) {
            return "";
        }
    }

    /** Null for a field that is not meant to be written, or that a module hides. */
    private static @Nullable Object valueOf(Field field, Object owner) {
        boolean isData = (field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0
                && !field.getName().contains("$");
        try {
            return isData && !isDecided(field) && field.trySetAccessible() ? field.get(owner) : null;
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(e);
        }
    }

    /** A mapper may be told to leave out the other values. */
    private static boolean isSet(@Nullable Object value) {
        if (value instanceof Number number) {
            return number.doubleValue() != 0;
        }
        if (value instanceof Collection<?> elements) {
            return isOfJdk(value.getClass()) && !elements.isEmpty();
        }
        return value != null
                && Stream.of(false, "", Map.of(), Optional.empty()).noneMatch(empty -> empty.equals(value));
    }

    private static boolean isExposed(Field field, Class<?> owner) {
        if (owner.isRecord() || Modifier.isPublic(field.getModifiers())) {
            return true;
        }
        String name = plain(field.getName());
        return Stream.of(owner.getMethods()).anyMatch(method -> {
            String accessor = plain(method.getName());
            return accessor.equals("get" + name)
                    || accessor.equals("is" + name)
                    || (accessor.equals(name) && (name.startsWith("is") || isDecided(method)));
        });
    }

    private static boolean isDecided(AnnotatedElement element) {
        return Stream.of(element.getAnnotations())
                .anyMatch(each ->
                        DECIDED.matcher(each.annotationType().getSimpleName()).matches());
    }

    private static boolean isOfJdk(Class<?> type) {
        return type.getName().startsWith("java.");
    }

    private static String label(Field field) {
        return field.getDeclaringClass().getName() + "." + field.getName();
    }

    /** Removes what naming strategies change. */
    private static String plain(String name) {
        return SEPARATOR.matcher(name).replaceAll("").toLowerCase(Locale.ROOT);
    }
}
