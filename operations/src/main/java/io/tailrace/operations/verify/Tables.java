package io.tailrace.operations.verify;

import io.tailrace.contract.config.InboundConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.PauseKind;
import io.tailrace.operations.TimeIds;
import io.tailrace.postgres.IndexPlans;
import io.tailrace.postgres.Sql;
import io.tailrace.postgres.StandbyNames;
import io.tailrace.postgres.moved.MovedTableCheck;
import io.tailrace.postgres.outbox.ScrubFlag;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Gatherers;

/**
 * Reads the rows of one source. Each statement is a short transaction of its own, and locks no row.
 * It fails if row security would hide rows. Not thread-safe.
 */
final class Tables {

    private static final int ROWS_PER_STATEMENT = 5_000;
    private static final int PAGES_PER_STATEMENT = 1_024;

    /** An outbox of this size is always scanned, which also finds ids whose time is not that of their insert. */
    private static final long SMALL_BYTES = 8L << 20;

    /** The clock of an application that makes its own ids may differ by this much from the database's. */
    private static final long ID_MARGIN_MILLIS = Duration.ofMinutes(1).toMillis();

    /** An id below this time or far in the future is not ordered by time. Random ids are nearly all outside. */
    private static final long FIRST_ID_MILLIS =
            Instant.parse("2020-01-01T00:00:00Z").toEpochMilli();

    private static final String SETTINGS =
            "SELECT set_config('row_security', 'off', true), set_config('max_parallel_workers_per_gather', '0', true), "
                    + IndexPlans.SETTINGS;

    private static final String INSERTED = """
            coalesce((SELECT max(d.inserted_at) FROM %s d WHERE d.id = r.id AND d.occurred_at = r.occurred_at), r.occurred_at)""";

    /** An invalid name can be as large as a whole row. */
    private static final String ROWS = """
            SELECT r.id, left(%s, 1024), r.ordering_key, %s, date_part('epoch', %s), %s, %s FROM %s r WHERE\s""";

    /** Whether a row is younger than the view, and so had its insert time recorded. A negative age has wrapped around. */
    private static final String IS_DATED = """
            age(r.xmin) <= (SELECT CASE WHEN age(t.xmin) < 0 THEN 2147483647 ELSE age(t.xmin) END FROM pg_type t
                             WHERE t.oid = (SELECT reltype FROM pg_class WHERE oid = '%s'::regclass))""";

    private static final String SIZE = """
            SELECT coalesce(sum(pages), 0), coalesce(max(pages), 0), current_setting('block_size')::bigint
              FROM (SELECT pg_relation_size(relid) / current_setting('block_size')::bigint
                      FROM (SELECT relid FROM pg_partition_tree(?::regclass) UNION SELECT ?::regclass) tree) leaves (pages)""";

    /** Names the first {@link HandledRow.Wait} that applies. The last condition uses the partial index on key and place. */
    private static final String STATES =
            """
            WITH paused AS MATERIALIZED (SELECT name, kind FROM %5$s)
            SELECT r.%1$s, r.status, r.xmin::text::bigint, r.place IS NOT NULL, r.announced_at IS NOT NULL,
                   CASE WHEN r.status <> 'PENDING' THEN 'NONE'
                        WHEN starts_with(r.hold, 'limit ') THEN 'LIMIT'
                        WHEN r.hold IS NOT NULL THEN
                             CASE (SELECT p.kind FROM paused p WHERE p.name = r.hold)
                                  WHEN '<missing>' THEN 'MISSING_HANDLER'
                                  WHEN '<broken>' THEN 'OPEN_BREAKER'
                                  ELSE 'PAUSE' END
                        WHEN r.claimed_until >= clock_timestamp() THEN 'EXTERNAL_HANDLER'
                        WHEN %2$s
                        WHEN EXISTS (SELECT FROM %3$s h WHERE %4$s h.ordering_key = r.ordering_key AND h.place < r.place
                                        AND h.place IS NOT NULL AND h.status IN ('PENDING', 'DEAD')
                                        AND (h.status = 'PENDING' OR h.halts))
                             THEN 'BEHIND'
                        ELSE 'NONE' END,
                   CASE WHEN starts_with(r.hold, 'limit ') THEN split_part(r.hold, ' ', 2) ELSE '' END%6$s
              FROM %3$s r WHERE r.%1$s = ANY (?)""".replace("<missing>", PauseKind.MISSING.text()).replace("<broken>", PauseKind.BROKEN.text());

    private static final String INBOX_ENTRY =
            ", r.event_name, coalesce(r.ordering_key, ''), coalesce(r.raw_partition, -1), coalesce(r.raw_offset, -1), (date_part('epoch', r.created_at) * 1000)::bigint";

