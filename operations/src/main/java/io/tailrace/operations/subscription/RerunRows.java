package io.tailrace.operations.subscription;

import io.tailrace.contract.Deadline;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.RowName;
import io.tailrace.contract.redact.SecretPaths;
import io.tailrace.operations.NamedSql;
import io.tailrace.operations.OperationFailedException;
import io.tailrace.operations.TimeWindow;
import io.tailrace.postgres.Sql;
import java.sql.Array;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.UUID;

/**
 * Reads and reopens the inbox rows of events that a subscription is to handle again. Each call commits, and all
 * but the counts use the primary key.
 */
final class RerunRows {

    /** Events may share an id; the row belongs to the one with its name and key. */
    private static final String EVENTS = """
            WITH a (subscription, source, round) AS (VALUES (?::text, ?::text, ?::integer)),
            e AS (SELECT * FROM unnest(?::uuid[], ?::text[], ?::text[], ?::integer[], ?::bigint[], ?::bigint[])
                AS u (id, name, key, raw_partition, raw_offset, place))
            %s WHERE d.subscription = a.subscription AND d.event_id = e.id
                AND (d.source IS NULL OR (d.source, d.event_name, d.ordering_key) IS NOT DISTINCT FROM (a.source, e.name, e.key))
            """;

    private static final String READ = EVENTS.formatted("""
            SELECT d.event_id, d.turn, CASE
                WHEN d.status = 'PENDING' AND d.rerun = a.round AND d.place = e.place THEN 'UNDER_WAY'
                WHEN d.status <> 'COMPLETED' THEN 'NOT_COMPLETED'
                WHEN d.rerun >= a.round THEN 'ALREADY_RERUN' ELSE 'RERUN' END
            FROM a, e, ${inbox} d""");

    private static final String SAME_RECORD =
            EVENTS.formatted("SELECT d.event_id, d.turn, 'RERUN' FROM a, e, ${inbox} d")
                    + "AND d.raw_offset = e.raw_offset";

    /** Sets not_before, so that upkeep does not treat the reopened row as overdue at once. */
    private static final String REOPEN =
            EVENTS.formatted("""
            UPDATE ${inbox} d SET status = 'PENDING', rerun = a.round, turn = d.turn + 1, attempts = 0, place = e.place,
                not_before = clock_timestamp(), completed_at = NULL, last_error = NULL, first_failed_at = NULL, failed_at = NULL,
                reason = NULL, announced_at = NULL, source = a.source, event_name = e.name, ordering_key = e.key,
                raw_partition = e.raw_partition, raw_offset = e.raw_offset, claimed_until = NULL
            FROM a, e""") + "AND d.status = 'COMPLETED' AND coalesce(d.rerun, 0) < a.round";

    /** Uses the partial index on key and place. */
    private static final String FOLLOWS_REOPENED = """
             AND EXISTS (SELECT FROM ${inbox} b WHERE (b.subscription, b.source, b.ordering_key) = (a.subscription, a.source, e.key)
                AND b.place < e.place AND b.status = 'PENDING' AND b.rerun = a.round)
            """;

    /** A webhook's request holds no lock. None begins behind a reopened row, so these only become fewer. */
    private static final String LEASED_OVERTAKERS =
            EVENTS.formatted("SELECT d.event_id, d.turn, 'NOT_COMPLETED' FROM a, e, ${inbox} d")
                    + "AND d.status = 'PENDING' AND d.claimed_until > clock_timestamp()" + FOLLOWS_REOPENED;

    private static final String WAIT_FOR_LEASES = "SELECT pg_sleep(0.1)";

    /** As long as a statement may wait for a handler's lock. */
    private static final Duration LONGEST_WAIT = Duration.ofSeconds(30);

    private static final String RETURNING = " RETURNING d.event_id, d.turn, 'RERUN'";

    /** The locks of an executor's claim. They are sorted, so that two reruns cannot deadlock; executors never wait. */
    private static final String LOCK_KEYS = """
            SELECT count(pg_advisory_xact_lock(l.id))
            FROM (SELECT DISTINCT %s(?::text, ?::text, k) FROM unnest(?::text[]) AS k ORDER BY 1) AS l (id)""";

    private static final String EXPIRED = """
            SELECT count(*) FROM ${inbox} d JOIN unnest(?::bigint[]) WITH ORDINALITY AS p (first_offset, n) ON d.raw_partition = p.n - 1
            WHERE d.subscription = ? AND d.source = ? AND d.status = 'COMPLETED' AND d.raw_offset < p.first_offset
                AND date_part('epoch', d.created_at) BETWEEN ? AND ?""";

    /** Both times lie in the window, so the commit between them does too. Leaves out what {@link #EXPIRED} counts. */
    private static final String SCRUBBED = """
            SELECT o.event_name, o.event_version, count(DISTINCT o.id) FROM ${inbox} d JOIN ${outbox} o ON o.id = d.event_id
            WHERE d.subscription = ? AND d.source = ? AND d.status = 'COMPLETED'
                AND (d.raw_offset < (?::bigint[])[d.raw_partition + 1]) IS NOT TRUE
                AND date_part('epoch', o.occurred_at) > ? AND date_part('epoch', d.created_at) < ?
                AND strpos(o.headers::text, ?) > 0 %s GROUP BY 1, 2""";

    record State(SubscriptionRerun.Outcome outcome, int revision) {}

