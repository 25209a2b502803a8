package io.tailrace.schema;

import io.tailrace.contract.name.TableNames;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/** Checks and repairs the triggers of the captured tables, which enforce their limits. See {@code R__triggers.sql}. */
final class Triggers {

    private Triggers() {}

    /** Returns a difference for each trigger that needs a repair. Its fix is the statement. */
    static List<Difference> differences(Connection connection, TableNames tables) throws SQLException {
        return SchemaJdbc.list(
                connection,
                "SELECT relation, trigger_name, problem, statement FROM %s()"
                        .formatted(tables.qualified("trigger_repairs")),
                row -> new Difference(
                        row.getString(1),
                        "trigger " + row.getString(2),
                        "as installed",
                        row.getString(3),
                        row.getString(4)));
    }

    /** Returns a line for each repair. Locks only a table that needs one. */
    static List<String> repair(Connection connection, TableNames tables) throws SQLException {
        List<String> repairs = new ArrayList<>();
        for (Difference difference : differences(connection, tables)) {
            SchemaJdbc.run(connection, difference.fix());
            repairs.add("repaired %s on %s, which was %s"
                    .formatted(difference.what(), difference.where(), difference.actual()));
        }
        return repairs;
    }
}
