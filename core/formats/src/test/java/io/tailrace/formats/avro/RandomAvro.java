package io.tailrace.formats.avro;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.BooleanNode;
import com.fasterxml.jackson.databind.node.DecimalNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.JsonNodeType;
import com.fasterxml.jackson.databind.node.LongNode;
import com.fasterxml.jackson.databind.node.NullNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.tailrace.formats.schema.Numbers;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Base64;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.function.Supplier;
import org.apache.avro.Conversion;
import org.apache.avro.Conversions;
import org.apache.avro.LogicalType;
import org.apache.avro.LogicalTypes;
import org.apache.avro.Schema;
import org.apache.avro.data.TimeConversions;
import org.apache.avro.generic.GenericData;
import org.apache.avro.util.TimePeriod;
import org.jspecify.annotations.Nullable;

/** Makes random schemas, and values for them both as JSON and as Avro's library converts them. */
final class RandomAvro {

    private static final int SCALARS = 23;

    private final Random random;
    private int names;

    record Value(JsonNode json, @Nullable Object datum) {}

    record Shape(Schema schema, Supplier<Value> values) {}

    RandomAvro(long seed) {
        this.random = new Random(seed);
    }

    Shape record(int depth) {
        List<Shape> shapes = new ArrayList<>();
        List<Schema.Field> fields = new ArrayList<>();
        for (int i = random.nextInt(6); i >= 0; i--) {
            Shape shape = any(depth - 1, true);
            shapes.add(shape);
            fields.add(new Schema.Field("f" + i, shape.schema()));
        }
        Schema schema = Schema.createRecord(name(), null, "space" + random.nextInt(2), false, fields);
        return new Shape(schema, () -> {
            ObjectNode json = JsonNodeFactory.instance.objectNode();
            GenericData.Record datum = new GenericData.Record(schema);
            for (Schema.Field field : fields) {
                Value value = shapes.get(field.pos()).values().get();
                json.set(field.name(), value.json());
                datum.put(field.pos(), value.datum());
            }
            return new Value(json, datum);
        });
    }

    private Shape any(int depth, boolean mayBeUnion) {
        return switch (depth <= 0 ? -1 : random.nextInt(9)) {
            case 0 -> record(depth);
            case 1 -> array(any(depth - 1, true));
            case 2 -> map(any(depth - 1, true));
            case 3 -> mayBeUnion ? union(depth) : scalar();
            default -> scalar();
        };
    }

    private Shape array(Shape items) {
        return new Shape(Schema.createArray(items.schema()), () -> {
            ArrayNode json = JsonNodeFactory.instance.arrayNode();
            List<@Nullable Object> datum = new ArrayList<>();
            for (int i = random.nextInt(5); i > 0; i--) {
                Value value = items.values().get();
                json.add(value.json());
                datum.add(value.datum());
            }
            return new Value(json, datum);
        });
    }

    private Shape map(Shape values) {
        return new Shape(Schema.createMap(values.schema()), () -> {
            ObjectNode json = JsonNodeFactory.instance.objectNode();
            Map<String, @Nullable Object> datum = new LinkedHashMap<>();
            for (int i = random.nextInt(4); i > 0; i--) {
                String key = text();
                Value value = values.values().get();
                json.set(key, value.json());
                datum.put(key, value.datum());
            }
            return new Value(json, datum);
        });
    }

    /** Has one branch for each kind of JSON value, so that the JSON says which branch was meant. */
    private Shape union(int depth) {
        Map<JsonNodeType, Shape> byKind = new EnumMap<>(JsonNodeType.class);
        Map<String, Shape> byName = new LinkedHashMap<>();
        for (int i = 0; i < 5; i++) {
            Shape shape = any(depth - 1, false);
            JsonNodeType kind = shape.values().get().json().getNodeType();
            // A decimal takes a text too, and the base64 of some bytes is a number.
            boolean isDecimal = kind == JsonNodeType.NUMBER && shape.schema().getLogicalType() != null;
            if (byKind.putIfAbsent(isDecimal ? JsonNodeType.STRING : kind, shape) == null
                    && (!isDecimal || byKind.putIfAbsent(kind, shape) == null)) {
                byName.putIfAbsent(shape.schema().getFullName(), shape);
            }
        }
        List<Shape> branches = List.copyOf(byName.values());
        return new Shape(
                Schema.createUnion(branches.stream().map(Shape::schema).toList()),
                () -> branches.get(random.nextInt(branches.size())).values().get());
    }

