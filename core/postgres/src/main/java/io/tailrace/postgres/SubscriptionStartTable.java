package io.tailrace.postgres;

import io.tailrace.contract.name.RowName;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.route.RoutePattern;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Stores since when each subscription has had each event pattern, and keeps older events from it.
 *
 * <p>Normally the subscription's offsets do that. An old event that is published again lies after them, so it gets a
 * cancelled inbox row, which executors, {@code reconcile} and {@code verify} respect. All statements run in
 * the caller's transaction. Not thread-safe, as its connection is not.
 */
public final class SubscriptionStartTable {

    private static final int SCAN_ROWS = 5_000;

    private static final String INSERTED =
            "coalesce((SELECT max(d.inserted_at) FROM %s d WHERE d.id = o.id AND d.occurred_at = o.occurred_at), o.occurred_at)";

    /**
     * The start of one pattern.
     *
     * @param since by the database's clock
     * @param fromEarliest whether the subscription also takes older events
     */
    public record Start(String subscription, String pattern, Instant since, boolean fromEarliest) {

        /** Returns the patterns by subscription. */
        public static Map<String, List<String>> patternsOf(List<Start> starts) {
            return starts.stream()
                    .collect(Collectors.groupingBy(
                            Start::subscription, Collectors.mapping(Start::pattern, Collectors.toList())));
        }
    }

    /**
     * An event that is published again.
     *
     * @param version null if only the name can state one
     * @param firstStored when the outbox first got the event
     */
    public record OldEvent(UUID id, String name, @Nullable Integer version, Instant firstStored) {}

    /**
     * One step through the outbox.
     *
     * @param next the id at which to go on; empty at the end
     */
    public record Step(int skipped, Optional<UUID> next) {}

    private final Connection connection;
    private final TableNames tables;
    private final String starts;

    public SubscriptionStartTable(Connection connection, TableNames tables) {
        this.connection = connection;
        this.tables = tables;
        this.starts = tables.qualified("subscription_start");
    }

    /** False if the role lacks its rights. Nothing may be written then. */
    public boolean isUsable() throws SQLException {
        return hasRights("{SELECT,INSERT,DELETE}");
    }

    public boolean isReadable() throws SQLException {
        return hasRights("{SELECT}");
    }

    private boolean hasRights(String rights) throws SQLException {
        return Sql.isTrue(
                connection,
                "SELECT bool_and(has_table_privilege(to_regclass(?)::oid, p) IS TRUE) FROM unnest(?::text[]) p",
                starts,
                rights);
    }

    /** Returns the starts of all subscriptions. */
    public List<Start> read() throws SQLException {
        return Sql.list(
                connection,
                "SELECT subscription, pattern, since, from_earliest FROM " + starts + " ORDER BY 1, 2",
                row -> new Start(
                        row.getString(1),
                        row.getString(2),
                        row.getObject(3, OffsetDateTime.class).toInstant(),
                        row.getBoolean(4)));
    }

    /**
     * Keeps an earlier start of the pattern, also if the pattern was removed in between.
     *
     * @param age how long ago the pattern began, because the caller's clock may differ from the database's
     */
    public void add(String subscription, String pattern, Duration age, boolean fromEarliest) throws SQLException {
        Sql.run(
                connection,
                "INSERT INTO " + starts
                        + " VALUES (?, ?, clock_timestamp() - ? * interval '1 millisecond', ?) ON CONFLICT DO NOTHING",
                subscription,
                pattern,
                age.toMillis(),
                fromEarliest);
    }

    /** @param pattern empty for all patterns */
    public void copy(String from, String to, Optional<String> pattern) throws SQLException {
        Sql.run(
                connection,
                ("INSERT INTO %1$s SELECT ?, pattern, since, from_earliest FROM %1$s"
                                + " WHERE subscription = ? AND ? IN (pattern, '') ON CONFLICT DO NOTHING")
                        .formatted(starts),
                to,
                from,
                pattern.orElse(""));
    }

    public void delete(String subscription) throws SQLException {
        Sql.run(connection, "DELETE FROM " + starts + " WHERE subscription = ?", subscription);
    }

    /**
     * Skips the events that are older than their starts, in a bounded part of the outbox.
     *
     * @param after the result of the previous step; empty to begin
     */
    public Step skipInOutbox(List<Start> of, String source, Optional<UUID> after) throws SQLException {
        IndexPlans.force(connection);
        // Of events that share an id, the newest decides, because the inbox row would stand for all of them.
        String sql = """
                WITH part AS (SELECT id FROM %1$s WHERE id %3$s ? ORDER BY id LIMIT %4$d)
                SELECT o.id, o.event_name, o.event_version, max(%2$s) OVER (PARTITION BY o.id)
                  FROM %1$s o WHERE o.id = ANY (ARRAY(SELECT id FROM part)) ORDER BY o.id""".formatted(
                        tables.qualified(tables.outbox()),
                        INSERTED.formatted(tables.qualified("event_insert_time")),
                        after.isPresent() ? ">" : ">=",
                        SCAN_ROWS);
        List<OldEvent> events = Sql.list(
                connection,
                sql,
                row -> new OldEvent(
                        row.getObject(1, UUID.class),
                        row.getString(2),
                        row.getObject(3, Integer.class),
                        row.getObject(4, OffsetDateTime.class).toInstant()),
                after.orElse(new UUID(0, 0)));
        return new Step(
                skip(of, source, events),
                events.size() < SCAN_ROWS
                        ? Optional.empty()
                        : Optional.of(events.getLast().id()));
    }

    /** Cancels each event for the subscriptions that began after it, unless it has an inbox row. Returns the new rows' number. */
    public int skip(List<Start> of, String source, Collection<OldEvent> events) throws SQLException {
        record Skipped(String subscription, OldEvent event) {}
        List<Skipped> skipped = events.stream()
                .flatMap(event -> youngerThan(event, of).stream().map(name -> new Skipped(name, event)))
                .toList();
        if (skipped.isEmpty()) {
            return 0;
        }
        // Sorted, so that two executors cannot deadlock.
        String sql = """
                INSERT INTO %s (subscription, event_id, event_name, source, status, completed_at)
                SELECT e.*, ?, 'CANCELLED', clock_timestamp() FROM unnest(?::text[], ?::uuid[], ?::text[]) e (subscription, id, name)
                 ORDER BY e.subscription, e.id ON CONFLICT DO NOTHING""".formatted(tables.qualified(TableNames.DELIVERY));
        return Sql.run(
                connection,
                sql,
                source,
                Sql.array(connection, "text", skipped, Skipped::subscription),
                Sql.array(connection, "uuid", skipped, each -> each.event().id()),
                Sql.array(connection, "text", skipped, each -> each.event().name()));
    }

    /** Returns the subscriptions that take the event's name, but only by patterns that began after the event. */
    static List<String> youngerThan(OldEvent event, List<Start> starts) {
        OptionalInt version = event.version() == null ? OptionalInt.empty() : OptionalInt.of(event.version());
        List<String> patterns = RowName.event(event.name())
                .name()
                .map(name -> RoutePattern.matching(name, name.version(version).orElse(1)))
                .orElse(List.of());
        Map<String, Boolean> isYounger = new HashMap<>();
        for (Start start : starts) {
            if (patterns.contains(start.pattern())) {
                isYounger.merge(
                        start.subscription(),
                        !start.fromEarliest() && start.since().isAfter(event.firstStored()),
                        Boolean::logicalAnd);
            }
        }
        isYounger.values().removeIf(younger -> !younger);
        return isYounger.keySet().stream().sorted().toList();
    }
}
