package io.tailrace.executor.payload;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.JsonNode;
import io.tailrace.executor.handler.PayloadCodec;
import java.io.IOException;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds a field whose value is in a payload's JSON, but not in the object that is read from that JSON. One instance serves
 * one payload.
 */
final class DroppedFields {

    /** The fields that the application expects to be read, by their plain names in the JSON. */
    private static final ClassValue<Map<String, Field>> FIELDS = new ClassValue<>() {
        @Override
        protected Map<String, Field> computeValue(Class<?> type) {
            return fieldsOf(type);
        }
    };

    private @Nullable Field dropped;

    private DroppedFields() {}

    /** Returns the name of the first such field, with its class. */
    static Optional<String> find(Object payload, String json, Object read, PayloadCodec codec) {
        // Spares the usual payload a second parsing.
        if (payload instanceof Record && payload.equals(read)) {
            return Optional.empty();
        }
        try {
            JsonNode stored = Payloads.JSON.readTree(json);
            DroppedFields search = new DroppedFields();
            search.compare(payload, read, stored);
            // Writing also calls the getters that fill their fields on the first call.
            if (search.dropped == null || stored.equals(Payloads.JSON.readTree(codec.write(read)))) {
                return Optional.empty();
            }
            search.dropped = null;
            search.compare(payload, read, stored);
            return Optional.ofNullable(search.dropped)
                    .map(field -> field.getDeclaringClass().getName() + "." + field.getName());
        } catch (IOException | IllegalAccessException | RuntimeException _) {
            // A codec need not be able to write, and then nothing is known.
            return Optional.empty();
        }
    }

    /** Leaves sets out, because they may come back in another order. */
    private void compare(@Nullable Object written, @Nullable Object read, JsonNode stored)
            throws IllegalAccessException {
        if (written == null || read == null || dropped != null || !stored.isContainerNode()) {
            return;
        }
        if (written instanceof Object[] before && read instanceof Object[] after) {
            compare(Arrays.asList(before), Arrays.asList(after), stored);
        } else if (written instanceof Optional<?> before && read instanceof Optional<?> after) {
            compare(before.orElse(null), after.orElse(null), stored);
        } else if (written instanceof List<?> before && read instanceof List<?> after) {
            // A constructor may have filtered the list.
            if (before.size() == after.size()) {
                Iterator<?> others = after.iterator();
                int index = 0;
                for (Object element : before) {
                    compare(element, others.next(), stored.path(index++));
                }
            }
        } else if (written instanceof Map<?, ?> before && read instanceof Map<?, ?> after) {
            for (Map.Entry<?, ?> entry : before.entrySet()) {
                compare(entry.getValue(), after.get(entry.getKey()), stored.path(String.valueOf(entry.getKey())));
            }
        } else if (written.getClass() == read.getClass()) {
            compareFields(written, read, stored);
        }
    }

    private void compareFields(Object written, Object read, JsonNode stored) throws IllegalAccessException {
        Map<String, Field> fields = FIELDS.get(written.getClass());
        for (Map.Entry<String, JsonNode> value : stored.properties()) {
            Field field = fields.get(plain(value.getKey()));
            if (field != null && hasContent(value.getValue()) && isAssigned(field, written)) {
                if (isAssigned(field, read)) {
                    compare(field.get(written), field.get(read), value.getValue());
                } else {
                    dropped = field;
                }
            }
        }
    }

    /** A mapper may be told to read the other values as null. */
    private static boolean hasContent(JsonNode value) {
        return value.isTextual() ? !value.asText().isBlank() : !value.isEmpty() || value.asDouble() != 0;
    }

    private static boolean isAssigned(Field field, Object owner) throws IllegalAccessException {
        Object value = field.get(owner);
        if (!field.getType().isPrimitive()) {
            // Jackson 3 does not fill a final collection through its getter, so that keeps its initial value.
            return value != null
                    && !List.of().equals(value)
                    && !Set.of().equals(value)
                    && !Map.of().equals(value);
        }
        return value instanceof Number number ? number.doubleValue() != 0 : !value.equals(false) && !value.equals('\0');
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
    private static String plain(String name) {
        return name.replace("-", "").replace("_", "").replace(".", "").toLowerCase(Locale.ROOT);
    }
}
