package io.tailrace.formats.proto;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.BooleanNode;
import com.fasterxml.jackson.databind.node.TextNode;
import com.google.protobuf.Any;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import com.google.protobuf.FieldMask;
import com.google.protobuf.Timestamp;
import com.google.protobuf.Value;
import com.google.protobuf.WireFormat;
import io.tailrace.contract.format.Checked;
import io.tailrace.contract.record.Bytes;
import io.tailrace.formats.schema.Walk;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Checks one payload by encoding it, so that the two cannot disagree. It takes Protobuf's JSON mapping without the
 * coercions that the libraries add, and gives {@link CodedOutputStream} the fields as generated code would. Single-use.
 */
final class ProtoEncoder {

    /** Protobuf's readers refuse more. One level of JSON in a Struct takes three. */
    private static final int MAX_NESTED_MESSAGES = 100;

    /** Each nested message has a buffer, and most messages are small. The library's default is 4 KiB. */
    private static final int BUFFER_BYTES = 64;

    /** One spelling for each number, so that two keys of an object cannot mean the same entry. */
    private static final Pattern INTEGER_KEY = Pattern.compile("0|-?[1-9][0-9]{0,19}");

    private static final Comparator<Member> BY_NUMBER =
            Comparator.comparingInt(member -> member.field().getNumber());

    private final MessageTypes types;
    private final boolean hasSecrets;
    private final boolean rounds;
    private final Walk walk = new Walk();
    private int depth;
    private boolean hasDeclaredNames;
    private boolean hasJsonNames;

    private record Member(FieldDescriptor field, String name, JsonNode value) {}

    @FunctionalInterface
    private interface Content {
        void writeTo(CodedOutputStream out) throws IOException;
    }

    ProtoEncoder(MessageTypes types, boolean hasSecrets, boolean rounds) {
        this.types = types;
        this.hasSecrets = hasSecrets;
        this.rounds = rounds;
    }

    /** @param type a message at the top of its file */
    Checked encode(Descriptor type, JsonNode payload) {
        byte[] body = bytesOf(out -> {
            // Confluent's message indexes: their count, then each. A single zero stands for the first message.
            if (type.getIndex() > 0) {
                out.writeSInt32NoTag(1);
            }
            out.writeSInt32NoTag(type.getIndex());
            message(type, payload, out);
        });
        return walk.count() == 0 ? Checked.fits(Bytes.of(body), hasDeclaredNames) : Checked.violates(walk.violations());
    }

