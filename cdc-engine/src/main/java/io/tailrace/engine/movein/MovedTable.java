package io.tailrace.engine.movein;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The EventRouter settings of an outbox table that {@code db move-in} took over from a Debezium connector. They decide
 * which records its rows become. Stored in the database as JSON.
 *
 * @param changeTopic the table's topic before routing, from which schemas are named
 * @param logicalName the value for Debezium's context headers; null if they are off
 * @param router the options of EventRouter, without a prefix
 * @param converters {@code key.converter}, {@code value.converter}, {@code header.converter} and their options
 * @param columns the columns that EventRouter reads
 */
public record MovedTable(
        String changeTopic,
        @Nullable String logicalName,
        Map<String, String> router,
        Map<String, String> converters,
        List<Column> columns) {

    private static final ObjectMapper JSON = new ObjectMapper();

    /**
     * A column of the table.
     *
     * @param type as in {@code pg_type.typname}, or {@code enum}
     * @param modifier as in {@code pg_attribute.atttypmod}
     * @param labels the values of an enum, separated by commas
     */
    public record Column(String name, String type, int modifier, String labels, boolean nullable) {}

    public String toJson() {
        return JSON.valueToTree(this).toString();
    }

    public static MovedTable fromJson(String json) {
        try {
            return JSON.readValue(json, MovedTable.class);
        } catch (IOException e) {
            throw new IllegalStateException(
                    "cannot read the stored definition of an outbox table taken over from Debezium; upgrade the engine: "
                            + e);
        }
    }

    /**
     * Parses the JSON array that the trigger writes.
     *
     * @throws IllegalArgumentException if it is invalid or empty
     */
    public static List<@Nullable String> parseRow(String json) {
        List<@Nullable String> fields = new ArrayList<>();
        try {
            JSON.readTree(json).forEach(field -> fields.add(field.textValue()));
        } catch (IOException e) {
            // The exception's message would quote row data.
            throw new IllegalArgumentException("the row copied from a Debezium outbox table cannot be read as JSON: "
                    + e.getClass().getSimpleName());
        }
        if (fields.isEmpty()) {
            throw new IllegalArgumentException(
                    "the row was not written by the trigger that tailrace db move-in puts on a Debezium outbox table");
        }
        return fields;
    }
}
