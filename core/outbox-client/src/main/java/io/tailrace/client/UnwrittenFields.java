package io.tailrace.client;

import io.tailrace.client.PayloadClass.Property;
import java.io.IOException;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Refuses a typed payload whose JSON lacks a value because its field has no getter. Mappers skip such a field without an
 * error. Reflection only finds the suspects, and what the mapper writes decides, so this works with any mapper. In doubt,
 * the payload passes. One instance serves one payload.
 */
final class UnwrittenFields {
    private static final Pattern SPACE = Pattern.compile("\\s+");

    /** An object that is written alone can begin with a type id that it lacks inside the payload. */
    private static final Pattern TYPE_ID = Pattern.compile("^\\{\"[^\"]*\":\"[^\"]*\",?");

    /** A brace, or a string and the colon that makes it a name. */
    private static final Pattern TOKEN = Pattern.compile("[{}]|\"((?:[^\"\\\\]++|\\\\.)*+)\"(\\s*:)?");

    /** Ends the walk through records that contain each other. */
    private static final int MAX_RECORD_DEPTH = 20;

    private final Object payload;
    private final String json;
    private final JsonWriter writer;
    private final Set<Object> visited = Collections.newSetFromMap(new IdentityHashMap<>());

    /** Spares a list of a thousand objects the same questions to the mapper. */
    private final Set<Property> cleared = new HashSet<>();

    private @Nullable Set<String> allNames;

    private UnwrittenFields(Object payload, String json, JsonWriter writer) {
        this.payload = payload;
        this.json = json;
        this.writer = writer;
    }

    /** @throws IllegalArgumentException if a value is lost */
    static void check(Object payload, String json, JsonWriter writer) {
        if (!hasOnlyRecords(payload, MAX_RECORD_DEPTH)) {
            new UnwrittenFields(payload, json, writer).visit(payload);
        }
    }

    /** Each component of a record has its getter, so the usual payload is spared the search of its JSON. */
    private static boolean hasOnlyRecords(@Nullable Object value, int depth) {
        if (value == null || !hasParts(value)) {
            return true;
        }
        Stream<?> parts = value instanceof Record
                ? PayloadClass.of(value.getClass()).properties().stream().map(each -> each.valueIn(value))
                : elementsOf(value);
        return depth > 0 && parts != null && parts.allMatch(part -> hasOnlyRecords(part, depth - 1));
    }

    private void visit(@Nullable Object value) {
        if (value == null || !hasParts(value) || !visited.add(value)) {
            return;
        }
        Stream<?> elements = elementsOf(value);
        if (elements != null) {
            elements.forEach(this::visit);
        } else if (!PayloadClass.isOfJdk(value.getClass())) {
            visitFields(value);
        }
    }

    /** Null unless the value is a container. */
    private static @Nullable Stream<?> elementsOf(Object value) {
        if (value instanceof Object[] array) {
            return Stream.of(array);
        }
        if (value instanceof Map<?, ?> map) {
            return map.values().stream();
        }
        if (value instanceof Optional<?> optional) {
            return optional.stream();
        }
        return value instanceof Collection<?> elements ? elements.stream() : null;
    }

    /** The containers of libraries, such as JSON trees and lazy collections, have serializers of their own. */
    private static boolean hasParts(Object value) {
        boolean isContainer = value instanceof Iterable || value instanceof Map || value instanceof Optional;
        return value instanceof Object[]
                || (PayloadClass.isOfJdk(value.getClass()) ? isContainer : !isContainer && !(value instanceof Enum));
    }

    private void visitFields(Object owner) {
        List<Property> suspects = new ArrayList<>();
        for (Property property : PayloadClass.of(owner.getClass()).properties()) {
            Object value = property.valueIn(owner);
            if (value != null && hasParts(value) && !Collections.disjoint(allNames(), property.names())) {
                visit(value);
            }
            // A key is not lost, because it has its own column.
            if (!property.isExposed()
                    && isSet(value)
                    && !property.field().isAnnotationPresent(OrderingKey.class)
                    && cleared.add(property)) {
                suspects.add(property);
            }
        }
        List<String> lost = suspects.isEmpty() ? List.of() : lostOf(owner, suspects);
        if (!lost.isEmpty()) {
            throw new IllegalArgumentException("the JSON mapper does not write " + String.join(", ", lost)
                    + "; use a record, give each field a public getter, or give it @JsonIgnore if it may be lost");
        }
    }

    @SuppressWarnings("ReferenceEquality") // Only for that very object is the JSON known.
    private List<String> lostOf(Object owner, List<Property> suspects) {
        String own = owner == payload ? json : jsonOf(owner);
        Set<String> names = namesIn(own, 1);
        if (!own.startsWith("{") || hasOwnRules(owner, names) || !isInPayload(own)) {
            return List.of();
        }
        List<Property> unwritten = suspects.stream()
                .filter(suspect -> !isUsed(suspect, owner).orElse(!names.isEmpty()))
                .toList();
        return unwritten.stream()
                .filter(suspect -> !isDerived(suspect, owner, unwritten))
                .map(Property::field)
                .map(field -> field.getDeclaringClass().getName() + "." + field.getName())
                .toList();
    }