    private final Connection connection;
    private final NamedSql names;
    private final String lockKeys;
    private final String source;
    private final String subscription;
    private final int round;

    RerunRows(Connection connection, TailraceConfig config, String subscription, int round) {
        this.connection = connection;
        this.names = NamedSql.of(config.source().tables());
        this.lockKeys = LOCK_KEYS.formatted(config.source().tables().qualified("lock_key"));
        this.source = config.ceSource();
        this.subscription = subscription;
        this.round = round;
    }

    /** Returns the outcome that a rerun would have for each event with an inbox row. */
    Map<UUID, State> read(List<InboxRow> events) throws SQLException {
        return query(READ, events);
    }

    /** Returns the ids whose inbox row stands for this very raw record, and not for another one with its id. */
    Set<UUID> findSameRecords(List<InboxRow> events) throws SQLException {
        return query(SAME_RECORD, events).keySet();
    }

    /**
     * Makes completed rows pending, once in a round. Waits for the running handlers and requests of their keys, so that
     * afterwards each later event of such a key is either completed or blocked.
     */
    Map<UUID, State> reopen(List<InboxRow> events) throws SQLException {
        connection.setAutoCommit(false);
        Sql.run(
                connection,
                lockKeys,
                subscription,
                source,
                Sql.array(connection, "text", events, InboxRow::orderingKey));
        Map<UUID, State> all = read(events);
        all.putAll(query(REOPEN + RETURNING, events));
        // Under the keys' locks, which a lease needs in order to end.
        boolean hasOvertakers = !query(LEASED_OVERTAKERS, events).isEmpty();
        connection.commit();
        connection.setAutoCommit(true);
        if (hasOvertakers) {
            all.putAll(awaitAndReopenOvertakers(events));
        }
        return all;
    }

    /** Reopens those completed rows that follow a reopened row of their key, and returns their number. */
    int reopenOvertakers(List<InboxRow> events) throws SQLException {
        return awaitAndReopenOvertakers(events).size();
    }

    private Map<UUID, State> awaitAndReopenOvertakers(List<InboxRow> events) throws SQLException {
        Deadline deadline = Deadline.after(LONGEST_WAIT);
        while (!query(LEASED_OVERTAKERS, events).isEmpty()) {
            if (deadline.isExpired()) {
                throw new OperationFailedException(
                        ("a request to the webhook of %s has not ended within %d s, or its executor has died; the reopened keys"
                                        + " wait until you run this again with the same instants")
                                .formatted(subscription, LONGEST_WAIT.toSeconds()));
            }
            Sql.run(connection, WAIT_FOR_LEASES);
        }
        return query(REOPEN + FOLLOWS_REOPENED + RETURNING, events);
    }

    /** Counts events first handled in the window whose raw record lies before its partition's first offset. */
    long countExpired(List<Long> firstOffsets, TimeWindow window) throws SQLException {
        Array firsts = connection.createArrayOf("bigint", firstOffsets.toArray());
        long since = window.since().getEpochSecond();
        long until = window.until().getEpochSecond() + 1;
        return Sql.one(
                connection, names.fill(EXPIRED), row -> row.getLong(1), firsts, subscription, source, since, until);
    }

    /**
     * Counts the completed events of the window whose outbox row was scrubbed.
     *
     * @param among empty for all events
     */
    long countScrubbed(
            SubscriptionConfig of, List<Long> firstOffsets, TimeWindow window, Optional<List<InboxRow>> among)
            throws SQLException {
        List<Object> parameters = new ArrayList<>(List.of(
                subscription,
                source,
                connection.createArrayOf("bigint", firstOffsets.toArray()),
                window.since().getEpochSecond() + 1,
                window.until().getEpochSecond(),
                '"' + SecretPaths.SCRUBBED_HEADER + '"'));
        if (among.isPresent()) {
            parameters.add(Sql.array(connection, "uuid", among.get(), InboxRow::id));
        }
        Sql.RowMapper<Long> countIfTaken = row -> {
            OptionalInt version = row.getObject(2) == null ? OptionalInt.empty() : OptionalInt.of(row.getInt(2));
            boolean isTaken = RowName.event(row.getString(1))
                    .name()
                    .filter(name -> of.takes(name, name.version(version).orElse(1)))
                    .isPresent();
            return isTaken ? row.getLong(3) : 0;
        };
        String sql = names.fill(SCRUBBED.formatted(among.isPresent() ? "AND d.event_id = ANY (?)" : ""));
        return Sql.list(connection, sql, countIfTaken, parameters.toArray()).stream()
                .mapToLong(Long::longValue)
                .sum();
    }

    private Map<UUID, State> query(String sql, List<InboxRow> events) throws SQLException {
        return Sql.map(
                connection,
                names.fill(sql),
                UUID.class,
                row -> new State(SubscriptionRerun.Outcome.valueOf(row.getString(3)), row.getInt(2)),
                subscription,
                source,
                round,
                Sql.array(connection, "uuid", events, InboxRow::id),
                Sql.array(connection, "text", events, InboxRow::name),
                Sql.array(connection, "text", events, InboxRow::orderingKey),
                Sql.array(connection, "integer", events, InboxRow::rawPartition),
                Sql.array(connection, "bigint", events, InboxRow::rawOffset),
                Sql.array(connection, "bigint", events, row -> row.place().packed()));
    }
}
