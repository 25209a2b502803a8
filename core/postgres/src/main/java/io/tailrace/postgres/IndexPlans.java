package io.tailrace.postgres;

import java.sql.Connection;
import java.sql.SQLException;

/**
 * Makes the planner find rows through an index, and take their order from it, whatever its statistics say.
 *
 * <p>Statistics are missing after a restore, and lag behind a burst of rows. The planner then expects few rows, and for
 * each page of an {@code ORDER BY … LIMIT} it reads and sorts all that remain. A sort that no index can replace still
 * runs, but its estimated cost would start the JIT compiler. SQL functions get the same effect from {@code SET} clauses.
 */
public final class IndexPlans {

    /** The select-list items of {@link #force}, for a statement that has other settings too. */
    public static final String SETTINGS = """
            pg_catalog.set_config('enable_seqscan', 'off', true), pg_catalog.set_config('enable_sort', 'off', true),
            pg_catalog.set_config('jit', 'off', true)""";

    private IndexPlans() {}

    /** Lasts until the connection's transaction ends, so a pooler cannot pass it on. */
    public static void force(Connection connection) throws SQLException {
        Sql.run(connection, "SELECT " + SETTINGS);
    }
}