    private static final String NEVER_DUE = "greatest(r.run_at, r.not_before) = 'infinity' THEN 'NEVER_DUE'";

    /** A rerun reopens rows some time before it sends them.  */
    private static final String REOPENED = "r.rerun IS NOT NULL THEN 'RERUN'";

    private final Connection connection;
    private final TailraceConfig config;
    private final String outbox;
    private final String commands;
    private final Progress progress;

    Tables(Connection connection, TailraceConfig config, Progress progress) throws SQLException {
        TableNames names = config.source().tables();
        this.connection = connection;
        this.config = config;
        this.outbox = names.qualified(names.outbox());
        this.commands = names.qualified(names.internalCommand());
        this.progress = progress;
        connection.setAutoCommit(false);
    }

    /** The qualified name. */
    String outbox() {
        return outbox;
    }

    /**
     * Adds the events or commands that were inserted in the window. Time-ordered ids are found by their index.
     *
     * @return false if no index finds some rows, and the table is too large to be searched for them
     */
    boolean readInserted(String channel, VerifyRound round, long now, long scanBytes, Consumer<Fact> reader)
            throws SQLException {
        boolean isOutbox = channel.equals(Topics.EVENTS);
        String table = isOutbox ? outbox : commands;
        String select = isOutbox ? selectEvents() : selectCommands();
        Sql.RowMapper<Fact> mapper = row -> toFact(row, channel, round);
        UUID first = idAt(round.readFrom());
        long end = Math.min(round.until(), now) + ID_MARGIN_MILLIS;
        // A row without a stored insert time can be dated in the future.
        Consumer<Fact> inWindow = row -> {
            if (round.contains(row.time()) && row.time() < now + ID_MARGIN_MILLIS) {
                reader.accept(row);
            }
        };
        String recent = select + (isOutbox ? inserted() : "r.created_at") + " >= to_timestamp(?)";
        double since = round.since() / 1000.0;
        String page =
                select + "r.id > ? AND r.id <= ? ORDER BY r.id FETCH FIRST " + ROWS_PER_STATEMENT + " ROWS WITH TIES";
        List<Fact> rows;
        UUID after = idAt(Math.max(round.readFrom(), round.ids().from()));
        UUID upTo = idAt(Math.min(end, round.ids().until()));
        do {
            rows = query(page, mapper, after, upTo);
            rows.forEach(inWindow);
            progress.afterRows(rows.size());
            if (!rows.isEmpty()) {
                Fact newest = rows.getLast();
                after = newest.id();
                progress.tick(() -> "%s: up to %s".formatted(table, Instant.ofEpochMilli(newest.time())));
            }
        } while (rows.size() >= ROWS_PER_STATEMENT);

        boolean hasOtherIds = hasOtherIds(table, now);
        // A received event keeps the sender's id, which is as old as the receiver is late.
        boolean hasOldIds = isOutbox && !InboundConfig.of(config).isEmpty();
        if (!hasOtherIds
                && !hasOldIds
                && scanBytes != Long.MAX_VALUE
                && size(table).bytes() > (isOutbox ? SMALL_BYTES : scanBytes)) {
            return true;
        }
        String others = recent + " AND (r.id <= ? OR r.id > ?)";
        return scan(
                        table,
                        scanBytes,
                        range -> query(others + range, mapper, since, first, idAt(end))
                                .forEach(inWindow))
                || !hasOtherIds;
    }

    boolean isOutboxLargerThan(long bytes) throws SQLException {
        return size(outbox).bytes() > bytes;
    }

    private boolean hasOtherIds(String table, long now) throws SQLException {
        String sql =
                "SELECT min_id < ? OR max_id > ? FROM (SELECT id FROM %1$s ORDER BY id LIMIT 1) a (min_id), (SELECT id FROM %1$s ORDER BY id DESC LIMIT 1) b (max_id)"
                        .formatted(table);
        return query(sql, row -> row.getBoolean(1), idAt(FIRST_ID_MILLIS), idAt(now + ID_MARGIN_MILLIS))
                .contains(true);
    }

    /** Returns the earliest time, from the given one, since which the index of neither table has more rows than this. */
    long startOfNewest(long rows, long from, long now) throws SQLException {
        long start = from;
        for (String table : List.of(outbox, commands)) {
            String sql = "SELECT id FROM %s WHERE id > ? AND id < ? ORDER BY id DESC OFFSET ? LIMIT 1".formatted(table);
            for (UUID id : query(sql, row -> row.getObject(1, UUID.class), idAt(start), idAt(now + 1), rows)) {
                start = (id.getMostSignificantBits() >>> 16) + 1;
            }
        }
        return start;
    }

