package io.tailrace.formats.avro;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeType;
import java.io.IOException;

/** An array. It is written as one block, and read from any number. */
record ArrayType(AvroType items) implements AvroType {

    @Override
    public String expectation() {
        return "an array";
    }

    @Override
    public Preference preference(JsonNodeType kind) {
        return kind == JsonNodeType.ARRAY ? Preference.NARROWEST : Preference.NEVER;
    }

    @Override
    public void write(JsonNode value, Encoding out) {
        if (!value.isArray()) {
            out.expected(expectation());
            return;
        }
        if (!value.isEmpty()) {
            out.writeLong(value.size());
        }
        for (int i = 0; i < value.size() && !out.isDecided(); i++) {
            out.walk().enter(i);
            out.write(items, value.get(i));
            out.walk().leave();
        }
        out.writeLong(0);
    }

    @Override
    public void read(Decoding in) throws IOException {
        in.startArray();
        for (long count = in.readBlock(); count > 0; count = in.readBlock()) {
            for (long i = 0; i < count; i++) {
                in.read(items);
            }
        }
        in.json().writeEndArray();
    }
}
