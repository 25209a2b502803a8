package io.tailrace.testing;

import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.BreakerScope;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Origin;
import io.tailrace.contract.record.Place;
import java.sql.Array;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The SQL that {@link TailraceTesting} runs on Tailrace's tables. Never ends a transaction. Not thread-safe. */
final class Rows {

    private static final String ORIGIN_COLUMNS =
            "tenant_id, user_id, user_roles, correlation_id, causation_id, traceparent";

    private static final String CONTENT_COLUMNS =
            "ordering_key, payload::text, payload_binary, content_type, headers::text, " + ORIGIN_COLUMNS;

    private static final String DUE_COLUMNS =
            "id, command_name AS name, ordering_key, turn, attempts, place, greatest(run_at, not_before) AS due_at, "
                    + ORIGIN_COLUMNS;

    /** Due commands whose name is not paused, by due time and then by insert time. */
    private static final String DUE = """
            SELECT %s FROM %s c
            WHERE status = 'PENDING' AND hold IS NULL AND greatest(run_at, not_before) <= coalesce(?, pg_catalog.clock_timestamp())
                AND id <> ALL (?) AND NOT EXISTS (SELECT FROM %s p WHERE p.subscription = 'commands' AND %s)
            ORDER BY due_at, created_at, id""";

    /** The events that a subscription has not finished, whether it takes them or not. */
    private static final String OPEN_EVENTS = """
            SELECT o.id, o.event_name AS name, o.event_version, o.ordering_key, d.turn, d.attempts, d.place, %s,
                coalesce(d.not_before, '-infinity') AS due_at,
                d.hold IS NOT NULL OR EXISTS (SELECT FROM %s p WHERE p.subscription = ? AND %s) AS is_paused
            FROM %s o LEFT JOIN %s d ON d.subscription = ? AND d.event_id = o.id
            WHERE coalesce(d.status, 'PENDING') = 'PENDING' AND o.id <> ALL (?)
            ORDER BY o.occurred_at, o.id""";

    private static final String SHIFT_RETRY_TIME = """
            UPDATE %s SET not_before = not_before + ? * interval '1 microsecond'
            WHERE subscription = ? AND event_id = ? RETURNING event_id""";

    private static final String SHIFT_DUE_TIMES = """
            UPDATE %s SET run_at = run_at + ? * interval '1 microsecond', not_before = not_before + ? * interval '1 microsecond'
            WHERE id = ? RETURNING id""";

    private static final String REDATE_ON_DEAD =
            "UPDATE %s SET run_at = ? WHERE causation_id = ? AND created_at >= ? RETURNING id";

    private final TableNames names;
    private final String commands;
    private final String outbox;
    private final String inbox;
    private List<UUID> ignored = List.of();

    Rows(TableNames names) {
        this.names = names;
        this.commands = names.qualified(names.internalCommand());
        this.outbox = names.qualified(names.outbox());
        this.inbox = names.qualified(TableNames.DELIVERY);
    }

    interface ResultMapper<T> {
        T read(ResultSet row) throws SQLException;
    }

    /**
     * The fields needed to claim a row.
     *
     * @param channel {@code commands}, or the subscription that handles an event
     * @param at the due time, which may be in the future
     */
    record Due(
            String channel,
            UUID id,
            String name,
            @Nullable String key,
            int turn,
            int attempts,
            @Nullable Place place,
            Instant at,
            Origin origin) {

        boolean isCommand() {
            return channel.equals(Topics.COMMANDS);
        }
    }

    record OpenEvent(Due row, OptionalInt version, boolean paused) {}

    /** Leaves the rows that exist now out of all lists. Returns their number. */
    int ignoreExisting(Connection connection) throws SQLException {
        String sql = "SELECT id FROM %s UNION ALL SELECT id FROM %s".formatted(outbox, commands);
        ignored = list(connection, sql, row -> row.getObject(1, UUID.class));
        return ignored.size();
    }

    /** Takes rows out of the order of their keys, so that they block no others. */
    void removePlaces(Connection connection, Collection<UUID> ids) throws SQLException {
        String sql = "UPDATE %s SET place = NULL WHERE %s = ANY (?) RETURNING 1";
        list(connection, sql.formatted(commands, "id"), _ -> true, array(connection, ids));
        list(connection, sql.formatted(inbox, "event_id"), _ -> true, array(connection, ids));
    }

