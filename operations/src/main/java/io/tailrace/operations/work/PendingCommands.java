package io.tailrace.operations.work;

import io.tailrace.contract.config.SourceConfig;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.RowState;
import io.tailrace.operations.TypedText;
import io.tailrace.operations.WorkTable;
import io.tailrace.operations.work.CommandInfo.Status;
import io.tailrace.postgres.IndexPlans;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;

/**
 * Counts and lists the pending commands of one database, and counts the finished ones. No index covers names or due
 * times, so this class scans the table in short statements, last pages first, and stops at a time limit. A row that
 * moves to another page between two statements may be missed or counted twice. Thread-safe.
 */
public final class PendingCommands {

    public static final int MAX_NAMES = 500;
    public static final int MAX_ROWS = 50;

    /** So many failed runs of one command are worth a report. Each has raised its revision, so most rows need no lookup. */
    public static final int MANY_RUNS = 5;

    private static final String FAILED_RUNS =
            "CASE l.endings[cardinality(l.endings)] WHEN 'snoozed' THEN 0 ELSE c.attempts + l.unavailable END";

    /** 2 MiB. Each row that waits in a key costs a look into an index, and the console allows a statement 2 s. */
    private static final int PAGES_PER_STATEMENT = 256;

    /** 16 MiB. A larger table is not counted exactly for a {@link Survey}. */
    private static final int SAMPLE_PAGES = 2_048;

    private static final String PAGES = "SELECT pg_relation_size(?::regclass) / current_setting('block_size')::bigint";

    /** A command is not due before its creation. */
    private static final String RANGE = """
            SELECT c.id, c.command_name, c.ordering_key, c.tenant_id, c.attempts, c.status,
                least(greatest(c.run_at, c.not_before, c.created_at, 'epoch'), '9999-12-31Z') AS due_at,
                c.hold IS NOT NULL AS is_held, %s AS state,
                CASE WHEN c.status = 'PENDING' AND c.ordering_key IS NULL AND c.hold IS NULL AND c.turn >= %s
                    THEN %s::bigint END AS failed_runs
            FROM %s c WHERE c.ctid > '(%s,0)' AND c.ctid < '(%s,0)'""";

    private static final String COUNT = """
            SELECT command_name, state, count(*), min(due_at), clock_timestamp(), is_held, max(failed_runs)
            FROM (%s) AS c WHERE status = ANY (?::text[]) AND (? OR tenant_id = ANY (?::text[])) GROUP BY 1, 2, is_held LIMIT ?""";

    private static final String LIST = """
            SELECT id, ordering_key, state, due_at, attempts, tenant_id FROM (%s) AS c WHERE status = 'PENDING'
              AND command_name = ? AND (? OR ordering_key = ANY (?::text[])) AND (? OR tenant_id = ANY (?::text[])) AND (? OR state = ?)
            ORDER BY due_at, id LIMIT ?""";

    private final SourceConfig source;
    private final OperatorDatabase database;
    private final Duration timeLimit;

    /** @param timeLimit a scan starts no further statement after this time */
    public PendingCommands(SourceConfig source, Duration timeLimit) {
        this(source, OperatorDatabase.forConsole(source), timeLimit);
    }

    public PendingCommands(SourceConfig source, OperatorDatabase database, Duration timeLimit) {
        this.database = database;
        this.source = source;
        this.timeLimit = timeLimit;
    }

    /**
     * @param isComplete false if the scan stopped at the time limit or found more than {@link #MAX_NAMES} names
     * @param duration the time spent reading the table, without the login
     */
    public record Scan<T>(List<T> items, boolean isComplete, Duration duration) {}

    /**
     * @param lateness how long the oldest {@linkplain CommandCounts#ready ready} command has waited; zero without one
     * @param failedRuns the most of any command that has no ordering key and still fails; may be zero below {@link #MANY_RUNS}
     */
    public record NameCounts(String name, CommandCounts counts, Duration lateness, long failedRuns) {

        private NameCounts plus(NameCounts other) {
            return new NameCounts(
                    name,
                    counts.plus(other.counts),
                    Collections.max(List.of(lateness, other.lateness)),
                    Math.max(failedRuns, other.failedRuns));
        }
    }

    /** @param dueAt at most the end of the year 9999 */
    public record Pending(
            UUID id, Optional<String> key, Optional<String> tenant, RowState state, Instant dueAt, int attempts) {}

    /** Returns the names that have pending commands, in alphabetical order. */
    public Scan<NameCounts> countByName() {
        return countByName(Optional.empty());
    }

    public Scan<NameCounts> countByName(Optional<String> tenant) {
        return count(tenant, "{PENDING}");
    }

    /** Also counts the dead and completed commands. That is slower, but all counts are of the same moment. */
    public Scan<NameCounts> countWithFinished(Optional<String> tenant) {
        return count(tenant, "{PENDING,DEAD,COMPLETED}");
    }

    /**
     * The pending commands by name, and the counts of all commands.
     *
     * @param estimated the statuses whose counts come from a sample of the table
     */
    public record Survey(Scan<NameCounts> names, CommandCounts counts, Set<Status> estimated) {}

