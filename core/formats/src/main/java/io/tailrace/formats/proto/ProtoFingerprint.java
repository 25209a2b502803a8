package io.tailrace.formats.proto;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import com.google.protobuf.TextFormat;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Describes all that decides how a file's records are written and read. A registry returns the text reformatted and
 * reordered, so the description comes from the descriptors. Of the order, only that of the file's messages counts,
 * because a record names its message by position. Not thread-safe.
 */
final class ProtoFingerprint {

    private final MessageTypes types;
    private final Map<String, String> described = new TreeMap<>();
    private final Deque<Descriptor> reached = new ArrayDeque<>();

    private ProtoFingerprint(MessageTypes types) {
        this.types = types;
    }

    static String describe(FileDescriptor file, MessageTypes types) {
        ProtoFingerprint fingerprint = new ProtoFingerprint(types);
        fingerprint.reached.addAll(file.getMessageTypes());
        file.getEnumTypes().forEach(fingerprint::describe);
        while (!fingerprint.reached.isEmpty()) {
            fingerprint.describe(fingerprint.reached.remove());
        }
        return file.getMessageTypes().stream().map(Descriptor::getFullName).toList() + "\n" + fingerprint.described;
    }

    private void describe(Descriptor type) {
        if (type.getOptions().getMapEntry() || described.containsKey(type.getFullName())) {
            return;
        }
        Shape shape = types.shape(type);
        if (shape.form() == Shape.Form.ANY) {
            // The well-known files may grow with protobuf-java, which must not change a stored fingerprint.
            types.all().stream()
                    .filter(each -> BundledFiles.wellKnown(each.getFile().getName()) == null)
                    .forEach(reached::add);
        }
        reached.addAll(type.getNestedTypes());
        type.getEnumTypes().forEach(this::describe);
        String fields = shape.fields().stream().map(this::describe).collect(Collectors.joining("; ", "{", "}\n"));
        described.put(type.getFullName(), fields);
    }

    private String describe(FieldDescriptor field) {
        OneofDescriptor oneOf = field.getRealContainingOneof();
        return String.join(
                " ",
                String.valueOf(field.getNumber()),
                field.getName(),
                quoted(field.getJsonName()),
                field.isMapField()
                        ? "map<" + typeOf(MessageTypes.keyOf(field)) + "," + typeOf(MessageTypes.valueOf(field)) + ">"
                        : typeOf(field),
                labelOf(field),
                oneOf == null ? "-" : oneOf.getName(),
                field.hasDefaultValue() ? defaultOf(field.getDefaultValue()) : "-");
    }

    private void describe(EnumDescriptor type) {
        described.computeIfAbsent(
                type.getFullName(),
                _ -> type.getValues().stream()
                        .map(value -> value.getName() + "=" + value.getNumber())
                        .sorted()
                        .collect(Collectors.joining(" ", type.isClosed() ? "closed(" : "open(", ")\n")));
    }

    private String typeOf(FieldDescriptor field) {
        if (MessageTypes.isMessage(field)) {
            reached.add(field.getMessageType());
            return field.getType() + ":" + field.getMessageType().getFullName();
        }
        if (field.getType() == FieldDescriptor.Type.ENUM) {
            describe(field.getEnumType());
            return "ENUM:" + field.getEnumType().getFullName();
        }
        return field.getType().name();
    }

    private static String labelOf(FieldDescriptor field) {
        if (field.isRepeated()) {
            return field.isPacked() ? "packed" : "repeated";
        }
        if (field.isRequired()) {
            return "required";
        }
        return field.hasPresence() ? "optional" : "implicit";
    }

    /** Floats are described by their bits, because JDKs print them differently. */
    private static String defaultOf(Object value) {
        if (value instanceof Double || value instanceof Float) {
            return Double.toHexString(((Number) value).doubleValue());
        }
        return value instanceof ByteString bytes ? '"' + TextFormat.escapeBytes(bytes) + '"' : quoted(value.toString());
    }

    private static String quoted(String text) {
        return '"' + TextFormat.escapeDoubleQuotesAndBackslashes(text) + '"';
    }
}
