package io.tailrace.operations.rename;

import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.record.PauseKind;
import io.tailrace.operations.NamedSql;
import io.tailrace.postgres.CorrectionTable;
import io.tailrace.postgres.IndexPlans;
import io.tailrace.postgres.Sql;
import io.tailrace.postgres.SubscriptionStartTable;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.LongConsumer;

/** The rows of one subscription in one database. All statements run in the caller's transaction. Not thread-safe. */
final class SubscriptionRows {

    private static final int BATCH_ROWS = 10_000;

    /** The open rows are sent again, and then get their own {@code hold} and {@code announced_at}. */
    private static final String COLUMNS = """
            event_id, event_name, source, ordering_key, raw_partition, raw_offset, status, turn, attempts, place,
            claim_token, claimed_until, last_error, first_failed_at, failed_at, reason, completed_at, created_at, halts, rerun""";

    /** A held row is not due for a hundred years. */
    private static final String COPY = """
            WITH part AS (SELECT * FROM ${inbox} WHERE subscription = ? AND event_id ${comparison} ? ORDER BY event_id LIMIT ${batch_rows}),
            copied AS (INSERT INTO ${inbox} (subscription, not_before, ${columns})
                SELECT ?, CASE WHEN hold IS NULL THEN not_before END, ${columns} FROM part ON CONFLICT DO NOTHING),
            cancelled AS (UPDATE ${inbox} SET status = 'CANCELLED', completed_at = clock_timestamp(), hold = NULL, halts = false
                WHERE subscription = ? AND event_id = ANY (ARRAY(SELECT event_id FROM part WHERE status IN ('PENDING', 'DEAD'))))
            SELECT event_id, count(*) OVER () FROM part ORDER BY event_id DESC LIMIT 1""";

    private static final String COUNT = """
            SELECT count(*) FILTER (WHERE status = 'PENDING'), count(*) FILTER (WHERE status = 'DEAD'),
                   (SELECT count(*) FROM %s WHERE subscription = ? AND kind = ?)
              FROM %s WHERE subscription = ? AND status IN ('PENDING', 'DEAD')""";

    /** The work that is under way. */
    record Open(long pending, long dead, long pauses) {

        static final Open NONE = new Open(0, 0, 0);

        Open plus(Open other) {
            return new Open(pending + other.pending, dead + other.dead, pauses + other.pauses);
        }
    }

    private record Batch(UUID last, long rows) {}

    private final Connection connection;
    private final TableNames tables;
    private final String name;
    private final String inbox;
    private final String pauses;
    private final SubscriptionStartTable starts;

    SubscriptionRows(Connection connection, TableNames tables, String name) {
        this.connection = connection;
        this.tables = tables;
        this.name = name;
        this.inbox = tables.qualified(TableNames.DELIVERY);
        this.pauses = tables.qualified("pause");
        this.starts = new SubscriptionStartTable(connection, tables);
    }

    boolean hasStart() throws SQLException {
        return starts.read().stream().anyMatch(start -> start.subscription().equals(name));
    }

    /** Whether an executor has run a subscription of this name, or an application uses the name in the inbox. */
    boolean exist() throws SQLException {
        return hasStart()
                || Sql.isTrue(connection, "SELECT EXISTS (SELECT FROM " + inbox + " WHERE subscription = ?)", name);
    }

    /** Like {@link #exist}, but ignores the events that a fast path has completed while its subscription waits to begin. */
    boolean existBeyondFastPath() throws SQLException {
        String sql = """
                SELECT EXISTS (SELECT FROM %s WHERE subscription = ?
                    AND (source IS NULL OR ordering_key IS NOT NULL OR status <> 'COMPLETED'))""";
        return hasStart() || Sql.isTrue(connection, sql.formatted(inbox), name);
    }

    /** Returns those of the events that have no inbox row. */
    List<UUID> lacking(List<UUID> events) throws SQLException {
        return Sql.list(
                connection,
                "SELECT id FROM unnest(?::uuid[]) id WHERE NOT EXISTS (SELECT FROM %s WHERE subscription = ? AND event_id = id)"
                        .formatted(inbox),
                row -> row.getObject(1, UUID.class),
                Sql.array(connection, "uuid", events, id -> id),
                name);
    }

    Open countOpen() throws SQLException {
        return Sql.one(
                connection,
                COUNT.formatted(pauses, inbox),
                row -> new Open(row.getLong(1), row.getLong(2), row.getLong(3)),
                name,
                PauseKind.PAUSED.text(),
                name);
    }

    /**
     * Gives the inbox rows, the corrections, the starts and an operator's pauses to another name. This name keeps its inbox rows, all
     * finished, so that an executor which still has it repeats nothing. Rows that the other name has stay as they are.
     *
     * @param progress takes the number of inbox rows so far
     */
    void handOverTo(String successor, LongConsumer progress) throws SQLException {
        IndexPlans.force(connection);
        long rows = 0;
        for (Optional<Batch> batch = copy(successor, ">=", new UUID(0, 0));
                batch.isPresent();
                batch = copy(successor, ">", batch.get().last())) {
            rows += batch.get().rows();
            progress.accept(rows);
        }
        new CorrectionTable(tables).rename(connection, name, successor);
        starts.copy(name, successor, Optional.empty());
        starts.delete(name);
        Sql.run(
                connection,
                "SELECT %s(?, name, \"by\", note) FROM %s WHERE subscription = ? AND kind = ?"
                        .formatted(tables.qualified("pause_events"), pauses),
                successor,
                name,
                PauseKind.PAUSED.text());
        Sql.run(connection, "DELETE FROM " + pauses + " WHERE subscription = ?", name);
    }

    private Optional<Batch> copy(String successor, String comparison, UUID from) throws SQLException {
        return Sql.first(
                connection,
                NamedSql.of(tables)
                        .with("columns", COLUMNS)
                        .with("comparison", comparison)
                        .with("batch_rows", BATCH_ROWS)
                        .fill(COPY),
                row -> new Batch(row.getObject(1, UUID.class), row.getLong(2)),
                name,
                from,
                successor,
                name);
    }
}
