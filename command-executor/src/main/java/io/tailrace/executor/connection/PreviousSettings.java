package io.tailrace.executor.connection;

import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.stream.Stream;

/**
 * The values that settings had before a lent transaction changed them with {@code SET LOCAL}. PostgreSQL would restore them at
 * the commit, but a lent transaction is only a savepoint, whose release keeps them. Not thread-safe.
 */
final class PreviousSettings {

    /** The condition spares a name that does not exist, whose statement has failed. NULL gives the default. */
    private static final String RESTORE =
            "SELECT pg_catalog.set_config(name, value, true) FROM (VALUES (?::text, ?::text)) AS s (name, value)"
                    + " WHERE pg_catalog.current_setting(name, true) IS DISTINCT FROM value;";

    private static final String READ = "SELECT pg_catalog.current_setting(?, true);";

    /** In the order of their first change. Empty for a custom setting that had no value. */
    private final SequencedMap<String, Optional<String>> previous = new LinkedHashMap<>();

    /**
     * Reads the settings that are about to change for the first time.
     *
     * @param first statements without a result, which are sent in the same round trip; may be empty
     */
    void note(Connection connection, String first, Collection<String> names) throws SQLException {
        List<String> unknown =
                names.stream().filter(name -> !previous.containsKey(name)).toList();
        if (first.isEmpty() && unknown.isEmpty()) {
            return;
        }
        try (PreparedStatement statement = connection.prepareStatement(first + READ.repeat(unknown.size()))) {
            for (int i = 0; i < unknown.size(); i++) {
                statement.setString(i + 1, unknown.get(i));
            }
            boolean hasResult = statement.execute();
            for (String name : unknown) {
                while (!hasResult) {
                    hasResult = statement.getMoreResults();
                }
                try (ResultSet row = statement.getResultSet()) {
                    row.next();
                    previous.put(name, Optional.ofNullable(row.getString(1)));
                }
                hasResult = false;
            }
        }
    }

    /** Adds the values of a transaction that has ended later. If that has enclosed the other, its values are the older ones. */
    void addAll(PreviousSettings later) {
        previous.putAll(later.previous);
    }

    void clear() {
        previous.clear();
    }

    /** Restores and forgets the values. The last comes first, because it may be a role that could not change the others. */
    void restore(Connection connection) throws SQLException {
        if (previous.isEmpty()) {
            return;
        }
        Object[] parameters = previous.reversed().entrySet().stream()
                .flatMap(each ->
                        Stream.of(each.getKey(), Sql.text(each.getValue().orElse(null))))
                .toArray();
        String sql = RESTORE.repeat(previous.size());
        previous.clear();
        Sql.run(connection, sql, parameters);
    }
}