    /** Scans the table once for the commands that may need an operator, and counts the others in a sample. */
    public Survey survey() {
        Scan<NameCounts> ranges = ranges(Optional.empty(), "{PENDING,DEAD}");
        CommandCounts found =
                ranges.items().stream().map(NameCounts::counts).reduce(CommandCounts.NONE, CommandCounts::plus);
        List<NameCounts> pending = ranges.items().stream()
                .filter(range -> range.counts().count(Status.PENDING) > 0)
                .toList();
        Scan<NameCounts> names = byName(new Scan<>(pending, ranges.isComplete(), ranges.duration()));
        return database.call("counting commands", connection -> {
            double share = Math.min(1, (double) SAMPLE_PAGES / Math.max(1, pages(connection)));
            CommandCounts sample = CommandAdmin.count(connection, source.tables(), Optional.empty(), share);
            if (share == 1) {
                return new Survey(names, sample, Set.of());
            }
            return ranges.isComplete()
                    ? new Survey(names, found.plus(sample.ended()), Set.of(Status.COMPLETED, Status.CANCELLED))
                    : new Survey(names, sample.atLeast(found), Set.of(Status.values()));
        });
    }

    private Scan<NameCounts> count(Optional<String> tenant, String statuses) {
        return byName(ranges(tenant, statuses));
    }

    /** Returns an item for each name and state in each range of pages. */
    private Scan<NameCounts> ranges(Optional<String> tenant, String statuses) {
        int maxGroups = MAX_NAMES * RowState.values().length * 2 + 1;
        return scan(
                COUNT,
                PendingCommands::mapCounts,
                statuses,
                tenant.isEmpty(),
                TypedText.spellingsForSql(tenant.orElse("")),
                maxGroups);
    }

    private static Scan<NameCounts> byName(Scan<NameCounts> ranges) {
        Map<String, NameCounts> names = new TreeMap<>();
        ranges.items().forEach(range -> names.merge(range.name(), range, NameCounts::plus));
        return new Scan<>(
                names.values().stream().limit(MAX_NAMES).toList(),
                ranges.isComplete() && names.size() <= MAX_NAMES,
                ranges.duration());
    }

    /** Returns the {@link #MAX_ROWS} commands of an exact name that are due first. */
    public Scan<Pending> list(String name, Optional<String> key, Optional<String> tenant, Optional<RowState> state) {
        return list(name, key, tenant, state, MAX_ROWS);
    }

    /** For an action, which takes the key and the tenant exactly. */
    public Scan<Pending> list(
            String name, Optional<String> key, Optional<String> tenant, Optional<RowState> state, int limit) {
        return list(name, key.stream().toList(), tenant.stream().toList(), state, limit);
    }

    /** Like {@link #list}, but also finds the key and the tenant without their outer blanks. */
    public Scan<Pending> search(
            String name, Optional<String> key, Optional<String> tenant, Optional<RowState> state, int limit) {
        return list(
                name,
                key.map(TypedText::spellings).orElse(List.of()),
                tenant.map(TypedText::spellings).orElse(List.of()),
                state,
                limit);
    }

    private Scan<Pending> list(
            String name, List<String> keys, List<String> tenants, Optional<RowState> state, int limit) {
        Sql.RowMapper<Pending> mapper = row -> new Pending(
                row.getObject(1, UUID.class),
                Optional.ofNullable(row.getString(2)),
                Optional.ofNullable(row.getString(6)),
                RowState.valueOf(row.getString(3)),
                instant(row, 4),
                row.getInt(5));
        String stateText = state.map(RowState::name).orElse("");
        Scan<Pending> ranges = scan(
                LIST,
                mapper,
                name,
                keys.isEmpty(),
                keys.toArray(String[]::new),
                tenants.isEmpty(),
                tenants.toArray(String[]::new),
                state.isEmpty(),
                stateText,
                limit);
        Comparator<Pending> order = Comparator.comparing(Pending::dueAt).thenComparing(Pending::id);
        return new Scan<>(
                ranges.items().stream().sorted(order).limit(limit).toList(), ranges.isComplete(), ranges.duration());
    }

    private <T> Scan<T> scan(String query, Sql.RowMapper<T> mapper, Object... parameters) {
        String table = source.tables().qualified(source.tables().internalCommand());
        return database.call("reading pending commands", connection -> {
            StateSql states = StateSql.read(connection, source.tables());
            String failedRuns = states.ofRunLog(WorkTable.COMMANDS, FAILED_RUNS);
            long end = pages(connection);
            long startNanos = System.nanoTime();
            List<T> found = new ArrayList<>();
            do {
                long start = Math.max(0, end - PAGES_PER_STATEMENT);
                String range = RANGE.formatted(states.of(WorkTable.COMMANDS), MANY_RUNS, failedRuns, table, start, end);
                found.addAll(Sql.list(connection, query.formatted(range), mapper, parameters));
                end = start;
                // A transaction would keep its view of the running handlers, and its lock on the table.
                connection.rollback();
                IndexPlans.force(connection);
            } while (end > 0 && System.nanoTime() - startNanos < timeLimit.toNanos());
            return new Scan<>(found, end == 0, Duration.ofNanos(System.nanoTime() - startNanos));
        });
    }

    private long pages(Connection connection) throws SQLException {
        return Sql.one(
                connection,
                PAGES,
                row -> row.getLong(1),
                source.tables().qualified(source.tables().internalCommand()));
    }

    private static NameCounts mapCounts(ResultSet row) throws SQLException {
        var counts = CommandCounts.of(RowState.valueOf(row.getString(2)), row.getBoolean(6), row.getLong(3));
        Duration age = Duration.between(instant(row, 4), instant(row, 5));
        return new NameCounts(
                row.getString(1),
                counts,
                counts.ready() > 0 && !age.isNegative() ? age : Duration.ZERO,
                row.getLong(7));
    }

    private static Instant instant(ResultSet row, int column) throws SQLException {
        return row.getObject(column, OffsetDateTime.class).toInstant();
    }
}
