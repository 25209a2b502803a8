package io.tailrace.engine.movein;

import io.debezium.converters.BinaryDataConverter;
import io.debezium.transforms.outbox.EventRouter;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.header.VerbatimHeaders;
import io.tailrace.contract.record.Bytes;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Supplier;
import org.apache.kafka.connect.converters.ByteArrayConverter;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaBuilder;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.json.JsonConverter;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.storage.Converter;
import org.apache.kafka.connect.storage.HeaderConverter;
import org.apache.kafka.connect.storage.SimpleHeaderConverter;
import org.apache.kafka.connect.storage.StringConverter;
import org.jspecify.annotations.Nullable;

/**
 * Converts rows of an outbox table taken over from Debezium to the Kafka records that Debezium's EventRouter and Kafka
 * Connect's converters would write. Not thread-safe.
 */
public final class EventRouterConverter {

    /** The converters that need no schema registry. */
    private static final Map<String, Supplier<HeaderConverter>> CONVERTERS = Map.<String, Supplier<HeaderConverter>>of(
            JsonConverter.class.getName(), JsonConverter::new,
            StringConverter.class.getName(), StringConverter::new,
            ByteArrayConverter.class.getName(), ByteArrayConverter::new,
            BinaryDataConverter.class.getName(), BinaryDataConverter::new,
            SimpleHeaderConverter.class.getName(), SimpleHeaderConverter::new);

    private static final Schema SOURCE =
            SchemaBuilder.struct().field("connector", Schema.STRING_SCHEMA).build();

    /** Longer ordering keys are hashed. */
    private static final int MAX_KEY_LENGTH = 512;

    private final String id;
    private final MovedTable table;
    private final List<ColumnType> types;
    private final Schema envelope;
    private final EventRouter<SourceRecord> router = new EventRouter<>();
    private final Converter keys;
    private final Converter values;
    private final HeaderConverter headers;

    /**
     * A finished record.
     *
     * @param headers its {@link VerbatimHeaders}
     */
    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    public record Converted(@Nullable String orderingKey, byte @Nullable [] value, Headers headers) {}

    /** @param id takes the place of Debezium's run id */
    public EventRouterConverter(String id, MovedTable table) {
        this(id, table, "");
    }

    private EventRouterConverter(String id, MovedTable table, String columnWithDefault) {
        this.id = id;
        this.table = table;
        this.types = table.columns().stream().map(ColumnType::of).toList();
        SchemaBuilder row = SchemaBuilder.struct().optional().name(table.changeTopic() + ".Value");
        for (int i = 0; i < types.size(); i++) {
            MovedTable.Column column = table.columns().get(i);
            ColumnType type = types.get(i);
            if (column.name().equals(columnWithDefault)) {
                type.schema().defaultValue(type.parser().apply(type.sample()));
            }
            row.field(column.name(), (column.nullable() ? type.schema().optional() : type.schema()).build());
        }
        this.envelope = SchemaBuilder.struct()
                .name(table.changeTopic() + ".Envelope")
                .field("after", row.build())
                .field("source", SOURCE)
                .field("op", Schema.STRING_SCHEMA)
                .field("ts_ms", Schema.OPTIONAL_INT64_SCHEMA)
                .build();
        Map<String, String> options = new HashMap<>(table.router());
        // With OpenTelemetry on the class path, EventRouter traces rows that have this column. No column has this name.
        options.put("tracing.span.context.field", "no\0column");
        router.configure(options);
        this.keys = (Converter) converter(table, "key");
        this.values = (Converter) converter(table, "value");
        this.headers = converter(table, "header");
    }

    public static boolean isSupported(String converterClass) {
        return CONVERTERS.containsKey(converterClass);
    }

    /** Converts a sample row, and throws whatever the options or column types cause. */
    public static void validate(MovedTable table) {
        sample(table, "");
    }

    /** Whether records would contain the column's default, as part of a schema. */
    public static boolean publishesDefault(MovedTable table, String column) {
        Converted with = sample(table, column);
        Converted without = sample(table, "");
        return !Arrays.equals(with.value(), without.value()) || !with.headers().equals(without.headers());
    }

    private static Converted sample(MovedTable table, String columnWithDefault) {
        EventRouterConverter converter = new EventRouterConverter("", table, columnWithDefault);
        List<@Nullable String> row = new ArrayList<>();
        converter.types.forEach(type -> row.add(type.sample()));
        return converter.serialize(converter.route(row));
    }

