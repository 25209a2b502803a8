package io.tailrace.operations.upkeep;

import io.tailrace.contract.StopSignal;
import io.tailrace.contract.failure.FailureKind;
import io.tailrace.contract.failure.SqlStates;
import io.tailrace.contract.header.SetAside;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.name.Topics;
import io.tailrace.operations.NamedSql;
import io.tailrace.operations.progress.EngineProgress.ReadHorizon;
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
import java.util.function.Consumer;

/**
 * Deletes the finished rows of one table once they are old enough and the engine has read them, and cancels
 * expired dead commands. Deletes up to 1,000 rows per transaction, and fewer after a timeout. Needs an auto-commit
 * connection and takes row locks. Not thread-safe.
 */
public final class RowPurger {

    private static final String OLDER_THAN = "%s < clock_timestamp() - ? * interval '1 millisecond'";

    /**
     * Matches rows that committed before the snapshot with the given xmin. A transaction id too old to compare appears
     * recent, so its row is kept.
     */
    private static final String READ_BY_ENGINE = "age(t.xmin) > age(?::text::xid)";

    private static final String FIND = """
            SELECT t.ctid::text, t.${id}, t.${name} FROM ONLY ${partition} t
            WHERE t.ctid > ?::tid AND t.ctid < ?::tid AND ${condition} AND ${read_by_engine} LIMIT ${max_rows}""";

    /**
     * Repeats all conditions, because the ctid may have been reused by another row. The setting keeps purged commands out of
     * {@code deleted_command}. It ends with the transaction, so a pooler cannot pass it on.
     */
    private static final String DELETE = """
            DELETE FROM ONLY ${partition} t WHERE t.ctid = ANY (?::tid[]) AND t.${id} = ANY (?) AND ${condition} AND ${read_by_engine}
                AND (SELECT set_config('tailrace.purging', 'on', true)) = 'on'""";

    private static final String INSERTED =
            "coalesce((SELECT max(d.inserted_at) FROM %s d WHERE d.id = t.id AND d.occurred_at = t.occurred_at), t.occurred_at)";

    /**
     * OFFSET 0 keeps this a lookup by primary key; a join could scan the whole inbox for each batch. The recursion finds
     * the names of all subscriptions with one index lookup each.
     */
    private static final String NOT_IN_INBOX = """
            NOT EXISTS (SELECT FROM ${inbox} i WHERE i.subscription = ANY (ARRAY(
                    WITH RECURSIVE s (name) AS (SELECT min(subscription) FROM ${inbox}
                        UNION ALL SELECT (SELECT min(subscription) FROM ${inbox} WHERE subscription > s.name)
                        FROM s WHERE s.name IS NOT NULL)
                    SELECT name FROM s WHERE name IS NOT NULL))
                AND ${is_needed} OFFSET 0)""";

    private static final String IS_UNFINISHED = "i.event_id = t.id AND i.status IN ('PENDING', 'DEAD')";

    private static final String DELETE_INSERT_TIMES = """
            DELETE FROM %s t WHERE t.ctid > ?::tid AND t.ctid < ?::tid
                AND NOT EXISTS (SELECT FROM %s o WHERE o.id = t.id AND o.occurred_at = t.occurred_at)""";

    private static final String DELETE_RUNS = """
            DELETE FROM ${schema.run_log} t WHERE t.ctid > ?::tid AND t.ctid < ?::tid AND NOT CASE t.channel
                WHEN '${channel}' THEN EXISTS (SELECT FROM ${commands} c WHERE c.id = t.id AND c.created_at = t.row_created_at OFFSET 0)
                ELSE EXISTS (SELECT FROM ${inbox} d
                    WHERE d.subscription = t.channel AND d.event_id = t.id AND d.created_at = t.row_created_at OFFSET 0) END""";

    private static final String MAY_DELETE = "SELECT has_table_privilege(to_regclass(?)::oid, 'DELETE')";

