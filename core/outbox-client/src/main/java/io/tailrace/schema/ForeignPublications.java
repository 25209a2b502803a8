package io.tailrace.schema;

import io.tailrace.contract.name.TableNames;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/** Finds other tools' publications that make PostgreSQL reject UPDATE or DELETE on Tailrace's tables. */
final class ForeignPublications {

    private ForeignPublications() {}

    /** @param ownPublication Tailrace's publication, which {@link PublicationCheck} compares; empty if there is none */
    static List<Difference> findConflicts(Connection connection, TableNames tables, String ownPublication)
            throws SQLException {
        String sql = SqlTemplate.readResource("foreign_publications.sql");
        List<Difference> differences = new ArrayList<>();
        for (String name :
                List.of(tables.outbox(), tables.internalCommand(), TableNames.DELIVERY, TableNames.SOURCE, "pause")) {
            String table = tables.qualified(name);
            differences.addAll(SchemaJdbc.list(
                    connection,
                    sql,
                    row -> difference(row.getString(1), row.getString(2), row.getString(3)),
                    table,
                    table,
                    ownPublication));
        }
        return differences;
    }

    private static Difference difference(String table, String publication, String obstacle) {
        String setIdentity = "ALTER TABLE " + table + " REPLICA IDENTITY FULL";
        String fix = switch (obstacle) {
            case "column list" ->
                "publish the table without a column list, or ALTER PUBLICATION " + publication
                        + " SET (publish = 'insert')";
            case "row filter" -> "its row filter uses columns outside the replica identity; " + setIdentity;
            default -> "the table has no replica identity; run tailrace db migrate, or " + setIdentity;
        };
        return new Difference(
                table, "UPDATE or DELETE", "possible", "refused because of publication " + publication, fix);
    }
}
