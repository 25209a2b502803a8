package io.tailrace.formats.proto;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;
import com.google.protobuf.Timestamp;
import com.google.protobuf.util.Durations;
import com.google.protobuf.util.FieldMaskUtil;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;

/** Makes up schemas, and messages that fit them, with protobuf-java alone. */
final class RandomProto {

    private static final List<String> KEYS = List.of(
            "int32",
            "int64",
            "uint32",
            "uint64",
            "sint32",
            "sint64",
            "fixed32",
            "fixed64",
            "sfixed32",
            "sfixed64",
            "bool",
            "string");
    private static final List<String> OTHERS = List.of("float", "double", "bytes", "E", "A", "B", ".shop.OrderPlaced");
    private static final List<String> WELL_KNOWN = List.of(
            "Timestamp",
            "Duration",
            "FieldMask",
            "Struct",
            "Value",
            "ListValue",
            "Empty",
            "Any",
            "UInt64Value",
            "FloatValue",
            "StringValue",
            "BytesValue",
            "BoolValue");

    private final Random random;

    RandomProto(long seed) {
        random = new Random(seed);
    }

    /** The second message is the contract's. */
    String schema() {
        boolean isProto3 = random.nextBoolean();
        StringBuilder text = new StringBuilder(isProto3 ? Protos.PROTO3 : Protos.PROTO2)
                .append(Protos.WELL_KNOWN)
                .append("enum E { ZERO = 0; ONE = 1; BELOW = -7; }\n");
        for (String name : List.of("A", "OrderPlaced", "B")) {
            text.append("message ").append(name).append(" {\n");
            Set<Integer> numbers = new HashSet<>();
            for (int i = random.nextInt(10); i >= 0; i--) {
                int number = pick(List.of(1, 2_040, 536_870_000)) + random.nextInt(30);
                if (numbers.add(number) && numbers.add(number + 100)) {
                    text.append(field(isProto3, number)).append('\n');
                }
            }
            text.append("}\n");
        }
        return text.toString();
    }

    private String field(boolean isProto3, int number) {
        String type = pick(List.of(pick(KEYS), pick(OTHERS), "google.protobuf." + pick(WELL_KNOWN)));
        String rest = " field_x" + number + " = " + number;
        return switch (random.nextInt(7)) {
            case 0 -> "optional " + type + rest + ";";
            case 1 -> "repeated " + type + rest + ";";
            case 2 -> "repeated " + pick(KEYS.subList(0, 11)) + rest + " [packed = " + random.nextBoolean() + "];";
            case 3 -> "map<" + pick(KEYS) + ", " + type + ">" + rest + ";";
            case 4 -> "oneof o%d { %s%s; string other%1$d = %d; }".formatted(number, type, rest, number + 100);
            default -> (isProto3 ? type : "required " + pick(KEYS)) + rest + ";";
        };
    }

    Message message(Descriptor type, int depth) {
        return switch (type.getFullName()) {
            case "google.protobuf.Timestamp" ->
                Timestamp.newBuilder()
                        .setSeconds(random.nextLong(-62_135_596_800L, 253_402_300_800L))
                        .setNanos(pick(List.of(0, 250_000_000, random.nextInt(1_000_000_000))))
                        .build();
            case "google.protobuf.Duration" -> Durations.fromNanos(integer());
            case "google.protobuf.FieldMask" -> FieldMaskUtil.fromString(pick(List.of("", "a.b_c,d")));
            case "google.protobuf.Any" -> com.google.protobuf.Any.pack(Durations.fromNanos(integer()));
            case "google.protobuf.Value" -> jsonValue(type, depth);
            default -> fields(type, depth);
        };
    }

    private Message jsonValue(Descriptor type, int depth) {
        FieldDescriptor kind = pick(type.getFields());
        Object value = kind.getName().equals("number_value") ? random.nextInt(9_999) / 100.0 : value(kind, depth);
        return DynamicMessage.newBuilder(type).setField(kind, value).build();
    }

    private Message fields(Descriptor type, int depth) {
        DynamicMessage.Builder message = DynamicMessage.newBuilder(type);
        for (FieldDescriptor field : type.getFields()) {
            boolean isWanted = depth < 4 && random.nextInt(3) > 0;
            if (field.isRequired() || type.getOptions().getMapEntry() || (isWanted && !field.isRepeated())) {
                message.setField(field, value(field, depth));
            } else if (isWanted) {
                Set<Object> keys = new HashSet<>();
                for (int i = random.nextInt(4); i > 0; i--) {
                    Object element = value(field, depth);
                    if (!field.isMapField() || keys.add(((Message) element).getField(MessageTypes.keyOf(field)))) {
                        message.addRepeatedField(field, element);
                    }
                }
            }
        }
        return message.build();
    }

    private Object value(FieldDescriptor field, int depth) {
        return switch (field.getJavaType()) {
            case INT -> Integer.valueOf((int) integer());
            case LONG -> Long.valueOf(integer());
            case FLOAT -> pick(List.of(0f, Float.NaN, Float.MAX_VALUE, random.nextInt(-9_999, 9_999) / 100f));
            case DOUBLE -> pick(List.of(0d, Double.NEGATIVE_INFINITY, 1e-300, random.nextInt() / 100d));
            case BOOLEAN -> Boolean.valueOf(random.nextBoolean());
            case STRING -> pick(List.of("", "a", "\"\\\n\0", "Grüße 🚚", "x".repeat(random.nextInt(300))));
            case BYTE_STRING -> ByteString.copyFrom(bytes(random.nextInt(6)));
            case ENUM -> pick(field.getEnumType().getValues());
            case MESSAGE -> message(field.getMessageType(), depth + 1);
        };
    }

    /** Changes, drops or cuts off a few bytes. */
    byte[] damage(byte[] bytes) {
        int at = random.nextInt(bytes.length);
        ByteString whole = ByteString.copyFrom(bytes);
        int resume = random.nextInt(4) == 0 ? bytes.length : Math.min(bytes.length, at + random.nextInt(3));
        return whole.substring(0, at)
                .concat(ByteString.copyFrom(bytes(random.nextInt(3))))
                .concat(whole.substring(resume))
                .toByteArray();
    }

    private byte[] bytes(int length) {
        byte[] bytes = new byte[length];
        random.nextBytes(bytes);
        return bytes;
    }

    private long integer() {
        return pick(
                List.of(0L, -1L, Long.MIN_VALUE, Long.MAX_VALUE, 1L << 31, random.nextLong() >> random.nextInt(64)));
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
