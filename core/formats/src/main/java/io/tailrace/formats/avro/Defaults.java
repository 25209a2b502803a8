package io.tailrace.formats.avro;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.tailrace.contract.record.Bytes;
import io.tailrace.formats.schema.Limits;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.regex.Pattern;
import org.apache.avro.Schema;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the defaults of one schema's fields. A default is not written like a payload: it has the underlying type of a
 * logical type, bytes are the characters 0 to 255, and a union takes its first branch that fits. Not thread-safe.
 */
final class Defaults {

    /** Nothing, a number, a word for none, or a longer readable text. As bytes, "0.00" is the amount 8083333.60. */
    private static final Pattern NOT_MEANT_AS_BYTES =
            Pattern.compile("|[-+]?[.,]?[0-9][0-9.,]*|(?i:nan|inf|nil|n/?a)|[ -~]{4,}");

    private final Map<String, JsonNode> values;

    /** All defaults share its limits, because each can contain others. */
    private final Encoding out = new Encoding(0, false, Encoding.Tolerance.STANDARD);

    private boolean hasMistakenDecimal;

    /** @param values as in {@link Linker.Linked} */
    Defaults(Map<String, JsonNode> values) {
        this.values = values;
    }

    /**
     * Returns null if the field has no default, or one that does not fit its type.
     *
     * @throws Encoding.LimitException if the schema's defaults are too large together
     */
    @Nullable
    Bytes encode(Schema owner, Schema.Field field) {
        hasMistakenDecimal = false;
        int start = out.size();
        return write(field.schema(), valueOf(owner, field), 0) ? Bytes.of(out.bytesFrom(start)) : null;
    }

    /** Whether the default that was encoded last contains a decimal whose text was not meant as its bytes. */
    boolean hasMistakenDecimal() {
        return hasMistakenDecimal;
    }

    private JsonNode valueOf(Schema owner, Schema.Field field) {
        return values.getOrDefault(owner.getFullName() + "." + field.name(), MissingNode.getInstance());
    }

    private boolean write(Schema schema, JsonNode value, int depth) {
        out.spend(0);
        if (value.isMissingNode() || depth > Limits.DEPTH) {
            return false;
        }
        return switch (schema.getType()) {
            case NULL -> value.isNull();
            case BOOLEAN -> out.tryWrite(Scalar.BOOLEAN, value);
            case INT -> out.tryWrite(Scalar.INT, value);
            case LONG -> out.tryWrite(Scalar.LONG, value);
            case STRING -> out.tryWrite(Scalar.STRING, value);
            case FLOAT, DOUBLE -> writeFloating(schema, value);
            case BYTES, FIXED -> writeBytes(schema, value);
            case ENUM -> writeSymbol(schema, value);
            case ARRAY -> value.isArray() && writeArray(schema, value, depth + 1);
            case MAP -> value.isObject() && writeMap(schema, value, depth + 1);
            case RECORD -> value.isObject() && writeRecord(schema, value, depth + 1);
            case UNION -> writeUnion(schema, value, depth);
        };
    }

    /** Avro's parser takes a number's text too, which is the only way to write NaN. */
    private boolean writeFloating(Schema schema, JsonNode value) {
        try {
            double number = Double.parseDouble(value.asText());
            if (schema.getType() == Schema.Type.FLOAT) {
                out.writeFloat((float) number);
            } else {
                out.writeDouble(number);
            }
            return true;
        } catch (NumberFormatException _) {
            return false;
        }
    }

    private boolean writeBytes(Schema schema, JsonNode value) {
        String text = value.asText();
        hasMistakenDecimal |= String.valueOf(schema.getProp("logicalType")).matches("(big-)?decimal")
                && NOT_MEANT_AS_BYTES.matcher(text).matches();
        if (schema.getType() == Schema.Type.BYTES) {
            out.writeLong(text.length());
        }
        out.writeFixed(text.getBytes(StandardCharsets.ISO_8859_1));
        return value.isTextual()
                && text.chars().allMatch(each -> each <= 0xff)
                && (schema.getType() == Schema.Type.BYTES || text.length() == schema.getFixedSize());
    }

    private boolean writeSymbol(Schema schema, JsonNode value) {
        boolean fits = value.isTextual() && schema.hasEnumSymbol(value.asText());
        if (fits) {
            out.writeLong(schema.getEnumOrdinal(value.asText()));
        }
        return fits;
    }

    private boolean writeArray(Schema schema, JsonNode value, int depth) {
        writeCount(value);
        for (JsonNode item : value) {
            if (!write(schema.getElementType(), item, depth)) {
                return false;
            }
        }
        out.writeLong(0);
        return true;
    }

    private boolean writeMap(Schema schema, JsonNode value, int depth) {
        writeCount(value);
        for (Map.Entry<String, JsonNode> entry : value.properties()) {
            out.writeString(entry.getKey());
            if (!write(schema.getValueType(), entry.getValue(), depth)) {
                return false;
            }
        }
        out.writeLong(0);
        return true;
    }

    private void writeCount(JsonNode container) {
        if (!container.isEmpty()) {
            out.writeLong(container.size());
        }
    }

    private boolean writeRecord(Schema schema, JsonNode value, int depth) {
        for (Schema.Field field : schema.getFields()) {
            JsonNode child = value.has(field.name()) ? value.path(field.name()) : valueOf(schema, field);
            if (!write(field.schema(), child, depth)) {
                return false;
            }
        }
        return true;
    }

    private boolean writeUnion(Schema schema, JsonNode value, int depth) {
        int start = out.size();
        boolean hadMistakenDecimal = hasMistakenDecimal;
        for (int i = 0; i < schema.getTypes().size(); i++) {
            Schema branch = schema.getTypes().get(i);
            boolean isFloating = branch.getType() == Schema.Type.FLOAT || branch.getType() == Schema.Type.DOUBLE;
            out.writeLong(i);
            if (!(isFloating && value.isTextual()) && write(branch, value, depth)) {
                return true;
            }
            out.truncate(start);
            hasMistakenDecimal = hadMistakenDecimal;
        }
        return false;
    }
}
