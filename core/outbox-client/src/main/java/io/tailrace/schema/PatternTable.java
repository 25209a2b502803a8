package io.tailrace.schema;

import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.pattern.PatternChange;
import io.tailrace.contract.pattern.PatternChange.Kind;
import io.tailrace.contract.pattern.PatternWait;
import io.tailrace.contract.pattern.Patterns;
import io.tailrace.contract.route.RoutePattern;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Reads and extends the tables {@code subscription_pattern} and {@code subscription_wait}, in the connection's current
 * transaction. Every role may read them. Thread-safe.
 */
public record PatternTable(TableNames tables) {

    /** The server ends the transaction of a frozen process. */
    private static final String LOCK_LIMITS =
            "SET LOCAL lock_timeout = '5s'; SET LOCAL idle_in_transaction_session_timeout = '2min'";

    private record Row(String subscription, PatternChange change) {}

    /** Returns the history of each subscription that has one. */
    public Map<String, Patterns> readAll(Connection connection) throws SQLException {
        Map<String, List<PatternChange>> changes = new TreeMap<>();
        select(connection, "")
                .forEach(row -> changes.computeIfAbsent(row.subscription(), _ -> new ArrayList<>())
                        .add(row.change()));
        Map<String, Patterns> all = new TreeMap<>();
        changes.forEach((subscription, own) -> all.put(subscription, new Patterns(own)));
        return all;
    }

    public Patterns read(Connection connection, String subscription) throws SQLException {
        return new Patterns(select(connection, " WHERE subscription = ?", subscription).stream()
                .map(Row::change)
                .toList());
    }

    /** SQL cannot check a pattern, and an invalid one matches no event. */
    private List<Row> select(Connection connection, String condition, Object... parameters) throws SQLException {
        String sql = "SELECT subscription, pattern, changed_at, change, from_earliest, others FROM "
                + tables.qualified(TableNames.SUBSCRIPTION_PATTERN) + condition;
        return SchemaJdbc.list(connection, sql, PatternTable::row, parameters).stream()
                .filter(row ->
                        new RoutePattern(row.change().pattern()).validate().isEmpty())
                .toList();
    }

    private static Row row(ResultSet row) throws SQLException {
        return new Row(
                row.getString(1),
                new PatternChange(
                        row.getString(2),
                        instant(row, 3),
                        Kind.valueOf(row.getString(4)),
                        row.getBoolean(5),
                        List.of((String[]) row.getArray(6).getArray())));
    }

    /** Adds a change at the present time. It applies to every row that commits after this transaction. */
    public void change(Connection connection, String subscription, String pattern, Kind kind, List<String> others)
            throws SQLException {
        call(connection, subscription, new PatternChange(pattern, Instant.EPOCH, kind, others), null);
    }

    /**
     * Stores the patterns that a start opens.
     *
     * @param beside the other subscriptions that the starting executor runs
     */
    public void open(Connection connection, String subscription, Map<String, Kind> opens, List<String> beside)
            throws SQLException {
        for (Map.Entry<String, Kind> each : opens.entrySet()) {
            Kind kind = each.getValue();
            change(connection, subscription, each.getKey(), kind, kind == Kind.OPENED ? beside : List.of());
        }
    }

    /** Adds a change with its own time, or replaces the other subscriptions that the stored one names. */
    public void copy(Connection connection, String subscription, PatternChange change) throws SQLException {
        call(connection, subscription, change, change.at());
    }

    private void call(Connection connection, String subscription, PatternChange change, @Nullable Instant at)
            throws SQLException {
        SchemaJdbc.exists(
                connection,
                "SELECT %s(?, ?, ?, ?, nullif(?, '')::timestamptz, ?)".formatted(tables.qualified("change_pattern")),
                subscription,
                change.pattern(),
                change.kind().name(),
                connection.createArrayOf("text", change.others().toArray()),
                at == null ? "" : at.toString(),
                change.fromEarliest());
    }

    /**
     * Stores the changes that only Kafka has. If a move is among them, the database was restored and has lost the rows
     * that the move handed over, so the move counts as unfinished again.
     */
    public void absorb(Connection connection, String subscription, Patterns merged) throws SQLException {
        for (PatternChange change : merged.missingFrom(read(connection, subscription))) {
            copy(connection, subscription, change);
            boolean isMove = change.kind() == Kind.MOVED || change.kind() == Kind.RECEIVED;
            if (isMove
                    && !change.others().isEmpty()
                    && merged.last(change.pattern()).filter(change::equals).isPresent()) {
                String other = change.others().getFirst();
                addWait(
                        connection,
                        change.opens()
                                ? moving(other, subscription, change.pattern(), change.at())
                                : moving(subscription, other, change.pattern(), change.at()));
            }
        }
    }

    /** Returns the mark of an unfinished move. */
    public static PatternWait moving(String from, String to, String pattern, Instant since) {
        return new PatternWait(to, pattern, PatternWait.Kind.MOVING, from, pattern, since);
    }

    /** Deletes the history of a subscription, its waits, and the waits for it. */
    public void forget(Connection connection, String subscription) throws SQLException {
        SchemaJdbc.exists(connection, "SELECT %s(?)".formatted(tables.qualified("forget_patterns")), subscription);
    }

    /** Returns the waits of all subscriptions, the oldest first. */
    public List<PatternWait> waits(Connection connection) throws SQLException {
        return SchemaJdbc.list(
                connection,
                "SELECT subscription, pattern, kind, other, other_pattern, since FROM %s ORDER BY 6, 1, 2, 3, 4, 5"
                        .formatted(tables.qualified(TableNames.SUBSCRIPTION_WAIT)),
                row -> new PatternWait(
                        row.getString(1),
                        row.getString(2),
                        PatternWait.Kind.valueOf(row.getString(3)),
                        row.getString(4),
                        row.getString(5),
                        instant(row, 6)));
    }

    /** Whether a move from or to the subscription has not finished. */
    public boolean isMoving(Connection connection, String subscription) throws SQLException {
        return waits(connection).stream().anyMatch(wait -> wait.holdsUp(subscription));
    }

    /** Keeps the beginning of a wait that is stored already. */
    public void addWait(Connection connection, PatternWait wait) throws SQLException {
        SchemaJdbc.exists(
                connection,
                "SELECT %s(?, ?, ?, ?, ?, ?::timestamptz)".formatted(tables.qualified("add_pattern_wait")),
                wait.subscription(),
                wait.pattern(),
                wait.kind().name(),
                wait.other(),
                wait.otherPattern(),
                wait.since().toString());
    }

    public void deleteWait(Connection connection, PatternWait wait) throws SQLException {
        SchemaJdbc.exists(
                connection,
                "SELECT %s(?, ?, ?, ?, ?)".formatted(tables.qualified("delete_pattern_wait")),
                wait.subscription(),
                wait.pattern(),
                wait.kind().name(),
                wait.other(),
                wait.otherPattern());
    }

    /**
     * Lets only this transaction change the subscription's enrollment, because Kafka has no conditional write.
     *
     * @param source the {@code ce_source} of the database
     */
    public static void lockEnrollment(Connection connection, String source, String subscription) throws SQLException {
        SchemaJdbc.run(connection, LOCK_LIMITS);
        SchemaJdbc.exists(
                connection,
                "SELECT pg_catalog.pg_advisory_xact_lock(pg_catalog.hashtextextended(?, 0))",
                "tailrace enrollment " + source + " " + subscription);
    }

    private static Instant instant(ResultSet row, int column) throws SQLException {
        return row.getObject(column, OffsetDateTime.class).toInstant();
    }
}
