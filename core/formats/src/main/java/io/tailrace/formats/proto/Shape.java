package io.tailrace.formats.proto;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * How a message looks in JSON. Immutable.
 *
 * @param fields in the order of their numbers
 * @param required those that every message must have
 * @param implicit those that have a value even if the body lacks them: lists, maps, and proto3's plain scalars
 * @param byName has each field under its declared name and its JSON name
 */
record Shape(
        Form form,
        List<FieldDescriptor> fields,
        List<FieldDescriptor> required,
        List<FieldDescriptor> implicit,
        Map<String, FieldDescriptor> byName) {

    /** The well-known types have JSON forms of their own. */
    enum Form {
        OBJECT,
        /** The value of the only field: the wrappers, Struct and ListValue. */
        UNWRAPPED,
        VALUE,
        TIMESTAMP,
        DURATION,
        FIELD_MASK,
        ANY
    }

    static Shape of(Descriptor type) {
        Map<String, FieldDescriptor> byName = new HashMap<>();
        List<FieldDescriptor> fields = type.getFields().stream()
                .sorted(Comparator.comparingInt(FieldDescriptor::getNumber))
                .toList();
        // proto2 allows fields whose JSON names collide. A declared name always means its own field.
        fields.forEach(field -> byName.put(field.getName(), field));
        fields.forEach(field -> byName.putIfAbsent(field.getJsonName(), field));
        return new Shape(
                formOf(type),
                fields,
                fields.stream().filter(FieldDescriptor::isRequired).toList(),
                fields.stream().filter(field -> !field.hasPresence()).toList(),
                byName);
    }

    /** Returns the name under which a field is written. */
    String nameOf(FieldDescriptor field) {
        return field.equals(byName.get(field.getJsonName())) ? field.getJsonName() : field.getName();
    }

    private static Form formOf(Descriptor type) {
        if (!type.getFile().equals(BundledFiles.wellKnown(type.getFile().getName()))) {
            return Form.OBJECT;
        }
        return switch (type.getName()) {
            case "Value" -> Form.VALUE;
            case "Timestamp" -> Form.TIMESTAMP;
            case "Duration" -> Form.DURATION;
            case "FieldMask" -> Form.FIELD_MASK;
            case "Any" -> Form.ANY;
            case "Struct", "ListValue" -> Form.UNWRAPPED;
            default -> type.getFile().getName().endsWith("/wrappers.proto") ? Form.UNWRAPPED : Form.OBJECT;
        };
    }
}
