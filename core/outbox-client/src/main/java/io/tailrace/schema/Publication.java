package io.tailrace.schema;

import io.tailrace.contract.name.TableNames;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The options and tables of a PostgreSQL publication, read from the system catalogs.
 *
 * @param id its OID, which changes if the publication is dropped and recreated
 * @param options the enabled options, named as in {@link PublicationCheck}
 * @param version {@code owner/xmin} of its catalog row. Every change of owner or options gives a new xmin, and freezing
 *     preserves it.
 */
public record Publication(String id, Set<String> options, List<Table> tables, String version) {

    private static final String OPTIONS = """
            SELECT oid::text, array_remove(ARRAY[
                    CASE WHEN pubinsert THEN 'insert' END, CASE WHEN pubupdate THEN 'update' END,
                    CASE WHEN pubdelete THEN 'delete' END, CASE WHEN pubtruncate THEN 'truncate' END,
                    CASE WHEN pubviaroot THEN 'publish_via_partition_root' END, CASE WHEN puballtables THEN 'FOR ALL TABLES' END,
                    (SELECT DISTINCT 'FOR TABLES IN SCHEMA' FROM pg_catalog.pg_publication_namespace WHERE pnpubid = p.oid)], NULL),
                format('%s/%s', pubowner, xmin)
            FROM pg_catalog.pg_publication p WHERE pubname = ?""";

    private static final String TABLES = """
            SELECT n.nspname, c.relname,
                ARRAY(SELECT attname::text FROM pg_catalog.pg_attribute
                    WHERE attrelid = c.oid AND attnum = ANY (r.prattrs::int2[]) ORDER BY attnum),
                r.prqual IS NOT NULL, format('%s/%s', r.oid, r.xmin), string_to_array(coalesce(d.description, ''), ' ')
            FROM pg_catalog.pg_publication_rel r
            JOIN pg_catalog.pg_class c ON c.oid = r.prrelid
            JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
            LEFT JOIN pg_catalog.pg_description d
                ON d.classoid = 'pg_catalog.pg_publication'::regclass AND d.objoid = r.prpubid AND d.xmin = r.xmin
            WHERE r.prpubid = ?::oid ORDER BY r.prrelid""";

    /**
     * The entry of a table in the publication.
     *
     * @param columns its column list; empty if all columns are published
     * @param version {@code oid/xmin} of the entry. A table that is dropped and added gets a new one.
     * @param predecessors the versions that the transaction which added the table has listed in the publication's comment
     */
    public record Table(
            String schema,
            String name,
            List<String> columns,
            boolean filtered,
            String version,
            List<String> predecessors) {

        /** Whether it is the outbox or the command table. */
        public boolean isCaptured(TableNames names) {
            return schema.equals(names.schema())
                    && (name.equals(names.outbox()) || name.equals(names.internalCommand()));
        }
    }

    /** Reads catalogs only; empty if there is no publication of that name. */
    public static Optional<Publication> read(Connection connection, String name) throws SQLException {
        return SchemaJdbc.first(
                connection,
                OPTIONS,
                row -> new Publication(
                        row.getString(1),
                        Set.copyOf(readStrings(row, 2)),
                        SchemaJdbc.list(connection, TABLES, Publication::readTable, row.getString(1)),
                        row.getString(3)),
                name);
    }

    private static Table readTable(ResultSet row) throws SQLException {
        return new Table(
                row.getString(1),
                row.getString(2),
                readStrings(row, 3),
                row.getBoolean(4),
                row.getString(5),
                readStrings(row, 6));
    }

    private static List<String> readStrings(ResultSet row, int column) throws SQLException {
        return List.of((String[]) row.getArray(column).getArray());
    }
}