    private static final String CANCEL_DEAD = """
            UPDATE ONLY ${partition} d SET status = 'CANCELLED', completed_at = clock_timestamp(), hold = NULL
            WHERE d.status = 'DEAD' AND NOT d.halts AND d.ctid = ANY (ARRAY(
                SELECT c.ctid FROM ONLY ${partition} c WHERE c.ctid > ?::tid AND c.ctid < ?::tid
                    AND c.status = 'DEAD' AND NOT c.halts AND c.failed_at < clock_timestamp() - ? * interval '1 millisecond'
                    LIMIT ${max_rows} FOR UPDATE SKIP LOCKED))""";

    private static final String NO_REPLICA_IDENTITY = "55000";

    private final String schema;
    private final String unqualifiedName;
    private final String table;
    private final NamedSql selection;

    /** The number of age parameters in the condition. */
    private final int ageParameterCount;

    /** The last parameter of the condition, if it has one besides the ages. */
    private final Optional<String> textParameter;

    /** Rows per DELETE; halved after a timeout. */
    private int batchSize = TableScanner.MAX_ROWS;

    private Consumer<String> selectedNames = _ -> {};

    private RowPurger(
            TableNames names,
            String unqualifiedName,
            String id,
            String condition,
            int ageParameterCount,
            Optional<String> textParameter) {
        this.schema = TableNames.quoted(names.schema());
        this.unqualifiedName = unqualifiedName;
        this.table = names.qualified(unqualifiedName);
        this.selection = NamedSql.of(names)
                .with("id", id)
                .with("name", unqualifiedName.equals(names.internalCommand()) ? "command_name" : "event_name")
                .with("condition", condition)
                .with("read_by_engine", READ_BY_ENGINE)
                .with("max_rows", TableScanner.MAX_ROWS);
        this.ageParameterCount = ageParameterCount;
        this.textParameter = textParameter;
    }

    /**
     * Purges events by insert time. A row without a stored one has only {@code occurred_at}. Keeps events that are pending
     * or dead in any subscription, because their handler may need the payload.
     */
    public static RowPurger ofEvents(TableNames names) {
        return new RowPurger(
                names,
                names.outbox(),
                "id",
                OLDER_THAN.formatted(INSERTED.formatted(names.qualified("event_insert_time"))) + " AND "
                        + NamedSql.of(names).with("is_needed", IS_UNFINISHED).fill(NOT_IN_INBOX),
                1,
                Optional.empty());
    }

    /**
     * Purges completed and cancelled commands by completion time. {@code run_at} must be old too, because a scheduled
     * command's record may still reach an executor, which needs the row.
     *
     * @param name a LIKE pattern; empty for all
     */
    public static RowPurger ofCommands(TableNames names, Optional<String> name) {
        String condition =
                "t.status IN ('COMPLETED', 'CANCELLED') AND " + OLDER_THAN.formatted("t.completed_at") + " AND ("
                        + OLDER_THAN.formatted("t.run_at") + " OR t.run_at = 'infinity')"
                        + (name.isPresent() ? " AND t.command_name LIKE ?" : "");
        return new RowPurger(names, names.internalCommand(), "id", condition, 2, name);
    }

    /**
     * Purges completed and cancelled inbox rows by completion time, unless the outbox has their event, which a recovery
     * could publish again. Also keeps a cancelled event while an earlier one blocks its key, because the router still
     * holds it, and it would run without its row. The caller must exclude rows that have a dead letter.
     *
     * @param expiresDead whether to purge dead rows too, by failure time, unless they stop their key or were set aside
     */
    public static RowPurger ofInbox(TableNames names, boolean expiresDead) {
        String condition = "(t.status IN ('COMPLETED', 'CANCELLED') AND " + OLDER_THAN.formatted("t.completed_at")
                + " AND NOT EXISTS (SELECT FROM %s o WHERE o.id = t.event_id OFFSET 0)"
                        .formatted(names.qualified(names.outbox()))
                + " OR " + expiresDead + " AND t.status = 'DEAD' AND NOT t.halts AND "
                + "starts_with(t.last_error, '%s:') IS NOT TRUE AND ".formatted(SetAside.ERROR_CLASS)
                + OLDER_THAN.formatted("t.failed_at") + ")"
                + " AND (t.status <> 'CANCELLED' OR %s(t.subscription, t.source, t.ordering_key, t.place, t.event_id) IS NULL)"
                        .formatted(names.qualified("delivery_before"));
        return new RowPurger(names, TableNames.DELIVERY, "event_id", condition, 2, Optional.empty());
    }

