package io.tailrace.executor.inbound;

import io.tailrace.contract.header.Received;
import io.tailrace.executor.claim.InboundTable;
import io.tailrace.executor.claim.InboundTable.Position;
import io.tailrace.executor.claim.ReceivedRow;
import io.tailrace.postgres.Commits;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * Commits the rows of one poll together with their positions. Not thread-safe.
 *
 * <table>
 * <caption>Crashes and races</caption>
 * <tr><td>a crash before the commit</td><td>nothing is stored, and the records are read again</td></tr>
 * <tr><td>the commit's answer is lost</td><td>the table tells where to go on</td></tr>
 * <tr><td>an operator or another receiver has moved a position</td><td>the turn is stale, and nothing is stored</td></tr>
 * </table>
 */
final class BatchWriter {

    private final Connection connection;
    private final InboundTable table;

    /** @param connection in autocommit mode, in which it is left */
    BatchWriter(Connection connection, InboundTable table) {
        this.connection = connection;
        this.table = table;
    }

    /** Returns the inserted rows, which lack the repeats; empty if a position was stale. */
    Optional<List<ReceivedRow>> write(Collection<Position> advanced, List<ReceivedRow> rows) throws SQLException {
        try {
            return transact(advanced, rows, false);
        } catch (SQLException e) {
            if (!isCausedByRow(e)) {
                throw e;
            }
            return transact(advanced, rows, true);
        }
    }

    private Optional<List<ReceivedRow>> transact(
            Collection<Position> advanced, List<ReceivedRow> rows, boolean hasCulprit) throws SQLException {
        connection.setAutoCommit(false);
        try {
            if (!table.advance(advanced)) {
                return Optional.empty();
            }
            List<ReceivedRow> inserted = new ArrayList<>();
            List<ReceivedRow> rest = withoutRepeats(rows);
            if (hasCulprit && !rest.isEmpty()) {
                List<ReceivedRow> standIns = new ArrayList<>();
                table.checkConstraintsAtOnce();
                bisect(rest, inserted, standIns);
                rest = withoutRepeats(standIns);
            }
            // If the outbox refuses even a stand-in, the fault is the table's, and the receiver waits.
            if (!rest.isEmpty()) {
                table.insert(rest);
                inserted.addAll(rest);
            }
            Commits.commit(connection);
            return Optional.of(inserted);
        } finally {
            if (!connection.isClosed()) {
                connection.rollback();
                connection.setAutoCommit(true);
            }
        }
    }

    /** Inserts in order what the outbox accepts, with few subtransactions. */
    private void bisect(List<ReceivedRow> rows, List<ReceivedRow> inserted, List<ReceivedRow> standIns)
            throws SQLException {
        Savepoint before = connection.setSavepoint();
        try {
            table.insert(rows);
            inserted.addAll(rows);
        } catch (SQLException e) {
            if (!isCausedByRow(e)) {
                throw e;
            }
            connection.rollback(before);
            if (rows.size() == 1) {
                standIns.add(standInFor(rows.get(0).mark(), e));
            } else {
                bisect(rows.subList(0, rows.size() / 2), inserted, standIns);
                bisect(rows.subList(rows.size() / 2, rows.size()), inserted, standIns);
            }
        }
        connection.releaseSavepoint(before);
    }

    /** The error's message is left out, because it may quote the row. */
    private static ReceivedRow standInFor(Received mark, SQLException error) {
        return ReceivedRow.unreadable(
                RowIds.ofUnreadable(mark.rowId()),
                mark.inbound(),
                mark.topic(),
                mark.partition(),
                mark.offset(),
                "the outbox refuses its row with SQLSTATE " + error.getSQLState() + "; see PostgreSQL's log");
    }

    /** The classes of invalid data, of a violated constraint, and of an exceeded limit. */
    static boolean isCausedByRow(SQLException error) {
        return Objects.requireNonNullElse(error.getSQLState(), "").matches("(22|23|54)...");
    }

    /**
     * Drops the rows whose source and id the outbox or the batch already has. A row whose id belongs to another source
     * gets a derived one, because the inbox knows events by id alone, and would skip it.
     */
    private List<ReceivedRow> withoutRepeats(List<ReceivedRow> rows) throws SQLException {
        if (rows.isEmpty()) {
            return rows;
        }
        Map<UUID, Set<String>> holders =
                table.holdersOf(rows.stream().map(ReceivedRow::id).toList());
        List<ReceivedRow> fresh = new ArrayList<>(rows.size());
        for (ReceivedRow received : rows) {
            ReceivedRow row = received;
            String source = row.mark().source();
            Set<String> sources = holders.get(row.id());
            while (sources != null && !sources.contains(source)) {
                row = row.withId(RowIds.ofName(source, row.id().toString()));
                if (!holders.containsKey(row.id())) {
                    holders.putAll(table.holdersOf(List.of(row.id())));
                }
                sources = holders.get(row.id());
            }
            if (sources == null) {
                holders.put(row.id(), Set.of(source));
                fresh.add(row);
            }
        }
        return fresh;
    }
}
