package io.tailrace.operations.upkeep;

import io.tailrace.contract.failure.FailureKind;
import io.tailrace.contract.failure.SqlStates;
import io.tailrace.contract.name.TableNames;
import io.tailrace.operations.upkeep.EngineRead.Mark;
import io.tailrace.postgres.Sql;
import java.sql.Array;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Deletes the finished rows of one table once they are old enough and the engine has read them. Deletes up to 1,000
 * rows per transaction, and fewer after a timeout. Needs an auto-commit connection and takes row locks. Not
 * thread-safe.
 */
public final class DoneRows {

    private static final String OLDER = "%s < clock_timestamp() - ? * interval '1 millisecond'";

    /**
     * Matches rows that committed before the snapshot with the given xmin. A transaction id too old to compare appears
     * recent, so its row is kept.
     */
    private static final String READ = "age(t.xmin) > age(?::text::xid)";

    private static final String FIND = """
            SELECT t.ctid::text, t.%2$s FROM ONLY %1$s t
            WHERE t.ctid > ?::tid AND t.ctid < ?::tid AND %3$s AND %4$s LIMIT %5$s""";

    /** Repeats all conditions, because the ctid may have been reused by another row. */
    private static final String DELETE =
            "DELETE FROM ONLY %1$s t WHERE t.ctid = ANY (?::tid[]) AND t.%2$s = ANY (?) AND %3$s AND %4$s";

    private static final String INSERTED =
            "coalesce((SELECT max(d.inserted_at) FROM %s d WHERE d.id = t.id AND d.occurred_at = t.occurred_at), t.occurred_at)";

    private static final String DELETE_INSERT_TIMES = """
            DELETE FROM %s t WHERE t.ctid > ?::tid AND t.ctid < ?::tid
                AND NOT EXISTS (SELECT FROM %s o WHERE o.id = t.id AND o.occurred_at = t.occurred_at)""";

    private static final String GIVE_UP = """
            UPDATE ONLY %1$s d SET status = 'CANCELLED', completed_at = clock_timestamp(), hold = NULL
            WHERE d.status = 'DEAD' AND NOT d.halts AND d.ctid = ANY (ARRAY(
                SELECT c.ctid FROM ONLY %1$s c WHERE c.ctid > ?::tid AND c.ctid < ?::tid
                    AND c.status = 'DEAD' AND NOT c.halts AND c.failed_at < clock_timestamp() - ? * interval '1 millisecond'
                    LIMIT %2$s FOR UPDATE SKIP LOCKED))""";

    private static final String NO_REPLICA_IDENTITY = "55000";

    private final String schema;
    private final String label;
    private final String table;
    private final String id;
    private final String condition;

    /** The number of age parameters in the condition. */
    private final int ages;

    private final Optional<String> name;

    /** Rows per DELETE; halved after a timeout. */
    private int step = Sweep.ROWS;

    private DoneRows(TableNames names, String label, String id, String condition, int ages, Optional<String> name) {
        this.schema = TableNames.quoted(names.schema());
        this.label = label;
        this.table = names.qualified(label);
        this.id = id;
        this.condition = condition;
        this.ages = ages;
        this.name = name;
    }

    /** Purges events by insert time. Rows of release 0.1.0 have only {@code occurred_at}. */
    public static DoneRows ofEvents(TableNames names) {
        return new DoneRows(
                names,
                names.outbox(),
                "id",
                OLDER.formatted(INSERTED.formatted(names.qualified("event_insert_time"))),
                1,
                Optional.empty());
    }

    /**
     * Purges completed and cancelled commands by completion time. {@code run_at} must be old too, because a scheduled
     * command's record may still reach an executor, which needs the row.
     *
     * @param name a LIKE pattern; empty for all
     */
    public static DoneRows ofCommands(TableNames names, Optional<String> name) {
        String condition = "t.status IN ('COMPLETED', 'CANCELLED') AND " + OLDER.formatted("t.completed_at") + " AND ("
                + OLDER.formatted("t.run_at") + " OR t.run_at = 'infinity')"
                + (name.isPresent() ? " AND t.command_name LIKE ?" : "");
        return new DoneRows(names, names.internalCommand(), "id", condition, 2, name);
    }

    /**
     * Purges completed and cancelled inbox rows by completion time, and dead ones by failure time. Keeps rows that stop
     * their key. The caller must exclude rows that have a dead letter.
     */
    public static DoneRows ofDeliveries(TableNames names) {
        String condition = "(t.status IN ('COMPLETED', 'CANCELLED') AND " + OLDER.formatted("t.completed_at")
                + " OR t.status = 'DEAD' AND NOT t.halts AND " + OLDER.formatted("t.failed_at") + ")";
        return new DoneRows(names, TableNames.DELIVERY, "event_id", condition, 2, Optional.empty());
    }

