package io.tailrace.cli.movein;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.name.TableNames;
import io.tailrace.engine.movein.EventRouterConverter;
import io.tailrace.engine.movein.MovedTable;
import io.tailrace.engine.source.MovedTables;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * The application's outbox table that a Debezium connector captures and Tailrace is to take over.
 *
 * @param qualified the name for SQL, quoted as PostgreSQL prints it
 */
record OutboxTable(String schema, String name, String qualified) {

    static final String TRIGGER = "tailrace_move_in";

    private static final String SELECT = """
            SELECT n.nspname, c.relname, format('%I.%I', n.nspname, c.relname)
              FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace WHERE c.relkind IN ('r', 'p')
            """;

    private static final String PUBLISHED_OR_MOVED = SELECT + """
            AND ((n.nspname, c.relname) IN (SELECT schemaname, tablename FROM pg_publication_tables WHERE pubname = ?)
                 OR format('%I.%I', n.nspname, c.relname) = ANY (?))
            ORDER BY 3""";

    private static final String COLUMNS = """
            SELECT attname, CASE typtype WHEN 'e' THEN 'enum' ELSE typname END, atttypmod,
                   array_to_string(ARRAY(SELECT enumlabel FROM pg_enum WHERE enumtypid = t.oid ORDER BY enumsortorder), ','),
                   NOT attnotnull, atthasdef
              FROM pg_attribute JOIN pg_type t ON t.oid = atttypid
             WHERE attrelid = ?::regclass AND attnum > 0 AND attname = ANY (?) AND attgenerated = ''
             ORDER BY attnum""";

    static Optional<OutboxTable> named(Connection connection, String name) throws SQLException {
        return Sql.first(connection, SELECT + "AND c.oid = to_regclass(?)", OutboxTable::read, name);
    }

    /** @param moved the tables that count although they are not in the connector's publication any more */
    static OutboxTable find(Connection connection, ConnectorConfig connector, List<String> moved) throws SQLException {
        List<OutboxTable> candidates = Sql.list(
                connection,
                PUBLISHED_OR_MOVED,
                OutboxTable::read,
                connector.publication(),
                Sql.array(connection, "text", moved, name -> name));
        List<OutboxTable> tables = candidates.stream()
                .filter(table -> connector.captures(table.schema, table.name))
                .toList();
        if (tables.isEmpty()) {
            throw new StartRefused(whyNoMatch(connection, connector.publication()));
        }
        if (tables.size() > 1) {
            throw new StartRefused(
                    "the connector captures %s, and the move would end all of that: give the outbox table its own connector and publication, with table.include.list. If nothing reads the others' topics, as with a heartbeat table, add --set table.include.list=<outbox table>"
                            .formatted(
                                    tables.stream().map(OutboxTable::qualified).toList()));
        }
        return tables.getFirst();
    }

    MovedTable define(Connection connection, ConnectorConfig connector) throws SQLException {
        return define(connection, connector.columns(), columns -> connector.define(schema, name, columns));
    }

    /** Returns a stored definition with the column types that the table has now. */
    MovedTable redefine(Connection connection, MovedTable stored) throws SQLException {
        List<String> names =
                stored.columns().stream().map(MovedTable.Column::name).toList();
        return define(connection, names, columns -> {
            List<String> missing = new ArrayList<>(names);
            columns.forEach(column -> missing.remove(column.name()));
            if (!missing.isEmpty()) {
                throw new StartRefused(
                        "%s lacks the published column %s: restore it, or change the connector's file and repeat tailrace db move-in"
                                .formatted(qualified, String.join(", ", missing)));
            }
            MovedTable definition = new MovedTable(
                    stored.changeTopic(), stored.logicalName(), stored.router(), stored.converters(), columns);
            try {
                EventRouterConverter.validate(definition);
            } catch (RuntimeException e) {
                throw new StartRefused("the rows of %s cannot be converted: %s".formatted(qualified, e.getMessage()));
            }
            return definition;
        });
    }

