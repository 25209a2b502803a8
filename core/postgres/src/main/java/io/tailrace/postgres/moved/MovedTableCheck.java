package io.tailrace.postgres.moved;

import io.tailrace.contract.name.TableNames;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/**
 * Finds the moved tables whose rows do not reach the outbox, or may not have since they were attached. It needs only
 * USAGE on Tailrace's schema, and locks no table of the application. Stateless.
 *
 * <p>A trigger that was disabled for a moment looks as before, but its row in {@code pg_trigger} has a new {@code xmin}.
 * Attaching writes function and trigger in one transaction, so that {@code xmin} must equal the one of the function's row
 * in {@code pg_depend}. PostgreSQL rewrites that row when the function is replaced, and, unlike the row in {@code pg_proc},
 * not for a GRANT. A partition may be younger, so its trigger is compared with its own row in {@code pg_depend}.
 */
public final class MovedTableCheck {

    /** The table of definitions, in Tailrace's schema. The first move creates it. */
    public static final String DEFINITIONS = "moved_table";

    // One statement, so that a concurrent attach is seen whole or not at all.
    // Release 0.2.0 stored neither table_name nor state: the name is then in the function, or else ends the change
    // topic.
    // After a rename it left the earlier definition behind, which "member" counts to the table of the same slot.
    private static final String QUERY = """
            WITH RECURSIVE copier AS (
                SELECT f.oid, f.proname, f.prosrc, f.prosecdef, d.xmin AS written_by,
                       (SELECT min(format('%s.%I', c.relnamespace::regnamespace, c.relname))
                          FROM pg_trigger t JOIN pg_class c ON c.oid = t.tgrelid
                         WHERE t.tgfoid = f.oid AND t.tgparentid = 0) AS carrier
                  FROM pg_proc f JOIN pg_namespace n ON n.oid = f.pronamespace
                  JOIN pg_depend d ON d.classid = 'pg_proc'::regclass AND d.objid = f.oid AND d.refclassid = 'pg_namespace'::regclass
                 WHERE n.nspname = ? AND starts_with(f.proname, 'moved_')
            ), stored AS (
                SELECT m.id, m.slot, body, to_jsonb(m) ->> 'state' AS state, f.oid AS used_by, f.carrier,
                       coalesce(replace(substring(f.prosrc FROM '::text <> ''([^\\n]+)'' THEN'), '''''', ''''),
                                to_jsonb(m) ->> 'table_name',
                                format('%I.%I', split_part(body ->> 'changeTopic', '.', -2), split_part(body ->> 'changeTopic', '.', -1))) AS name
                  FROM {definitions} m CROSS JOIN LATERAL CAST(m.definition AS jsonb) body
                  LEFT JOIN copier f ON strpos(f.prosrc, m.id::text) > 0
                 WHERE f.oid IS NOT NULL OR to_jsonb(m) ->> 'state' IS DISTINCT FROM 'replaced'
            ), located AS (
                SELECT s.*, (SELECT c.oid FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
                              WHERE n.nspname = (parse_ident(s.name))[1]::name AND c.relname = (parse_ident(s.name))[2]::name
                                AND c.relkind IN ('r', 'p')) AS relid
                  FROM stored s
            ), member AS (
                SELECT l.*, coalesce((SELECT min(o.name) FROM located o
                                       WHERE o.slot = l.slot AND (o.relid IS NOT NULL OR o.carrier IS NOT NULL)
                                         AND l.state IS NULL AND l.relid IS NULL AND l.carrier IS NULL), l.name) AS family
                  FROM located l
            ), moved AS (
                SELECT DISTINCT ON (family) m.*, array_agg(id::text) OVER (PARTITION BY family) AS ids,
                       count(*) FILTER (WHERE name = family) OVER (PARTITION BY family) AS candidates
                  FROM member m ORDER BY family, name <> family, used_by IS NULL, id
            ), part (root, relid) AS (
                SELECT relid, relid FROM moved
                UNION ALL
                SELECT p.root, c.oid FROM part p JOIN pg_inherits i ON i.inhparent = p.relid
                  JOIN pg_class c ON c.oid = i.inhrelid AND c.relispartition
            )
            SELECT m.name, m.slot, f.carrier, m.ids, CASE WHEN m.used_by IS NOT NULL OR m.candidates = 1 THEN m.id::text END AS current_id,
                   CASE WHEN m.state = 'retired' AND f.oid IS NULL THEN NULL
                        WHEN m.relid IS NULL AND f.carrier IS NOT NULL THEN 'RENAMED'
                        WHEN m.relid IS NULL THEN 'TABLE_MISSING'
                        WHEN t.oid IS NULL THEN 'TRIGGER_MISSING'
                        WHEN t.tgenabled <> 'A' AND t.tgenabled <> 'O' THEN 'DISABLED'
                        WHEN m.used_by IS DISTINCT FROM f.oid OR NOT f.prosecdef THEN 'FUNCTION_CHANGED'
                        WHEN t.tgenabled <> 'A' OR NOT t.xmin = f.written_by OR t.tgtype <> 5 OR t.tgqual IS NOT NULL THEN 'CHANGED'
                        WHEN (SELECT relispartition FROM pg_class WHERE oid = m.relid) THEN 'NOW_PARTITION'
                        WHEN bad.partitions IS NOT NULL THEN 'PARTITION'
                        WHEN bad.missing_columns IS NOT NULL THEN 'COLUMN_MISSING'
                        WHEN bad.changed_columns IS NOT NULL THEN 'COLUMN_CHANGED'
                   END AS fault,
                   coalesce(bad.partitions, bad.missing_columns, bad.changed_columns, '') AS subject
              FROM moved m
              LEFT JOIN copier f ON f.proname = 'moved_' || left(encode(sha256(convert_to(m.name, 'UTF8')), 'hex'), 16)
              LEFT JOIN LATERAL (SELECT xmin, * FROM pg_trigger WHERE tgrelid = m.relid AND tgfoid = f.oid
                                  ORDER BY oid DESC LIMIT 1) t ON true
             CROSS JOIN LATERAL (
                SELECT (SELECT array_to_string((array_agg(p.relid::regclass::text ORDER BY p.relid))[:3], ', ')
                          FROM part p WHERE p.root = m.relid AND p.relid <> p.root AND NOT EXISTS (
                            SELECT FROM pg_trigger g JOIN pg_depend d ON d.classid = 'pg_trigger'::regclass AND d.objid = g.oid
                             WHERE g.tgrelid = p.relid AND g.tgfoid = f.oid AND g.tgenabled = 'A'
                               AND d.refclassid = 'pg_proc'::regclass AND d.xmin = g.xmin)) AS partitions,
                       string_agg(c.name, ', ') FILTER (WHERE a.attname IS NULL) AS missing_columns,
                       string_agg(c.name, ', ') FILTER (WHERE NOT (c.nullable OR a.attnotnull)
                           OR (starts_with(c.type, 'timestamp') AND c.modifier <> a.atttypmod)
                           OR NOT (c.type = CASE y.typtype WHEN 'e' THEN 'enum' ELSE y.typname::text END
                                   OR ARRAY[c.type, y.typname::text] <@ '{text,varchar,bpchar}'
                                   OR ARRAY[c.type, y.typname::text] <@ '{json,jsonb}')) AS changed_columns
                  FROM jsonb_to_recordset(m.body -> 'columns') c (name text, type text, modifier int, nullable boolean)
                  LEFT JOIN pg_attribute a ON a.attrelid = m.relid AND a.attname = c.name::name
                  LEFT JOIN pg_type y ON y.oid = a.atttypid) bad
             ORDER BY m.name""";