    private static Array array(Connection connection, Collection<UUID> ids) throws SQLException {
        return connection.createArrayOf("uuid", ids.toArray());
    }

    List<OpenEvent> findOpenEvents(Connection connection, String subscription) throws SQLException {
        String sql = OPEN_EVENTS.formatted(
                ORIGIN_COLUMNS,
                names.qualified("pause"),
                BreakerScope.sqlCovers("p.name", "o.event_name", "o.tenant_id"),
                outbox,
                inbox);
        ResultMapper<OpenEvent> reader =
                row -> new OpenEvent(readDue(row, subscription), readVersion(row), row.getBoolean("is_paused"));
        return list(connection, sql, reader, subscription, subscription, array(connection, ignored));
    }

    List<ScheduledCommand> commands(Connection connection) throws SQLException {
        String sql =
                "SELECT id, command_name, %s, run_at, dedup_key, status, attempts, last_error FROM %s WHERE id <> ALL (?) ORDER BY created_at, id";
        return list(
                connection, sql.formatted(CONTENT_COLUMNS, commands), Rows::readCommand, array(connection, ignored));
    }

    List<PublishedEvent> events(Connection connection) throws SQLException {
        return events(connection, "id, event_name, event_version, " + CONTENT_COLUMNS, Rows::readEvent);
    }

    <T> List<T> events(Connection connection, String columns, ResultMapper<T> reader) throws SQLException {
        String sql = "SELECT %s FROM %s WHERE id <> ALL (?) ORDER BY occurred_at, id";
        return list(connection, sql.formatted(columns, outbox), reader, array(connection, ignored));
    }

    /** @param by the latest due time to include; null for the database's current time */
    List<Due> findDue(Connection connection, @Nullable Instant by) throws SQLException {
        String sql = DUE.formatted(
                DUE_COLUMNS,
                commands,
                names.qualified("pause"),
                BreakerScope.sqlCovers("p.name", "c.command_name", "c.tenant_id"));
        return list(
                connection,
                sql,
                Rows::readDueCommand,
                by == null ? null : by.atOffset(ZoneOffset.UTC),
                array(connection, ignored));
    }

    Optional<Due> findById(Connection connection, UUID id) throws SQLException {
        String sql = "SELECT " + DUE_COLUMNS + " FROM " + commands + " WHERE id = ?";
        return list(connection, sql, Rows::readDueCommand, id).stream().findFirst();
    }

    int countPending(Connection connection, List<UUID> ids) throws SQLException {
        String sql = "SELECT count(*) FROM " + commands + " WHERE status = 'PENDING' AND id = ANY (?)";
        return list(connection, sql, row -> row.getInt(1), array(connection, ids))
                .getFirst();
    }

    /** Returns the place after the highest one in the row's table. */
    Place nextPlace(Connection connection, Due due) throws SQLException {
        String sql = "SELECT coalesce(max(place) + 1, 0) FROM " + (due.isCommand() ? commands : inbox);
        return list(connection, sql, row -> Place.unpacked(row.getLong(1))).getFirst();
    }

    /** Returns the database's real time, regardless of the test clock. */
    Instant now(Connection connection) throws SQLException {
        return list(connection, "SELECT pg_catalog.clock_timestamp() AS now", row -> readInstant(row, "now"))
                .getFirst();
    }

    /** Shifts the times at which a row and its retry are due. */
    void shiftDueTimes(Connection connection, Due due, Duration by) throws SQLException {
        long micros = ChronoUnit.MICROS.between(Instant.EPOCH, Instant.EPOCH.plus(by));
        if (due.isCommand()) {
            list(connection, SHIFT_DUE_TIMES.formatted(commands), _ -> true, micros, micros, due.id());
        } else {
            list(connection, SHIFT_RETRY_TIME.formatted(inbox), _ -> true, micros, due.channel(), due.id());
        }
    }

    /**
     * Makes the command that a death has inserted due by the test clock, because the schema's function used the real time.
     *
     * @param started the real time at which the run began, whose own writes are rolled back
     */
    void redateOnDead(Connection connection, UUID dead, Instant started, Instant due) throws SQLException {
        list(
                connection,
                REDATE_ON_DEAD.formatted(commands),
                _ -> true,
                due.atOffset(ZoneOffset.UTC),
                dead.toString(),
                started.atOffset(ZoneOffset.UTC));
    }