    /** Reads all events and commands with these ids, of any age. */
    List<Fact> readById(VerifyRound round, Collection<UUID> ids) throws SQLException {
        List<Fact> rows = queryByIds(selectEvents() + "r.id = ANY (?)", row -> toFact(row, Topics.EVENTS, round), ids);
        rows.addAll(queryByIds(selectCommands() + "r.id = ANY (?)", row -> toFact(row, Topics.COMMANDS, round), ids));
        return rows;
    }

    /** Adds {@link Fact.Kind#SCRUBBED} where it applies. Nearly all events have a raw record, and are not looked up. */
    void addScrubbed(Map<UUID, List<Fact>> byId) throws SQLException {
        List<UUID> uncaptured = byId.values().stream()
                .filter(facts -> facts.stream().noneMatch(Fact::isRaw))
                .flatMap(facts -> Fact.select(facts, Fact.Kind.ROW).stream())
                .filter(row -> row.channel().equals(Topics.EVENTS))
                .map(Fact::id)
                .distinct()
                .toList();
        String sql = ScrubFlag.selectFlagged(config.source().tables());
        for (UUID id : queryByIds(sql, row -> row.getObject(1, UUID.class), uncaptured)) {
            List<Fact> facts = new ArrayList<>(byId.getOrDefault(id, List.of()));
            facts.add(Fact.of(id, Fact.Kind.SCRUBBED, Topics.EVENTS, "", 0));
            byId.put(id, facts);
        }
    }

    /** @param channel commands or a subscription */
    Map<UUID, HandledRow> states(String channel, Collection<UUID> ids) throws SQLException {
        // The name of a subscription has only letters, digits, '_' and '-'.
        String pauses = "%s('%s')".formatted(config.source().tables().qualified("held_names"), channel);
        String sql = channel.equals(Topics.COMMANDS)
                ? STATES.formatted("id", NEVER_DUE, commands, "", pauses, "")
                : STATES.formatted(
                                "event_id",
                                REOPENED,
                                config.source().tables().qualified(TableNames.DELIVERY),
                                "h.subscription = r.subscription AND h.source = r.source AND",
                                pauses,
                                INBOX_ENTRY)
                        + " AND r.subscription = '" + channel + "'";
        Map<UUID, HandledRow> states = new HashMap<>();
        queryByIds(
                        sql,
                        row -> Map.entry(
                                row.getObject(1, UUID.class),
                                new HandledRow(
                                        row.getString(2),
                                        row.getLong(3),
                                        row.getBoolean(4),
                                        row.getBoolean(5),
                                        HandledRow.Wait.valueOf(row.getString(6)),
                                        row.getString(7),
                                        channel.equals(Topics.COMMANDS) ? null : toEntry(row))),
                        ids)
                .forEach(each -> states.put(each.getKey(), each.getValue()));
        return states;
    }

    private static InboxEntry toEntry(ResultSet row) throws SQLException {
        return new InboxEntry(row.getString(8), row.getString(9), row.getInt(10), row.getLong(11), row.getLong(12));
    }

    /** The faults of tables that were moved in. A row that their trigger has not copied leaves no other trace. */
    List<String> movedTableProblems() throws SQLException {
        try {
            return MovedTableCheck.problems(connection, config.source().tables());
        } catch (SQLException e) {
            if (!"42501".equals(e.getSQLState())) {
                throw e;
            }
            return List.of("the tables that were moved in cannot be checked. Grant SELECT on "
                    + config.source().tables().qualified(MovedTableCheck.DEFINITIONS));
        } finally {
            connection.rollback();
        }
    }

    /** The configured topics of other services that the receiver refuses to read. */
    List<String> refusedTopics() throws SQLException {
        String table = config.source().tables().qualified("inbound_position");
        List<InboundConfig> inbounds = InboundConfig.of(config);
        if (inbounds.isEmpty()) {
            return List.of();
        }
        String sql = "SELECT DISTINCT topic FROM " + table + " WHERE refusal IS NOT NULL ORDER BY 1";
        return query(sql, row -> row.getString(1)).stream()
                .filter(topic -> inbounds.stream().anyMatch(in -> in.topics().contains(topic)))
                .toList();
    }

    Duration slotTimeout(Duration patience) throws SQLException {
        return StandbyNames.slotTimeout(connection, config, patience);
    }

    private record Size(long pages, long largestPartition, long pageBytes) {
        long bytes() {
            return pages * pageBytes;
        }
    }

