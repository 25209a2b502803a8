package io.tailrace.engine.source;

import io.tailrace.contract.name.TableNames;
import io.tailrace.engine.preflight.CapturedTable;
import io.tailrace.postgres.Sql;
import io.tailrace.schema.CapturedColumns;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;

/** Reads Tailrace's tables from the catalogs. Takes no lock on the captured ones, so their DDL cannot block it. */
final class CapturedTableReader {

    private static final String OID = """
            SELECT c.oid::bigint FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
             WHERE n.nspname = ? AND c.relname = ? AND c.relkind IN ('r', 'p')""";

    private static final String TYPES = """
            WITH RECURSIVE typed (name, type) AS (
                SELECT attname::text, atttypid FROM pg_attribute WHERE attrelid = ?::oid AND attnum > 0 AND NOT attisdropped
                UNION ALL SELECT name, t.typbasetype FROM typed JOIN pg_type t ON t.oid = type WHERE t.typtype = 'd')
            SELECT name, CASE t.typtype WHEN 'e' THEN ? ELSE t.typname::text END
              FROM typed JOIN pg_type t ON t.oid = type WHERE t.typtype <> 'd'""";

    /** {@code pg_partition_tree} would lock the partitions. */
    private static final String UNLOGGED_PARTITIONS = """
            WITH RECURSIVE tree (id) AS (
                SELECT ?::oid UNION ALL SELECT inhrelid FROM tree JOIN pg_inherits ON inhparent = id)
            SELECT format('%I.%I', n.nspname, c.relname)
              FROM tree JOIN pg_class c ON c.oid = id JOIN pg_namespace n ON n.oid = c.relnamespace
             WHERE c.relispartition AND (c.relkind = 'f' OR c.relkind = 'r' AND c.relpersistence <> 'p') ORDER BY 1""";

    private CapturedTableReader() {}

    static List<CapturedTable> read(Connection connection, TableNames names) throws SQLException {
        return List.of(
                read(connection, names.schema(), names.outbox(), CapturedColumns.OUTBOX),
                read(connection, names.schema(), names.internalCommand(), CapturedColumns.COMMAND));
    }

    /**
     * Whether an optional table or view of Tailrace's schema exists.
     *
     * @throws SQLException if the schema itself has another name now, because its absence then proves nothing
     */
    static boolean exists(Connection connection, TableNames names, String qualified) throws SQLException {
        String query = "SELECT to_regclass(?) IS NOT NULL, (SELECT 1 FROM %s LIMIT 0)"
                .formatted(names.qualified(TableNames.SOURCE));
        return Sql.one(connection, query, row -> row.getBoolean(1), qualified);
    }

    private static CapturedTable read(Connection connection, String schema, String name, List<String> captured)
            throws SQLException {
        long oid =
                Sql.first(connection, OID, row -> row.getLong(1), schema, name).orElse(CapturedTable.MISSING);
        Map<String, String> types =
                Sql.map(connection, TYPES, String.class, row -> row.getString(2), oid, CapturedTable.ENUM);
        return new CapturedTable(
                schema,
                name,
                captured,
                oid,
                types,
                Sql.list(connection, UNLOGGED_PARTITIONS, row -> row.getString(1), oid));
    }
}
