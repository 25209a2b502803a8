package io.tailrace.schema;

import io.tailrace.contract.name.TableNames;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The privileges that a {@link SchemaUpdate} gives one role. They are granted only if the role lacks them, because GRANT
 * fails with "tuple concurrently updated" while another instance's migration alters the same table.
 */
record RoleGrant(String role, Kind kind) {

    /** Each includes the one before it. */
    enum Kind {
        WRITER,
        APPLICATION,
        EXECUTOR
    }

    private static final Pattern GRANTED_FUNCTIONS = Pattern.compile("(?s)GRANT EXECUTE ON FUNCTION(.*?) TO ");
    private static final Pattern FUNCTION_NAME = Pattern.compile("\\.(\\w+)\\(");

    /** Finds a name of which the role may call no function. */
    private static final String DENIED_FUNCTION = """
            SELECT FROM pg_catalog.pg_proc f JOIN pg_catalog.pg_namespace n ON n.oid = f.pronamespace
            WHERE n.nspname = ? AND f.proname = ANY (string_to_array(?, ','))
            GROUP BY f.proname HAVING NOT bool_or(has_function_privilege(?, f.oid, 'EXECUTE'))""";

    String sql(TableNames tables, Scope scope) {
        SqlTemplate template = SqlTemplate.of(tables);
        Grants grants =
                kind == Kind.WRITER ? new Grants(List.of(), List.of(role)) : new Grants(List.of(role), List.of());
        String sql = Objects.requireNonNull(grants.sql(template, scope).get(role));
        if (kind != Kind.EXECUTOR || scope != Scope.ALL) {
            return sql;
        }
        return sql + withFunctions(template).withRole(role).fillResource("grants_executor.sql");
    }

    /** Adds the placeholder {@code functions}, which lists all of Tailrace's. */
    static SqlTemplate withFunctions(SqlTemplate template) {
        String functions = SchemaShape.expected(Scope.ALL).functions().stream()
                .map(signature -> "${schema}."
                        + signature
                                .replace("<schema>.internal_command", "${command}")
                                .replace("<schema>", "${schema}"))
                .collect(Collectors.joining(",\n    "));
        return template.with("functions", template.fill(functions));
    }

    /** All are granted in one transaction, so one table stands for the others. An upgrade can add functions. */
    boolean isInPlace(Connection connection, TableNames tables, Scope scope) throws SQLException {
        String functions = GRANTED_FUNCTIONS
                .matcher(sql(TableNames.DEFAULT, scope))
                .results()
                .flatMap(grant -> FUNCTION_NAME.matcher(grant.group(1)).results())
                .map(name -> name.group(1))
                .collect(Collectors.joining(","));
        if (!mayCall(connection, tables, functions)
                || (kind == Kind.WRITER
                        && mayCall(connection, tables, "begin_delivery")
                        && !has(connection, "UPDATE", tables.qualified(TableNames.DELIVERY)))) {
            return false;
        }
        return scope != Scope.ALL
                || (has(connection, "INSERT", tables.qualified("outbox_insert"))
                        && has(connection, "INSERT", tables.qualified("internal_command_insert"))
                        && (kind != Kind.EXECUTOR
                                || (has(connection, "DELETE", tables.qualified("dated_event"))
                                        && has(connection, "UPDATE", tables.qualified("inbound_position")))));
    }

    private boolean mayCall(Connection connection, TableNames tables, String functions) throws SQLException {
        return !SchemaJdbc.exists(connection, DENIED_FUNCTION, tables.schema(), functions, role);
    }

    private boolean has(Connection connection, String privilege, String table) throws SQLException {
        return SchemaJdbc.exists(
                connection, "SELECT WHERE has_table_privilege(?, to_regclass(?)::oid, ?)", role, table, privilege);
    }
}
