package io.tailrace.engine.movein;

import io.debezium.data.Json;
import io.debezium.data.Uuid;
import io.debezium.time.Date;
import io.debezium.time.MicroTimestamp;
import io.debezium.time.Timestamp;
import io.debezium.time.ZonedTimestamp;
import java.nio.ByteBuffer;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.util.HexFormat;
import java.util.function.Function;
import org.apache.kafka.connect.data.SchemaBuilder;

/**
 * How Debezium represents a PostgreSQL type with its default settings.
 *
 * @param parser reads PostgreSQL's output with ISO dates in UTC
 * @param sample a valid input of the parser
 */
record ColumnType(SchemaBuilder schema, Function<String, Object> parser, String sample) {

    private static final String TIME = "2000-01-01 00:00:00";

    /** @throws IllegalArgumentException if the type is not supported */
    static ColumnType of(MovedTable.Column column) {
        int digits = column.modifier() < 0 ? 6 : column.modifier();
        return switch (column.type()) {
            case "text", "varchar", "bpchar" -> text(SchemaBuilder.string());
            case "json", "jsonb" -> text(Json.builder());
            case "uuid" -> text(Uuid.builder());
            case "enum" -> text(io.debezium.data.Enum.builder(column.labels()));
            case "int2" -> new ColumnType(SchemaBuilder.int16(), Short::valueOf, "1");
            case "int4" -> new ColumnType(SchemaBuilder.int32(), Integer::valueOf, "1");
            case "int8" -> new ColumnType(SchemaBuilder.int64(), Long::valueOf, "1");
            case "bool" -> new ColumnType(SchemaBuilder.bool(), "t"::equals, "t");
            case "bytea" ->
                new ColumnType(
                        SchemaBuilder.bytes(),
                        text -> ByteBuffer.wrap(HexFormat.of().parseHex(text.substring(2))),
                        "\\x00");
            case "date" ->
                new ColumnType(
                        Date.builder(), text -> (int) LocalDate.parse(text).toEpochDay(), "2000-01-01");
            case "timestamp" ->
                digits <= 3
                        ? new ColumnType(Timestamp.builder(), text -> Timestamp.toEpochMillis(time(text), null), TIME)
                        : new ColumnType(
                                MicroTimestamp.builder(), text -> MicroTimestamp.toEpochMicros(time(text), null), TIME);
            case "timestamptz" ->
                new ColumnType(
                        ZonedTimestamp.builder(),
                        text -> ZonedTimestamp.toIsoString(
                                time(text).atZone(ZoneOffset.UTC), ZoneOffset.UTC, null, digits),
                        TIME);
            default ->
                throw new IllegalArgumentException(
                        "column %s has the unsupported type %s: change it to text, or leave it out of the records"
                                .formatted(column.name(), column.type()));
        };
    }

    private static ColumnType text(SchemaBuilder schema) {
        return new ColumnType(schema, text -> text, "{}");
    }

    private static LocalDateTime time(String text) {
        return LocalDateTime.parse(text.replace(' ', 'T').replace("+00", ""));
    }
}