    /**
     * Converts a row, given as the text of each column.
     *
     * @throws IllegalArgumentException if that fails; the message quotes no row data
     */
    public Converted convert(List<@Nullable String> row) {
        try {
            return serialize(route(row));
        } catch (RuntimeException | StackOverflowError e) {
            throw new IllegalArgumentException(
                    "EventRouter cannot convert this row of %s (%s): check its route, partition and times, and insert it again"
                            .formatted(table.changeTopic(), e.getClass().getSimpleName()));
        }
    }

    private SourceRecord route(List<@Nullable String> row) {
        Struct after = new Struct(envelope.field("after").schema());
        for (int i = 0; i < types.size(); i++) {
            String text = row.get(i);
            after.put(
                    table.columns().get(i).name(),
                    text == null ? null : types.get(i).parser().apply(text));
        }
        Struct insert = new Struct(envelope)
                .put("op", "c")
                .put("after", after)
                .put("source", new Struct(SOURCE).put("connector", "postgresql"));
        SourceRecord change = new SourceRecord(Map.of(), Map.of(), table.changeTopic(), envelope, insert);
        if (table.logicalName() != null) {
            change.headers()
                    .addString("__debezium.context.connectorLogicalName", table.logicalName())
                    .addString("__debezium.context.taskId", "0")
                    .addString("__debezium.context.connectorName", "postgresql")
                    .addString("__debezium.context.runId", id);
        }
        return router.apply(change);
    }

    private Converted serialize(SourceRecord record) {
        String topic = record.topic();
        Headers.Builder wrapper = Headers.builder()
                .add(VerbatimHeaders.TOPIC, Bytes.utf8(topic))
                .add(VerbatimHeaders.KEY, bytes(keys.fromConnectData(topic, record.keySchema(), record.key())));
        addNumber(wrapper, VerbatimHeaders.PARTITION, record.kafkaPartition());
        addNumber(wrapper, VerbatimHeaders.TIMESTAMP, record.timestamp());
        record.headers()
                .forEach(header -> wrapper.add(
                        VerbatimHeaders.HEADER_PREFIX + header.key(),
                        bytes(headers.fromConnectHeader(topic, header.key(), header.schema(), header.value()))));
        return new Converted(
                orderingKey(record),
                values.fromConnectData(topic, record.valueSchema(), record.value()),
                wrapper.build());
    }

    /** Rows that name their partition keep their order in it; other rows keep it for their key. */
    @SuppressWarnings("ByteBufferBackingArray") // Debezium wraps a whole array.
    private static @Nullable String orderingKey(SourceRecord record) {
        Object key = record.kafkaPartition() == null ? record.key() : record.kafkaPartition();
        if (key == null) {
            return null;
        }
        String text = record.topic() + "/"
                + (key instanceof ByteBuffer binary ? HexFormat.of().formatHex(binary.array()) : key);
        return text.length() <= MAX_KEY_LENGTH
                ? text
                : UUID.nameUUIDFromBytes(Bytes.utf8(text).array()).toString();
    }

    private static void addNumber(Headers.Builder wrapper, String name, @Nullable Number number) {
        if (number != null) {
            if (number.longValue() < 0) {
                throw new IllegalArgumentException(name + " is negative");
            }
            wrapper.add(name, Bytes.utf8(number.toString()));
        }
    }

    private static HeaderConverter converter(MovedTable table, String use) {
        String name = use + ".converter";
        Map<String, String> options = new HashMap<>(Map.of("converter.type", use));
        table.converters().forEach((key, value) -> {
            if (key.startsWith(name + ".")) {
                options.put(key.substring(name.length() + 1), value);
            }
        });
        String type = table.converters().getOrDefault(name, SimpleHeaderConverter.class.getName());
        HeaderConverter converter =
                Objects.requireNonNull(CONVERTERS.get(type), type).get();
        if (use.equals("header")) {
            converter.configure(options);
        } else {
            ((Converter) converter).configure(options, use.equals("key"));
        }
        return converter;
    }

    private static @Nullable Bytes bytes(byte @Nullable [] array) {
        return array == null ? null : Bytes.of(array);
    }
}
