package io.tailrace.operations.command;

import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.name.NamePattern;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.ControlAction;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.redact.SecretMask;
import io.tailrace.contract.redact.SecretPaths;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.RowState;
import io.tailrace.operations.command.CommandInfo.Delivery;
import io.tailrace.operations.command.CommandInfo.Status;
import io.tailrace.operations.command.CommandInfo.Timing;
import io.tailrace.postgres.Commits;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Counts, lists and changes the commands of one database for operators. A change locks the row and notifies the router
 * through the WAL in one transaction. Opens a connection for each call. Thread-safe.
 */
public final class CommandAdmin {

    public static final int MAX_LIST_SIZE = 10_000;

    private static final String COLUMNS = """
            id, command_name, ordering_key, tenant_id, status, attempts, turn, place, reason, hold, dedup_key,
            left(last_error, 8192) AS last_error, %s""".formatted(String.join(
            ", ",
            List.of("created_at", "run_at", "not_before", "first_failed_at", "failed_at", "completed_at").stream()
                    .map(CommandAdmin::formatUtc)
                    .toList()));

    private static final String COUNTS =
            "SELECT %s, c.hold IS NOT NULL, count(*) FROM %s c WHERE command_name LIKE ? GROUP BY 1, 2";

    private static final String CANCEL_DEAD = """
            WITH taken AS MATERIALIZED (SELECT c.id FROM %1$s c WHERE c.id = ? FOR UPDATE SKIP LOCKED),
            given AS (
                UPDATE %1$s c SET status = 'CANCELLED', completed_at = clock_timestamp(), hold = NULL, halts = false
                FROM taken WHERE c.id = taken.id AND c.status = 'DEAD' AND (? OR NOT c.halts) RETURNING c AS command)
            SELECT CASE WHEN (g.command).ordering_key IS NOT NULL THEN %2$s('%3$s', g.command) END FROM given g""";

    private final OperatorDatabase database;
    private final TableNames tables;
    private final String table;
    private final boolean isDryRun;

    public CommandAdmin(SourceConfig source) {
        this(source, new OperatorDatabase(source), false);
    }

    private CommandAdmin(SourceConfig source, OperatorDatabase database, boolean isDryRun) {
        this.database = database;
        this.tables = source.tables();
        this.table = tables.qualified(tables.internalCommand());
        this.isDryRun = isDryRun;
    }

    /** Returns an instance that reports the result of each change and then rolls the change back. */
    public static CommandAdmin dryRun(SourceConfig source) {
        return new CommandAdmin(source, new OperatorDatabase(source), true);
    }

    /** Returns an instance with the limits of {@link OperatorDatabase#forConsole}. */
    public static CommandAdmin forConsole(SourceConfig source) {
        return new CommandAdmin(source, OperatorDatabase.forConsole(source), false);
    }

    /** The result of an action on a command, as returned by the schema's SQL functions. */
    public enum ActionResult {
        OK,
        /** The row is locked, usually by a worker. */
        RUNNING,
        NOT_FOUND,
        NOT_PENDING,
        NOT_DEAD,
        /** The command has no ordering key, so there is nothing to skip. */
        NOT_HALTED,
        /** The key has an earlier row. */
        NOT_HEAD,
        /** A newer pending command has the same dedup key. */
        DUPLICATE;

        /** Returns the name in lower case with hyphens. */
        public String text() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    /**
     * Criteria for listing commands.
     *
     * @param name an exact name, or a prefix followed by {@code .*}
     * @param limit 1 to {@link #MAX_LIST_SIZE}
     */
    public record Filter(
            Optional<Status> status,
            Optional<String> name,
            Optional<String> orderingKey,
            Optional<String> tenant,
            int limit) {
        public Filter {
            Objects.requireNonNull(status, "status");
            if (limit < 1 || limit > MAX_LIST_SIZE) {
                throw new IllegalArgumentException(
                        "the command list's limit must be 1 to " + MAX_LIST_SIZE + ", is " + limit);
            }
        }

        /** Matches all tenants. */
        public Filter(Optional<Status> status, Optional<String> name, Optional<String> orderingKey, int limit) {
            this(status, name, orderingKey, Optional.empty(), limit);
        }
    }

    /** Counts commands by state. Scans the whole table. */
    public CommandCounts count(Optional<String> name) {
        Sql.RowMapper<CommandCounts> group =
                row -> CommandCounts.of(RowState.valueOf(row.getString(1)), row.getBoolean(2), row.getLong(3));
        return database.call("counting commands", connection -> {
            String sql = COUNTS.formatted(StateSql.read(connection, tables).ofCommand(), table);
            return Sql.list(connection, sql, group, likePattern(name)).stream()
                    .reduce(CommandCounts.NONE, CommandCounts::plus);
        });
    }