    /** Purges the corrected payloads whose inbox rows are gone. */
    public static RowPurger ofCorrections(TableNames names) {
        String condition = OLDER_THAN.formatted("t.corrected_at")
                + " AND NOT EXISTS (SELECT FROM %s i WHERE i.subscription = t.subscription AND i.event_id = t.event_id OFFSET 0)"
                        .formatted(names.qualified(TableNames.DELIVERY));
        return new RowPurger(names, TableNames.CORRECTED_PAYLOAD, "event_id", condition, 1, Optional.empty());
    }

    /**
     * Purges what the receiver has noted of old records. A row stays while the outbox or the inbox has its event, or if that
     * was erased, because a different record could otherwise get that event's id, and be skipped.
     */
    public static RowPurger ofInboundRecords(TableNames names) {
        String condition = OLDER_THAN.formatted("t.received_at")
                + " AND NOT EXISTS (SELECT FROM %s o WHERE o.id = t.event_id OFFSET 0) AND "
                        .formatted(names.qualified(names.outbox()))
                + "NOT EXISTS (SELECT FROM %s e WHERE e.id = t.event_id OFFSET 0) AND "
                        .formatted(names.qualified("erased_event"))
                + NamedSql.of(names)
                        .with("is_needed", "i.event_id = t.event_id")
                        .fill(NOT_IN_INBOX);
        return new RowPurger(names, "inbound_record", "id", condition, 1, Optional.empty());
    }

    /** Deletes the insert times of events that are gone, also of those whose partition was dropped. */
    public static void deleteInsertTimes(Connection connection, TableNames names, StopSignal stop) throws SQLException {
        deleteInsertTimes(connection, names, new TableScanner(stop));
    }

    static void deleteInsertTimes(Connection connection, TableNames names, TableScanner scanner) throws SQLException {
        scanner.scan(connection, names.qualified("dated_event"), range -> {
            String sql = DELETE_INSERT_TIMES.formatted(range.table(), names.qualified(names.outbox()));
            Sql.run(connection, sql, range.after(), range.before());
            return Optional.empty();
        });
    }

    /** Deletes the runs of rows that are gone, if the role may. */
    static void deleteRuns(Connection connection, TableNames names, TableScanner scanner) throws SQLException {
        String log = names.qualified(TableNames.RUN_LOG);
        if (Sql.isTrue(connection, MAY_DELETE, log)) {
            String sql = NamedSql.of(names).with("channel", Topics.COMMANDS).fill(DELETE_RUNS);
            scanner.scan(connection, log, range -> {
                Sql.run(connection, sql, range.after(), range.before());
                return Optional.empty();
            });
        }
    }

    /**
     * Cancels commands that have been dead for the given time, unless they are locked or stop their key. Returns their
     * number.
     */
    public static long cancelDeadCommands(Connection connection, TableNames names, Duration age, StopSignal stop)
            throws SQLException {
        return cancelDeadCommands(connection, names, age, new TableScanner(stop));
    }

    static long cancelDeadCommands(Connection connection, TableNames names, Duration age, TableScanner scanner)
            throws SQLException {
        AtomicLong rows = new AtomicLong();
        scanner.scan(connection, names.qualified(names.internalCommand()), range -> {
            String sql = NamedSql.of(names)
                    .with("partition", range.table())
                    .with("max_rows", TableScanner.MAX_ROWS)
                    .fill(CANCEL_DEAD);
            int changed = Sql.run(connection, sql, range.after(), range.before(), age.toMillis());
            rows.addAndGet(changed);
            // Cancelled rows no longer match, so repeat the range from its start.
            return changed == TableScanner.MAX_ROWS ? Optional.of(range.after()) : Optional.empty();
        });
        return rows.get();
    }

    public String table() {
        return unqualifiedName;
    }

