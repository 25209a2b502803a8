package io.tailrace.testing;

import io.tailrace.contract.name.NamePattern;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Origin;
import io.tailrace.contract.record.Place;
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
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The SQL that {@link TailraceTesting} runs on the outbox and command tables. Never ends a transaction. Immutable. */
final class Rows {

    private static final String CONTENT_COLUMNS =
            "ordering_key, payload::text, payload_binary, content_type, headers::text, tenant_id, user_id, user_roles,"
                    + " correlation_id, causation_id, traceparent";

    private static final String DUE_COLUMNS =
            "id, command_name, ordering_key, turn, attempts, place, greatest(run_at, not_before) AS due_at";

    /** Due commands whose name is not paused, by due time and then by insert time. */
    private static final String DUE = """
            SELECT %s FROM %s c
            WHERE status = 'PENDING' AND hold IS NULL AND greatest(run_at, not_before) <= coalesce(?, pg_catalog.clock_timestamp())
                AND NOT EXISTS (SELECT FROM %s p WHERE p.subscription = 'commands' AND %s)
            ORDER BY due_at, created_at, id""";

    private static final String SHIFT_DUE_TIMES = """
            UPDATE %s SET run_at = run_at + ? * interval '1 microsecond', not_before = not_before + ? * interval '1 microsecond'
            WHERE id = ? RETURNING id""";

    private final TableNames names;
    private final String commands;

    Rows(TableNames names) {
        this.names = names;
        this.commands = names.qualified(names.internalCommand());
    }

    interface ResultMapper<T> {
        T read(ResultSet row) throws SQLException;
    }

    /**
     * The fields needed to claim a command.
     *
     * @param at the due time, which may be in the future
     */
    record Due(
            UUID id,
            String name,
            @Nullable String key,
            int turn,
            int attempts,
            @Nullable Place place,
            Instant at) {}

    List<ScheduledCommand> commands(Connection connection) throws SQLException {
        String sql =
                "SELECT id, command_name, %s, run_at, dedup_key, status, attempts, last_error FROM %s ORDER BY created_at, id";
        return list(connection, sql.formatted(CONTENT_COLUMNS, commands), Rows::readCommand);
    }

    List<PublishedEvent> events(Connection connection) throws SQLException {
        String sql = "SELECT id, event_name, %s, event_version FROM %s ORDER BY occurred_at, id";
        return list(connection, sql.formatted(CONTENT_COLUMNS, names.qualified(names.outbox())), Rows::readEvent);
    }

    /** @param by the latest due time to include; null for the database's current time */
    List<Due> findDue(Connection connection, @Nullable Instant by) throws SQLException {
        String sql = DUE.formatted(
                DUE_COLUMNS, commands, names.qualified("pause"), NamePattern.sqlMatches("p.name", "c.command_name"));
        return list(connection, sql, Rows::readDueCommand, by == null ? null : by.atOffset(ZoneOffset.UTC));
    }

    Optional<Due> findById(Connection connection, UUID id) throws SQLException {
        String sql = "SELECT " + DUE_COLUMNS + " FROM " + commands + " WHERE id = ?";
        return list(connection, sql, Rows::readDueCommand, id).stream().findFirst();
    }

    int countPending(Connection connection, List<UUID> ids) throws SQLException {
        String sql = "SELECT count(*) FROM " + commands + " WHERE status = 'PENDING' AND id = ANY (?)";
        return list(connection, sql, row -> row.getInt(1), connection.createArrayOf("uuid", ids.toArray()))
                .get(0);
    }

    /** Returns the place after the highest one in the table. */
    Place nextPlace(Connection connection) throws SQLException {
        String sql = "SELECT coalesce(max(place) + 1, 0) FROM " + commands;
        return list(connection, sql, row -> Place.unpacked(row.getLong(1))).get(0);
    }

    /** Returns the database's real time, regardless of the test clock. */
    Instant now(Connection connection) throws SQLException {
        return list(connection, "SELECT pg_catalog.clock_timestamp() AS now", row -> readInstant(row, "now"))
                .get(0);
    }

    /** Shifts the times at which a command and its retry are due. */
    void shiftDueTimes(Connection connection, UUID id, Duration by) throws SQLException {
        long micros = ChronoUnit.MICROS.between(Instant.EPOCH, Instant.EPOCH.plus(by));
        list(connection, SHIFT_DUE_TIMES.formatted(commands), row -> true, micros, micros, id);
    }

    /** Returns when a waiting command is due again. */
    Optional<Instant> retryTime(Connection connection, UUID id) throws SQLException {
        String sql = "SELECT not_before FROM " + commands + " WHERE id = ? AND not_before IS NOT NULL";
        return list(connection, sql, row -> readInstant(row, "not_before"), id).stream()
                .findFirst();
    }

    /** Changes a setting until the transaction ends. */
    static void setLocal(Connection connection, String name, String value) throws SQLException {
        list(connection, "SELECT pg_catalog.set_config(?, ?, true)", row -> true, name, value);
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
                Optional.ofNullable(row.getString("dedup_key")),
                new ScheduledCommand.State(
                        row.getString("status"),
                        row.getInt("attempts"),
                        Optional.ofNullable(row.getString("last_error"))),
                readContent(row));
    }

    private static PublishedEvent readEvent(ResultSet row) throws SQLException {
        Integer version = row.getObject("event_version", Integer.class);
        return new PublishedEvent(
                row.getObject("id", UUID.class),
                row.getString("event_name"),
                version == null ? OptionalInt.empty() : OptionalInt.of(version),
                Optional.ofNullable(row.getString("ordering_key")),
                readOrigin(row),
                readContent(row));
    }

    private static Due readDueCommand(ResultSet row) throws SQLException {
        Long place = row.getObject("place", Long.class);
        return new Due(
                row.getObject("id", UUID.class),
                row.getString("command_name"),
                row.getString("ordering_key"),
                row.getInt("turn"),
                row.getInt("attempts"),
                place == null ? null : Place.unpacked(place),
                readInstant(row, "due_at"));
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
