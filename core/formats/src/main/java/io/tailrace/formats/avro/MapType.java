package io.tailrace.formats.avro;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeType;
import java.io.IOException;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/** A map, which is an object in JSON. Its keys are data, so no violation names them. */
record MapType(AvroType values) implements AvroType {

    @Override
    public String expectation() {
        return "an object";
    }

    @Override
    public Preference preference(JsonNodeType kind) {
        return kind == JsonNodeType.OBJECT ? Preference.WIDER : Preference.NEVER;
    }

    @Override
    public void write(JsonNode value, Encoding out) {
        if (!value.isObject()) {
            out.expected(expectation());
            return;
        }
        if (!value.isEmpty()) {
            out.writeLong(value.size());
        }
        out.walk().enterKey();
        for (Map.Entry<String, JsonNode> entry : value.properties()) {
            if (out.isDecided()) {
                break;
            }
            out.writeString(entry.getKey());
            out.write(values, entry.getValue());
        }
        out.walk().leave();
        out.writeLong(0);
    }

    @Override
    public void read(Decoding in) throws IOException {
        Set<String> keys = new HashSet<>();
        in.startObject();
        for (long count = in.readBlock(); count > 0; count = in.readBlock()) {
            for (long i = 0; i < count; i++) {
                String key = in.readUtf8().utf8();
                if (!keys.add(key)) {
                    throw new Decoding.UnreadableException("has a map with the same key twice");
                }
                in.json().writeFieldName(key);
                in.read(values);
            }
        }
        in.json().writeEndObject();
    }
}
