package io.tailrace.kafka.client;

import java.lang.reflect.Field;

/** Reaches private fields of Kafka's clients. Each caller must go on without a field that a release lacks. */
final class PrivateFields {

    private PrivateFields() {}

    /** Follows the named fields, one after the other. */
    static Object get(Object owner, String... path) throws ReflectiveOperationException {
        Object value = owner;
        for (String name : path) {
            value = find(value.getClass(), name).get(value);
        }
        return value;
    }

    static void set(Object owner, String name, Object value) throws ReflectiveOperationException {
        find(owner.getClass(), name).set(owner, value);
    }

    /** Also searches the superclasses. */
    static Field find(Class<?> type, String name) throws NoSuchFieldException {
        for (Class<?> each = type; each != null; each = each.getSuperclass()) {
            for (Field field : each.getDeclaredFields()) {
                if (field.getName().equals(name)) {
                    field.setAccessible(true);
                    return field;
                }
            }
        }
        throw new NoSuchFieldException(type.getName() + "." + name);
    }
}
