package io.tailrace.operations.search;

import io.tailrace.contract.Daemons;
import io.tailrace.contract.Deadline;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.name.Topics;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.RowState;
import io.tailrace.operations.TimeIds;
import io.tailrace.operations.TimeText;
import io.tailrace.operations.TimeWindow;
import io.tailrace.operations.WorkTable;
import io.tailrace.operations.trace.Gaps;
import io.tailrace.operations.trace.RowTracer;
import io.tailrace.operations.work.StateSql;
import io.tailrace.postgres.IndexPlans;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Finds the rows of a time window in one outbox or command table, in short statements. No index covers keys or names,
 * because each INSERT would pay for it. But ids are ordered by time, so a window is a range of the index on {@code id}.
 * A table whose ids are not, or that has no such index, is read whole. Not thread-safe.
 */
final class TableSearch {

    /** Ids from this time to a day ahead count as ordered. Of random ids, one in a thousand lies between them. */
    static final Instant FIRST_ID = Instant.parse("2020-01-01T00:00:00Z");

    /** A few rows with other ids, such as those inserted by hand, are read beside the window. */
    private static final int MAX_OTHER_IDS = 100;

    private static final int ROWS_PER_STATEMENT = 50_000;

    /** 16 MiB. A table of this size is read whole in any case. */
    private static final int PAGES_PER_STATEMENT = 2_048;

    /** For more than this, the tables are read side by side, which costs a second connection. */
    private static final Duration LONG_WINDOW = Duration.ofHours(1);

    private static final String LAYOUT = """
            SELECT max(bytes) / current_setting('block_size')::bigint, count(*) FILTER (WHERE bytes > 0), bool_and(EXISTS (
                SELECT FROM pg_index i JOIN pg_attribute a ON a.attrelid = i.indrelid AND a.attnum = i.indkey[0]
                WHERE i.indrelid = c.oid AND a.attname = 'id' AND i.indisvalid AND i.indpred IS NULL
                  AND pg_index_column_has_property(i.indexrelid, 1, 'orderable')))
            FROM pg_class c, pg_relation_size(c.oid) AS bytes
            WHERE c.relkind = 'r' AND c.oid IN (SELECT relid FROM pg_partition_tree(?::regclass) UNION SELECT ?::regclass)""";

    private static final String EVENT_COLUMNS =
            "event_name AS name, NULL::text AS status, 0 AS attempts, NULL::timestamptz AS finished, NULL::text AS state";
    private static final String COMMAND_COLUMNS =
            "command_name AS name, status, attempts, CASE status WHEN 'DEAD' THEN failed_at ELSE completed_at END AS finished, %s AS state";

    /** Gives both tables the same columns. {@code written} is in epoch milliseconds. */
    private static final String ROWS = """
            SELECT id, name, ordering_key, tenant_id, written, lower(status), attempts, finished, state
            FROM (SELECT ctid AS location, id, ordering_key, tenant_id, correlation_id, causation_id, traceparent, %1$s, %3$s AS stored_at,
                         CASE WHEN %2$s AND get_byte(uuid_send(id), 6) >> 4 = 7
                              THEN ('x' || left(encode(uuid_send(id), 'hex'), 12))::bit(48)::bigint
                              ELSE floor(extract(epoch FROM least(greatest(%3$s, 'epoch'), '9999-12-31Z')) * 1000)::bigint END AS written
                  FROM %4$s c) r""";

    /** @param pages of the largest partition */
    private record Layout(long pages, int partitions, boolean isOrdered) {}

    private final String source;
    private final String kind;
    private final TableNames names;
    private final String table;
    private final OperatorDatabase database;
    private final Instant now;
    private final TimeWindow ordered;
    private final Deadline deadline;
    private final Gaps gaps;

    /** For each id at which a statement began, the id at which it ended. A story reads the same window several times. */
    private final Map<UUID, UUID> slices = new HashMap<>();

    private @Nullable Layout layout;
    private @Nullable String commandColumns;

    /** @param config of one source */
    TableSearch(
            TailraceConfig config, String kind, OperatorDatabase database, Instant now, Deadline deadline, Gaps gaps) {
        this.names = config.source().tables();
        this.source = config.ceSource();
        this.kind = kind;
        this.table = names.qualified(kind.equals(Topics.EVENTS) ? names.outbox() : names.internalCommand());
        this.database = database;
        this.now = now;
        this.ordered = new TimeWindow(FIRST_ID, now.plus(Duration.ofDays(1)));
        this.deadline = deadline;
        this.gaps = gaps;
    }

    /** Returns one search for each of these kinds in each source. */
    static List<TableSearch> all(RowTracer tracer, List<String> kinds, Instant now, Deadline deadline, Gaps gaps) {
        return tracer.config().eachSource().stream()
                .flatMap(each -> kinds.stream()
                        .map(kind -> new TableSearch(each, kind, tracer.database(each.source()), now, deadline, gaps)))
                .toList();
    }

