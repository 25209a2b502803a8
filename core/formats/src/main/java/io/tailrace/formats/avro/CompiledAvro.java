package io.tailrace.formats.avro;

import com.fasterxml.jackson.databind.JsonNode;
import io.tailrace.contract.format.Checked;
import io.tailrace.contract.format.Decoded;
import io.tailrace.contract.format.Violation;
import io.tailrace.contract.record.Bytes;
import io.tailrace.formats.schema.Compiled;
import io.tailrace.formats.schema.SecretFinder;
import io.tailrace.formats.schema.SecretMarker;
import java.util.List;
import org.apache.avro.JsonProperties;
import org.apache.avro.Schema;

/** An Avro schema that is ready for use. Checking a payload is encoding it, so the two cannot disagree. Thread-safe. */
final class CompiledAvro implements Compiled {

    private final AvroType type;
    private final String fingerprint;
    private final String recordName;
    private final List<String> secretPaths;
    private final Source source;

    CompiledAvro(Schema schema, TypeCompiler.Result compiled) {
        this.type = compiled.type();
        this.fingerprint = compiled.fingerprint();
        this.recordName = schema.getType() == Schema.Type.RECORD ? schema.getFullName() : "";
        this.secretPaths = SecretFinder.<JsonProperties>find(schema, CompiledAvro::describe);
        this.source = new Source(recordName, schema.toString(), List.of());
    }

    @Override
    public Checked check(JsonNode tree, Bytes json) {
        Encoding out = new Encoding(json.length(), !secretPaths.isEmpty());
        try {
            out.write(type, tree);
            return out.result();
        } catch (Encoding.LimitException e) {
            return Checked.violates(Violation.ROOT, String.valueOf(e.getMessage()));
        }
    }

    @Override
    public Decoded decode(Bytes body) {
        return Decoding.decode(type, body.array());
    }

    @Override
    public List<String> secretPaths() {
        return secretPaths;
    }

    @Override
    public String recordName() {
        return recordName;
    }

    @Override
    public String fingerprint() {
        return fingerprint;
    }

    @Override
    public Source source() {
        return source;
    }

    private static void describe(JsonProperties fieldOrType, SecretFinder.Node<JsonProperties> node) {
        if (Boolean.TRUE.equals(fieldOrType.getObjectProp(SecretMarker.NAME))) {
            node.secret();
        } else if (fieldOrType instanceof Schema.Field field) {
            node.same(field.schema());
        } else if (fieldOrType instanceof Schema schema) {
            switch (schema.getType()) {
                case RECORD -> schema.getFields().forEach(field -> node.field(field.name(), field));
                case UNION -> schema.getTypes().forEach(node::same);
                case ARRAY -> node.elements(schema.getElementType());
                case MAP -> node.values(schema.getValueType());
                default -> {}
            }
        }
    }
}
