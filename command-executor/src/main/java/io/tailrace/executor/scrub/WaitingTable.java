package io.tailrace.executor.scrub;

import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.redact.SecretPaths;
import io.tailrace.contract.redact.Secrets;
import io.tailrace.executor.scrub.ScrubRequest.Delivery;
import io.tailrace.executor.scrub.ScrubTable.RowReference;
import io.tailrace.postgres.IndexPlans;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Keeps the requests to scrub events that a subscription still needs, so that they hold neither an offset nor memory. All
 * statements run in the caller's transaction. Immutable.
 */
final class WaitingTable {

    /** Another request for the event adds its addresses, as after a recovery. */
    private static final String ADD = """
            INSERT INTO %1$s AS w (id, occurred_at, version, addresses, is_history)
            SELECT t.id, t.occurred_at, ?, ?, ? FROM %2$s t
             WHERE t.id = ? AND t.event_name = ? AND coalesce(t.ordering_key, t.id::text) = ? LIMIT 1
            ON CONFLICT (id) DO UPDATE SET occurred_at = excluded.occurred_at, is_history = excluded.is_history,
                addresses = ARRAY(SELECT DISTINCT unnest(w.addresses || excluded.addresses))""";

    /** The wait grows with the age, so that a long backlog costs little, and stays behind the new rows. */
    private static final String TAKE_DUE = """
            WITH due AS (
                UPDATE %1$s w SET due_at = now() + least(interval '1 hour', greatest(interval '1 second', (now() - w.since) / 4))
                 WHERE w.id = ANY (ARRAY(SELECT id FROM %1$s WHERE due_at <= now() ORDER BY due_at LIMIT ? FOR UPDATE SKIP LOCKED))
                RETURNING w.*)
            SELECT w.id, t.event_name, coalesce(t.ordering_key, w.id::text), w.version, w.addresses, w.is_history
              FROM due w LEFT JOIN LATERAL (
                   SELECT o.event_name, o.ordering_key FROM %2$s o WHERE o.id = w.id AND o.occurred_at = w.occurred_at LIMIT 1) t ON true""";

    /** The inbox has no index on the id alone. The recursion finds the names of all subscriptions with one lookup each. */
    private static final String INBOX_ROWS = """
            SELECT event_id, subscription, status IN ('COMPLETED', 'CANCELLED') FROM %1$s
             WHERE event_id = ANY (?) AND subscription = ANY (ARRAY(
                   WITH RECURSIVE s (name) AS (SELECT min(subscription) FROM %1$s
                       UNION ALL SELECT (SELECT min(subscription) FROM %1$s WHERE subscription > s.name)
                       FROM s WHERE s.name IS NOT NULL)
                   SELECT name FROM s WHERE name IS NOT NULL))""";

    private record InboxRow(UUID id, String subscription, boolean isFinished) {}

    private final String table;
    private final String add;
    private final String takeDue;
    private final String inboxRows;

    WaitingTable(TableNames names) {
        table = names.qualified("waiting_scrub");
        add = ADD.formatted(table, names.qualified(names.outbox()));
        takeDue = TAKE_DUE.formatted(table, names.qualified(names.outbox()));
        inboxRows = INBOX_ROWS.formatted(names.qualified(TableNames.DELIVERY));
    }

    /**
     * Returns the ids of the events that must keep their secrets for now: a subscription has a pending or dead inbox row,
     * or owes the event and has no row yet. A request from Kafka also yields to an earlier one that waits.
     */
    Set<UUID> findNeeded(Connection connection, List<ScrubRequest> events, Takers takers) throws SQLException {
        if (events.isEmpty()) {
            return Set.of();
        }
        IndexPlans.force(connection);
        Set<UUID> needed = new HashSet<>(Sql.list(
                connection,
                "SELECT id FROM " + table + " WHERE id = ANY (?)",
                row -> row.getObject(1, UUID.class),
                Sql.array(
                        connection,
                        "uuid",
                        events.stream().filter(event -> !event.hasWaited()).toList(),
                        ScrubRequest::id)));
        Map<UUID, Set<String>> finished = new HashMap<>();
        for (InboxRow row : Sql.list(
                connection,
                inboxRows,
                found -> new InboxRow(found.getObject(1, UUID.class), found.getString(2), found.getBoolean(3)),
                Sql.array(connection, "uuid", events, ScrubRequest::id))) {
            if (row.isFinished()) {
                finished.computeIfAbsent(row.id(), _ -> new HashSet<>()).add(row.subscription());
            } else {
                needed.add(row.id());
            }
        }
        for (ScrubRequest event : events) {
            Set<String> owing = event.delivery()
                    .map(delivery -> takers.owing(event.name(), delivery))
                    .orElse(Set.of());
            if (!finished.getOrDefault(event.id(), Set.of()).containsAll(owing)) {
                needed.add(event.id());
            }
        }
        return needed;
    }

    /** Returns false if the outbox has no such event. */
    boolean add(Connection connection, ScrubRequest event, Takers takers) throws SQLException {
        Delivery delivery = event.delivery().orElse(new Delivery(1, List.of(), false));
        List<String> addresses = Stream.concat(delivery.addresses().stream(), takers.addressed(delivery).stream())
                .distinct()
                .toList();
        return Sql.run(
                        connection,
                        add,
                        delivery.version(),
                        Sql.array(connection, "text", addresses, address -> address),
                        delivery.isHistory(),
                        event.id(),
                        event.name(),
                        Sql.text(event.row().key()))
                > 0;
    }

    /** Returns the requests that are due, and postpones them. A request has no paths if its event is gone. */
    List<ScrubRequest> takeDue(Connection connection, Secrets secrets, int limit) throws SQLException {
        IndexPlans.force(connection);
        return Sql.list(connection, takeDue, row -> toRequest(row, secrets), limit);
    }

    private static ScrubRequest toRequest(ResultSet row, Secrets secrets) throws SQLException {
        String name = row.getString(2);
        List<String> addresses = List.of((String[]) row.getArray(5).getArray());
        return new ScrubRequest(
                Optional.empty(),
                false,
                new RowReference(row.getObject(1, UUID.class), Objects.requireNonNullElse(name, ""), row.getString(3)),
                name == null ? SecretPaths.NONE : secrets.ofEvent(name),
                OptionalLong.empty(),
                Optional.of(new Delivery(row.getInt(4), addresses, row.getBoolean(6))));
    }

    void delete(Connection connection, Collection<UUID> ids) throws SQLException {
        if (!ids.isEmpty()) {
            Sql.run(
                    connection,
                    "DELETE FROM " + table + " WHERE id = ANY (?)",
                    Sql.array(connection, "uuid", ids, id -> id));
        }
    }
}
