package io.tailrace.formats.avro;

import io.tailrace.contract.format.InvalidContractException;
import io.tailrace.contract.format.Violation;
import io.tailrace.contract.record.Bytes;
import io.tailrace.formats.avro.Moments.Unit;
import io.tailrace.formats.schema.Fingerprints;
import io.tailrace.formats.schema.Limits;
import io.tailrace.formats.schema.UnappliedRules;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.apache.avro.LogicalType;
import org.apache.avro.LogicalTypes;
import org.apache.avro.Schema;
import org.jspecify.annotations.Nullable;

/**
 * Turns a parsed schema into its {@link AvroType}, and computes its fingerprint on the way. Avro's own canonical form
 * does not serve, because it drops logical types and defaults. Documentation and other properties, such as {@code
 * avro.java.string}, do not count.
 */
final class TypeCompiler {

    private static final Set<Schema.Type> NAMED = Set.of(Schema.Type.RECORD, Schema.Type.ENUM, Schema.Type.FIXED);
    private static final String LOGICAL_TYPE = "logicalType";

    private final String file;
    private final boolean isContract;
    private final Defaults defaults;
    private final Map<String, AvroType> named = new HashMap<>();
    private final StringBuilder canonical = new StringBuilder("avro ");
    private final UnappliedRules unapplied;
    private final Lookalikes lookalikes = new Lookalikes();

    /** The full name of the field whose type is being compiled. */
    private String place = Violation.ROOT;

    record Result(AvroType type, String fingerprint, List<String> warnings) {}

    private TypeCompiler(String file, Linker.Linked linked, boolean isContract) {
        this.file = file;
        this.defaults = new Defaults(linked.defaults());
        this.unapplied = linked.unapplied();
        this.isContract = isContract;
    }

    static Result compile(String file, Schema schema, Linker.Linked linked, boolean isContract)
            throws InvalidContractException {
        TypeCompiler compiler = new TypeCompiler(file, linked, isContract);
        try {
            AvroType type = compiler.type(schema);
            return new Result(
                    type,
                    Fingerprints.of(compiler.canonical.toString()),
                    isContract ? linked.unapplied().warnings() : List.of());
        } catch (Encoding.LimitException _) {
            throw compiler.invalid("the defaults, with those that they contain, are too large; shorten them");
        }
    }

    private AvroType type(Schema schema) throws InvalidContractException {
        canonical.append(schema.getFullName());
        boolean isNamed = NAMED.contains(schema.getType());
        AvroType type = isNamed ? named.get(schema.getFullName()) : null;
        if (type == null) {
            canonical.append('(').append(isNamed ? schema.getType() + " " + new TreeSet<>(schema.getAliases()) : "");
            type = define(schema);
            canonical.append(')');
            if (isNamed) {
                named.put(schema.getFullName(), type);
            }
        }
        canonical.append(';');
        return type;
    }

    private AvroType define(Schema schema) throws InvalidContractException {
        AvroType underlying = switch (schema.getType()) {
            case NULL -> Scalar.NULL;
            case BOOLEAN -> Scalar.BOOLEAN;
            case INT -> Scalar.INT;
            case LONG -> Scalar.LONG;
            case FLOAT -> Scalar.FLOAT;
            case DOUBLE -> Scalar.DOUBLE;
            case STRING -> Scalar.STRING;
            case BYTES, FIXED -> Scalar.bytes(sizeOf(schema));
            case ENUM -> enumeration(schema);
            case ARRAY -> new ArrayType(type(schema.getElementType()));
            case MAP -> new MapType(type(schema.getValueType()));
            case UNION -> union(schema);
            case RECORD -> record(schema);
        };
        if (schema.getProp(LOGICAL_TYPE) == null) {
            return underlying;
        }
        canonical.append(" as ").append(schema.getProp(LOGICAL_TYPE));
        return logical(schema, underlying);
    }

