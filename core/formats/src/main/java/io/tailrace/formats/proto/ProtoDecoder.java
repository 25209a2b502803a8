package io.tailrace.formats.proto;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.Value;
import io.tailrace.contract.format.Decoded;
import io.tailrace.contract.record.Bytes;
import io.tailrace.formats.schema.Limits;
import io.tailrace.formats.schema.Numbers;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * Turns one body into Protobuf's JSON, within the {@link Limits} of a payload. Unlike the libraries' printers, it writes
 * 64-bit integers as numbers, and writes out the zeros and empty lists that the body leaves out. Single-use.
 */
final class ProtoDecoder {

    private static final JsonFactory JSON = new JsonFactory();

    private final MessageTypes types;
    private final boolean hasDeclaredNames;
    private final JsonGenerator out;
    private final WireFields wire = new WireFields();
    private int values;

    private ProtoDecoder(MessageTypes types, boolean hasDeclaredNames, JsonGenerator out) {
        this.types = types;
        this.hasDeclaredNames = hasDeclaredNames;
        this.out = out;
    }

    static Decoded decode(FileDescriptor file, MessageTypes types, Bytes body, boolean hasDeclaredNames) {
        BoundedOutput json = new BoundedOutput();
        Descriptor type;
        try (JsonGenerator out = JSON.createGenerator(json)) {
            ByteString bytes = UnsafeByteOperations.unsafeWrap(body.array());
            CodedInputStream indexes = bytes.newCodedInput();
            type = indexed(file, indexes);
            new ProtoDecoder(types, hasDeclaredNames, out)
                    .message(type, List.of(bytes.substring(indexes.getTotalBytesRead())));
        } catch (UnreadableException e) {
            return Decoded.unreadable("the Protobuf value does not fit its schema or the limits: " + e.getMessage());
        } catch (IOException _) {
            return Decoded.unreadable("the Protobuf value is truncated or malformed");
        }
        return Decoded.of(Bytes.of(json.bytes.toByteArray()), type.getFullName());
    }

    /** Reads Confluent's message indexes, which lead from the file through nested messages. */
    private static Descriptor indexed(FileDescriptor file, CodedInputStream in) throws IOException {
        int count = in.readSInt32();
        Descriptor type = element(file.getMessageTypes(), count <= 0 ? count : in.readSInt32());
        for (int i = 1; i < count; i++) {
            type = element(type.getNestedTypes(), in.readSInt32());
        }
        return type;
    }

    private static Descriptor element(List<Descriptor> messages, int index) throws UnreadableException {
        if (index < 0
                || index >= messages.size()
                || messages.get(index).getOptions().getMapEntry()) {
            throw new UnreadableException("its message indexes name no message");
        }
        return messages.get(index);
    }

    private void message(Descriptor type, List<Object> parts) throws IOException {
        Shape shape = types.shape(type);
        SortedMap<FieldDescriptor, List<Object>> fields = withImplicit(type, parts);
        List<List<Object>> inOrder = shape.form() == Shape.Form.OBJECT ? List.of() : List.copyOf(fields.values());
        switch (shape.form()) {
            case OBJECT -> {
                startObject();
                members(shape, fields);
                out.writeEndObject();
            }
            case UNWRAPPED -> field(fields.firstKey(), inOrder.get(0));
            case VALUE -> jsonValue(fields);
            case TIMESTAMP -> text(type, TextForms.printTimestamp(time(inOrder)));
            case DURATION -> text(type, TextForms.printDuration(time(inOrder)));
            case FIELD_MASK -> text(type, TextForms.printFieldMask(strings(fields.firstKey(), inOrder.get(0))));
            case ANY -> any(string(fields.firstKey(), bytes(inOrder.get(0))), bytes(inOrder.get(1)));
        }
    }

