package io.tailrace.operations.erase;

import io.tailrace.contract.name.TableNames;
import io.tailrace.operations.erase.ErasureReport.Counts;
import io.tailrace.postgres.Commits;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Gatherers;

/**
 * The target's events in one database, for the table of erased events. An inbox row binds one subscription until the row
 * expires, whereas a mark binds every subscription for good.
 *
 * @param unmarked one event for each id that has no mark yet
 */
record EventMarks(String table, List<Event> events, List<Event> unmarked) {

    private static final String READ = "SELECT id FROM %s WHERE id = ANY (?) AND NOT needs_key";

    /** Renews an old mark, because the application may have used the id again. The order prevents a deadlock. */
    private static final String WRITE = """
            INSERT INTO %s AS m (id) SELECT DISTINCT id FROM unnest(?::uuid[]) AS id ORDER BY id
            ON CONFLICT (id) DO UPDATE SET erased_at = excluded.erased_at, needs_key = false
                WHERE m.needs_key OR m.erased_at < excluded.erased_at - interval '12 hours'""";

    static EventMarks find(Connection connection, TableNames tables, List<Event> events) throws SQLException {
        String table = tables.qualified(TableNames.ERASED_EVENT);
        Map<UUID, Event> unmarked = new HashMap<>();
        for (List<Event> batch : events.stream()
                .gather(Gatherers.windowFixed(Statements.READ_BATCH))
                .toList()) {
            batch.forEach(event -> unmarked.putIfAbsent(event.id(), event));
            Sql.list(
                            connection,
                            READ.formatted(table),
                            row -> row.getObject(1, UUID.class),
                            Sql.array(connection, "uuid", batch, Event::id))
                    .forEach(unmarked::remove);
        }
        return new EventMarks(table, events, List.copyOf(unmarked.values()));
    }

    ErasureCounts counts() {
        ErasureCounts counts = new ErasureCounts();
        unmarked.forEach(event -> counts.add(event.name(), Counts.MARK));
        return counts;
    }

    /** Commits each batch, and returns the numbers of new marks. */
    ErasureCounts write(Connection connection, Progress progress) throws SQLException {
        progress.begin("marking events");
        for (List<Event> batch : events.stream()
                .gather(Gatherers.windowFixed(Statements.READ_BATCH))
                .toList()) {
            Statements.begin(connection);
            Sql.run(connection, WRITE.formatted(table), Sql.array(connection, "uuid", batch, Event::id));
            Commits.commit(connection);
            progress.add(batch.size());
        }
        return counts();
    }
}