    private Shape scalar() {
        int precision = 1 + random.nextInt(38);
        int scale = random.nextInt(precision + 1);
        LogicalType decimal = LogicalTypes.decimal(precision, scale);
        return switch (random.nextInt(SCALARS)) {
            case 0 -> new Shape(Schema.create(Schema.Type.NULL), () -> new Value(NullNode.instance, null));
            case 1 -> plain(Schema.Type.BOOLEAN, random::nextBoolean);
            case 2 -> plain(Schema.Type.INT, () -> random.nextInt() >> random.nextInt(Integer.SIZE));
            case 3 -> plain(Schema.Type.LONG, () -> random.nextLong() >> random.nextInt(Long.SIZE));
            case 4 -> plain(Schema.Type.FLOAT, () -> Math.scalb(random.nextFloat() + 1, random.nextInt(270) - 145));
            case 5 ->
                plain(Schema.Type.DOUBLE, () -> -Math.scalb(random.nextDouble() + 1, random.nextInt(2_090) - 1_070));
            case 6 -> plain(Schema.Type.STRING, this::text);
            case 7 -> plain(Schema.Type.BYTES, () -> ByteBuffer.wrap(bytes(random.nextInt(80))));
            case 8 -> {
                Schema schema = fixed(random.nextInt(5));
                yield plain(schema, () -> new GenericData.Fixed(schema, bytes(schema.getFixedSize())));
            }
            case 9 -> {
                List<String> symbols = List.of("A", "B", "C");
                Schema schema = Schema.createEnum(name(), null, "space0", symbols);
                yield plain(schema, () -> new GenericData.EnumSymbol(schema, symbols.get(random.nextInt(3))));
            }
            case 10 ->
                logical(
                        decimal.addToSchema(random.nextBoolean() ? fixed(17) : Schema.create(Schema.Type.BYTES)),
                        new Conversions.DecimalConversion(),
                        () -> decimal(precision, scale));
            case 11 -> logical(new Conversions.BigDecimalConversion(), () -> decimal(precision, scale));
            case 12 ->
                logical(
                        LogicalTypes.uuid()
                                .addToSchema(random.nextBoolean() ? fixed(16) : Schema.create(Schema.Type.STRING)),
                        new Conversions.UUIDConversion(),
                        () -> new UUID(random.nextLong(), random.nextLong()));
            case 13 ->
                logical(
                        LogicalTypes.duration().addToSchema(fixed(12)),
                        new Conversions.DurationConversion(),
                        () -> TimePeriod.of(
                                random.nextLong(1, 1L << 32), 1 + random.nextInt(99), 1 + random.nextInt(1 << 30)));
            default -> moment();
        };
    }

    private Shape moment() {
        return switch (random.nextInt(9)) {
            case 0 -> logical(new TimeConversions.DateConversion(), () -> LocalDate.from(local(ChronoUnit.DAYS)));
            case 1 ->
                logical(new TimeConversions.TimeMillisConversion(), () -> LocalTime.from(local(ChronoUnit.MILLIS)));
            case 2 ->
                logical(new TimeConversions.TimeMicrosConversion(), () -> LocalTime.from(local(ChronoUnit.MICROS)));
            case 3 -> logical(new TimeConversions.TimestampMillisConversion(), () -> instant(ChronoUnit.MILLIS));
            case 4 -> logical(new TimeConversions.TimestampMicrosConversion(), () -> instant(ChronoUnit.MICROS));
            case 5 -> logical(new TimeConversions.TimestampNanosConversion(), () -> instant(ChronoUnit.NANOS));
            case 6 -> logical(new TimeConversions.LocalTimestampMillisConversion(), () -> local(ChronoUnit.MILLIS));
            case 7 -> logical(new TimeConversions.LocalTimestampMicrosConversion(), () -> local(ChronoUnit.MICROS));
            default -> logical(new TimeConversions.LocalTimestampNanosConversion(), () -> local(ChronoUnit.NANOS));
        };
    }

