package io.tailrace.postgres;

import io.tailrace.contract.name.TableNames;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;

/** Says where the rows of Tailrace's tables come from, according to the table {@code data_origin}. */
public enum DataOrigin {
    /** Nothing shows a restore. That includes a schema without the table, and a role that may not read it. */
    OWN,
    /** A dump has replaced the rows. The database is a copy, or the successor of the dump's database. */
    RESTORED,
    /** A dump from another namespace has added its rows to those of this database. */
    MIXED,
    /** Like {@link #MIXED}, but nothing shows another namespace. The original looks like this if it moves by its data. */
    MIXED_IN_NAMESPACE;

    /** Uses the catalogs, because {@code to_regclass} fails without a right on the schema. */
    private static final String IS_READABLE = """
            SELECT EXISTS (SELECT FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
                WHERE n.nspname = ? AND c.relname = ? AND has_schema_privilege(n.oid, 'USAGE') AND has_table_privilege(c.oid, 'SELECT')
                    AND EXISTS (SELECT FROM pg_attribute a WHERE a.attrelid = c.oid AND a.attname = 'table_oid'))""";

    private static final String QUERY = """
            SELECT CASE WHEN count(*) > greatest(count(DISTINCT namespace), 1) THEN 'MIXED_IN_NAMESPACE' WHEN count(*) > 1 THEN 'MIXED'
                WHEN bool_or(table_oid <> tableoid) THEN 'RESTORED' ELSE 'OWN' END FROM\s""";

    public static DataOrigin read(Connection connection, TableNames tables) throws SQLException {
        return Sql.isTrue(connection, IS_READABLE, tables.schema(), TableNames.DATA_ORIGIN)
                ? Sql.one(
                        connection, QUERY + tables.qualified(TableNames.DATA_ORIGIN), row -> valueOf(row.getString(1)))
                : OWN;
    }

    /** Returns why no part may start on the database, and the fix; empty if the rows are not mixed. */
    public static Optional<String> doubt(Connection connection, TableNames tables) throws SQLException {
        String successor =
                "If this database replaces that one, delete all rows but one from %s, and run tailrace db migrate and tailrace engine recover --from-table."
                        .formatted(tables.qualified(TableNames.DATA_ORIGIN));
        return switch (read(connection, tables)) {
            case OWN, RESTORED -> Optional.empty();
            case MIXED ->
                Optional.of(
                        "The data of another database were restored into Tailrace's tables, so its work could be done twice. "
                                + successor
                                + " If this is a copy whose original is still in use, as on staging, stop its parts and run"
                                + " tailrace db migrate --adopt-copy, which discards all unfinished work");
            case MIXED_IN_NAMESPACE ->
                Optional.of(
                        "The data of another database were restored into Tailrace's tables, and may be this namespace's only"
                                + " unfinished work. " + successor
                                + " If this is a copy that was adopted in this namespace before, adopt it again. For any other copy,"
                                + " restore the whole dump into an empty database, and adopt that with a namespace of its own");
        };
    }
}
