package io.tailrace.postgres.outbox;

import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Origin;
import io.tailrace.contract.redact.Secrets;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Reads events back from the outbox table. Relies on the id index, and takes no locks. Immutable.
 *
 * <p>Applications choose ids, so several rows may share one. A search that matches several rows finds none of them.
 */
public final class OutboxReader {

    /** An infinite time reads as the epoch, because it does not fit a number. */
    private static final String SELECT = """
            SELECT id, event_name, event_version, ordering_key, %s,
                coalesce(content_type::text, CASE WHEN payload IS NOT NULL THEN 'application/json'
                    WHEN payload_binary IS NOT NULL THEN 'application/octet-stream' END) AS content_type,
                tenant_id, user_id, user_roles, correlation_id, causation_id, traceparent,
                CASE WHEN isfinite(occurred_at) THEN (extract(epoch FROM occurred_at) * 1000000)::bigint END AS occurred_micros
            FROM %s WHERE\s""";

    private static final String CONTENT = "payload::text, payload_binary, headers::text";

    private static final String NO_CONTENT =
            "NULL::text AS payload, NULL::bytea AS payload_binary, NULL::text AS headers";

    private static final String HAS_IDENTITY =
            "id = %s AND event_name = %s AND ordering_key IS NOT DISTINCT FROM %s AND tenant_id IS NOT DISTINCT FROM %s";

    private static final String MEASURE = """
            SELECT w.n, count(*), max(coalesce(octet_length(payload::text), octet_length(payload_binary), 0))
            FROM unnest(?::uuid[], ?::text[], ?::text[], ?::text[]) WITH ORDINALITY w (event, name, key, tenant, n)
            JOIN %s ON %s GROUP BY w.n""";

    /** The inbox has no index on the id alone. The recursion finds the names of all subscriptions with one lookup each. */
    private static final String MAY_LACK_MARK = """
            SELECT EXISTS (SELECT FROM %1$s o LEFT JOIN %2$s d USING (id, occurred_at)
                            WHERE id = ? AND coalesce(d.inserted_at, occurred_at) < %3$s)
               AND NOT EXISTS (SELECT FROM %4$s d WHERE d.event_id = ? AND %5$s AND d.subscription = ANY (ARRAY(
                   WITH RECURSIVE s (name) AS (SELECT min(subscription) FROM %4$s
                       UNION ALL SELECT (SELECT min(subscription) FROM %4$s WHERE subscription > s.name)
                       FROM s WHERE s.name IS NOT NULL)
                   SELECT name FROM s WHERE name IS NOT NULL)))""";

    /** Tells an event from others with its id. Headers expose ids, so an id alone must not give access to a payload. */
    public record Identity(
            UUID id,
            String name,
            @Nullable String orderingKey,
            @Nullable String tenant) {}

    /** How many rows have an identity, and the size of their largest payload. */
    public record Matches(int rows, int payloadBytes) {}

    private final TableNames names;
    private final String table;

    public OutboxReader(TableNames names) {
        this.names = names;
        this.table = names.qualified(names.outbox());
    }

    /** Reads rows without their payloads and headers, which together might not fit in memory. */
    public Map<UUID, OutboxRow> list(Connection connection, Collection<UUID> ids) throws SQLException {
        String sql = SELECT.formatted(NO_CONTENT, table) + "id = ANY (?)";
        return Sql.list(connection, sql, OutboxReader::read, Sql.array(connection, "uuid", ids, id -> id)).stream()
                .collect(Collectors.groupingBy(OutboxRow::id))
                .values()
                .stream()
                .filter(rows -> rows.size() == 1)
                .collect(Collectors.toMap(rows -> rows.getFirst().id(), rows -> rows.getFirst()));
    }

