package io.tailrace.postgres.moved;

import io.tailrace.contract.name.TableNames;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.regex.Pattern;

/**
 * The end of a time in which a moved table may have missed rows. Its start is unknown, because PostgreSQL does not date
 * the change of a trigger.
 *
 * <p>Attaching erases what {@link MovedTableCheck} sees, so it adds a line to the comment on the table of definitions.
 * That commits with the trigger, survives a dump, and unlike a new column does not wait for a running backup.
 *
 * @param table qualified, and quoted for SQL
 */
public record TriggerRepair(String table, Instant time) {

    private static final Pattern LINE = Pattern.compile("(?m)^repaired ([0-9]{1,15}) (.+)$");

    /** Call this in the transaction that has installed the trigger. */
    public static void record(Connection connection, TableNames tables, String table) throws SQLException {
        String definitions = tables.qualified(MovedTableCheck.DEFINITIONS);
        // COMMENT takes this lock too, but only after the earlier lines were read.
        Sql.run(connection, "LOCK " + definitions + " IN SHARE UPDATE EXCLUSIVE MODE");
        Sql.run(connection, Sql.one(connection, """
                SELECT format('COMMENT ON TABLE %s IS %L', t, concat_ws(chr(10), obj_description(t, 'pg_class'),
                              format('repaired %s %s', (date_part('epoch', clock_timestamp()) * 1000)::bigint, ?::text)))
                  FROM CAST(? AS regclass) t""", row -> row.getString(1), table, definitions));
    }

    /** Returns the repairs of all tables, oldest first. */
    public static List<TriggerRepair> read(Connection connection, TableNames tables) throws SQLException {
        String comment = Sql.one(
                connection,
                "SELECT coalesce(obj_description(to_regclass(?), 'pg_class'), '')",
                row -> row.getString(1),
                tables.qualified(MovedTableCheck.DEFINITIONS));
        return LINE.matcher(comment)
                .results()
                .map(line -> new TriggerRepair(line.group(2), Instant.ofEpochMilli(Long.parseLong(line.group(1)))))
                .toList();
    }
}