    /** As the specification asks, an unknown or invalid logical type leaves the underlying one. */
    private AvroType logical(Schema schema, AvroType underlying) throws InvalidContractException {
        LogicalType logical = LogicalTypes.fromSchemaIgnoreInvalid(schema);
        if (logical instanceof LogicalTypes.Decimal decimal && decimal.getScale() <= Limits.DIGITS) {
            canonical.append(decimal.getPrecision()).append(',').append(decimal.getScale());
            return Decimals.decimal(decimal.getPrecision(), decimal.getScale(), sizeOf(schema));
        }
        boolean isBytes = schema.getType() == Schema.Type.BYTES || schema.getType() == Schema.Type.FIXED;
        if (isContract && isBytes && schema.getProp(LOGICAL_TYPE).equals("decimal")) {
            // The amount "1999" would pass as base64.
            throw invalid("a decimal needs a precision that its type has room for, and a scale of at most that"
                    + " precision and at most " + Limits.DIGITS + ", both as numbers");
        }
        return switch (logical == null ? "" : logical.getName()) {
            case "big-decimal" -> Decimals.BIG_DECIMAL;
            case "uuid" -> isBytes ? Uuids.FIXED : Uuids.STRING;
            case "date" -> Moments.DATE;
            case "duration" -> Moments.DURATION;
            case "time-millis" -> Moments.time(Unit.MILLISECONDS);
            case "time-micros" -> Moments.time(Unit.MICROSECONDS);
            case "timestamp-millis" -> Moments.timestamp(Unit.MILLISECONDS);
            case "timestamp-micros" -> Moments.timestamp(Unit.MICROSECONDS);
            case "timestamp-nanos" -> Moments.timestamp(Unit.NANOSECONDS);
            case "local-timestamp-millis" -> Moments.localTimestamp(Unit.MILLISECONDS);
            case "local-timestamp-micros" -> Moments.localTimestamp(Unit.MICROSECONDS);
            case "local-timestamp-nanos" -> Moments.localTimestamp(Unit.NANOSECONDS);
            default -> {
                unapplied.add(
                        "the logical type \"%s\", which Avro does not define for this %s"
                                .formatted(
                                        schema.getProp(LOGICAL_TYPE),
                                        schema.getType().getName()),
                        place);
                yield underlying;
            }
        };
    }

    private int sizeOf(Schema schema) throws InvalidContractException {
        if (schema.getType() != Schema.Type.FIXED) {
            return Scalar.ANY_SIZE;
        }
        if (schema.getFixedSize() > Limits.PAYLOAD_BYTES) {
            throw invalid("the type " + schema.getFullName() + " is larger than a payload may be; lower its size");
        }
        canonical.append(" size ").append(schema.getFixedSize());
        return schema.getFixedSize();
    }

    private AvroType enumeration(Schema schema) {
        canonical.append(schema.getEnumSymbols()).append(schema.getEnumDefault());
        return Scalar.enumeration(schema.getName(), schema.getEnumSymbols());
    }

    private AvroType union(Schema schema) throws InvalidContractException {
        List<AvroType> branches = new ArrayList<>();
        for (Schema branch : schema.getTypes()) {
            branches.add(type(branch));
        }
        return new UnionType(schema, branches, lookalikes.in(schema));
    }

    private AvroType record(Schema schema) throws InvalidContractException {
        RecordType type = new RecordType(schema.getName(), schema.getFullName());
        named.put(schema.getFullName(), type);
        String outside = place;
        for (Schema.Field field : schema.getFields()) {
            place = schema.getFullName() + "." + field.name();
            canonical.append(field.name()).append(new TreeSet<>(field.aliases()));
            AvroType fieldType = type(field.schema());
            type.add(field.name(), fieldType, defaultOf(schema, field, fieldType));
        }
        place = outside;
        return type;
    }

    private @Nullable Bytes defaultOf(Schema owner, Schema.Field field, AvroType type) throws InvalidContractException {
        Bytes encoded = defaults.encode(owner, field);
        if (encoded == null) {
            if (isContract && field.hasDefaultValue()) {
                throw invalid("the default of %s.%s does not fit its type; mend it, or add its type to a union"
                        .formatted(owner.getFullName(), field.name()));
            }
            return null;
        }
        canonical.append('=').append(HexFormat.of().formatHex(encoded.array())).append(';');
        // A contract with such a default still serves the payloads that have the field.
        if (defaults.hasMistakenDecimal()) {
            unapplied.add(
                    "the default, so the field is required; Avro reads a decimal's default as bytes, and zero is \"\\u0000\"",
                    place);
            return null;
        }
        if (type instanceof Scalar && Decoding.decode(type, encoded.array()).json() == null) {
            unapplied.add("the default, which is no value of the logical type, so the field is required", place);
            return null;
        }
        return encoded;
    }

    private InvalidContractException invalid(String problem) {
        return new InvalidContractException(file + ": " + problem);
    }
}
