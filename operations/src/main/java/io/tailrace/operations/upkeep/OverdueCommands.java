package io.tailrace.operations.upkeep;

import io.tailrace.contract.StopSignal;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.ControlAction;
import io.tailrace.operations.DueOrder;
import io.tailrace.operations.WorkTable;
import io.tailrace.operations.progress.InFlightRows;
import io.tailrace.postgres.Sql;
import java.sql.Array;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Gatherers;

/**
 * Finds overdue commands and sends them to the router again as WAL control messages. Includes dead commands whose dead
 * letter is unconfirmed. Sends 1,000 per transaction on an auto-commit connection, and changes no unfinished row.
 */
public final class OverdueCommands extends OverdueTable {

    /** {@code greatest} ignores nulls. */
    private static final String DUE = "greatest(${row}.run_at, ${row}.not_before, ${row}.created_at)";

    /** The command is leased to an external handler, or its name is paused. */
    private static final String WAITS =
            "(coalesce(${row}.claimed_until >= clock_timestamp(), false) OR EXISTS (SELECT FROM ${schema.pause} p WHERE p.name = ${row}.hold))";

    /** Somebody has finished a command that stopped its key with UPDATE, which does not tell the router. */
    private static final String STALE_STOP = "(${row}.halts AND ${row}.status NOT IN ('PENDING', 'DEAD'))";

    /** Follows the message, so that a crash between the two only repeats it. */
    private static final String END_STALE_STOPS = """
            UPDATE ${table} SET halts = false WHERE id IN (SELECT r.id FROM ${table} r WHERE r.id = ANY (?) AND ${stale_stop r} FOR UPDATE SKIP LOCKED)""";

    private static final String FIND = "SELECT r.id, r.xmin::text::bigint, " + DueOrder.SORT_KEYS;

    /**
     * Skips rows that have changed since they were found. Selects only the columns that the function
     * uses, to avoid reading the payload. Uses the id index.
     */
    private static final String WAKE = """
            SELECT o.status, o.id, ${schema.emit_control}('${action}', json_populate_record(NULL::${table}, row_to_json(o)))
            FROM unnest(?::uuid[], ?::bigint[]) WITH ORDINALITY AS f (id, version, n),
                LATERAL (SELECT r.status, r.id, r.command_name, r.ordering_key, r.turn, r.place, r.not_before, r.run_at
                    FROM ${table} r WHERE r.id = f.id AND r.xmin::text::bigint = f.version AND ${lock_to_send} LIMIT 1) o
            ORDER BY f.n""";

    /** Rows sorted in memory, about 45 MB. Later ones are left to the next pass. */
    private static final int MAX_ROWS = 500_000;

    private static final Comparator<Candidate> DUE_ORDER = Comparator.comparingLong(Candidate::place)
            .thenComparingDouble(Candidate::due)
            .thenComparingDouble(Candidate::runAt)
            .thenComparingDouble(Candidate::created)
            .thenComparing(Candidate::id);

    private record Candidate(UUID id, long version, long place, double due, double runAt, double created) {}

    private final String wake;

    public OverdueCommands(TableNames names) {
        super(
                WorkTable.COMMANDS
                        .sql(names)
                        .withRule("due", DUE)
                        .withRule("waits", WAITS)
                        .withRule("stale_stop", STALE_STOP),
                Topics.COMMANDS,
                "true",
                List.of());
        this.wake = sql.with("action", ControlAction.WAKE.text())
                .with("lock_to_send", DueOrder.lockToSend(table))
                .fill(WAKE);
    }

    @Override
    public OverdueCounts redispatch(Connection connection, Duration overdue, InFlightRows inFlight, StopSignal stop)
            throws SQLException {
        List<Candidate> found = find(connection, overdue, inFlight, stop);
        OverdueCounts dispatched = OverdueCounts.NONE;
        for (List<Candidate> batch : found.stream()
                .gather(Gatherers.windowFixed(TableScanner.MAX_ROWS))
                .toList()) {
            if (!stop.sleep(TableScanner.STATEMENT_DELAY)) {
                break;
            }
            dispatched = dispatched.plus(send(connection, batch));
        }
        return dispatched;
    }

    /** Returns the commands in due order, because the send order assigns the places of commands that have none. */
    private List<Candidate> find(Connection connection, Duration overdue, InFlightRows inFlight, StopSignal stop)
            throws SQLException {
        PriorityQueue<Candidate> earliest = new PriorityQueue<>(DUE_ORDER.reversed());
        TableScanner.scan(connection, table, stop, range -> {
            Object[] parameters = parameters(connection, range, overdue, inFlight);
            earliest.addAll(Sql.list(connection, FIND + fromClause(range), OverdueCommands::mapCandidate, parameters));
            while (earliest.size() > MAX_ROWS) {
                earliest.remove();
            }
            return Optional.empty();
        });
        return earliest.stream().sorted(DUE_ORDER).toList();
    }

    private OverdueCounts send(Connection connection, List<Candidate> batch) throws SQLException {
        Array ids = Sql.array(connection, "uuid", batch, Candidate::id);
        Array versions = Sql.array(connection, "bigint", batch, Candidate::version);
        record Sent(String status, UUID id) {}
        List<Sent> sent = Sql.list(
                connection, wake, row -> new Sent(row.getString(1), row.getObject(2, UUID.class)), ids, versions);
        // A row that was skipped must keep its mark, or no later pass would find it.
        List<Sent> finished = sent.stream()
                .filter(row -> !Set.of("PENDING", "DEAD").contains(row.status()))
                .toList();
        if (!finished.isEmpty()) {
            Sql.run(connection, sql.fill(END_STALE_STOPS), Sql.array(connection, "uuid", finished, Sent::id));
        }
        int dead =
                (int) sent.stream().filter(row -> row.status().equals("DEAD")).count();
        return new OverdueCounts(sent.size() - dead, dead, 0);
    }

    private static Candidate mapCandidate(ResultSet row) throws SQLException {
        return new Candidate(
                row.getObject(1, UUID.class),
                row.getLong(2),
                row.getLong(3),
                row.getDouble(4),
                row.getDouble(5),
                row.getDouble(6));
    }
}
