package io.tailrace.formats.proto;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.NullValue;
import io.tailrace.contract.format.InvalidContractException;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The messages of a file and of all that it imports. Immutable. */
final class MessageTypes {

    /** The member in which the JSON of an Any names its type. */
    static final String TYPE_MEMBER = "@type";

    private final Map<String, Descriptor> byName = new HashMap<>();
    private final Map<Descriptor, Shape> shapes;

    /** @param shapes shared by the files of a directory, and not changed once that is loaded */
    MessageTypes(FileDescriptor root, Map<Descriptor, Shape> shapes) throws InvalidContractException {
        this.shapes = shapes;
        add(root, new HashSet<>());
    }

    Collection<Descriptor> all() {
        return byName.values();
    }

    Shape shape(Descriptor type) {
        return Objects.requireNonNull(shapes.get(type));
    }

    /** Returns the message that an Any names by the last segment of its URL, which is never fetched. */
    @Nullable
    Descriptor ofUrl(String url) {
        int slash = url.lastIndexOf('/');
        return slash < 0 ? null : byName.get(url.substring(slash + 1));
    }

    static boolean isMessage(FieldDescriptor field) {
        return field.getJavaType() == FieldDescriptor.JavaType.MESSAGE;
    }

    /** Whether the field has the enum whose only value stands for JSON's null. */
    static boolean isNullValue(FieldDescriptor field) {
        return field.getType() == FieldDescriptor.Type.ENUM
                && field.getEnumType().equals(NullValue.getDescriptor());
    }

    static FieldDescriptor keyOf(FieldDescriptor map) {
        return map.getMessageType().findFieldByNumber(1);
    }

    static FieldDescriptor valueOf(FieldDescriptor map) {
        return map.getMessageType().findFieldByNumber(2);
    }

    private void add(FileDescriptor file, Set<FileDescriptor> seen) throws InvalidContractException {
        if (seen.add(file)) {
            add(file.getMessageTypes());
            for (FileDescriptor imported : file.getDependencies()) {
                add(imported, seen);
            }
        }
    }

    private void add(List<Descriptor> types) throws InvalidContractException {
        for (Descriptor type : types) {
            String file = type.getFile().getName();
            Descriptor other = byName.put(type.getFullName(), type);
            if (other != null) {
                throw new InvalidContractException("%s: %s is also declared in %s; keep one of the two"
                        .formatted(file, type.getFullName(), other.getFile().getName()));
            }
            if (type.getOptions().getMapEntry() && !isMapEntry(type)) {
                throw new InvalidContractException("%s: %s: the keys of a map must be strings, integers or bools"
                        .formatted(file, type.getFullName()));
            }
            shapes.computeIfAbsent(type, Shape::of);
            add(type.getNestedTypes());
        }
    }

    private static boolean isMapEntry(Descriptor type) {
        FieldDescriptor key = type.findFieldByNumber(1);
        FieldDescriptor value = type.findFieldByNumber(2);
        if (type.getFields().size() != 2 || key == null || value == null || key.isRepeated() || value.isRepeated()) {
            return false;
        }
        return switch (key.getJavaType()) {
            case STRING, INT, LONG, BOOLEAN -> true;
            default -> false;
        };
    }
}
