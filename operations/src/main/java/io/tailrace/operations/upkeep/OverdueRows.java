package io.tailrace.operations.upkeep;

import io.tailrace.contract.name.TableNames;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.UUID;

/**
 * Commands that should have run long ago, and dead ones of which nobody knows that their letter was written. Word of them goes through the
 * log, in transactions of a thousand on a connection that commits by itself. The rows are not changed: place, turn and attempts stay.
 */
public final class OverdueRows implements Overdue {

    /** Null is passed over by greatest. */
    private static final String DUE = "greatest(%1$s.run_at, %1$s.not_before, %1$s.created_at)";

    /** An external handler has it, or its name is paused. */
    private static final String WAITS =
            "(coalesce(%1$s.claimed_until >= clock_timestamp(), false) OR EXISTS (SELECT FROM <pause> p WHERE p.name = %1$s.hold))";

    /** A command falls due at its run_at, but not before its transaction inserted the first command of its key. */
    private static final String FIND = """
            SELECT r.id, r.xmin::text::bigint, coalesce(r.place, 9223372036854775807),
                date_part('epoch', CASE WHEN r.run_at < min(r.created_at) OVER (PARTITION BY r.xmin::text, r.ordering_key) - interval '1 s'
                    THEN min(r.created_at) OVER (PARTITION BY r.xmin::text, r.ordering_key) ELSE greatest(r.run_at, r.created_at) END),
                date_part('epoch', r.run_at), date_part('epoch', r.created_at)""";

    /**
     * Skips rows that are locked, or have changed since they were found. The function uses only these columns; the whole row would have its
     * payload read. Index: id.
     */
    private static final String WAKE = """
            SELECT o.status, %1$s('wake', json_populate_record(NULL::%2$s, row_to_json(o)))
            FROM unnest(?::uuid[], ?::bigint[]) WITH ORDINALITY AS f (id, version, n),
                LATERAL (SELECT r.status, r.id, r.command_name, r.ordering_key, r.turn, r.place, r.not_before, r.run_at
                    FROM %2$s r WHERE r.id = f.id AND r.xmin::text::bigint = f.version FOR UPDATE SKIP LOCKED) o
            ORDER BY f.n""";

    /** Rows sorted in memory, about 45 MB. Later ones are left to the next pass. */
    private static final int MOST_ROWS = 500_000;

    private static final Comparator<Found> DUE_ORDER = Comparator.comparingLong(Found::place)
            .thenComparingDouble(Found::due)
            .thenComparingDouble(Found::runAt)
            .thenComparingDouble(Found::created)
            .thenComparing(Found::id);

    private record Found(UUID id, long version, long place, double due, double runAt, double created) {}

    private final String table;
    private final OverdueTable overdueRows;
    private final String wake;

    public OverdueRows(TableNames names) {
        this.table = names.qualified(names.internalCommand());
        this.overdueRows = new OverdueTable(
                table,
                new OverdueTable.Words(
                        "id", "%1$s.ordering_key", DUE, WAITS.replace("<pause>", names.qualified("pause")), "true"),
                List.of());
        this.wake = WAKE.formatted(names.qualified("emit_control"), table);
    }

    @Override
    public Seen count(Connection connection, Duration overdue, InHand but, Waiting waiting) throws SQLException {
        return overdueRows.count(connection, overdue, but, waiting);
    }

    @Override
    public Seen wake(Connection connection, Duration overdue, InHand but, Waiting waiting) throws SQLException {
        List<Found> found = find(connection, overdue, but, waiting);
        Seen woken = Seen.NONE;
        for (int from = 0; from < found.size() && waiting.forTime(Waiting.BREATH); from += Sweep.ROWS) {
            woken = woken.plus(send(connection, found.subList(from, Math.min(found.size(), from + Sweep.ROWS))));
        }
        return woken;
    }

    /** In the order in which they fell due: a command without a place gets one by being sent. */
    private List<Found> find(Connection connection, Duration overdue, InHand but, Waiting waiting) throws SQLException {
        PriorityQueue<Found> earliest = new PriorityQueue<>(DUE_ORDER.reversed());
        Sweep.over(connection, table, waiting, stretch -> {
            try (PreparedStatement statement = overdueRows.prepared(connection, FIND, "", stretch, overdue, but);
                    ResultSet rows = statement.executeQuery()) {
                while (rows.next()) {
                    earliest.add(new Found(
                            rows.getObject(1, UUID.class),
                            rows.getLong(2),
                            rows.getLong(3),
                            rows.getDouble(4),
                            rows.getDouble(5),
                            rows.getDouble(6)));
                    if (earliest.size() > MOST_ROWS) {
                        earliest.remove();
                    }
                }
            }
            return Optional.empty();
        });
        return earliest.stream().sorted(DUE_ORDER).toList();
    }

    private Seen send(Connection connection, List<Found> some) throws SQLException {
        Seen sent = Seen.NONE;
        try (PreparedStatement statement = connection.prepareStatement(wake)) {
            statement.setArray(
                    1,
                    connection.createArrayOf(
                            "uuid", some.stream().map(Found::id).toArray()));
            statement.setArray(
                    2,
                    connection.createArrayOf(
                            "bigint", some.stream().map(Found::version).toArray()));
            try (ResultSet rows = statement.executeQuery()) {
                while (rows.next()) {
                    sent = sent.plus(rows.getString(1).equals("DEAD") ? new Seen(0, 1, 0) : new Seen(1, 0, 0));
                }
            }
        }
        return sent;
    }
}