    /** Deletes the insert times of events that are gone, also of those whose partition was dropped. */
    public static void deleteInsertTimes(Connection connection, TableNames names, Waiting waiting) throws SQLException {
        Sweep.over(connection, names.qualified("dated_event"), waiting, stretch -> {
            String sql = DELETE_INSERT_TIMES.formatted(stretch.table(), names.qualified(names.outbox()));
            Sql.run(connection, sql, stretch.after(), stretch.before());
            return Optional.empty();
        });
    }

    /**
     * Cancels commands that have been dead for the given time, unless they are locked or stop their key. Returns their
     * number.
     */
    public static long giveUpCommands(Connection connection, TableNames names, Duration age, Waiting waiting)
            throws SQLException {
        AtomicLong rows = new AtomicLong();
        Sweep.over(connection, names.qualified(names.internalCommand()), waiting, stretch -> {
            String sql = GIVE_UP.formatted(stretch.table(), Sweep.ROWS);
            int changed = Sql.run(connection, sql, stretch.after(), stretch.before(), age.toMillis());
            rows.addAndGet(changed);
            // Cancelled rows no longer match, so repeat the range from its start.
            return changed == Sweep.ROWS ? Optional.of(stretch.after()) : Optional.empty();
        });
        return rows.get();
    }

    public String table() {
        return label;
    }

    private record Found(String ctid, UUID id) {}

    /**
     * Deletes the eligible rows and returns their number. Returns early on shutdown.
     *
     * @param age the minimum age
     * @param read only rows committed before this point are deleted
     */
    public long delete(Connection connection, Duration age, Mark read, Set<UUID> kept, Waiting waiting)
            throws SQLException {
        AtomicLong deleted = new AtomicLong();
        Sweep.over(connection, table, waiting, stretch -> {
            List<Found> found = find(connection, stretch, age, read);
            List<Found> unneeded =
                    found.stream().filter(row -> !kept.contains(row.id())).toList();
            deleted.addAndGet(deleteInSteps(connection, stretch, unneeded, age, read, waiting));
            return Sweep.last(found, Found::ctid);
        });
        return deleted.get();
    }

    /** Counts the rows that {@link #delete} would remove. */
    public long count(Connection connection, Duration age, Mark read, Waiting waiting) throws SQLException {
        AtomicLong counted = new AtomicLong();
        Sweep.over(connection, table, waiting, stretch -> {
            List<Found> found = find(connection, stretch, age, read);
            counted.addAndGet(found.size());
            return Sweep.last(found, Found::ctid);
        });
        return counted.get();
    }

    /** Retries with half the rows after a timeout, because application triggers and foreign keys can make deletes slow. */
    private long deleteInSteps(
            Connection connection, Sweep.Stretch stretch, List<Found> found, Duration age, Mark read, Waiting waiting)
            throws SQLException {
        String sql = DELETE.formatted(stretch.table(), id, condition, READ);
        int all = found.size();
        int from = 0;
        long deleted = 0;
        while (from < all) {
            int to = Math.min(from + step, all);
            try {
                Array ctids = Sql.array(connection, "text", found.subList(from, to), Found::ctid);
                Array ids = Sql.array(connection, "uuid", found.subList(from, to), Found::id);
                deleted += Sql.run(connection, sql, parameters(ctids, ids, age, read));
                from = to;
            } catch (SQLException failed) {
                if (NO_REPLICA_IDENTITY.equals(failed.getSQLState()) && setReplicaIdentity(connection)) {
                    continue;
                }
                if (SqlStates.kindOf(failed.getSQLState()).orElse(null) != FailureKind.TIMEOUT || to - from == 1) {
                    throw failed;
                }
                step = (to - from) / 2;
                if (!waiting.forTime(Waiting.BREATH)) {
                    break;
                }
            }
        }
        return deleted;
    }

    /**
     * A new partition has no replica identity, and needs one if another tool publishes its deletes. Returns whether a
     * table was changed.
     */
    private boolean setReplicaIdentity(Connection connection) throws SQLException {
        return Sql.first(connection, "SELECT " + schema + ".set_replica_identity()", row -> true)
                .isPresent();
    }

    private List<Found> find(Connection connection, Sweep.Stretch stretch, Duration age, Mark read)
            throws SQLException {
        String sql = FIND.formatted(stretch.table(), id, condition, READ, Sweep.ROWS);
        Object[] parameters = parameters(stretch.after(), stretch.before(), age, read);
        return Sql.list(connection, sql, row -> new Found(row.getString(1), row.getObject(2, UUID.class)), parameters);
    }

    /** Two parameters that select rows, and then those of the conditions. */
    private Object[] parameters(Object first, Object second, Duration age, Mark read) {
        List<Object> all = new ArrayList<>(List.of(first, second));
        all.addAll(Collections.nCopies(ages, age.toMillis()));
        name.ifPresent(all::add);
        all.add(Long.toString(read.xmin()));
        return all.toArray();
    }
}