    /** Passes the name of each row that is old enough to the listener, both when counting and when deleting. */
    void reportNamesTo(Consumer<String> listener) {
        selectedNames = listener;
    }

    private record Candidate(String ctid, UUID id) {}

    /**
     * Deletes the eligible rows and returns their number. Returns early on shutdown.
     *
     * @param age the minimum age
     * @param horizon only rows committed before this point are deleted
     */
    public long delete(Connection connection, Duration age, ReadHorizon horizon, Set<UUID> idsToKeep, StopSignal stop)
            throws SQLException {
        return delete(connection, age, horizon, idsToKeep, new TableScanner(stop));
    }

    long delete(Connection connection, Duration age, ReadHorizon horizon, Set<UUID> idsToKeep, TableScanner scanner)
            throws SQLException {
        AtomicLong deleted = new AtomicLong();
        scanner.scan(connection, table, range -> {
            List<Candidate> found = find(connection, range, age, horizon);
            List<Candidate> unneeded =
                    found.stream().filter(row -> !idsToKeep.contains(row.id())).toList();
            deleted.addAndGet(deleteInBatches(connection, range, unneeded, age, horizon, scanner.stop()));
            return TableScanner.resumeAfter(found, Candidate::ctid);
        });
        return deleted.get();
    }

    /** Counts the rows that {@link #delete} would remove. */
    public long count(Connection connection, Duration age, ReadHorizon horizon, StopSignal stop) throws SQLException {
        AtomicLong counted = new AtomicLong();
        TableScanner.scan(connection, table, stop, range -> {
            List<Candidate> found = find(connection, range, age, horizon);
            counted.addAndGet(found.size());
            return TableScanner.resumeAfter(found, Candidate::ctid);
        });
        return counted.get();
    }

    /** Retries with half the rows after a timeout, because application triggers and foreign keys can make deletes slow. */
    private long deleteInBatches(
            Connection connection,
            TableScanner.PageRange range,
            List<Candidate> found,
            Duration age,
            ReadHorizon horizon,
            StopSignal stop)
            throws SQLException {
        String sql = selection.with("partition", range.table()).fill(DELETE);
        int all = found.size();
        int from = 0;
        long deleted = 0;
        while (from < all) {
            int to = Math.min(from + batchSize, all);
            try {
                Array ctids = Sql.array(connection, "text", found.subList(from, to), Candidate::ctid);
                Array ids = Sql.array(connection, "uuid", found.subList(from, to), Candidate::id);
                deleted += Sql.run(connection, sql, parameters(ctids, ids, age, horizon));
                from = to;
            } catch (SQLException e) {
                if (NO_REPLICA_IDENTITY.equals(e.getSQLState()) && setReplicaIdentity(connection)) {
                    continue;
                }
                if (SqlStates.kindOf(e.getSQLState()).orElse(null) != FailureKind.TIMEOUT || to - from == 1) {
                    throw e;
                }
                batchSize = (to - from) / 2;
                if (!stop.sleep(TableScanner.STATEMENT_DELAY)) {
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
        return Sql.first(connection, "SELECT " + schema + ".set_replica_identity()", _ -> true)
                .isPresent();
    }

    private List<Candidate> find(Connection connection, TableScanner.PageRange range, Duration age, ReadHorizon horizon)
            throws SQLException {
        String sql = selection.with("partition", range.table()).fill(FIND);
        Object[] parameters = parameters(range.after(), range.before(), age, horizon);
        return Sql.list(
                connection,
                sql,
                row -> {
                    selectedNames.accept(row.getString(3));
                    return new Candidate(row.getString(1), row.getObject(2, UUID.class));
                },
                parameters);
    }

    /** Two parameters that select rows, and then those of the conditions. */
    private Object[] parameters(Object first, Object second, Duration age, ReadHorizon horizon) {
        List<Object> all = new ArrayList<>(List.of(first, second));
        all.addAll(Collections.nCopies(ageParameterCount, age.toMillis()));
        textParameter.ifPresent(all::add);
        all.add(Long.toString(horizon.xmin()));
        return all.toArray();
    }
}
