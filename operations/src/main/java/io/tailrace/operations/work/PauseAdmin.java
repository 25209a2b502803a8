package io.tailrace.operations.work;

import io.tailrace.contract.config.LimitConfig;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.PauseKind;
import io.tailrace.operations.NamedSql;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.WorkTable;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Pauses and resumes command names, or the event names of one subscription. Pauses are stored in the database and
 * survive restarts. Executors see a change within a second; a running handler is not interrupted. Opens a connection
 * for each call. Thread-safe.
 */
public final class PauseAdmin {

    private static final String PAUSED_COMMANDS = "SELECT FROM ${commands} c WHERE c.hold = p.name${limit}";

    /**
     * The pause {@code *} counts all paused rows of the subscription, regardless of their name. Only a branch of its own
     * lets any other pause use the index.
     */
    private static final String PAUSED_EVENTS = """
            (SELECT FROM ${inbox} d WHERE d.subscription = p.subscription AND d.hold = p.name AND p.name <> '*'${limit})
            UNION ALL
            (SELECT FROM ${inbox} d WHERE d.subscription = p.subscription AND d.hold IS NOT NULL AND p.name = '*'
                AND NOT starts_with(d.hold, '${limit_prefix}')${limit})""";

    private static final String LIST = """
            SELECT p.subscription, p.name, p.kind, p."by", p.note,
                to_char(p.since AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.MS"Z"') AS since,
                (SELECT count(*) FROM (${rows}) AS waiting) AS held
            FROM ${schema.pause} p WHERE p.subscription = ANY (?) ORDER BY p.name""";

    private final SourceConfig source;
    private final TableNames tables;
    private final String subscription;

    /** Manages the pauses of commands. */
    public PauseAdmin(SourceConfig source) {
        this(source, Topics.COMMANDS);
    }

    private PauseAdmin(SourceConfig source, String subscription) {
        this.source = source;
        this.tables = source.tables();
        this.subscription = subscription;
    }

    /** Manages the pauses of a subscription, where the name {@code *} matches all events. */
    public static PauseAdmin ofEvents(SourceConfig source, String subscription) {
        return new PauseAdmin(source, subscription);
    }

    /**
     * A paused command name or event name.
     *
     * @param since when it was paused, as ISO 8601 in UTC
     * @param by who paused it
     * @param note the reason given
     * @param rows rows waiting for this pause, excluding rows that are blocked behind them
     */
    public record Pause(
            String name, PauseKind kind, String since, Optional<String> by, Optional<String> note, long rows) {}

    /**
     * Returns the pauses of each of the channels that has any, with the commands first.
     *
     * @param maxRows counts at most so many for each pause; empty to count all
     */
    public static Map<String, List<Pause>> byChannel(
            SourceConfig source, List<String> channels, OperatorDatabase reader, OptionalInt maxRows) {
        // The order makes the planner use the index. With only a limit, it may scan the table for a rare name.
        String limit = maxRows.isPresent() ? " ORDER BY hold, place LIMIT " + maxRows.getAsInt() : "";
        return reader.call("listing pauses", connection -> {
            Map<String, List<Pause>> pauses = new LinkedHashMap<>();
            for (WorkTable table : WorkTable.values()) {
                List<String> ofTable = channels.stream()
                        .filter(channel -> WorkTable.of(channel) == table)
                        .toList();
                if (!ofTable.isEmpty()) {
                    pauses.putAll(list(connection, source.tables(), ofTable, limit));
                }
            }
            pauses.values().removeIf(List::isEmpty);
            return pauses;
        });
    }

    /** Returns the channels that have pauses, with the commands first. Not all of them need be configured. */
    public static List<String> pausedChannels(SourceConfig source, OperatorDatabase reader) {
        String sql = NamedSql.of(source.tables())
                .fill("SELECT subscription FROM ${schema.pause} GROUP BY 1 ORDER BY subscription <> ?, 1");
        return reader.list("listing pauses", sql, row -> row.getString(1), Topics.COMMANDS);
    }

    /** Returns all pauses, sorted by name. */
    public List<Pause> list() {
        return new OperatorDatabase(source)
                .call("listing pauses", connection -> list(connection, tables, List.of(subscription), ""))
                .getOrDefault(subscription, List.of());
    }

    /** @param channels only {@code commands}, or only subscriptions */
    private static Map<String, List<Pause>> list(
            Connection connection, TableNames tables, List<String> channels, String limit) throws SQLException {
        NamedSql named = NamedSql.of(tables).with("limit", limit).with("limit_prefix", LimitConfig.HOLD_PREFIX);
        String sql = named.with(
                        "rows", named.fill(channels.contains(Topics.COMMANDS) ? PAUSED_COMMANDS : PAUSED_EVENTS))
                .fill(LIST);
        Map<String, List<Pause>> pauses = new LinkedHashMap<>();
        channels.forEach(channel -> pauses.put(channel, new ArrayList<>()));
        Sql.list(
                        connection,
                        sql,
                        row -> Map.entry(row.getString("subscription"), pause(row)),
                        Sql.array(connection, "text", channels, name -> name))
                .forEach(each ->
                        Objects.requireNonNull(pauses.get(each.getKey())).add(each.getValue()));
        return pauses;
    }

    /**
     * Pauses a name. Its rows wait, without using an attempt, until it is resumed.
     *
     * @param name as stored in the rows, including the version, or a pattern in which {@code *} stands for any text;
     *     followed by {@code @} and a tenant, it pauses only that tenant's rows
     * @param by the operator, stored with the pause
     * @param note the reason, stored with the pause
     * @return false if the name was already paused
     */
    public boolean pause(String name, String by, String note) {
        return isCommandChannel()
                ? call("pausing " + name, "pause_commands", name, by, note)
                : call("pausing " + name, "pause_events", subscription, name, by, note);
    }

    /**
     * Resumes a name, whether an operator or an executor paused it. Waiting rows run in their original order.
     *
     * @return false if the name was not paused
     */
    public boolean resume(String name) {
        return isCommandChannel()
                ? call("resuming " + name, "resume_commands", name)
                : call("resuming " + name, "resume_events", subscription, name);
    }

    private boolean call(String operation, String function, Object... arguments) {
        return new OperatorDatabase(source)
                .call(operation, connection -> RowActions.call(connection, tables.qualified(function), arguments))
                .equals("OK");
    }

    private boolean isCommandChannel() {
        return subscription.equals(Topics.COMMANDS);
    }

    private static Pause pause(ResultSet row) throws SQLException {
        return new Pause(
                row.getString("name"),
                PauseKind.of(row.getString("kind")),
                row.getString("since"),
                Optional.ofNullable(row.getString("by")),
                Optional.ofNullable(row.getString("note")),
                row.getLong("held"));
    }
}
