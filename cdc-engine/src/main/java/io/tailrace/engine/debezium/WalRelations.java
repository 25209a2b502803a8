package io.tailrace.engine.debezium;

import io.debezium.config.CommonConnectorConfig;
import io.debezium.connector.common.CdcSourceTaskContext;
import io.debezium.connector.postgresql.PostgresConnectorConfig;
import io.debezium.connector.postgresql.PostgresSchema;
import io.debezium.connector.postgresql.PostgresType;
import io.debezium.connector.postgresql.TypeRegistry;
import io.debezium.relational.Column;
import io.debezium.relational.Table;
import io.tailrace.engine.preflight.CapturedTable;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the shape that each table had when its rows were written. The server describes a table before its first row,
 * and again after every change.
 *
 * <p>This replaces the schema of Debezium's decoder, which ignores the description of a renamed table and then drops its
 * rows or reads them with an outdated one. Used only by the WAL reader thread.
 */
final class WalRelations extends PostgresSchema {

    /**
     * How to read the rows of one description.
     *
     * @param indexes for each column of the layout, its place in the row
     */
    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    record Shape(Table table, ColumnLayout layout, int[] indexes) {}

    private final List<CapturedTable> tables;
    private final TypeRegistry types;
    private final Map<Integer, Shape> shapes = new HashMap<>();
    private @Nullable Shape current;

    @SuppressWarnings("unchecked")
    WalRelations(CdcSourceTaskContext<PostgresConnectorConfig> task, TypeRegistry types, List<CapturedTable> tables) {
        // No converters, because nothing builds a Connect schema from this one.
        super(
                task,
                null,
                task.getConfig().getTopicNamingStrategy(CommonConnectorConfig.TOPIC_NAMING_STRATEGY),
                null,
                null);
        this.tables = tables;
        this.types = types;
    }

    @Override
    public void applySchemaChangesForTable(int relationId, Table table) {
        shapes.put(relationId, shapeOf(Integer.toUnsignedLong(relationId), table));
    }

    /** The decoder calls this for each row, just before it hands the row on. */
    @Override
    public Table tableFor(int relationId) {
        current = shapes.get(relationId);
        return current().table();
    }

    /** The shape of the row that was decoded last. */
    Shape current() {
        return Objects.requireNonNull(current, "PostgreSQL sent a row without describing its table");
    }

    private Shape shapeOf(long oid, Table table) {
        // The OID survives a new name. The name survives partitioning, which makes a new table.
        Optional<CapturedTable> captured = tables.stream()
                .filter(each -> each.oid() == oid)
                .findAny()
                .or(() -> tables.stream()
                        .filter(each -> each.schema().equals(table.id().schema())
                                && each.name().equals(table.id().table()))
                        .findAny());
        if (captured.isEmpty()) {
            // A table that was published by mistake is ignored, unless it may be a former outbox or command table.
            return table.columnWithName("event_name") == null && table.columnWithName("command_name") == null
                    ? new Shape(table, ColumnLayout.named(List.of()), new int[0])
                    : unreadable(table, "it is neither the outbox nor the command table");
        }
        Map<String, String> columns = new HashMap<>();
        table.columns().forEach(column -> columns.put(column.name(), typeName(column)));
        Optional<String> mismatch = captured.get().mismatch(columns);
        if (mismatch.isPresent()) {
            return unreadable(table, mismatch.get());
        }
        List<String> sent = table.columns().stream().map(Column::name).toList();
        List<String> needed = captured.get().captured();
        return new Shape(
                table,
                ColumnLayout.named(needed),
                needed.stream().mapToInt(sent::indexOf).toArray());
    }

    private String typeName(Column column) {
        PostgresType type = types.get(column.nativeType());
        return type.isEnumType() ? CapturedTable.ENUM : type.getName();
    }

    private static Shape unreadable(Table table, String mismatch) {
        String problem = "a row of %s.%s in the WAL cannot be read whole: %s"
                .formatted(table.id().schema(), table.id().table(), mismatch);
        return new Shape(table, ColumnLayout.unreadable(problem), new int[0]);
    }
}
