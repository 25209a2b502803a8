package io.tailrace.operations.work;

import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.name.NamePattern;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.redact.SecretMask;
import io.tailrace.contract.redact.SecretPaths;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.RowState;
import io.tailrace.operations.WorkTable;
import io.tailrace.operations.work.CommandInfo.Delivery;
import io.tailrace.operations.work.CommandInfo.Status;
import io.tailrace.operations.work.CommandInfo.Timing;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Counts and reads the commands of one database for operators. {@link RowActions} changes them. Opens a connection for
 * each call. Thread-safe.
 */
public final class CommandAdmin {

    private static final String COLUMNS = """
            id, command_name, ordering_key, tenant_id, status, attempts, turn, place, reason, hold, dedup_key,
            left(last_error, 8192) AS last_error, %s""".formatted(String.join(
            ", ",
            List.of("created_at", "run_at", "not_before", "first_failed_at", "failed_at", "completed_at").stream()
                    .map(CommandAdmin::formatUtc)
                    .toList()));

    private static final String FIND = """
            SELECT %s, %s AS state, %s AS runs,
                CASE WHEN status = 'COMPLETED' AND isfinite(completed_at) THEN completed_at END AS succeeded_at
            FROM unnest(?::uuid[]) WITH ORDINALITY AS given (wanted, ordinal) JOIN %s c ON c.id = wanted ORDER BY ordinal""";

    private static final String COUNTS =
            "SELECT %s, c.hold IS NOT NULL, count(*) FROM %s c %s WHERE command_name LIKE ? GROUP BY 1, 2";

    private final OperatorDatabase database;
    private final TableNames tables;
    private final String table;

    public CommandAdmin(SourceConfig source) {
        this(source, new OperatorDatabase(source));
    }

    private CommandAdmin(SourceConfig source, OperatorDatabase database) {
        this.database = database;
        this.tables = source.tables();
        this.table = tables.qualified(tables.internalCommand());
    }

    /** Returns an instance with the limits of {@link OperatorDatabase#forConsole}. */
    public static CommandAdmin forConsole(SourceConfig source) {
        return new CommandAdmin(source, OperatorDatabase.forConsole(source));
    }

    /** Counts commands by state. Scans the whole table. */
    public CommandCounts count(Optional<String> name) {
        return database.call("counting commands", connection -> count(connection, tables, name, 1));
    }

    /** @param share of the table's pages to read; below 1, the counts are extrapolated from a random sample */
    static CommandCounts count(Connection connection, TableNames tables, Optional<String> name, double share)
            throws SQLException {
        Sql.RowMapper<CommandCounts> group = row -> CommandCounts.of(
                RowState.valueOf(row.getString(1)), row.getBoolean(2), Math.round(row.getLong(3) / share));
        String sql = COUNTS.formatted(
                StateSql.read(connection, tables).of(WorkTable.COMMANDS),
                tables.qualified(tables.internalCommand()),
                // The same pages each time, so that a repeated estimate changes only with the table.
                share < 1 ? "TABLESAMPLE SYSTEM (" + 100 * share + ") REPEATABLE (0)" : "");
        return Sql.list(connection, sql, group, likePattern(name)).stream()
                .reduce(CommandCounts.NONE, CommandCounts::plus);
    }

    public Optional<CommandInfo> find(UUID id) {
        return database.call("reading a command", connection -> find(connection, tables, List.of(id))).stream()
                .findFirst();
    }

    /** Returns the commands in the order of their ids in the list, and omits those that do not exist. */
    public static List<CommandInfo> find(Connection connection, TableNames tables, List<UUID> ids) throws SQLException {
        StateSql states = StateSql.read(connection, tables);
        String sql = FIND.formatted(
                COLUMNS,
                states.of(WorkTable.COMMANDS),
                states.runs(WorkTable.COMMANDS),
                tables.qualified(tables.internalCommand()));
        return Sql.list(connection, sql, CommandAdmin::mapCommand, Sql.array(connection, "uuid", ids, id -> id));
    }

    /**
     * Returns a command's payload for display, or empty if it has none. Binary data is shown as {@code \x} and hex
     * digits.
     *
     * @param secrets the paths to redact; a payload that cannot be redacted is masked entirely
     */
    public Optional<String> payload(UUID id, SecretPaths secrets) {
        String sql = "SELECT payload::text, payload_binary, content_type FROM " + table + " WHERE id = ?";
        Sql.RowMapper<Optional<String>> shown =
                row -> formatPayload(row.getString(1), row.getBytes(2), row.getString(3), secrets);
        return database.list("reading a payload", sql, shown, id).stream()
                .flatMap(Optional::stream)
                .findFirst();
    }

    private static Optional<String> formatPayload(
            @Nullable String text, byte @Nullable [] binary, @Nullable String contentType, SecretPaths secrets) {
        if (text != null) {
            return Optional.of(
                    secrets.redact(Bytes.utf8(text), Objects.requireNonNullElse(contentType, "application/json"))
                            .map(Bytes::utf8)
                            .orElse(SecretMask.REDACTED));
        }
        return Optional.ofNullable(binary)
                .map(bytes -> secrets.redact(Bytes.of(bytes), contentType)
                        .map(cut -> "\\x" + HexFormat.of().formatHex(cut.array()))
                        .orElse(SecretMask.REDACTED));
    }

    /** Returns those of the commands whose cancellation waits for the end of their run. */
    public Set<UUID> cancelRequested(List<UUID> ids) {
        return database.call("reading cancellations", connection -> CancelRequests.among(connection, tables, ids));
    }

    private static CommandInfo mapCommand(ResultSet row) throws SQLException {
        long packed = row.getLong("place");
        Optional<String> place = row.wasNull()
                ? Optional.empty()
                : Optional.of(Place.unpacked(packed).text());
        Optional<Instant> succeededAt = Optional.ofNullable(row.getObject("succeeded_at", OffsetDateTime.class))
                .map(OffsetDateTime::toInstant);
        Runs runs = Runs.parse(row.getString("runs"), row.getInt("attempts"), succeededAt);
        return new CommandInfo(
                row.getObject("id", UUID.class),
                row.getString("command_name"),
                text(row, "ordering_key"),
                text(row, "tenant_id"),
                Status.valueOf(row.getString("status")),
                RowState.valueOf(row.getString("state")),
                new Timing(
                        row.getString("created_at"),
                        row.getString("run_at"),
                        text(row, "not_before"),
                        text(row, "first_failed_at"),
                        text(row, "failed_at"),
                        text(row, "completed_at")),
                new Delivery(
                        row.getInt("attempts"),
                        runs,
                        row.getInt("turn"),
                        place,
                        text(row, "reason"),
                        text(row, "hold")),
                text(row, "dedup_key"),
                text(row, "last_error").orElse(""));
    }

    private static Optional<String> text(ResultSet row, String column) throws SQLException {
        return Optional.ofNullable(row.getString(column));
    }

    private static String likePattern(Optional<String> name) {
        return name.map(CommandAdmin::likePattern).orElse("%");
    }

    /** Converts a name or {@link NamePattern} to a LIKE pattern. */
    public static String likePattern(String name) {
        return new NamePattern(name).like();
    }

    /** Returns SQL that formats a timestamp column in UTC, truncated to milliseconds. */
    private static String formatUtc(String column) {
        return "CASE WHEN isfinite(%1$s) THEN to_char(%1$s AT TIME ZONE 'UTC', 'YYYY-MM-DD\"T\"HH24:MI:SS.MS\"Z\"') ELSE %1$s::text END AS %1$s"
                .formatted(column);
    }
}
