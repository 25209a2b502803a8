package io.tailrace.formats.proto;

import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto.Label;
import com.google.protobuf.DescriptorProtos.FieldOptions;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.TextFormat;
import com.squareup.wire.Syntax;
import com.squareup.wire.schema.Field;
import com.squareup.wire.schema.Location;
import com.squareup.wire.schema.internal.parser.EnumConstantElement;
import com.squareup.wire.schema.internal.parser.EnumElement;
import com.squareup.wire.schema.internal.parser.FieldElement;
import com.squareup.wire.schema.internal.parser.GroupElement;
import com.squareup.wire.schema.internal.parser.MessageElement;
import com.squareup.wire.schema.internal.parser.OneOfElement;
import com.squareup.wire.schema.internal.parser.OptionElement;
import com.squareup.wire.schema.internal.parser.ProtoFileElement;
import com.squareup.wire.schema.internal.parser.ReservedElement;
import com.squareup.wire.schema.internal.parser.TypeElement;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Maps one parsed file to a descriptor whose type names protobuf-java then resolves. Services, extensions and custom
 * options are left out, because no encoding depends on them. Not thread-safe.
 */
final class FileMapper {

    private static final Pattern SCALAR = Pattern.compile("double|float|bool|string|bytes|([us]?int|s?fixed)(32|64)");
    private static final int MAX_NUMBER = (1 << 29) - 1;

    private final ProtoFileElement file;
    private final boolean isProto3;
    private final List<String> mistakes = new ArrayList<>();

    FileMapper(ProtoFileElement file) {
        this.file = file;
        this.isProto3 = file.getSyntax() == Syntax.PROTO_3;
    }

    FileDescriptorProto map() {
        FileDescriptorProto.Builder mapped = FileDescriptorProto.newBuilder().setSyntax(isProto3 ? "proto3" : "proto2");
        if (file.getPackageName() != null) {
            mapped.setPackage(file.getPackageName());
        }
        mapped.addAllDependency(file.getImports()).addAllDependency(file.getWeakImports());
        for (String name : file.getPublicImports()) {
            mapped.addPublicDependency(mapped.getDependencyCount()).addDependency(name);
        }
        for (TypeElement type : file.getTypes()) {
            if (type instanceof MessageElement message) {
                mapped.addMessageType(message(message));
            } else if (type instanceof EnumElement enumeration) {
                mapped.addEnumType(enumeration(enumeration));
            }
        }
        return mapped.build();
    }

    /** What {@code protoc} would refuse in the file that was mapped, and protobuf-java lets pass. */
    List<String> mistakes() {
        return mistakes;
    }

    /** The declared messages come before the entries of maps, because a record's message indexes count only those. */
    private DescriptorProto message(MessageElement message) {
        DescriptorProto.Builder mapped = DescriptorProto.newBuilder().setName(message.getName());
        if (isOn(message.getOptions(), "map_entry")) {
            mapped.getOptionsBuilder().setMapEntry(true);
        }
        for (TypeElement type : message.getNestedTypes()) {
            if (type instanceof MessageElement nested) {
                mapped.addNestedType(message(nested));
            } else if (type instanceof EnumElement enumeration) {
                mapped.addEnumType(enumeration(enumeration));
            }
        }
        for (OneOfElement oneOf : message.getOneOfs()) {
            int index = mapped.getOneofDeclCount();
            mapped.addOneofDeclBuilder().setName(oneOf.getName());
            oneOf.getFields().forEach(field -> addField(field, mapped).setOneofIndex(index));
            oneOf.getGroups().forEach(group -> addGroup(group, mapped).setOneofIndex(index));
        }
        message.getFields().forEach(field -> addField(field, mapped));
        message.getGroups().forEach(group -> addGroup(group, mapped));
        for (FieldDescriptorProto field : mapped.getFieldList()) {
            checkReserved(message, message.getReserveds(), field.getName(), field.getNumber());
        }
        return mapped.build();
    }

    private FieldDescriptorProto.Builder addField(FieldElement field, DescriptorProto.Builder message) {
        FieldDescriptorProto.Builder mapped = message.addFieldBuilder()
                .setName(field.getName())
                .setNumber(field.getTag())
                .setLabel(label(field.getLabel()));
        if (field.getType().startsWith("map<")) {
            mapped.setLabel(Label.LABEL_REPEATED).setTypeName(addMapEntry(field, message));
        } else {
            setType(mapped, field.getType());
        }
        if (isProto3 && field.getLabel() == Field.Label.OPTIONAL) {
            mapped.setProto3Optional(true).setOneofIndex(message.getOneofDeclCount());
            message.addOneofDeclBuilder().setName("__" + field.getName());
        }
        if (field.getJsonName() != null) {
            mapped.setJsonName(field.getJsonName());
        }
        String byDefault = field.getDefaultValue();
        if (byDefault != null && isProto3) {
            mistake(field.getLocation(), "proto3 has no defaults; remove that of " + field.getName());
        } else if (byDefault != null) {
            mapped.setDefaultValue(
                    field.getType().equals("bytes")
                            ? TextFormat.escapeBytes(byDefault.getBytes(StandardCharsets.ISO_8859_1))
                            : byDefault);
        }
        if (field.getTag() > MAX_NUMBER || field.getTag() / 1000 == 19) {
            mistake(
                    field.getLocation(),
                    "the number of %s must be at most %d, and not 19000 to 19999"
                            .formatted(field.getName(), MAX_NUMBER));
        }
        field.getOptions().forEach(option -> setOption(mapped, option, field.getLocation()));
        return mapped;
    }