    /** Returns the newest matching rows of all tables. What fails is added to the gaps. */
    static List<ListedRow> newest(List<TableSearch> tables, TimeWindow window, Condition condition, int limit) {
        boolean isLong = window.since().plus(LONG_WINDOW).isBefore(window.until());
        Executor runner = isLong ? task -> Daemons.start("tailrace-search", task) : Runnable::run;
        List<CompletableFuture<List<ListedRow>>> scans = tables.stream()
                .map(each -> CompletableFuture.supplyAsync(() -> each.scan(window, condition, limit), runner))
                .toList();
        return scans.stream()
                .flatMap(scan -> scan.join().stream())
                .sorted(ListedRow.NEWEST_FIRST)
                .limit(limit)
                .toList();
    }

    /** Returns the newest matching rows of any age, in the caller's transaction. */
    List<ListedRow> newest(Connection connection, Condition condition, int limit) throws SQLException {
        chooseIndexPlans(connection);
        return new Scan(connection, TimeWindow.UNBOUNDED, condition, limit, new ArrayList<>()).run();
    }

    /**
     * Returns the newest matching commands that were written before a time, and still wait or are dead. It reads the whole table by its pages, which is
     * far faster than following the ids back to the first.
     */
    List<ListedRow> unfinishedBefore(Instant end, Condition condition, int limit) {
        List<ListedRow> found = new ArrayList<>();
        read(connection -> {
            Scan scan = new Scan(
                    connection, new TimeWindow(Instant.MIN, end), Condition.UNFINISHED.and(condition), limit, found);
            scan.byPages(
                    layout(connection),
                    percent ->
                            ("The time ran out after %s %% of the commands of %s, so older commands that still wait may be"
                                            + " missing. Give the command line a longer --timeout.")
                                    .formatted(percent, source));
            return found;
        });
        return found;
    }

    private List<ListedRow> scan(TimeWindow window, Condition condition, int limit) {
        List<ListedRow> found = new ArrayList<>();
        read(connection -> new Scan(connection, window, condition, limit, found).run());
        return found;
    }

    /** Removes from the set the ids that this table has. */
    void removeStored(Set<UUID> ids) {
        String sql = "SELECT DISTINCT id FROM %s WHERE %s"
                .formatted(table, Condition.oneOf("id", ids).sql());
        read(connection -> ids.removeAll(Set.copyOf(Sql.list(connection, sql, row -> row.getObject(1, UUID.class)))));
    }

    private void read(OperatorDatabase.SqlCallback<?> work) {
        gaps.attempt(
                source,
                () -> database.read("searching the " + kind, connection -> {
                    chooseIndexPlans(connection);
                    return work.apply(connection);
                }));
    }

    private static void chooseIndexPlans(Connection connection) throws SQLException {
        // A generic plan knows no range of ids.
        Sql.run(connection, "SELECT set_config('plan_cache_mode', 'force_custom_plan', true), " + IndexPlans.SETTINGS);
    }

    private Layout layout(Connection connection) throws SQLException {
        if (layout == null) {
            Layout stored = Sql.one(
                    connection,
                    LAYOUT,
                    row -> new Layout(row.getLong(1), Math.max(1, row.getInt(2)), row.getBoolean(3)),
                    table,
                    table);
            boolean isOrdered = stored.isOrdered && stored.pages * stored.partitions > PAGES_PER_STATEMENT;
            for (String range : otherIds()) {
                isOrdered = isOrdered && nthId(connection, range, MAX_OTHER_IDS).isEmpty();
            }
            layout = new Layout(stored.pages, stored.partitions, isOrdered);
        }
        return layout;
    }

    private String commandColumns(Connection connection) throws SQLException {
        if (commandColumns == null) {
            commandColumns =
                    COMMAND_COLUMNS.formatted(StateSql.read(connection, names).of(WorkTable.COMMANDS));
        }
        return commandColumns;
    }

    private List<String> otherIds() {
        return List.of(
                "id < '%s'".formatted(TimeIds.before(ordered.since())),
                "id >= '%s'".formatted(TimeIds.before(ordered.until())));
    }

    private Optional<UUID> nthId(Connection connection, String range, int skipped) throws SQLException {
        String sql = "SELECT id FROM %s WHERE %s ORDER BY id DESC OFFSET %s LIMIT 1".formatted(table, range, skipped);
        return Sql.first(connection, sql, row -> row.getObject(1, UUID.class));
    }

    private static String between(UUID start, UUID end) {
        return "id >= '%s' AND id < '%s'".formatted(start, end);
    }

    /** One pass over the window. */
    private final class Scan {

        private final Connection connection;
        private final TimeWindow window;
        private final Condition condition;
        private final int limit;

        /** The newest rows so far, which are kept if a later statement fails. */
        private final List<ListedRow> found;

