package io.tailrace.formats.proto;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Descriptors.FileDescriptor;
import io.tailrace.contract.format.Checked;
import io.tailrace.contract.format.Decoded;
import io.tailrace.contract.format.InvalidContractException;
import io.tailrace.contract.record.Bytes;
import io.tailrace.formats.schema.Compiled;
import io.tailrace.formats.schema.StrictJson;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.Objects;

/** Compiles and uses schemas in tests. */
final class Protos {

    static final String ROOT = "sales.order-placed.v1.proto";
    static final String PROTO3 = "syntax = 'proto3'; package shop;\n";
    static final String PROTO2 = "syntax = 'proto2'; package shop;\n";
    static final String WELL_KNOWN = """
            import "google/protobuf/any.proto"; import "google/protobuf/duration.proto";
            import "google/protobuf/empty.proto"; import "google/protobuf/field_mask.proto";
            import "google/protobuf/struct.proto"; import "google/protobuf/timestamp.proto";
            import "google/protobuf/wrappers.proto";
            """;

    private Protos() {}

    static Compiled compile(String text) throws InvalidContractException {
        return compile(text, Map.of());
    }

    static Compiled compile(String text, Map<String, String> others) throws InvalidContractException {
        Map<String, String> files = new HashMap<>(others);
        files.put(ROOT, text);
        return new ProtoFormat().compile(ROOT, files, "sales.order-placed");
    }

    static Compiled fromRegistry(String text) throws InvalidContractException {
        return new ProtoFormat().compile("7", Map.of("7", text), "");
    }

    static FileDescriptor descriptor(String text) throws InvalidContractException {
        return new ProtoFiles(new ProtoDirectory(Map.of(ROOT, text)), true)
                .link(ROOT)
                .file();
    }

    static Checked check(Compiled schema, String json) {
        try {
            return schema.check(StrictJson.parse(Bytes.utf8(json)), Bytes.utf8(json));
        } catch (StrictJson.MalformedException e) {
            return Checked.violates(e.violation().path(), e.violation().expected());
        }
    }

    static Bytes encode(Compiled schema, String json) {
        Checked checked = check(schema, json);
        assertThat(checked.violations()).as(json).isEmpty();
        return Objects.requireNonNull(checked.body());
    }

    static String decode(Compiled schema, Bytes body) {
        Decoded decoded = schema.decode(body);
        assertThat(decoded.problem()).isEmpty();
        return Objects.requireNonNull(decoded.json()).utf8();
    }

    static Bytes hex(String digits) {
        return Bytes.of(HexFormat.of().parseHex(digits.replace(" ", "")));
    }
}