    private Size size(String table) throws SQLException {
        return query(SIZE, row -> new Size(row.getLong(1), row.getLong(2), row.getLong(3)), table, table)
                .getFirst();
    }

    interface PageVisitor {
        void visit(String condition) throws SQLException;
    }

    /** Visits the table in ranges of pages. Of a larger table it takes the last pages, where new rows are until vacuum frees others. */
    boolean scan(String table, long maxBytes, PageVisitor visitor) throws SQLException {
        Size size = size(table);
        long end = size.largestPartition();
        // A range covers the same pages of every partition.
        long start = size.bytes() <= maxBytes ? 0 : end - (long) (end * ((double) maxBytes / size.bytes()));
        for (long page = start; page < end; page += PAGES_PER_STATEMENT) {
            long done = page - start;
            progress.tick(() -> "%s: %,d of %,d pages".formatted(table, done, end - start));
            visitor.visit(" AND r.ctid >= '(%s,0)' AND r.ctid < '(%s,0)'".formatted(page, page + PAGES_PER_STATEMENT));
            progress.afterRows((int) Math.min(PAGES_PER_STATEMENT, end - page));
        }
        return start == 0;
    }

    private String selectEvents() {
        String isDated = IS_DATED.formatted(insertTimes().replace("'", "''"));
        return ROWS.formatted("r.event_name", "r.event_version", inserted(), isDated, "false", outbox);
    }

    private String selectCommands() {
        return ROWS.formatted("r.command_name", "1", "r.created_at", "true", "r.status = 'COMPLETED'", commands);
    }

    /** Returns the expression for the insert time of the outbox row {@code r}. */
    String inserted() {
        return INSERTED.formatted(insertTimes());
    }

    private String insertTimes() {
        return config.source().tables().qualified("event_insert_time");
    }

    private static Fact toFact(ResultSet row, String channel, VerifyRound round) throws SQLException {
        String name = row.getString(2);
        String key = round.printable(Objects.requireNonNullElse(row.getString(3), ""));
        int version =
                round.version(name, row.getObject(4) == null ? OptionalInt.empty() : OptionalInt.of(row.getInt(4)));
        long micros = Math.round(row.getDouble(5) * 1e6);
        UUID id = row.getObject(1, UUID.class);
        boolean isDated = row.getBoolean(6);
        long idMillis = id.getMostSignificantBits() >>> 16;
        boolean isOrdered = id.version() == 7 && idMillis >= FIRST_ID_MILLIS;
        // The occurred_at of a row without a stored insert time can lie long after its insert, which its id then tells.
        long time = !isDated && isOrdered ? Math.min(idMillis, micros / 1000) : micros / 1000;
        return new Fact(
                id,
                row.getBoolean(7) ? Fact.Kind.COMPLETED_ROW : Fact.Kind.ROW,
                channel,
                name,
                version,
                key,
                Fact.ANY,
                "",
                -1,
                -1,
                time,
                isDated || isOrdered ? time : Fact.UNDATED,
                0,
                new Fact.InsertTime(micros));
    }

    /** Sorts before every time-ordered id of this millisecond. */
    private static UUID idAt(long millis) {
        return TimeIds.before(Instant.ofEpochMilli(millis));
    }

    /** @param first the parameters that come before the ids */
    <T> List<T> queryByIds(String sql, Sql.RowMapper<T> mapper, Collection<UUID> ids, Object... first)
            throws SQLException {
        List<T> rows = new ArrayList<>();
        for (List<UUID> batch :
                ids.stream().gather(Gatherers.windowFixed(ROWS_PER_STATEMENT)).toList()) {
            Object[] parameters = Arrays.copyOf(first, first.length + 1);
            parameters[first.length] = Sql.array(connection, "uuid", batch, id -> id);
            rows.addAll(query(sql, mapper, parameters));
        }
        return rows;
    }

    /** Like {@link #query}, for more rows than fit in memory. */
    <T> void stream(String sql, Sql.RowMapper<T> mapper, Consumer<T> reader, Object... parameters) throws SQLException {
        Sql.run(connection, SETTINGS);
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            for (int i = 0; i < parameters.length; i++) {
                statement.setObject(i + 1, parameters[i]);
            }
            statement.setFetchSize(ROWS_PER_STATEMENT);
            ResultSet row = statement.executeQuery();
            while (row.next()) {
                reader.accept(mapper.map(row));
            }
        }
        connection.commit();
    }

    <T> List<T> query(String sql, Sql.RowMapper<T> mapper, Object... parameters) throws SQLException {
        Sql.run(connection, SETTINGS);
        List<T> rows = Sql.list(connection, sql, mapper, parameters);
        connection.commit();
        return rows;
    }
}