        Scan(Connection connection, TimeWindow window, Condition condition, int limit, List<ListedRow> found) {
            this.connection = connection;
            this.window = window;
            this.condition = condition.and(Condition.of(
                    "written >= ? AND written < ?", TimeIds.millis(window.since()), TimeIds.millis(window.until())));
            this.limit = limit;
            this.found = found;
        }

        List<ListedRow> run() throws SQLException {
            Layout known = layout(connection);
            if (known.isOrdered) {
                byIds();
            } else {
                byPages(
                        known,
                        percent ->
                                ("The time ran out after %s %% of the %s of %s. The whole table must be read, because it has"
                                                + " no ordered index on ids of version 7. Give the command line a longer --timeout.")
                                        .formatted(percent, kind, source));
            }
            return found;
        }

        private void byIds() throws SQLException {
            for (String range : otherIds()) {
                select(range);
            }
            UUID first = TimeIds.before(clamp(window.since()));
            // All windows that reach the present begin alike, and so share their slices.
            UUID end = TimeIds.before(window.until().isAfter(now) ? ordered.until() : clamp(window.until()));
            while (!end.equals(first) && !isFullAfter(end)) {
                if (deadline.isExpired()) {
                    gaps.add(("The time ran out, so the %s of %s before %s were not searched. Search"
                                    + " a shorter time range, or search again with that time as the end.")
                            .formatted(
                                    kind,
                                    source,
                                    TimeText.format(
                                            Collections.min(List.of(now, timeOf(end)))
                                                    .plusSeconds(1),
                                            ZoneOffset.UTC)));
                    return;
                }
                UUID start = sliceBefore(end, first);
                select(between(start, end));
                end = start;
            }
        }

        private UUID sliceBefore(UUID end, UUID first) throws SQLException {
            if (!slices.containsKey(end)) {
                nthId(connection, between(first, end), ROWS_PER_STATEMENT).ifPresent(start -> slices.put(end, start));
            }
            UUID start = slices.getOrDefault(end, first);
            return timeOf(start).isBefore(timeOf(first)) ? first : start;
        }

        private boolean isFullAfter(UUID end) {
            return found.size() == limit && found.get(limit - 1).writtenAt().isAfter(timeOf(end));
        }

        /** New rows fill the pages that a purge has freed, so any page can hold rows of the window. */
        void byPages(Layout known, LongFunction<String> gap) throws SQLException {
            long step = Math.max(1, PAGES_PER_STATEMENT / known.partitions);
            for (long end = known.pages; end > 0; end -= step) {
                if (deadline.isExpired()) {
                    gaps.add(gap.apply(100 - 100 * end / known.pages));
                    return;
                }
                select("location > '(%s,0)' AND location < '(%s,0)' AND %s"
                        .formatted(Math.max(0, end - step), end, mayBeAmongNewest()));
            }
        }

        /** Spares most rows the computation of their time, which costs several times more than reading them. */
        private String mayBeAmongNewest() {
            Instant last =
                    found.size() < limit ? Instant.MIN : found.get(limit - 1).writtenAt();
            return ordered.contains(last)
                    ? "(stored_at >= '%s' OR %s)"
                            .formatted(last, between(TimeIds.before(last), TimeIds.before(ordered.until())))
                    : "true";
        }

        /** Sorts the matches, because PostgreSQL reads a range forwards faster than backwards. */
        private void select(String range) throws SQLException {
            boolean isEvents = kind.equals(Topics.EVENTS);
            String rows = ROWS.formatted(
                    isEvents ? EVENT_COLUMNS : commandColumns(connection),
                    between(TimeIds.before(ordered.since()), TimeIds.before(ordered.until())),
                    isEvents ? "occurred_at" : "created_at",
                    table);
            String sql = "%s WHERE %s AND %s ORDER BY written DESC, id DESC LIMIT %s"
                    .formatted(rows, range, condition.sql(), limit);
            found.addAll(Sql.list(connection, sql, this::map, condition.values().toArray()));
            found.sort(ListedRow.NEWEST_FIRST);
            found.subList(Math.min(limit, found.size()), found.size()).clear();
        }

        private ListedRow map(ResultSet row) throws SQLException {
            return new ListedRow(
                    source,
                    kind,
                    row.getString(1),
                    row.getString(2),
                    Optional.ofNullable(row.getString(3)),
                    Optional.ofNullable(row.getString(4)),
                    Instant.ofEpochMilli(row.getLong(5)),
                    Optional.ofNullable(row.getString(6)),
                    Optional.ofNullable(row.getString(9)).map(RowState::valueOf),
                    row.getInt(7),
                    Optional.ofNullable(row.getObject(8, OffsetDateTime.class)).map(OffsetDateTime::toInstant));
        }

        private Instant clamp(Instant time) {
            return Collections.min(List.of(ordered.until(), Collections.max(List.of(ordered.since(), time))));
        }

        private static Instant timeOf(UUID bound) {
            return Instant.ofEpochMilli(bound.getMostSignificantBits() >>> 16);
        }
    }
}
