package io.tailrace.operations.upkeep;

import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * One walk over a table, leaf by leaf and from the first page to the last that it had when the walk began. A row that moves meanwhile,
 * because it was updated, may be passed over or met twice: the next walk meets it, and who takes a row looks at it again.
 */
final class Sweep {

    /** What one statement reads at most: 32 MiB. */
    private static final int PAGES = 4_096;

    /** What one statement takes at most. */
    static final int ROWS = 1_000;

    /** The tree of a table without partitions is empty. */
    private static final String LEAVES = """
            SELECT format('%I.%I', n.nspname, c.relname), pg_relation_size(c.oid) / current_setting('block_size')::bigint
            FROM (SELECT t.relid FROM pg_partition_tree(?::regclass) t UNION SELECT ?::regclass) AS tree (relid)
            JOIN pg_class c ON c.oid = tree.relid JOIN pg_namespace n ON n.oid = c.relnamespace
            WHERE c.relkind = 'r' ORDER BY 1""";

    private static final String MISSING_PRIVILEGE = "42501";

    private record Leaf(String table, long pages) {}

    private Sweep() {}

    /** The rows of a leaf table between two ctids, both excluded. */
    record Stretch(String table, String after, String before) {}

    /** One statement. */
    interface Step {
        /** @return its last row, when it took {@link #ROWS}: there may be more in the stretch */
        Optional<String> take(Stretch stretch) throws SQLException;
    }

    /**
     * Walks.
     *
     * @param table qualified and quoted
     * @return whether it came to the end; otherwise a stop came
     * @throws SQLException also when a partition may not be used; the others are done then
     */
    static boolean over(Connection connection, String table, Waiting waiting, Step step) throws SQLException {
        SQLException refused = null;
        for (Leaf leaf :
                Sql.list(connection, LEAVES, row -> new Leaf(row.getString(1), row.getLong(2)), table, table)) {
            try {
                if (!over(leaf, waiting, step)) {
                    return false;
                }
            } catch (SQLException error) {
                if (!MISSING_PRIVILEGE.equals(error.getSQLState())) {
                    throw error;
                }
                refused = refused == null ? refusal(leaf, error) : refused;
            }
        }
        if (refused != null) {
            throw refused;
        }
        return true;
    }

    /** The result of a step that has found these rows. */
    static <T> Optional<String> last(List<T> rows, Function<T, String> ctid) {
        return rows.size() == ROWS ? Optional.of(ctid.apply(rows.get(ROWS - 1))) : Optional.empty();
    }

    private static boolean over(Leaf leaf, Waiting waiting, Step step) throws SQLException {
        for (long page = 0; page < leaf.pages(); page += PAGES) {
            // No row has the number 0.
            Optional<String> after = Optional.of("(%s,0)".formatted(page));
            while (after.isPresent()) {
                after = step.take(new Stretch(leaf.table(), after.get(), "(%s,0)".formatted(page + PAGES)));
                if (!waiting.forTime(Waiting.BREATH)) {
                    return false;
                }
            }
        }
        return true;
    }

    /** PostgreSQL checks the privileges of the table that a statement names: a new partition has none of its parent's. */
    private static SQLException refusal(Leaf leaf, SQLException error) {
        return new SQLException(
                "%s. As its owner: GRANT SELECT, UPDATE, DELETE ON %s TO <the user of the executor>"
                        .formatted(error.getMessage(), leaf.table()),
                error.getSQLState(),
                error);
    }
}