    private static Shape plain(Schema.Type type, Supplier<Object> values) {
        return plain(Schema.create(type), values);
    }

    private static Shape plain(Schema schema, Supplier<Object> values) {
        return new Shape(schema, () -> {
            Object value = values.get();
            return new Value(jsonOf(value), value);
        });
    }

    private static <T> Shape logical(Conversion<T> conversion, Supplier<T> values) {
        return logical(conversion.getRecommendedSchema(), conversion, values);
    }

    private static <T> Shape logical(Schema schema, Conversion<T> conversion, Supplier<T> values) {
        return new Shape(schema, () -> {
            T value = values.get();
            return new Value(
                    jsonOf(value), Conversions.convertToRawType(value, schema, schema.getLogicalType(), conversion));
        });
    }

    private static JsonNode jsonOf(Object value) {
        return switch (value) {
            case Boolean truth -> BooleanNode.valueOf(truth);
            case BigDecimal number -> DecimalNode.valueOf(number);
            case Float number -> DecimalNode.valueOf(new BigDecimal(Numbers.text(number)));
            case Double number -> DecimalNode.valueOf(new BigDecimal(Numbers.text(number)));
            case Number number -> LongNode.valueOf(number.longValue());
            default -> TextNode.valueOf(textOf(value));
        };
    }

    @SuppressWarnings("ByteBufferBackingArray") // The buffer wraps a whole array.
    private static String textOf(Object value) {
        return switch (value) {
            case ByteBuffer bytes -> Base64.getEncoder().encodeToString(bytes.array());
            case GenericData.Fixed fixed -> Base64.getEncoder().encodeToString(fixed.bytes());
            case LocalTime time -> DateTimeFormatter.ISO_LOCAL_TIME.format(time);
            case LocalDateTime local -> DateTimeFormatter.ISO_LOCAL_DATE_TIME.format(local);
            case TimePeriod period -> {
                String seconds = BigDecimal.valueOf(period.getMillis(), 3)
                        .stripTrailingZeros()
                        .toPlainString();
                yield "P" + period.getMonths() + "M" + period.getDays() + "DT" + seconds + "S";
            }
            default -> value.toString();
        };
    }

    private BigDecimal decimal(int precision, int scale) {
        BigInteger unscaled = new BigInteger(random.nextInt(140), random).mod(BigInteger.TEN.pow(precision));
        return new BigDecimal(random.nextBoolean() ? unscaled : unscaled.negate(), scale);
    }

    private Instant instant(ChronoUnit unit) {
        return Instant.EPOCH.plusNanos(random.nextLong() / 2).truncatedTo(unit);
    }

    private LocalDateTime local(ChronoUnit unit) {
        return LocalDateTime.ofInstant(instant(unit), ZoneOffset.UTC);
    }

    private String text() {
        StringBuilder text = new StringBuilder();
        for (int i = random.nextInt(12); i > 0; i--) {
            int codePoint = random.nextInt(random.nextBoolean() ? 0x80 : 0x20000);
            text.appendCodePoint(Character.getType(codePoint) == Character.SURROGATE ? 0xfffd : codePoint);
        }
        return text.toString();
    }

    private byte[] bytes(int length) {
        byte[] bytes = new byte[length];
        random.nextBytes(bytes);
        return bytes;
    }

    private Schema fixed(int size) {
        return Schema.createFixed(name(), null, "space1", size);
    }

    private String name() {
        return "T" + names++;
    }
}