    private static final String ATTACH =
            "Run tailrace db attach %1$s and insert the missed rows again, or give the table up with tailrace db retire %1$s";

    /** The arguments of each text are the table, the table that has its trigger, and the partitions or columns. */
    private enum Fault {
        RENAMED("was renamed to %2$s, so inserts fail. Run tailrace db attach %2$s"),
        TABLE_MISSING(
                "does not exist. Create it and run tailrace db attach %1$s, or give it up with tailrace db retire %1$s"),
        TRIGGER_MISSING(
                "is not published: its trigger tailrace_move_in was dropped, or the table was recreated. " + ATTACH),
        DISABLED("is not published: its trigger tailrace_move_in is disabled. " + ATTACH),
        FUNCTION_CHANGED("may not be published: the function of its trigger tailrace_move_in was changed. " + ATTACH),
        CHANGED("may have missed rows: its trigger tailrace_move_in or that trigger's function was disabled, replaced"
                + " or restored since the table was attached. " + ATTACH),
        NOW_PARTITION("has become a partition, so inserts fail. Run tailrace db attach <its parent> --replaces %1$s"),
        PARTITION("may have missed rows: the trigger tailrace_move_in is or was disabled on its partition %3$s. "
                + ATTACH),
        COLUMN_MISSING("lacks the published column %3$s, so inserts fail. Restore the column, or change the connector's"
                + " file and repeat tailrace db move-in"),
        COLUMN_CHANGED("has changed the type or nullability of the published column %3$s, so rows can become dead"
                + " letters. Run tailrace db attach %1$s");

        private final String text;

        Fault(String text) {
            this.text = text;
        }
    }

    private MovedTableCheck() {}

    /** Returns one line for each table with a problem: its name, the cause, and the command that mends it. */
    public static List<String> problems(Connection connection, TableNames tables) throws SQLException {
        return statuses(connection, tables).stream()
                .flatMap(status -> status.problem().stream())
                .toList();
    }

    /** Returns all moved tables, also the retired ones, which have no problem. */
    public static List<MovedTableStatus> statuses(Connection connection, TableNames tables) throws SQLException {
        if (!Sql.isTrue(
                connection,
                "SELECT true FROM pg_tables WHERE schemaname = ?::name AND tablename = ?::name",
                tables.schema(),
                DEFINITIONS)) {
            return List.of();
        }
        String query = QUERY.replace("{definitions}", tables.qualified(DEFINITIONS));
        return Sql.list(connection, query, MovedTableCheck::read, tables.schema());
    }

    private static MovedTableStatus read(ResultSet row) throws SQLException {
        String table = row.getString("name");
        String carrier = row.getString("carrier");
        String subject = row.getString("subject");
        Optional<Fault> fault = Optional.ofNullable(row.getString("fault")).map(Fault::valueOf);
        // The columns are tested last, so these two hide no other fault.
        boolean triggerWorks = fault.map(each -> each == Fault.COLUMN_MISSING || each == Fault.COLUMN_CHANGED)
                .orElse(carrier != null);
        return new MovedTableStatus(
                table,
                row.getString("slot"),
                Optional.ofNullable(carrier),
                List.of((String[]) row.getArray("ids").getArray()),
                Optional.ofNullable(row.getString("current_id")),
                fault.map(each -> "moved table " + table + " " + each.text.formatted(table, carrier, subject)),
                !triggerWorks);
    }
}