    /** Returns the matching commands, newest first. */
    public List<CommandInfo> list(Filter filter) {
        Map<String, String> conditions = new LinkedHashMap<>();
        conditions.put("command_name LIKE ?", likePattern(filter.name()));
        filter.status().ifPresent(status -> conditions.put("status = ?", status.name()));
        filter.orderingKey().ifPresent(key -> conditions.put("ordering_key = ?", key));
        filter.tenant().ifPresent(tenant -> conditions.put("tenant_id = ?", tenant));
        String selection = "%s ORDER BY created_at DESC, id DESC LIMIT %s"
                .formatted(String.join(" AND ", conditions.keySet()), filter.limit());
        return select("listing commands", selection, conditions.values().toArray());
    }

    public Optional<CommandInfo> find(UUID id) {
        return select("reading a command", "id = ?", id).stream().findFirst();
    }

    private List<CommandInfo> select(String operation, String selection, Object... parameters) {
        return database.call(operation, connection -> {
            StateSql states = StateSql.read(connection, tables);
            String sql = "SELECT %s, %s AS state, %s AS runs, %s AS succeeded_at FROM %s c WHERE %s"
                    .formatted(
                            COLUMNS,
                            states.ofCommand(),
                            states.runs("'" + Topics.COMMANDS + "'"),
                            "CASE WHEN status = 'COMPLETED' AND isfinite(completed_at) THEN completed_at END",
                            table,
                            selection);
            return Sql.list(connection, sql, CommandAdmin::mapCommand, parameters);
        });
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

    /** Cancels a pending command. A running one is unchanged. */
    public ActionResult cancel(UUID id) {
        return runAction("cancel_command", id);
    }

    /** Cancels a pending command. If it is running, it is not retried. */
    public Cancellation requestCancel(UUID id) {
        return change("cancelling a command", connection -> CancelRequests.request(connection, tables, id));
    }

    /** Cancels several commands in one transaction, so that none of them runs because another has freed its key. */
    public List<Cancellation> requestCancel(List<UUID> ids) {
        return database.call("cancelling commands", connection -> {
            connection.setAutoCommit(false);
            List<Cancellation> results = new ArrayList<>();
            for (UUID id : ids) {
                results.add(CancelRequests.request(connection, tables, id));
            }
            if (!isDryRun) {
                Commits.commit(connection);
            }
            return results;
        });
    }

    /** Returns those of the commands whose cancellation waits for the end of their run. */
    public Set<UUID> cancelRequested(List<UUID> ids) {
        return database.call("reading cancellations", connection -> CancelRequests.among(connection, tables, ids));
    }

    /** Makes a pending command due now. */
    public ActionResult runNow(UUID id) {
        return runAction("run_command_now", id);
    }

    /** Makes a dead command pending and resets its attempts. */
    public ActionResult requeue(UUID id) {
        return runAction("requeue_command", id);
    }

    /** Lets a stopped key continue past its dead command. */
    public ActionResult skip(UUID id) {
        return runAction("skip_command", id);
    }

    /** Changes the due time of a pending command. */
    public ActionResult reschedule(UUID id, OffsetDateTime runAt) {
        return runAction("reschedule_command", id, runAt);
    }

    /**
     * Cancels a dead command, so that it can no longer be replayed. Notifies the router if the command has a key. The
     * dead letter is not removed.
     *
     * @param unblockKey whether to cancel a row that stops its key; if false, such a row yields RUNNING, like a locked
     *     row
     */
    public ActionResult cancelDead(UUID id, boolean unblockKey) {
        String sql = CANCEL_DEAD.formatted(table, tables.qualified("emit_control"), ControlAction.CANCEL.text());
        boolean isCancelled = change(
                "cancelling a dead command",
                connection ->
                        Sql.first(connection, sql, row -> id, id, unblockKey).isPresent());
        return isCancelled
                ? ActionResult.OK
                : find(id).map(row -> row.status() == Status.DEAD ? ActionResult.RUNNING : ActionResult.NOT_DEAD)
                        .orElse(ActionResult.NOT_FOUND);
    }

    private ActionResult runAction(String function, Object... arguments) {
        return ActionResult.valueOf(
                change(function, connection -> call(connection, tables.qualified(function), arguments)));
    }

    /** Calls an SQL function that returns text. */
    static String call(Connection connection, String function, Object... arguments) throws SQLException {
        String parameters = String.join(", ", Collections.nCopies(arguments.length, "?"));
        return Sql.one(connection, "SELECT " + function + "(" + parameters + ")", row -> row.getString(1), arguments);
    }

    private <T> T change(String operation, OperatorDatabase.SqlCallback<T> work) {
        if (!isDryRun) {
            return database.call(operation, work);
        }
        return database.call(operation, connection -> {
            connection.setAutoCommit(false);
            try {
                return work.apply(connection);
            } finally {
                connection.rollback();
            }
        });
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
