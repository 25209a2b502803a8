package io.tailrace.formats.proto;

import com.squareup.wire.schema.internal.parser.EnumElement;
import com.squareup.wire.schema.internal.parser.FieldElement;
import com.squareup.wire.schema.internal.parser.MessageElement;
import com.squareup.wire.schema.internal.parser.OneOfElement;
import com.squareup.wire.schema.internal.parser.OptionElement;
import com.squareup.wire.schema.internal.parser.ProtoFileElement;
import com.squareup.wire.schema.internal.parser.TypeElement;
import io.tailrace.formats.schema.UnappliedRules;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Collects the options that Tailrace does not apply. Any custom option may be a rule, as those of {@code buf.validate}
 * are, so only those of known code generators are passed over. Not thread-safe.
 */
final class ProtoOptions {

    private static final Pattern FOR_GENERATORS = Pattern.compile("\\.?(gogoproto|scalapb|go|tagger)\\..*");

    private final List<Use> uses = new ArrayList<>();

    /** @param type the full name of the message or enum in which the option stands */
    private record Use(String type, String place, String option) {}

    void add(ProtoFileElement file) {
        String prefix = file.getPackageName() == null ? "" : file.getPackageName() + ".";
        file.getTypes().forEach(type -> addType(prefix + type.getName(), type));
    }

    void addAll(ProtoOptions others) {
        uses.addAll(others.uses);
    }

    /** @param types the full names of those that a payload can contain */
    List<String> warnings(Set<String> types) {
        UnappliedRules rules = new UnappliedRules();
        uses.stream()
                .filter(use -> types.contains(use.type()) || types.contains("google.protobuf.Any"))
                .forEach(use -> rules.add("the option " + use.option(), use.place()));
        return rules.warnings();
    }

    private void addType(String name, TypeElement type) {
        addOptions(name, name, type.getOptions(), false);
        type.getNestedTypes().forEach(nested -> addType(name + "." + nested.getName(), nested));
        if (type instanceof MessageElement message) {
            addFields(name, message.getFields());
            message.getGroups().forEach(group -> addFields(name + "." + group.getName(), group.getFields()));
            for (OneOfElement oneOf : message.getOneOfs()) {
                addOptions(name, name + "." + oneOf.getName(), oneOf.getOptions(), false);
                addFields(name, oneOf.getFields());
                oneOf.getGroups().forEach(group -> addFields(name + "." + group.getName(), group.getFields()));
            }
        } else if (type instanceof EnumElement enumeration) {
            enumeration
                    .getConstants()
                    .forEach(value -> addOptions(name, name + "." + value.getName(), value.getOptions(), false));
        }
    }

    private void addFields(String type, List<FieldElement> fields) {
        fields.forEach(field -> addOptions(type, type + "." + field.getName(), field.getOptions(), true));
    }

    private void addOptions(String type, String place, List<OptionElement> options, boolean isField) {
        for (OptionElement option : options) {
            String name = option.getName();
            if (option.isParenthesized() && !FOR_GENERATORS.matcher(name).matches()) {
                boolean isExposed =
                        name.equals("confluent.field_meta") && options.stream().noneMatch(ProtoOptions::marksSecret);
                uses.add(new Use(type, place, "(" + name + ")" + (isExposed ? UnappliedRules.NO_SECRET : "")));
            } else if (!isField && name.equals("debug_redact")) {
                uses.add(new Use(type, place, "debug_redact here; put it on a field"));
            }
        }
    }

    private static boolean marksSecret(OptionElement option) {
        return option.getName().equals("debug_redact") && option.getValue().equals("true");
    }
}
