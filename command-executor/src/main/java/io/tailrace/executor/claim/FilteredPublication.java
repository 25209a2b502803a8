package io.tailrace.executor.claim;

import io.tailrace.contract.name.TableNames;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;

/**
 * Keeps stamps possible after another tool has begun to publish updates with a row filter. PostgreSQL then refuses
 * every UPDATE, unless the replica identity has the filter's columns.
 */
final class FilteredPublication {

    private static final String FIND = """
            SELECT quote_ident(p.pubname)
            FROM pg_publication_rel r JOIN pg_publication p ON p.oid = r.prpubid
                JOIN pg_class c ON c.oid = r.prrelid JOIN pg_index i ON i.indrelid = c.oid AND i.indisreplident
            WHERE c.oid = to_regclass(?) AND c.relreplident = 'i' AND p.pubupdate AND EXISTS (
                SELECT FROM regexp_matches(r.prqual::text, ':varattno ([0-9]+)', 'g') AS used (number)
                WHERE used.number[1]::int2 <> ALL (i.indkey::int2[]))
            ORDER BY 1 LIMIT 1""";

    private static final String MAY_CALL = "SELECT has_function_privilege(to_regprocedure(?)::oid, 'EXECUTE') IS TRUE";

    private FilteredPublication() {}

    /**
     * Sets the identity to FULL and commits, if a publication needs that. Returns the problem with its fix if this role
     * cannot do so.
     *
     * @throws SQLException also if the table cannot be locked in time
     */
    static Optional<String> repairOrDescribe(Connection connection, TableNames names, String table)
            throws SQLException {
        String repair = names.qualified("set_replica_identity") + "()";
        Optional<String> publication = find(connection, table);
        if (publication.isPresent() && Sql.isTrue(connection, MAY_CALL, repair)) {
            Sql.run(connection, "SELECT " + repair);
            connection.commit();
            publication = find(connection, table);
        }
        return publication.map(name -> "the row filter of publication " + name + " makes PostgreSQL refuse updates of "
                + table + ": ALTER TABLE " + table + " REPLICA IDENTITY FULL");
    }

    private static Optional<String> find(Connection connection, String table) throws SQLException {
        return Sql.first(connection, FIND, row -> row.getString(1), table);
    }
}
