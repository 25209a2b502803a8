package io.tailrace.operations.erase;

import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.name.TableNames;
import io.tailrace.operations.erase.Row.State;
import io.tailrace.postgres.Sql;
import java.sql.Array;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Gatherers;
import org.jspecify.annotations.Nullable;

/**
 * Cancels events in one subscription, and clears the key and the error of their inbox rows. No row is deleted, because
 * its event is still in Kafka: it would start over, or {@code verify} would call it skipped. All statements use the
 * primary key.
 *
 * @param source as in {@code ce_source}
 */
record InboxRows(TableNames tables, String source, SubscriptionConfig subscription) implements ChannelTable {

    private static final String OF_EVENTS = " WHERE subscription = ? AND event_id = ANY (?)";

    /** A row without a source is the mark of an application's own consumer. */
    private static final String READ = "SELECT event_id, event_name, ordering_key, " + Row.COLUMNS + """
            , source IS NULL AS is_foreign,
            CASE WHEN status = 'CANCELLED' AND ordering_key IS NULL AND last_error IS NULL
                THEN (extract(epoch FROM completed_at) * 1000)::bigint END AS erased_ms
            FROM %s""" + OF_EVENTS;

    /** A claim holds this lock while the handler runs, also if the event has no row yet. */
    private static final String LOCK_EVENTS =
            "SELECT id FROM unnest(?::uuid[]) AS id WHERE pg_try_advisory_xact_lock(%s(?::text, id))";

    private static final String LOCK_ROWS = "SELECT event_id FROM %s" + OF_EVENTS + " FOR UPDATE SKIP LOCKED";

    /** The router dispatches the event at once, and the executor's reply frees the key. */
    private static final String DISPATCH =
            "SELECT %s(d, d.turn + 1) FROM %s d" + OF_EVENTS + " AND status = 'PENDING' AND place IS NOT NULL";

    /** Also over COMPLETED, which a rerun would reopen. */
    private static final String CANCEL = """
            UPDATE %s SET status = 'CANCELLED', completed_at = clock_timestamp(), turn = turn + 1, ordering_key = NULL,
                last_error = NULL, not_before = NULL, hold = NULL, halts = false, claim_token = NULL, claimed_until = NULL
            """ + OF_EVENTS;

    /** In the order of {@code stamp_deliveries_behind}, which inserts without the events' locks, so the two cannot deadlock. */
    private static final String INSERT = """
            INSERT INTO %s (subscription, source, event_id, event_name, status, completed_at)
            SELECT ?, ?, e.id, e.name, 'CANCELLED', clock_timestamp() FROM unnest(?::uuid[], ?::text[]) AS e (id, name) ORDER BY e.id
            ON CONFLICT (subscription, event_id) DO NOTHING""";

    /**
     * @param rows those that are still to be erased, in the order of their events
     * @param hasErased whether others have been erased before
     */
    record Found(List<Row> rows, boolean hasErased) {}

    private record Stored(
            @Nullable String name,
            @Nullable String key,
            State state,
            long place,
            boolean isForeign,
            Optional<Instant> erasedAt) {

        /** Events may share an id. The row belongs to the one with its name and key. */
        Optional<Row> ifOpen(Row event) {
            return !isForeign && erasedAt.isEmpty() && event.name().equals(name) && Objects.equals(event.key(), key)
                    ? Optional.of(event.with(state, place))
                    : Optional.empty();
        }
    }

    @Override
    public String channel() {
        return subscription.name();
    }

    Found find(Connection connection, List<Event> events, Progress progress) throws SQLException {
        progress.begin("finding inbox rows of " + channel());
        // Events of the target may share an id, and then a row.
        Map<UUID, Row> rows = new LinkedHashMap<>();
        boolean hasErased = false;
        for (List<Event> batch : events.stream()
                .gather(Gatherers.windowFixed(Statements.READ_BATCH))
                .toList()) {
            Map<UUID, Stored> all = read(connection, Sql.array(connection, "uuid", batch, Event::id));
            for (Event event : batch) {
                Stored stored = all.get(event.id());
                if (stored != null) {
                    stored.ifOpen(event.withoutInboxRow()).ifPresent(row -> rows.putIfAbsent(row.id(), row));
                } else if (event.isTakenBy(subscription)) {
                    rows.putIfAbsent(event.id(), event.withoutInboxRow());
                }
            }
            hasErased |= all.values().stream().anyMatch(each -> each.erasedAt().isPresent());
            progress.add(batch.size());
        }
        return new Found(List.copyOf(rows.values()), hasErased);
    }

    @Override
    public Map<UUID, Row> take(Connection connection, List<Row> rows) throws SQLException {
        Array ids = Sql.array(connection, "uuid", rows, Row::id);
        Sql.RowMapper<UUID> id = row -> row.getObject(1, UUID.class);
        Set<UUID> free = Set.copyOf(
                Sql.list(connection, LOCK_EVENTS.formatted(tables.qualified("lock_key")), id, ids, channel()));
        Array freeIds = connection.createArrayOf("uuid", free.toArray());
        Set<UUID> locked = Set.copyOf(Sql.list(connection, LOCK_ROWS.formatted(table()), id, channel(), freeIds));
        Map<UUID, Stored> all = read(connection, ids);

        Map<UUID, Row> taken = new HashMap<>();
        for (Row row : rows) {
            Stored stored = all.get(row.id());
            boolean isOurs = (stored == null ? free : locked).contains(row.id());
            (stored == null ? Optional.of(row.with(State.ABSENT, Row.UNPLACED)) : stored.ifOpen(row))
                    .ifPresent(now -> taken.put(now.id(), isOurs ? now : now.with(State.BUSY, now.place())));
        }
        return taken;
    }

    @Override
    public void erase(Connection connection, List<Row> rows) throws SQLException {
        List<Row> absent =
                rows.stream().filter(row -> row.state() == State.ABSENT).toList();
        List<Row> present =
                rows.stream().filter(row -> row.state() != State.ABSENT).toList();
        Array ids = Sql.array(connection, "uuid", present, Row::id);
        // First, because the message needs the key.
        Sql.run(connection, DISPATCH.formatted(tables.qualified("emit_event_due"), table()), channel(), ids);
        Sql.run(connection, CANCEL.formatted(table()), channel(), ids);
        Sql.run(
                connection,
                INSERT.formatted(table()),
                channel(),
                source,
                Sql.array(connection, "uuid", absent, Row::id),
                Sql.array(connection, "text", absent, Row::name));
    }

    private Map<UUID, Stored> read(Connection connection, Array ids) throws SQLException {
        return Sql.map(connection, READ.formatted(table()), UUID.class, InboxRows::stored, channel(), ids);
    }

    private static Stored stored(ResultSet row) throws SQLException {
        return new Stored(
                row.getString("event_name"),
                row.getString("ordering_key"),
                Row.stateOf(row),
                Row.placeOf(row),
                row.getBoolean("is_foreign"),
                Optional.ofNullable(Sql.nullableLong(row, "erased_ms")).map(Instant::ofEpochMilli));
    }

    private String table() {
        return tables.qualified(TableNames.DELIVERY);
    }
}