    /** A misspelt {@code debug_redact} must not pass, or a secret would stay visible. */
    private void setOption(FieldDescriptorProto.Builder field, OptionElement option, Location location) {
        String name = option.getName();
        if (option.isParenthesized()) {
            if (name.equals("debug_redact")) {
                mistake(location, "write debug_redact without parentheses");
            }
        } else if (FieldOptions.getDescriptor().findFieldByName(name.split("\\.", -1)[0]) == null) {
            mistake(location, "a field has no option %s; a secret needs [debug_redact = true]".formatted(name));
        } else if (name.equals("packed") || name.equals("debug_redact")) {
            if (option.getKind() != OptionElement.Kind.BOOLEAN) {
                mistake(location, name + " must be true or false, without quotation marks");
            } else if (name.equals("packed")) {
                field.getOptionsBuilder().setPacked(option.getValue().equals("true"));
            } else if (option.getValue().equals("true")) {
                field.getOptionsBuilder().setDebugRedact(true);
            }
        }
    }

    /** Returns the name of the entry's message. */
    private static String addMapEntry(FieldElement field, DescriptorProto.Builder message) {
        StringBuilder name = new StringBuilder();
        for (String word : field.getName().split("_", -1)) {
            if (!word.isEmpty()) {
                name.append(Character.toUpperCase(word.charAt(0))).append(word, 1, word.length());
            }
        }
        DescriptorProto.Builder entry = message.addNestedTypeBuilder().setName(name + "Entry");
        entry.getOptionsBuilder().setMapEntry(true);
        String[] types = field.getType()
                .substring("map<".length(), field.getType().length() - 1)
                .split(",", 2);
        setType(entry.addFieldBuilder().setName("key").setNumber(1), types[0].strip());
        setType(entry.addFieldBuilder().setName("value").setNumber(2), types[1].strip());
        return entry.getName();
    }

    private FieldDescriptorProto.Builder addGroup(GroupElement group, DescriptorProto.Builder message) {
        DescriptorProto.Builder type = message.addNestedTypeBuilder().setName(group.getName());
        group.getFields().forEach(field -> addField(field, type));
        return message.addFieldBuilder()
                .setName(group.getName().toLowerCase(Locale.ROOT))
                .setNumber(group.getTag())
                .setLabel(label(group.getLabel()))
                .setType(FieldDescriptorProto.Type.TYPE_GROUP)
                .setTypeName(group.getName());
    }

    private EnumDescriptorProto enumeration(EnumElement enumeration) {
        EnumDescriptorProto.Builder mapped = EnumDescriptorProto.newBuilder().setName(enumeration.getName());
        Set<Integer> numbers = new HashSet<>();
        for (EnumConstantElement constant : enumeration.getConstants()) {
            if (isProto3 && numbers.isEmpty() && constant.getTag() != 0) {
                mistake(constant.getLocation(), "the first value of an enum must be 0 in proto3");
            }
            if (!numbers.add(constant.getTag()) && !isOn(enumeration.getOptions(), "allow_alias")) {
                mistake(
                        constant.getLocation(),
                        constant.getName() + " repeats a number; change it, or add option allow_alias = true");
            }
            checkReserved(enumeration, enumeration.getReserveds(), constant.getName(), constant.getTag());
            mapped.addValueBuilder().setName(constant.getName()).setNumber(constant.getTag());
        }
        return mapped.build();
    }

    private void checkReserved(TypeElement type, List<ReservedElement> reservations, String name, int number) {
        for (ReservedElement reserved : reservations) {
            if (reserved.getValues().stream().anyMatch(value -> covers(value, name, number))) {
                mistake(
                        reserved.getLocation(),
                        "%s.%s uses a reserved name or number; choose another".formatted(type.getName(), name));
            }
        }
    }

    private static boolean covers(Object reserved, String name, int number) {
        if (reserved instanceof String || reserved instanceof Integer) {
            return reserved.equals(name) || reserved.equals(number);
        }
        // A range, which Kotlin prints as 5..9.
        String range = reserved.toString();
        int dots = range.indexOf("..");
        return Integer.parseInt(range.substring(0, dots)) <= number
                && number <= Integer.parseInt(range.substring(dots + 2));
    }

    private static void setType(FieldDescriptorProto.Builder field, String type) {
        if (SCALAR.matcher(type).matches()) {
            field.setType(FieldDescriptorProto.Type.valueOf("TYPE_" + type.toUpperCase(Locale.ROOT)));
        } else {
            field.setTypeName(type);
        }
    }

    private static Label label(Field.@Nullable Label label) {
        if (label == Field.Label.REPEATED) {
            return Label.LABEL_REPEATED;
        }
        return label == Field.Label.REQUIRED ? Label.LABEL_REQUIRED : Label.LABEL_OPTIONAL;
    }

    private static boolean isOn(List<OptionElement> options, String name) {
        return options.stream()
                .anyMatch(option -> !option.isParenthesized()
                        && option.getName().equals(name)
                        && option.getValue().equals("true"));
    }

    private void mistake(Location location, String mistake) {
        mistakes.add("%s: line %d: %s".formatted(location.getPath(), location.getLine(), mistake));
    }
}
