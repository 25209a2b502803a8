package io.tailrace.postgres;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.record.Bytes;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Reads and changes the payloads that an operator has corrected for one subscription. The table is small, because each row
 * takes a verb. All statements run in the caller's transaction. Thread-safe.
 */
public final class CorrectionTable {

    private static final String OF_EVENT = " WHERE event_id = ? AND subscription = ?";

    private static final String STORE = """
            INSERT INTO %s (event_id, subscription, event_name, tenant_id, ordering_key, content_type, payload)
            SELECT event_id, subscription, ?, ?, ordering_key, ?, ? FROM %s
             WHERE event_id = ? AND subscription = ? AND status = 'DEAD' FOR UPDATE
            ON CONFLICT (event_id, subscription) DO UPDATE SET event_name = excluded.event_name, tenant_id = excluded.tenant_id,
                ordering_key = excluded.ordering_key, content_type = excluded.content_type, payload = excluded.payload,
                corrected_at = excluded.corrected_at""";

    /** A subquery and no join, which could read the whole inbox. */
    private static final String SCRUB = """
            UPDATE %s c SET payload = NULL WHERE c.payload IS NOT NULL AND c.event_name = ANY (?)
               AND (SELECT d.status FROM %s d WHERE d.subscription = c.subscription AND d.event_id = c.event_id)
                   IN ('COMPLETED', 'CANCELLED')""";

    /** @param payload null once it has been scrubbed */
    public record Correction(String contentType, @Nullable Bytes payload) {}

    /** When the payload of an event was corrected for a subscription. */
    public record Entry(UUID id, String subscription, Instant correctedAt) {}

    private final String table;
    private final String inbox;
    private volatile boolean isUsed;

    public CorrectionTable(TableNames names) {
        this.table = names.qualified(TableNames.CORRECTED_PAYLOAD);
        this.inbox = names.qualified(TableNames.DELIVERY);
    }

    /** Whether the table may have rows. Until then, no role needs a privilege on it. */
    public boolean isUsed(Connection connection) throws SQLException {
        if (!isUsed && Sql.isTrue(connection, "SELECT pg_relation_size(?::regclass) > 0", table)) {
            isUsed = true;
        }
        return isUsed;
    }

    /** Stores a correction, in place of an earlier one. Returns false, and stores nothing, unless the inbox row is dead. */
    public boolean store(Connection connection, String subscription, UUID id, Headers event, Correction correction)
            throws SQLException {
        Bytes payload = correction.payload();
        return Sql.run(
                        connection,
                        STORE.formatted(table, inbox),
                        event.text(HeaderName.CE_TYPE).orElse(""),
                        Sql.text(event.textOrNull(HeaderName.CE_TENANTID)),
                        correction.contentType(),
                        payload == null ? null : payload.array(),
                        id,
                        subscription)
                > 0;
    }

    /** Needs a privilege only if the event has a correction. The caller must have locked the inbox row. */
    public Optional<Correction> find(Connection connection, String subscription, UUID id) throws SQLException {
        if (!isUsed(connection) || !Sql.isTrue(connection, "SELECT true FROM " + table + OF_EVENT, id, subscription)) {
            return Optional.empty();
        }
        return Sql.first(
                connection,
                "SELECT content_type, payload FROM " + table + OF_EVENT,
                row -> {
                    byte[] payload = row.getBytes(2);
                    return new Correction(row.getString(1), payload == null ? null : Bytes.of(payload));
                },
                id,
                subscription);
    }

    /** Returns the corrections of these events in all subscriptions. Needs no privilege. */
    public List<Entry> entries(Connection connection, List<UUID> ids) throws SQLException {
        return list(
                connection,
                "SELECT event_id, subscription, corrected_at FROM %s WHERE event_id = ANY (?)",
                row -> new Entry(
                        row.getObject(1, UUID.class),
                        row.getString(2),
                        row.getObject(3, OffsetDateTime.class).toInstant()),
                Sql.array(connection, "uuid", ids, id -> id));
    }

    /** Returns the ids of the events that the subscription cannot handle again, because their correction was scrubbed. */
    public Set<UUID> scrubbedOf(Connection connection, String subscription) throws SQLException {
        return Set.copyOf(list(
                connection,
                "SELECT event_id FROM %s WHERE subscription = ? AND payload IS NULL",
                row -> row.getObject(1, UUID.class),
                subscription));
    }

    /**
     * Erases the payloads whose inbox rows are finished.
     *
     * @param hasSecrets tests an event's name
     */
    public void scrub(Connection connection, Predicate<String> hasSecrets) throws SQLException {
        List<String> secret = list(
                        connection,
                        "SELECT DISTINCT event_name FROM %s WHERE payload IS NOT NULL",
                        row -> row.getString(1))
                .stream()
                .filter(hasSecrets)
                .toList();
        if (!secret.isEmpty()) {
            Sql.run(connection, SCRUB.formatted(table, inbox), Sql.array(connection, "text", secret, name -> name));
        }
    }

    /** @param condition on {@code event_name}, {@code tenant_id} and {@code ordering_key} */
    public void erase(Connection connection, String condition, Object... parameters) throws SQLException {
        change(connection, "DELETE FROM " + table + " WHERE " + condition, parameters);
    }

    public void rename(Connection connection, String subscription, String successor) throws SQLException {
        change(connection, "UPDATE " + table + " SET subscription = ? WHERE subscription = ?", successor, subscription);
    }

    /** Gives another subscription the corrections of these events, unless it has its own. */
    public void copy(Connection connection, String subscription, String successor, List<UUID> ids) throws SQLException {
        change(connection, """
                INSERT INTO %1$s (event_id, subscription, event_name, tenant_id, ordering_key, content_type, payload, corrected_at)
                SELECT event_id, ?, event_name, tenant_id, ordering_key, content_type, payload, corrected_at FROM %1$s
                WHERE subscription = ? AND event_id = ANY (?) ON CONFLICT DO NOTHING""".formatted(table), successor, subscription, Sql.array(connection, "uuid", ids, id -> id));
    }

    public void delete(Connection connection, String subscription) throws SQLException {
        change(connection, "DELETE FROM " + table + " WHERE subscription = ?", subscription);
    }

    private <T> List<T> list(Connection connection, String query, Sql.RowMapper<T> mapper, Object... parameters)
            throws SQLException {
        return isUsed(connection) ? Sql.list(connection, query.formatted(table), mapper, parameters) : List.of();
    }

    private void change(Connection connection, String statement, Object... parameters) throws SQLException {
        if (isUsed(connection)) {
            Sql.run(connection, statement, parameters);
        }
    }
}