    private SortedMap<FieldDescriptor, List<Object>> withImplicit(Descriptor type, List<Object> parts)
            throws IOException {
        SortedMap<FieldDescriptor, List<Object>> fields = wire.read(type, parts);
        types.shape(type).implicit().forEach(field -> fields.putIfAbsent(field, List.of()));
        return fields;
    }

    private void members(Shape shape, SortedMap<FieldDescriptor, List<Object>> fields) throws IOException {
        for (FieldDescriptor field : shape.required()) {
            if (!fields.containsKey(field)) {
                throw new UnreadableException("it lacks the required field " + field.getFullName());
            }
        }
        for (Map.Entry<FieldDescriptor, List<Object>> field : fields.entrySet()) {
            out.writeFieldName(hasDeclaredNames ? field.getKey().getName() : shape.nameOf(field.getKey()));
            field(field.getKey(), field.getValue());
        }
    }

    private void field(FieldDescriptor field, List<Object> occurrences) throws IOException {
        if (field.isMapField()) {
            map(field, occurrences);
        } else if (field.isRepeated()) {
            descend();
            out.writeStartArray();
            for (Object element : occurrences) {
                value(field, List.of(element));
            }
            out.writeEndArray();
        } else {
            value(field, occurrences);
        }
    }

    /** Of two entries with one key, the later counts. */
    private void map(FieldDescriptor field, List<Object> entries) throws IOException {
        FieldDescriptor keyField = MessageTypes.keyOf(field);
        FieldDescriptor valueField = MessageTypes.valueOf(field);
        Map<String, List<Object>> byKey = new LinkedHashMap<>();
        for (Object entry : entries) {
            Map<FieldDescriptor, List<Object>> fields = wire.read(field.getMessageType(), List.of(entry));
            List<Object> key = fields.getOrDefault(keyField, List.of());
            byKey.put(
                    keyField.getType() == FieldDescriptor.Type.STRING
                            ? string(keyField, bytes(key))
                            : literal(keyField, bits(key)),
                    fields.getOrDefault(valueField, List.of()));
        }
        startObject();
        for (Map.Entry<String, List<Object>> entry : byKey.entrySet()) {
            out.writeFieldName(entry.getKey());
            value(valueField, entry.getValue());
        }
        out.writeEndObject();
    }

    /** Merges the occurrences of a message, and takes the last of anything else. Without any, it writes the default. */
    private void value(FieldDescriptor field, List<Object> occurrences) throws IOException {
        if (MessageTypes.isMessage(field)) {
            message(field.getMessageType(), occurrences);
            return;
        }
        count();
        switch (field.getType()) {
            case STRING -> out.writeString(string(field, bytes(occurrences)));
            case BYTES -> out.writeBinary(bytes(occurrences).toByteArray());
            case ENUM -> enumValue(field, (int) bits(occurrences));
            default -> out.writeRawValue(literal(field, bits(occurrences)));
        }
    }

    /** Returns the JSON of a number or bool. */
    private static String literal(FieldDescriptor field, long bits) {
        return switch (field.getType()) {
            case BOOL -> String.valueOf(bits != 0);
            case INT32, SFIXED32 -> String.valueOf((int) bits);
            case SINT32 -> String.valueOf(CodedInputStream.decodeZigZag32((int) bits));
            case UINT32, FIXED32 -> Integer.toUnsignedString((int) bits);
            case SINT64 -> String.valueOf(CodedInputStream.decodeZigZag64(bits));
            case UINT64, FIXED64 -> Long.toUnsignedString(bits);
            case FLOAT -> {
                float value = Float.intBitsToFloat((int) bits);
                yield Float.isFinite(value) ? Numbers.text(value) : "\"" + value + "\"";
            }
            case DOUBLE -> {
                double value = Double.longBitsToDouble(bits);
                yield Double.isFinite(value) ? Numbers.text(value) : "\"" + value + "\"";
            }
            default -> String.valueOf(bits);
        };
    }

