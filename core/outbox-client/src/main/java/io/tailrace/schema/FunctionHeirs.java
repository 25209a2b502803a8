package io.tailrace.schema;

import io.tailrace.contract.name.TableNames;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The roles that may call all of Tailrace's functions, as executors and operators must. They also get the functions that
 * a migration adds, so nobody has to repeat their grants. A role that lacks a single function gets nothing.
 *
 * <p>Read the heirs and pass the functions on in the transaction that creates them. Otherwise a crash in between would
 * leave roles that no longer have all functions. New tables are not passed on, so let the parts reach them through
 * functions.
 *
 * @param existing the ids of the functions from before the change, as an array literal
 */
record FunctionHeirs(TableNames tables, List<String> roles, String existing) {

    private static final String NAMES = SchemaShape.expected(Scope.ALL).functions().stream()
            .map(signature -> signature.substring(0, signature.indexOf('(')))
            .collect(Collectors.joining(","));

    private static final String OWN = """
            WITH own AS (SELECT f.oid, f.proname, f.proowner, f.proacl
                FROM pg_catalog.pg_proc f JOIN pg_catalog.pg_namespace n ON n.oid = f.pronamespace
                WHERE n.nspname = ${schema_text} AND f.proname = ANY (string_to_array(${function_names_text}, ',')))
            """;

    /** Starts from a function of the executor, because all functions of a mere inbox do not make a role an executor. */
    private static final String HEIRS = OWN + """
            SELECT DISTINCT r.rolname FROM own, aclexplode(own.proacl) a JOIN pg_catalog.pg_roles r ON r.oid = a.grantee
            WHERE own.proname = 'complete_command' AND r.oid <> own.proowner
                AND (SELECT bool_and(has_function_privilege(r.oid, f.oid, 'EXECUTE')) FROM own f)
            ORDER BY 1""";

    private static final String EXISTING = OWN + "SELECT ARRAY(SELECT oid FROM own)::text";

    private static final String ADDED =
            OWN + "SELECT oid::regprocedure::text FROM own WHERE oid <> ALL (${former_functions}::oid[])";

    /**
     * Adds the queries as the placeholders {@code heirs}, {@code existing} and {@code added}, so that a script can run them.
     *
     * @param formerFunctions an SQL expression for the result of the second query
     */
    static SqlTemplate withQueries(SqlTemplate template, String formerFunctions) {
        SqlTemplate names = template.with("function_names_text", SqlTemplate.literal(NAMES))
                .with("former_functions", formerFunctions);
        return names.with("heirs", names.fill(HEIRS))
                .with("existing", names.fill(EXISTING))
                .with("added", names.fill(ADDED));
    }

    static FunctionHeirs read(Connection connection, TableNames tables) throws SQLException {
        SqlTemplate queries = withQueries(SqlTemplate.of(tables), "?");
        List<String> roles = SchemaJdbc.list(connection, queries.fill(HEIRS), row -> row.getString(1));
        String existing = roles.isEmpty()
                ? "{}"
                : SchemaJdbc.first(connection, queries.fill(EXISTING), row -> row.getString(1))
                        .orElseThrow();
        return new FunctionHeirs(tables, roles, existing);
    }

    /** Grants the functions that were created since {@link #read}, and returns the roles that got any. */
    List<String> passOn(Connection connection) throws SQLException {
        List<String> added = roles.isEmpty()
                ? List.of()
                : SchemaJdbc.list(
                        connection,
                        withQueries(SqlTemplate.of(tables), "?").fill(ADDED),
                        row -> row.getString(1),
                        existing);
        if (added.isEmpty()) {
            return List.of();
        }
        SchemaJdbc.run(
                connection,
                "GRANT EXECUTE ON FUNCTION %s TO %s"
                        .formatted(
                                String.join(", ", added),
                                roles.stream().map(TableNames::quoted).collect(Collectors.joining(", "))));
        return roles;
    }
}
