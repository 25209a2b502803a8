package io.tailrace.schema;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.pattern.PatternChange.Kind;
import io.tailrace.contract.pattern.PatternWait;
import io.tailrace.contract.pattern.Patterns;
import io.tailrace.contract.pattern.Release;
import io.tailrace.contract.route.RoutePattern;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Opens the patterns that a release adds to existing subscriptions, in the database alone. New subscriptions and waits are
 * left to the executors' reviews. If nothing is new, this writes nothing and needs no grant. Thread-safe.
 *
 * @param subscriptions those for which this process speaks
 * @param runsExecutor whether the subscriptions also run in this process
 */
public record PatternDeclaration(Release release, List<String> subscriptions, boolean runsExecutor) {

    private static final System.Logger LOG = System.getLogger(PatternDeclaration.class.getName());
    private static final String INSUFFICIENT_PRIVILEGE = "42501";

    /** Asks only the catalog, because an error would end the application's transaction. Has no row without the table. */
    private static final String RIGHTS = """
            SELECT current_user,
                bool_or(c.relname = 'subscription_start' AND pg_catalog.has_table_privilege(c.oid, 'SELECT')),
                bool_or(c.relname = 'delivery' AND pg_catalog.has_table_privilege(c.oid, 'UPDATE'))
            FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
            WHERE n.nspname = ? AND pg_catalog.has_schema_privilege(n.oid, 'USAGE')
                AND c.relname IN ('subscription_pattern', 'subscription_start', 'delivery')
            HAVING bool_or(c.relname = 'subscription_pattern' AND pg_catalog.has_table_privilege(c.oid, 'SELECT'))""";

    private record Rights(String role, boolean readsStarts, boolean updatesInbox) {}

    /**
     * Declares in the connection's current transaction.
     *
     * @return false if an executor's tables are missing or of an older release. Another process has nothing to declare then.
     * @throws StartRefused if a pattern is new, and the role may not add it
     */
    boolean declare(Connection connection) throws SQLException {
        Optional<Rights> found = SchemaJdbc.first(
                connection,
                RIGHTS,
                row -> new Rights(row.getString(1), row.getBoolean(2), row.getBoolean(3)),
                tables().schema());
        if (found.isEmpty()) {
            return !runsExecutor;
        }
        Rights rights = found.get();
        // An application's DataSource may have a narrower role than its executor.
        boolean isExecutor = runsExecutor && rights.updatesInbox();
        Map<String, Map<String, Kind>> added = added(connection, rights, isExecutor);
        PatternTable table = new PatternTable(tables());
        try {
            for (Map.Entry<String, Map<String, Kind>> each : added.entrySet()) {
                String name = each.getKey();
                table.open(connection, name, each.getValue(), isExecutor ? release.beside(name) : List.of());
                LOG.log(
                        System.Logger.Level.INFO,
                        "A subscription has new patterns, which begin with the next event: subscription={0} patterns={1}",
                        name,
                        each.getValue().keySet());
            }
        } catch (SQLException e) {
            if (INSUFFICIENT_PRIVILEGE.equals(e.getSQLState())) {
                throw refusal(rights.role(), added);
            }
            throw e;
        }
        return true;
    }

    /** Returns how to open each added pattern, by subscription. */
    private Map<String, Map<String, Kind>> added(Connection connection, Rights rights, boolean isExecutor)
            throws SQLException {
        PatternTable table = new PatternTable(tables());
        Map<String, Patterns> known = new HashMap<>(table.readAll(connection));
        if (rights.readsStarts()) {
            readStarts(connection).forEach(known::putIfAbsent);
        }
        // A move stores its changes together with its mark, so the mark is read last.
        List<PatternWait> waits = table.waits(connection);
        Map<String, Map<String, Kind>> added = new TreeMap<>();
        for (String name : subscriptions) {
            if (known.containsKey(name) && waits.stream().noneMatch(wait -> wait.holdsUp(name))) {
                // The time is only that of the plan's waits, which are not stored here.
                Map<String, Kind> opens = new TreeMap<>(
                        release.plan(name, known, waits, Instant.EPOCH).opens());
                opens.values().removeIf(kind -> kind == Kind.RECEIVED && !isExecutor);
                // The executors' file may have a wildcard in its events, and a pattern under it brings no further
                // event.
                List<String> open = known.getOrDefault(name, Patterns.NONE).open();
                opens.keySet().removeIf(pattern -> !isExecutor && RoutePattern.covers(open, List.of(pattern)));
                // A review has seen a subscription that only Kafka knows, so only a review can end that wait.
                waits.stream()
                        .filter(wait -> wait.subscription().equals(name) && !known.containsKey(wait.other()))
                        .forEach(wait -> opens.remove(wait.pattern()));
                added.put(name, opens);
            }
        }
        added.values().removeIf(Map::isEmpty);
        return added;
    }

    /** Release 0.8 has no histories. Until an executor has stored a subscription's history, its starts stand in. */
    private Map<String, Patterns> readStarts(Connection connection) throws SQLException {
        return SchemaJdbc.list(
                        connection,
                        "SELECT subscription, array_agg(pattern) FROM %s GROUP BY 1"
                                .formatted(tables().qualified("subscription_start")),
                        row -> Map.entry(row.getString(1), Patterns.ofOpen(List.of((String[])
                                row.getArray(2).getArray()))))
                .stream()
                .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
    }

    private StartRefused refusal(String role, Map<String, Map<String, Kind>> added) {
        return new StartRefused(
                ("this application's handlers add %s, but the role %s may not declare that, so events would be missed until"
                                + " an executor with these handlers starts. Fix: run this as the owner of the tables:"
                                + " INSERT INTO %s VALUES %s ON CONFLICT DO NOTHING")
                        .formatted(
                                added.entrySet().stream()
                                        .map(each -> "%s to subscription %s"
                                                .formatted(each.getValue().keySet(), each.getKey()))
                                        .collect(Collectors.joining(" and ")),
                                role,
                                tables().qualified("inbox_owner"),
                                added.keySet().stream()
                                        .map(name -> "(%s, %s)"
                                                .formatted(SqlTemplate.literal(name), SqlTemplate.literal(role)))
                                        .collect(Collectors.joining(", "))));
    }

    private TableNames tables() {
        return release.config().sources().getFirst().tables();
    }
}