    /** Returns when a waiting row is due again. */
    Optional<Instant> retryTime(Connection connection, Due due) throws SQLException {
        String sql = "SELECT not_before FROM %s WHERE %s AND not_before IS NOT NULL";
        ResultMapper<Instant> reader = row -> readInstant(row, "not_before");
        List<Instant> found = due.isCommand()
                ? list(connection, sql.formatted(commands, "id = ?"), reader, due.id())
                : list(
                        connection,
                        sql.formatted(inbox, "subscription = ? AND event_id = ?"),
                        reader,
                        due.channel(),
                        due.id());
        return found.stream().findFirst();
    }

    /** Changes a setting until the transaction ends. */
    static void setLocal(Connection connection, String name, String value) throws SQLException {
        list(connection, "SELECT pg_catalog.set_config(?, ?, true)", _ -> true, name, value);
    }

    static <T> List<T> list(Connection connection, String sql, ResultMapper<T> reader, @Nullable Object... parameters)
            throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            for (int i = 0; i < parameters.length; i++) {
                statement.setObject(i + 1, parameters[i]);
            }
            try (ResultSet rows = statement.executeQuery()) {
                List<T> results = new ArrayList<>();
                while (rows.next()) {
                    results.add(reader.read(rows));
                }
                return results;
            }
        }
    }

    private static ScheduledCommand readCommand(ResultSet row) throws SQLException {
        return new ScheduledCommand(
                row.getObject("id", UUID.class),
                row.getString("command_name"),
                Optional.ofNullable(row.getString("ordering_key")),
                readInstant(row, "run_at"),
                readOrigin(row),
                // OnDuplicate.QUEUE stores every other command under this prefix.
                Optional.ofNullable(row.getString("dedup_key"))
                        .map(key -> key.replaceFirst("^(tailrace\\.next:)?(tailrace\\.(all|tenant:[^:]*):)?", "")),
                new ScheduledCommand.State(
                        row.getString("status"),
                        row.getInt("attempts"),
                        Optional.ofNullable(row.getString("last_error"))),
                readContent(row));
    }

    private static PublishedEvent readEvent(ResultSet row) throws SQLException {
        return new PublishedEvent(
                row.getObject("id", UUID.class),
                row.getString("event_name"),
                readVersion(row),
                Optional.ofNullable(row.getString("ordering_key")),
                readOrigin(row),
                readContent(row));
    }

    static OptionalInt readVersion(ResultSet row) throws SQLException {
        Integer version = row.getObject("event_version", Integer.class);
        return version == null ? OptionalInt.empty() : OptionalInt.of(version);
    }

    private static Due readDueCommand(ResultSet row) throws SQLException {
        return readDue(row, Topics.COMMANDS);
    }

    private static Due readDue(ResultSet row, String channel) throws SQLException {
        Long place = row.getObject("place", Long.class);
        return new Due(
                channel,
                row.getObject("id", UUID.class),
                row.getString("name"),
                row.getString("ordering_key"),
                row.getInt("turn"),
                row.getInt("attempts"),
                place == null ? null : Place.unpacked(place),
                readInstant(row, "due_at"),
                readOrigin(row));
    }

    private static Instant readInstant(ResultSet row, String column) throws SQLException {
        OffsetDateTime time = row.getObject(column, OffsetDateTime.class);
        return time.equals(OffsetDateTime.MAX)
                ? Instant.MAX
                : time.equals(OffsetDateTime.MIN) ? Instant.MIN : time.toInstant();
    }

    private static Origin readOrigin(ResultSet row) throws SQLException {
        return new Origin(
                row.getString("tenant_id"),
                row.getString("user_id"),
                row.getString("user_roles"),
                row.getString("correlation_id"),
                row.getString("causation_id"),
                row.getString("traceparent"));
    }

    private static ScheduledCommand.Carried readContent(ResultSet row) throws SQLException {
        String text = row.getString("payload");
        byte[] binary = row.getBytes("payload_binary");
        return new ScheduledCommand.Carried(
                binary != null
                        ? Optional.of(Bytes.of(binary))
                        : Optional.ofNullable(text).map(Bytes::utf8),
                Optional.ofNullable(row.getString("content_type")),
                RowJson.readHeaders(row.getString("headers")));
    }
}