    private MovedTable define(
            Connection connection, Collection<String> names, Function<List<MovedTable.Column>, MovedTable> toDefinition)
            throws SQLException {
        List<MovedTable.Column> withDefault = new ArrayList<>();
        List<MovedTable.Column> columns = Sql.list(
                connection,
                COLUMNS,
                row -> {
                    MovedTable.Column column = new MovedTable.Column(
                            row.getString(1), row.getString(2), row.getInt(3), row.getString(4), row.getBoolean(5));
                    if (row.getBoolean(6)) {
                        withDefault.add(column);
                    }
                    return column;
                },
                qualified,
                Sql.array(connection, "text", names, column -> column));
        MovedTable definition = toDefinition.apply(columns);
        for (MovedTable.Column column : withDefault) {
            String alter = "ALTER TABLE %s ALTER %s".formatted(qualified, TableNames.quoted(column.name()));
            if (EventRouterConverter.publishesDefault(definition, column.name())) {
                throw new StartRefused(
                        "schemas.enable publishes the default of column %s, which cannot be reproduced: %s DROP DEFAULT"
                                .formatted(column.name(), alter));
            }
            if (column.nullable()) {
                throw new StartRefused(
                        "Debezium replaces NULL in column %s by its default, which cannot be reproduced: %s SET NOT NULL"
                                .formatted(column.name(), alter));
            }
        }
        return definition;
    }

    /**
     * Returns the statement that creates the trigger's function. The function reads only NEW, so it works under any
     * snapshot and for rows that are deleted at once. It uses format, because a cast could run the table owner's code.
     */
    String functionSql(String function, TableNames tables, String id, MovedTable definition) {
        String values = definition.columns().stream()
                .map(column -> "CASE WHEN NEW.%1$s IS NOT NULL THEN format('%%s', NEW.%1$s) END"
                        .formatted(TableNames.quoted(column.name())))
                .collect(Collectors.joining(", "));
        String body =
                """
                BEGIN
                    -- A role with EXECUTE could attach this function to a table of its own.
                    IF coalesce(pg_partition_root(TG_RELID), TG_RELID::regclass)::text <> %1$s THEN
                        RAISE 'this trigger serves only %%: after a rename, run tailrace db attach', %1$s;
                    END IF;
                    INSERT INTO %2$s (event_name, payload_binary)
                    VALUES ('%3$s', convert_to(to_json(ARRAY['%4$s', %5$s])::text, 'UTF8'));
                    RETURN NULL;
                END""".formatted(literal(qualified), tables.qualified(tables.outbox()), MovedTables.ROW_NAME, id, values);
        return """
                CREATE OR REPLACE FUNCTION %s RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER
                SET search_path = pg_catalog, pg_temp SET DateStyle = ISO SET TimeZone = UTC SET bytea_output = hex
                SET quote_all_identifiers = off SET standard_conforming_strings = on AS %s""".formatted(function, literal(body));
    }

    private static String whyNoMatch(Connection connection, String publication) throws SQLException {
        if (!Sql.isTrue(connection, "SELECT true FROM pg_publication WHERE pubname = ?", publication)) {
            return "this database has no publication %s: check publication.name and source.database"
                    .formatted(publication);
        }
        List<String> published = Sql.list(
                connection,
                "SELECT schemaname || '.' || tablename FROM pg_publication_tables WHERE pubname = ? ORDER BY 1 LIMIT 10",
                row -> row.getString(1),
                publication);
        return "table.include.list and schema.include.list match no table of publication %s, such as %s: correct them. A partitioned table needs publish_via_partition_root"
                .formatted(publication, published);
    }

    private static OutboxTable read(ResultSet row) throws SQLException {
        return new OutboxTable(row.getString(1), row.getString(2), row.getString(3));
    }

    private static String literal(String text) {
        return "'" + text.replace("'", "''") + "'";
    }
}
