package io.tailrace.operations.upkeep;

import io.tailrace.contract.Deadline;
import io.tailrace.contract.StopSignal;
import io.tailrace.operations.WorkThrottle;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Scans a table in ranges of heap pages, partition by partition, so that each statement stays short. Pages added during
 * the scan are not read. A concurrently updated row may be missed until the next scan, or visited twice, so callers
 * must recheck rows that they change.
 *
 * <p>A scanner with a {@link WorkThrottle} pauses longer, and can work in turns. Not thread-safe.
 */
final class TableScanner {

    /** The least delay after each statement of a table scan, which limits the load on the database. */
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

    /** How far a leaf has been read. */
    private static final class Cursor {
        private final long pages;
        private long page;

        /** Empty at the start of a range. */
        private Optional<String> after = Optional.empty();

        private Cursor(long pages) {
            this.pages = pages;
        }
    }

    /** How far a table has been read. */
    private static final class Position {
        private final String table;
        private final Map<String, Cursor> cursors = new HashMap<>();
        private @Nullable SQLException privilegeError;

        private Position(String table) {
            this.table = table;
        }
    }

    private final StopSignal stop;
    private final WorkThrottle pace;
    private Duration turnLength = ChronoUnit.FOREVER.getDuration();
    private @Nullable Deadline turnEnd;
    private boolean isTurnOver;
    private @Nullable Position suspended;

    /** Makes the least pauses. */
    TableScanner(StopSignal stop) {
        this(stop, new WorkThrottle(Duration.ZERO));
    }

    TableScanner(StopSignal stop, WorkThrottle pace) {
        this.stop = stop;
        this.pace = pace;
    }

    /** The rows of a leaf table between two ctids, both excluded. */
    record PageRange(String table, String after, String before) {}

    /** Processes one batch of rows in a page range. */
    interface RangeVisitor {
        /** @return the ctid to continue after if the batch was full, or empty if the range is finished */
        Optional<String> visit(PageRange range) throws SQLException;
    }

    /** Scans with the least pauses, and in one turn. */
    static boolean scan(Connection connection, String table, StopSignal stop, RangeVisitor visitor)
            throws SQLException {
        return new TableScanner(stop).scan(connection, table, visitor);
    }

    /**
     * Visits every page range of the table. If the previous scan was suspended in this table, it continues there.
     *
     * @param table qualified and quoted
     * @return false if shutdown or the end of the turn ended the scan early
     * @throws SQLException if a statement fails; for missing privileges, only after the other partitions were scanned
     */
    boolean scan(Connection connection, String table, RangeVisitor visitor) throws SQLException {
        Position position = suspended != null && suspended.table.equals(table) ? suspended : new Position(table);
        suspended = null;
        // Listed in each turn, because a partition may have been dropped.
        for (Leaf leaf :
                Sql.list(connection, LEAVES, row -> new Leaf(row.getString(1), row.getLong(2)), table, table)) {
            Cursor cursor = position.cursors.computeIfAbsent(leaf.table(), _ -> new Cursor(leaf.pages()));
            try {
                if (!scan(leaf, cursor, visitor)) {
                    suspended = isTurnOver ? position : null;
                    return false;
                }
            } catch (SQLException error) {
                if (!MISSING_PRIVILEGE.equals(error.getSQLState())) {
                    throw error;
                }
                cursor.page = cursor.pages;
                position.privilegeError =
                        Objects.requireNonNullElseGet(position.privilegeError, () -> withGrantHint(leaf, error));
            }
        }
        if (position.privilegeError != null) {
            throw position.privilegeError;
        }
        return true;
    }

    /** Lets the following scans run for this time from their first statement, and then suspends them. */
    void beginTurn(Duration length) {
        turnLength = length;
        turnEnd = null;
        isTurnOver = false;
    }

    /** Ends this turn before its first statement. A suspended scan keeps its place. */
    void skipTurn() {
        isTurnOver = true;
    }

    /** Whether this turn was skipped, or a scan was suspended in it. */
    boolean isTurnOver() {
        return isTurnOver;
    }

    StopSignal stop() {
        return stop;
    }

    /** Returns the last ctid of a full batch, otherwise empty. */
    static <T> Optional<String> resumeAfter(List<T> rows, Function<T, String> ctid) {
        return rows.size() == MAX_ROWS ? Optional.of(ctid.apply(rows.get(MAX_ROWS - 1))) : Optional.empty();
    }

    private boolean scan(Leaf leaf, Cursor cursor, RangeVisitor visitor) throws SQLException {
        while (cursor.page < cursor.pages) {
            if (turnEnd == null) {
                turnEnd = Deadline.after(turnLength);
            } else if (turnEnd.isExpired()) {
                isTurnOver = true;
                return false;
            }
            long startNanos = System.nanoTime();
            // Tuple numbers start at 1.
            cursor.after = visitor.visit(new PageRange(
                    leaf.table(),
                    cursor.after.orElse("(%s,0)".formatted(cursor.page)),
                    "(%s,0)".formatted(cursor.page + MAX_PAGES)));
            cursor.page += cursor.after.isPresent() ? 0 : MAX_PAGES;
            Duration pause = pace.pauseAfter(Duration.ofNanos(System.nanoTime() - startNanos));
            if (!stop.sleep(Collections.max(List.of(STATEMENT_DELAY, pause)))) {
                return false;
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