    private void enumValue(FieldDescriptor field, int number) throws IOException {
        EnumValueDescriptor value = field.getEnumType().findValueByNumber(number);
        if (MessageTypes.isNullValue(field)) {
            out.writeNull();
        } else if (value != null) {
            out.writeString(value.getName());
        } else if (field.getEnumType().isClosed()) {
            throw new UnreadableException(field.getFullName() + " has a number that its enum lacks");
        } else {
            out.writeNumber(number);
        }
    }

    private void jsonValue(SortedMap<FieldDescriptor, List<Object>> kinds) throws IOException {
        if (kinds.isEmpty()) {
            count();
            out.writeNull();
            return;
        }
        FieldDescriptor kind = kinds.firstKey();
        List<Object> occurrences = kinds.getOrDefault(kind, List.of());
        if (kind.getNumber() == Value.NUMBER_VALUE_FIELD_NUMBER
                && !Double.isFinite(Double.longBitsToDouble(bits(occurrences)))) {
            throw new UnreadableException("a google.protobuf.Value has a number that JSON lacks");
        }
        value(kind, occurrences);
    }

    private void any(String url, ByteString packed) throws IOException {
        startObject();
        if (!url.isEmpty() || !packed.isEmpty()) {
            Descriptor type = types.ofUrl(url);
            if (type == null) {
                throw new UnreadableException("an Any holds a message that the schema neither declares nor imports");
            }
            count();
            out.writeStringField(MessageTypes.TYPE_MEMBER, url);
            Shape shape = types.shape(type);
            if (shape.form() == Shape.Form.OBJECT) {
                members(shape, withImplicit(type, List.of(packed)));
            } else {
                out.writeFieldName("value");
                message(type, List.of(packed));
            }
        }
        out.writeEndObject();
    }

    private void text(Descriptor type, @Nullable String text) throws IOException {
        if (text == null) {
            throw new UnreadableException("a " + type.getFullName() + " is not valid");
        }
        count();
        out.writeString(text);
    }

    private static TextForms.Time time(List<List<Object>> fields) {
        return new TextForms.Time(bits(fields.get(0)), (int) bits(fields.get(1)));
    }

    private static long bits(List<Object> occurrences) {
        return occurrences.isEmpty() ? 0 : (Long) occurrences.getLast();
    }

    private static ByteString bytes(List<Object> occurrences) {
        return occurrences.isEmpty() ? ByteString.EMPTY : (ByteString) occurrences.getLast();
    }

    private static List<String> strings(FieldDescriptor field, List<Object> occurrences) throws UnreadableException {
        List<String> strings = new ArrayList<>();
        for (Object each : occurrences) {
            strings.add(string(field, (ByteString) each));
        }
        return strings;
    }

    private static String string(FieldDescriptor field, ByteString bytes) throws UnreadableException {
        if (!bytes.isValidUtf8()) {
            throw new UnreadableException(field.getFullName() + " is not UTF-8");
        }
        return bytes.toStringUtf8();
    }

    private void startObject() throws IOException {
        descend();
        out.writeStartObject();
    }

    private void descend() throws UnreadableException {
        count();
        if (out.getOutputContext().getNestingDepth() == Limits.DEPTH) {
            throw new UnreadableException("it has more than " + Limits.DEPTH + " levels of nesting");
        }
    }

    private void count() throws UnreadableException {
        if (++values > Limits.VALUES) {
            throw new UnreadableException("it has more than " + Limits.VALUES + " values");
        }
    }

    /** Names and defaults can make the JSON of a small body huge. */
    private static final class BoundedOutput extends OutputStream {
        private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();

        @Override
        public void write(int single) throws UnreadableException {
            write(new byte[] {(byte) single}, 0, 1);
        }

        @Override
        public void write(byte[] array, int offset, int length) throws UnreadableException {
            if (bytes.size() + length > Limits.PAYLOAD_BYTES) {
                throw new UnreadableException("its JSON has more than " + Limits.PAYLOAD_BYTES + " bytes");
            }
            bytes.write(array, offset, length);
        }
    }
}
