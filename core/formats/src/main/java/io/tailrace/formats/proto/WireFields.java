package io.tailrace.formats.proto;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import com.google.protobuf.WireFormat;
import io.tailrace.formats.schema.Limits;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Splits the messages of one body into their fields, one level at a time. A value is a {@code Long} with the wire's
 * bits, or a {@code ByteString} that shares the body's array, so a claimed length allocates nothing. Single-use.
 */
final class WireFields {

    /** The entries of maps and the well-known types take several fields for one value of JSON. */
    private static final int MAX_FIELDS = 2 * Limits.VALUES;

    private int count;

    /**
     * Returns the values of the fields that are present, in the order of their numbers.
     *
     * @param parts the occurrences of one message, which Protobuf merges
     */
    SortedMap<FieldDescriptor, List<Object>> read(Descriptor type, List<Object> parts) throws IOException {
        SortedMap<FieldDescriptor, List<Object>> fields = new TreeMap<>();
        Map<OneofDescriptor, FieldDescriptor> chosen = new HashMap<>();
        for (Object part : parts) {
            ByteString bytes = (ByteString) part;
            CodedInputStream in = bytes.newCodedInput();
            in.enableAliasing(true);
            for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
                FieldDescriptor field = type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
                if (field == null) {
                    // The record names the writer's own schema, so this is no newer field that could be skipped.
                    throw new UnreadableException("%s has no field number %d"
                            .formatted(type.getFullName(), WireFormat.getTagFieldNumber(tag)));
                }
                OneofDescriptor oneOf = field.getRealContainingOneof();
                FieldDescriptor earlier = oneOf == null ? null : chosen.put(oneOf, field);
                if (earlier != null && !earlier.equals(field)) {
                    fields.remove(earlier);
                }
                read(field, tag, in, bytes, fields.computeIfAbsent(field, _ -> new ArrayList<>(1)));
            }
        }
        return fields;
    }

    private void read(FieldDescriptor field, int tag, CodedInputStream in, ByteString all, List<Object> values)
            throws IOException {
        int declared = field.getLiteType().getWireType();
        int found = WireFormat.getTagWireType(tag);
        if (found == WireFormat.WIRETYPE_LENGTH_DELIMITED && field.isPackable()) {
            CodedInputStream packed = in.readBytes().newCodedInput();
            while (!packed.isAtEnd()) {
                add(values, value(declared, packed));
            }
        } else if (found != declared) {
            throw new UnreadableException(field.getFullName() + " was written with another type");
        } else if (found == WireFormat.WIRETYPE_START_GROUP) {
            int start = in.getTotalBytesRead();
            in.skipField(tag);
            add(
                    values,
                    all.substring(start, in.getTotalBytesRead() - CodedOutputStream.computeTagSize(field.getNumber())));
        } else {
            add(values, value(found, in));
        }
    }

    private static Object value(int wireType, CodedInputStream in) throws IOException {
        return switch (wireType) {
            case WireFormat.WIRETYPE_VARINT -> Long.valueOf(in.readRawVarint64());
            case WireFormat.WIRETYPE_FIXED32 -> Long.valueOf(in.readRawLittleEndian32());
            case WireFormat.WIRETYPE_FIXED64 -> Long.valueOf(in.readRawLittleEndian64());
            default -> in.readBytes();
        };
    }

    private void add(List<Object> values, Object value) throws UnreadableException {
        if (++count > MAX_FIELDS) {
            throw new UnreadableException("it has more than " + MAX_FIELDS + " fields");
        }
        values.add(value);
    }
}
