package io.tailrace.postgres;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.name.TableNames;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;

/**
 * Checks that a database has been migrated for this release. Parts and verbs make this check before they use Tailrace's
 * tables, so no other code needs to ask whether a table, column or function exists. Stateless.
 *
 * <p>The last file of a migration, {@code R__version.sql}, creates a function with the schema's version in its name. The
 * check looks that name up in the catalog, because most roles may not read the table {@code schema_version}.
 */
public final class SchemaCheck {

    /** A higher version passes too, because these parts still run while the next release migrates. */
    private static final int VERSION = 27;

    private static final String NOT_IN_PREREQUISITE_STATE = "55000";

    private static final String NOT_MIGRATED =
            " are missing, incomplete or older than this release: " + StartRefused.MIGRATION_ADVICE;

    private static final String IS_MIGRATED = """
            SELECT EXISTS (SELECT FROM pg_catalog.pg_proc f JOIN pg_catalog.pg_namespace n ON n.oid = f.pronamespace
                           WHERE n.nspname = ? AND f.proname ~ '^schema_'
                             AND substring(f.proname::text FROM '^schema_([0-9]{1,3})$')::integer >= ?)""";

    private SchemaCheck() {}

    /** Returns the cause and the fix if the schema is missing, half migrated, older, or only an inbox. */
    public static Optional<String> problem(Connection connection, TableNames tables) throws SQLException {
        return Sql.isTrue(connection, IS_MIGRATED, tables.schema(), VERSION)
                ? Optional.empty()
                : Optional.of("Tailrace's tables in schema " + TableNames.quoted(tables.schema()) + NOT_MIGRATED);
    }

    /** Whether the text of an error includes the {@link #problem}, for callers that keep errors only as text. */
    public static boolean isProblem(String error) {
        return error.contains(NOT_MIGRATED);
    }

    /** @throws SQLException with the {@link #problem} as its message, if there is one */
    public static void require(Connection connection, TableNames tables) throws SQLException {
        Optional<String> problem = problem(connection, tables);
        if (problem.isPresent()) {
            throw new SQLException(problem.get(), NOT_IN_PREREQUISITE_STATE);
        }
    }
}
