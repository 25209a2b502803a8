package io.tailrace.operations.upkeep;

import io.tailrace.contract.StopSignal;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * Scans a table in ranges of heap pages, partition by partition, so that each statement stays short. Pages added during
 * the scan are not read. A concurrently updated row may be missed until the next scan, or visited twice, so callers
 * must recheck rows that they change.
 */
final class TableScanner {

    /** The delay after each statement of a table scan, which limits the load on the database. */
    static final Duration STATEMENT_DELAY = Duration.ofMillis(10);

    /** Pages per statement: 32 MiB. */
    private static final int MAX_PAGES = 4_096;

    /** Rows per statement. */
    static final int MAX_ROWS = 1_000;

    /** The UNION is needed because {@code pg_partition_tree} returns nothing for an unpartitioned table. */
    private static final String LEAVES = """
            SELECT format('%I.%I', n.nspname, c.relname), pg_relation_size(c.oid) / current_setting('block_size')::bigint
            FROM (SELECT t.relid FROM pg_partition_tree(?::regclass) t UNION SELECT ?::regclass) AS tree (relid)
            JOIN pg_class c ON c.oid = tree.relid JOIN pg_namespace n ON n.oid = c.relnamespace
            WHERE c.relkind = 'r' ORDER BY 1""";

    private static final String MISSING_PRIVILEGE = "42501";

    private record Leaf(String table, long pages) {}

    private TableScanner() {}

    /** The rows of a leaf table between two ctids, both excluded. */
    record PageRange(String table, String after, String before) {}

    /** Processes one batch of rows in a page range. */
    interface RangeVisitor {
        /** @return the ctid to continue after if the batch was full, or empty if the range is finished */
        Optional<String> visit(PageRange range) throws SQLException;
    }

    /**
     * Visits every page range of the table.
     *
     * @param table qualified and quoted
     * @return false if shutdown ended the scan early
     * @throws SQLException if a statement fails; for missing privileges, only after the other partitions were scanned
     */
    static boolean scan(Connection connection, String table, StopSignal stop, RangeVisitor visitor)
            throws SQLException {
        SQLException privilegeError = null;
        for (Leaf leaf :
                Sql.list(connection, LEAVES, row -> new Leaf(row.getString(1), row.getLong(2)), table, table)) {
            try {
                if (!scan(leaf, stop, visitor)) {
                    return false;
                }
            } catch (SQLException error) {
                if (!MISSING_PRIVILEGE.equals(error.getSQLState())) {
                    throw error;
                }
                privilegeError = privilegeError == null ? withGrantHint(leaf, error) : privilegeError;
            }
        }
        if (privilegeError != null) {
            throw privilegeError;
        }
        return true;
    }

    /** Returns the last ctid of a full batch, otherwise empty. */
    static <T> Optional<String> resumeAfter(List<T> rows, Function<T, String> ctid) {
        return rows.size() == MAX_ROWS ? Optional.of(ctid.apply(rows.get(MAX_ROWS - 1))) : Optional.empty();
    }

    private static boolean scan(Leaf leaf, StopSignal stop, RangeVisitor visitor) throws SQLException {
        for (long page = 0; page < leaf.pages(); page += MAX_PAGES) {
            // Tuple numbers start at 1.
            Optional<String> after = Optional.of("(%s,0)".formatted(page));
            while (after.isPresent()) {
                after = visitor.visit(new PageRange(leaf.table(), after.get(), "(%s,0)".formatted(page + MAX_PAGES)));
                if (!stop.sleep(STATEMENT_DELAY)) {
                    return false;
                }
            }
        }
        return true;
    }

    /** PostgreSQL checks the table that a statement names, and a partition does not inherit its parent's privileges. */
    private static SQLException withGrantHint(Leaf leaf, SQLException error) {
        return new SQLException(
                "%s. As its owner: GRANT SELECT, UPDATE, DELETE ON %s TO <the user of the executor>"
                        .formatted(error.getMessage(), leaf.table()),
                error.getSQLState(),
                error);
    }
}