    /** Counts and measures rows without transferring their payloads. Omits the identities that no row has. */
    public Map<Identity, Matches> measure(Connection connection, List<Identity> wanted) throws SQLException {
        return Sql.list(
                        connection,
                        MEASURE.formatted(table, HAS_IDENTITY.formatted("w.event", "w.name", "w.key", "w.tenant")),
                        row -> Map.entry(wanted.get(row.getInt(1) - 1), new Matches(row.getInt(2), row.getInt(3))),
                        Sql.array(connection, "uuid", wanted, Identity::id),
                        Sql.array(connection, "text", wanted, Identity::name),
                        Sql.array(connection, "text", wanted, Identity::orderingKey),
                        Sql.array(connection, "text", wanted, Identity::tenant))
                .stream()
                .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue, (first, _) -> first));
    }

    public Optional<OutboxRow> find(Connection connection, Identity wanted) throws SQLException {
        return findOnly(
                connection,
                HAS_IDENTITY.formatted("?", "?::text", "?::text", "?::text"),
                wanted.id(),
                wanted.name(),
                Sql.text(wanted.orderingKey()),
                Sql.text(wanted.tenant()));
    }

    /** Finds the event of an inbox row, which does not store the tenant. */
    public Optional<OutboxRow> find(Connection connection, UUID id, String name, @Nullable String orderingKey)
            throws SQLException {
        String condition = "id = ? AND event_name = ? AND coalesce(ordering_key, '') = coalesce(?::text, '')";
        return findOnly(connection, condition, id, name, Sql.text(orderingKey));
    }

    /** Finds an event for a caller that has inserted it, or that checks the row's mark as a received event. */
    public Optional<OutboxRow> find(Connection connection, UUID id) throws SQLException {
        return findOnly(connection, "id = ?", id);
    }

    /** Reads the oldest event with an id that must exist. A subscription skips the later ones. */
    public OutboxRow first(Connection connection, UUID id) throws SQLException {
        String sql = SELECT.formatted(CONTENT, table) + "id = ? ORDER BY occurred_at LIMIT 1";
        return Sql.one(connection, sql, OutboxReader::read, id);
    }

    /** Whether the row has the {@link ScrubFlag}, or has a null secret that an earlier release can have left. */
    public boolean mayBeScrubbed(Connection connection, OutboxRow row, Secrets secrets) throws SQLException {
        if (ScrubFlag.isIn(row.headersJson())) {
            return true;
        }
        return ScrubFlag.hasNullSecret(secrets.ofEvent(row.name()), row.payload(), row.contentType(), row.headersJson())
                && Sql.isTrue(
                        connection,
                        MAY_LACK_MARK.formatted(
                                table,
                                names.qualified("event_insert_time"),
                                ScrubFlag.unmarkedUntil(names),
                                names.qualified(TableNames.DELIVERY),
                                ScrubFlag.KEEPS_SECRETS),
                        row.id(),
                        row.id());
    }

    /** Returns the row that was found, unless it {@link #mayBeScrubbed}. */
    public Optional<OutboxRow> unlessScrubbed(Connection connection, Optional<OutboxRow> found, Secrets secrets)
            throws SQLException {
        return found.isPresent() && mayBeScrubbed(connection, found.get(), secrets) ? Optional.empty() : found;
    }

    private Optional<OutboxRow> findOnly(Connection connection, String condition, Object... parameters)
            throws SQLException {
        String sql = SELECT.formatted(CONTENT, table) + condition + " LIMIT 2";
        List<OutboxRow> rows = Sql.list(connection, sql, OutboxReader::read, parameters);
        return rows.size() == 1 ? Optional.of(rows.getFirst()) : Optional.empty();
    }

    /** Reads a result's column {@code payload}, or else {@code payload_binary}. */
    public static @Nullable Bytes readPayload(ResultSet row) throws SQLException {
        String json = row.getString("payload");
        byte[] binary = row.getBytes("payload_binary");
        return json != null ? Bytes.utf8(json) : binary == null ? null : Bytes.of(binary);
    }

    private static OutboxRow read(ResultSet row) throws SQLException {
        Long version = Sql.nullableLong(row, "event_version");
        return new OutboxRow(
                row.getObject("id", UUID.class),
                row.getString("event_name"),
                version == null ? null : Math.toIntExact(version),
                row.getString("ordering_key"),
                readPayload(row),
                row.getString("content_type"),
                row.getString("headers"),
                new Origin(
                        row.getString("tenant_id"),
                        row.getString("user_id"),
                        row.getString("user_roles"),
                        row.getString("correlation_id"),
                        row.getString("causation_id"),
                        row.getString("traceparent")),
                Instant.EPOCH.plus(row.getLong("occurred_micros"), ChronoUnit.MICROS));
    }
}