    /** A length precedes its content, so the content is written apart first. */
    private static byte[] bytesOf(Content content) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        CodedOutputStream out = CodedOutputStream.newInstance(bytes, BUFFER_BYTES);
        try {
            content.writeTo(out);
            out.flush();
        } catch (IOException e) {
            throw new UncheckedIOException("A stream in memory has failed", e);
        }
        return bytes.toByteArray();
    }

    private void message(Descriptor type, JsonNode node, CodedOutputStream out) throws IOException {
        Shape shape = types.shape(type);
        switch (shape.form()) {
            case OBJECT -> object(shape, node, false, out);
            case UNWRAPPED -> field(shape.fields().getFirst(), node, out);
            case VALUE -> field(type.findFieldByNumber(kindOf(node)), node, out);
            case TIMESTAMP -> time(TextForms.parseTimestamp(node), "a time in RFC 3339, with its offset", out);
            case DURATION -> time(TextForms.parseDuration(node), "a duration in seconds, such as \"1.5s\"", out);
            case FIELD_MASK -> fieldMask(node, out);
            case ANY -> any(node, out);
        }
    }

    private void object(Shape shape, JsonNode node, boolean isInAny, CodedOutputStream out) throws IOException {
        if (!node.isObject()) {
            walk.expected("an object");
            return;
        }
        Set<OneofDescriptor> chosen = new HashSet<>();
        FieldDescriptor previous = null;
        for (Member member : members(shape, node, isInAny)) {
            FieldDescriptor field = member.field();
            OneofDescriptor oneOf = field.getRealContainingOneof();
            walk.enter(member.name());
            if (field.equals(previous)) {
                walk.expected("only one of %s and %s".formatted(field.getName(), field.getJsonName()));
            } else if (isSet(field, member.value())) {
                if (oneOf != null && !chosen.add(oneOf)) {
                    walk.expected("only one field of oneof " + oneOf.getName());
                }
                checkSpelling(shape, member);
                field(field, member.value(), out);
            }
            walk.leave();
            previous = field;
        }
        for (int i = 0; i < shape.required().size() && !walk.isFull(); i++) {
            FieldDescriptor field = shape.required().get(i);
            if (!isSet(field, node.get(field.getName())) && !isSet(field, node.get(shape.nameOf(field)))) {
                walk.enter(shape.nameOf(field));
                walk.expected("a value, because the field is required");
                walk.leave();
            }
        }
    }

    /** A receiver restores one spelling for all fields. Its handler would silently miss a field that had the other. */
    private void checkSpelling(Shape shape, Member member) {
        String declared = member.field().getName();
        String json = shape.nameOf(member.field());
        if (declared.equals(json)) {
            return;
        }
        boolean isDeclared = member.name().equals(declared);
        if (isDeclared && hasJsonNames) {
            walk.expected("the name " + json + ", because other fields have their JSON names");
        } else if (!isDeclared && hasDeclaredNames) {
            walk.expected("the name " + declared + ", because other fields have their declared names");
        } else {
            hasDeclaredNames = isDeclared;
            hasJsonNames = !isDeclared;
        }
    }

    private List<Member> members(Shape shape, JsonNode object, boolean isInAny) {
        List<Member> members = new ArrayList<>(object.size());
        for (Map.Entry<String, JsonNode> entry : object.properties()) {
            FieldDescriptor field = shape.byName().get(entry.getKey());
            if (isInAny && entry.getKey().equals(MessageTypes.TYPE_MEMBER)) {
                continue;
            }
            if (field == null) {
                walk.unknownField(entry.getKey(), hasSecrets);
            } else {
                members.add(new Member(field, entry.getKey(), entry.getValue()));
            }
        }
        members.sort(BY_NUMBER);
        return members;
    }

    /** Null leaves a field unset, unless its type can hold null. */
    private static boolean isSet(FieldDescriptor field, @Nullable JsonNode node) {
        if (node == null || !node.isNull()) {
            return node != null;
        }
        return !field.isRepeated()
                && (MessageTypes.isNullValue(field)
                        || (MessageTypes.isMessage(field)
                                && field.getMessageType().equals(Value.getDescriptor())));
    }

    private void field(FieldDescriptor field, JsonNode node, CodedOutputStream out) throws IOException {
        if (field.isMapField()) {
            map(field, node, out);
        } else if (field.isRepeated()) {
            list(field, node, out);
        } else {
            value(field, node, field.hasPresence(), out);
        }
    }

    private void list(FieldDescriptor field, JsonNode node, CodedOutputStream out) throws IOException {
        if (!node.isArray()) {
            walk.expected("an array");
        } else if (field.isPacked() && !node.isEmpty()) {
            out.writeByteArray(field.getNumber(), bytesOf(packed -> elements(field, node, packed)));
        } else {
            elements(field, node, out);
        }
    }

    private void elements(FieldDescriptor field, JsonNode node, CodedOutputStream out) throws IOException {
        for (int i = 0; i < node.size() && !walk.isFull(); i++) {
            walk.enter(i);
            if (field.isPacked()) {
                number(field, bits(field, node.get(i)), out);
            } else {
                value(field, node.get(i), true, out);
            }
            walk.leave();
        }
    }

    private void map(FieldDescriptor field, JsonNode node, CodedOutputStream out) throws IOException {
        if (!node.isObject()) {
            walk.expected("an object");
            return;
        }
        if (node.isEmpty() || !descend()) {
            return;
        }
        for (Map.Entry<String, JsonNode> entry : node.properties()) {
            if (walk.isFull()) {
                break;
            }
            walk.enterKey();
            out.writeByteArray(field.getNumber(), bytesOf(inner -> entry(field, entry, inner)));
            walk.leave();
        }
        depth--;
    }

    private void entry(FieldDescriptor map, Map.Entry<String, JsonNode> entry, CodedOutputStream out)
            throws IOException {
        FieldDescriptor keyField = MessageTypes.keyOf(map);
        JsonNode key = key(keyField, entry.getKey());
        if (key == null) {
            walk.expected("a key of type " + Scalars.expectation(keyField));
        } else {
            value(keyField, key, true, out);
        }
        value(MessageTypes.valueOf(map), entry.getValue(), true, out);
    }

    private static @Nullable JsonNode key(FieldDescriptor field, String name) {
        JsonNode text = TextNode.valueOf(name);
        return switch (field.getType()) {
            case STRING -> text;
            case BOOL -> name.equals("true") || name.equals("false") ? BooleanNode.valueOf(name.equals("true")) : null;
            default ->
                INTEGER_KEY.matcher(name).matches()
                                && Scalars.bits(field, text, false).isPresent()
                        ? text
                        : null;
        };
    }

    /** @param keepsDefault whether zero and the empty string are written too */
    private void value(FieldDescriptor field, JsonNode node, boolean keepsDefault, CodedOutputStream out)
            throws IOException {
        int wireType = field.getLiteType().getWireType();
        if (MessageTypes.isMessage(field)) {
            nested(field, node, out);
        } else if (wireType == WireFormat.WIRETYPE_LENGTH_DELIMITED) {
            byte[] bytes = Scalars.bytes(field, node);
            if (bytes == null) {
                walk.expected(Scalars.expectation(field));
            } else if (keepsDefault || bytes.length > 0) {
                out.writeByteArray(field.getNumber(), bytes);
            }
        } else {
            long bits = bits(field, node);
            if (keepsDefault || bits != 0) {
                out.writeTag(field.getNumber(), wireType);
                number(field, bits, out);
            }
        }
    }

    private static void number(FieldDescriptor field, long bits, CodedOutputStream out) throws IOException {
        switch (field.getLiteType().getWireType()) {
            case WireFormat.WIRETYPE_FIXED32 -> out.writeFixed32NoTag((int) bits);
            case WireFormat.WIRETYPE_FIXED64 -> out.writeFixed64NoTag(bits);
            default -> out.writeUInt64NoTag(bits);
        }
    }

    private long bits(FieldDescriptor field, JsonNode node) {
        OptionalLong bits = Scalars.bits(field, node, rounds);
        if (bits.isEmpty()) {
            walk.expected(Scalars.expectation(field));
        }
        return bits.orElse(0);
    }

    private void nested(FieldDescriptor field, JsonNode node, CodedOutputStream out) throws IOException {
        if (!descend()) {
            return;
        }
        if (field.getType() == FieldDescriptor.Type.GROUP) {
            out.writeTag(field.getNumber(), WireFormat.WIRETYPE_START_GROUP);
            message(field.getMessageType(), node, out);
            out.writeTag(field.getNumber(), WireFormat.WIRETYPE_END_GROUP);
        } else {
            out.writeByteArray(field.getNumber(), bytesOf(inner -> message(field.getMessageType(), node, inner)));
        }
        depth--;
    }

    private boolean descend() {
        if (depth == MAX_NESTED_MESSAGES) {
            walk.expected("at most " + MAX_NESTED_MESSAGES + " nested messages");
            return false;
        }
        depth++;
        return true;
    }

    private static int kindOf(JsonNode node) {
        return switch (node.getNodeType()) {
            case NUMBER -> Value.NUMBER_VALUE_FIELD_NUMBER;
            case STRING -> Value.STRING_VALUE_FIELD_NUMBER;
            case BOOLEAN -> Value.BOOL_VALUE_FIELD_NUMBER;
            case OBJECT -> Value.STRUCT_VALUE_FIELD_NUMBER;
            case ARRAY -> Value.LIST_VALUE_FIELD_NUMBER;
            default -> Value.NULL_VALUE_FIELD_NUMBER;
        };
    }

    /** A Duration has the same fields as a Timestamp. */
    private void time(TextForms.@Nullable Time time, String expectation, CodedOutputStream out) throws IOException {
        if (time == null) {
            walk.expected(expectation);
            return;
        }
        if (time.seconds() != 0) {
            out.writeInt64(Timestamp.SECONDS_FIELD_NUMBER, time.seconds());
        }
        if (time.nanos() != 0) {
            out.writeInt32(Timestamp.NANOS_FIELD_NUMBER, time.nanos());
        }
    }

    private void fieldMask(JsonNode node, CodedOutputStream out) throws IOException {
        List<String> paths = node.isTextual() ? TextForms.parseFieldMask(node.textValue()) : null;
        if (paths == null) {
            walk.expected("a field mask, such as \"user.displayName,photo\"");
        } else {
            FieldMask.newBuilder().addAllPaths(paths).build().writeTo(out);
        }
    }

    private void any(JsonNode node, CodedOutputStream out) throws IOException {
        if (node.isObject() && node.isEmpty()) {
            return;
        }
        String url = node.path(MessageTypes.TYPE_MEMBER).asText();
        Descriptor type = types.ofUrl(url);
        if (type == null) {
            walk.expected("an object whose @type ends in / and a message that the contract declares or imports");
            return;
        }
        ByteString value = ByteString.copyFrom(bytesOf(inner -> contentOfAny(type, node, inner)));
        Any.newBuilder().setTypeUrl(url).setValue(value).build().writeTo(out);
    }

    private void contentOfAny(Descriptor type, JsonNode node, CodedOutputStream out) throws IOException {
        Shape shape = types.shape(type);
        if (shape.form() == Shape.Form.OBJECT) {
            object(shape, node, true, out);
        } else if (node.size() == 2 && node.has("value")) {
            walk.enter("value");
            message(type, node.get("value"), out);
            walk.leave();
        } else {
            walk.expected("only @type and value, for a well-known type");
        }
    }
}