    /** A getter may have returned something else than its field, such as the object's id. */
    private boolean isInPayload(String part) {
        String whole = SPACE.matcher(json).replaceAll("");
        String text = SPACE.matcher(part).replaceAll("");
        return whole.contains(text) || whole.contains(TYPE_ID.matcher(text).replaceFirst("{"));
    }

    /**
     * Whether the mapper writes other names than the class declares, as with a serializer, a mix-in or visible private
     * fields. The application has then chosen what is left out.
     */
    private static boolean hasOwnRules(Object owner, Set<String> written) {
        PayloadClass declared = PayloadClass.of(owner.getClass());
        // The ids of types begin with @.
        return written.stream().anyMatch(name -> !declared.names().contains(name) && !name.startsWith("@"))
                || declared.properties().stream()
                        .anyMatch(property -> property.isExposed()
                                && Collections.disjoint(written, property.names())
                                && isSet(property.valueIn(owner)));
    }

    /**
     * Writes a copy of the owner with and without the value. If the JSON differs, a getter of another name returns the
     * value. If the copy computes the value again, it is a cache. Returns empty if no copy can be made and written.
     */
    private Optional<Boolean> isUsed(Property property, Object owner) {
        try {
            String complete = writer.write(copy(owner, null));
            Object without = copy(owner, property.field());
            if (!complete.equals(jsonOf(without))) {
                return Optional.of(true);
            }
            fillCaches(without);
            return Optional.of(isSet(property.valueIn(without)));
        } catch (IOException | ReflectiveOperationException | RuntimeException _) {
            return Optional.empty();
        }
    }

    @SuppressWarnings("ReturnValueIgnored")
    private static void fillCaches(Object copy) {
        try {
            copy.hashCode();
            copy.toString();
        } catch (RuntimeException needsTheValue) {
            // Then the value is no cache, and stays unset.
        }
    }

    /** Calls no constructor, and leaves the caller's object alone, because other threads may read it. */
    private static Object copy(Object original, @Nullable Field leftOut) throws ReflectiveOperationException {
        Class<?> unsafe = Class.forName("sun.misc.Unsafe");
        Field instance = unsafe.getDeclaredField("theUnsafe");
        instance.setAccessible(true);
        Object copy = unsafe.getMethod("allocateInstance", Class.class).invoke(instance.get(null), original.getClass());
        for (Field field : PayloadClass.fieldsOf(original.getClass())) {
            if (!field.equals(leftOut)) {
                field.setAccessible(true);
                field.set(copy, field.get(original));
            }
        }
        return copy;
    }

    /** Whether a constructor that takes just the written values computes this final value again, as it would for a reader. */
    private static boolean isDerived(Property property, Object owner, List<Property> unwritten) {
        List<Property> written = PayloadClass.of(owner.getClass()).properties().stream()
                .filter(each ->
                        each.isExposed() || (isFinal(each) && !unwritten.contains(each) && isSet(each.valueIn(owner))))
                .toList();
        if (written.isEmpty() || !isFinal(property)) {
            return false;
        }
        try {
            Constructor<?> constructor = owner.getClass()
                    .getDeclaredConstructor(
                            written.stream().map(each -> each.field().getType()).toArray(Class<?>[]::new));
            constructor.setAccessible(true);
            Object rebuilt = constructor.newInstance(
                    written.stream().map(each -> each.valueIn(owner)).toArray());
            return Objects.deepEquals(property.valueIn(owner), property.valueIn(rebuilt));
        } catch (ReflectiveOperationException | RuntimeException _) {
            return false;
        }
    }

    private static boolean isFinal(Property property) {
        return Modifier.isFinal(property.field().getModifiers());
    }

    /** Empty if the mapper can write the object only as a part of the payload. */
    private String jsonOf(Object part) {
        try {
            return writer.write(part);
        } catch (IOException | RuntimeException _) {
            return "";
        }
    }

    private Set<String> allNames() {
        if (allNames == null) {
            allNames = namesIn(json, Integer.MAX_VALUE);
        }
        return allNames;
    }

    private static Set<String> namesIn(String json, int maxDepth) {
        Set<String> names = new HashSet<>();
        int depth = 0;
        for (Matcher token = TOKEN.matcher(json); token.find(); ) {
            if (token.start(1) < 0) {
                depth += json.charAt(token.start()) == '{' ? 1 : -1;
            } else if (token.start(2) >= 0 && depth <= maxDepth) {
                names.add(PayloadClass.plain(token.group(1)));
            }
        }
        return names;
    }

    /** A mapper may be told to leave out the other values. */
    private static boolean isSet(@Nullable Object value) {
        if (value instanceof Number number) {
            return number.doubleValue() != 0;
        }
        if (value instanceof Collection<?> elements) {
            return PayloadClass.isOfJdk(value.getClass()) && !elements.isEmpty();
        }
        return value != null
                && Stream.of(false, '\0', "", Map.of(), Optional.empty()).noneMatch(empty -> empty.equals(value));
    }
}
