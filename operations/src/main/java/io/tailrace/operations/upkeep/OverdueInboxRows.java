package io.tailrace.operations.upkeep;

import io.tailrace.broker.RecordFetcher;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Place;
import io.tailrace.operations.StoredEvent;
import io.tailrace.operations.subscription.InboxRow;
import io.tailrace.operations.subscription.RedeliveryWriter;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;

/**
 * Finds the overdue inbox rows of a subscription and sends their events to its executors again.
 *
 * <p>An event is read from the raw topic, or else from the outbox unless it has secrets. If neither has it, the row
 * becomes a dead letter. Duplicates are harmless, because the executor's claim checks revision and key order. Not
 * thread-safe.
 */
public final class OverdueInboxRows extends OverdueTable {

    /** {@code greatest} ignores nulls. */
    private static final String DUE = "greatest(%1$s.not_before, %1$s.created_at)";

    private static final String WAITS =
            "(coalesce(%1$s.claimed_until >= clock_timestamp(), false) OR %1$s.hold IS NOT NULL)";

    private static final SqlFragments FRAGMENTS = new SqlFragments(
            "event_id",
            "(%1$s.subscription, %1$s.source, %1$s.ordering_key)",
            DUE,
            WAITS,
            "r.subscription = ? AND r.source = ? AND r.place IS NOT NULL AND r.raw_offset IS NOT NULL");

    private static final String FIND = """
            SELECT r.ctid::text, r.event_id, r.event_name, r.ordering_key, r.raw_partition, r.raw_offset, r.place, r.turn,
                r.status = 'DEAD'
            """;

    /** Skips locked rows, which are running or being changed. */
    private static final String LOCK_BATCH = " LIMIT " + TableScanner.MAX_ROWS + " FOR UPDATE OF r SKIP LOCKED";

    private static final Map<String, HeaderName> ORIGIN_COLUMNS = new LinkedHashMap<>();

    static {
        ORIGIN_COLUMNS.put("tenant_id", HeaderName.CE_TENANTID);
        ORIGIN_COLUMNS.put("user_id", HeaderName.CE_USERID);
        ORIGIN_COLUMNS.put("user_roles", HeaderName.CE_USERROLES);
        ORIGIN_COLUMNS.put("correlation_id", HeaderName.CE_CORRELATIONID);
        ORIGIN_COLUMNS.put("causation_id", HeaderName.CE_CAUSATIONID);
        ORIGIN_COLUMNS.put("traceparent", HeaderName.TRACEPARENT);
    }

    /** Events may share an id. Returns nothing if several also share the name and key of the inbox row. */
    private static final String SELECT_EVENT = """
            SELECT * FROM (
                SELECT o.*, floor(extract(epoch FROM o.occurred_at) * 1000)::bigint AS occurred_millis, count(*) OVER () AS matching_events
                FROM %s o WHERE o.id = ? AND o.event_name = ? AND coalesce(o.ordering_key, '') = ?) e
            WHERE matching_events = 1""";

    private record Candidate(String ctid, InboxRow mapRow) {}

    private final TailraceConfig config;
    private final String subscription;

    public OverdueInboxRows(TailraceConfig config, String subscription) {
        super(
                config.source().tables().qualified(TableNames.DELIVERY),
                FRAGMENTS,
                List.of(subscription, config.ceSource()));
        this.config = config;
        this.subscription = subscription;
    }

    @Override
    public OverdueCounts redispatch(
            Connection connection, Duration overdue, InFlightRows inFlight, StoppableSleep sleeper)
            throws SQLException {
        List<OverdueCounts> sent = new ArrayList<>();
        try (RecordFetcher raw =
                        new RecordFetcher(config.kafka(), config.topicNames().rawEvents());
                RedeliveryWriter writer = new RedeliveryWriter(config, subscription)) {
            TableScanner.scan(connection, table, sleeper, range -> {
                Object[] parameters = parameters(connection, range, overdue, inFlight);
                List<Candidate> found = Sql.list(
                        connection,
                        FIND + fromClause(range) + LOCK_BATCH,
                        row -> new Candidate(row.getString(1), mapRow(row)),
                        parameters);
                List<InboxRow> rows = found.stream()
                        .map(Candidate::mapRow)
                        .sorted(Comparator.comparing(InboxRow::place))
                        .toList();
                for (InboxRow row : rows) {
                    Optional<StoredEvent> captured = fromRawTopic(raw, row);
                    writer.add(row, captured.isPresent() ? captured : fromOutbox(connection, row));
                }
                writer.flush();
                long dead = rows.stream().filter(InboxRow::isDead).count();
                sent.add(new OverdueCounts(rows.size() - dead, dead, 0));
                return TableScanner.resumeAfter(found, Candidate::ctid);
            });
        }
        return sent.stream().reduce(OverdueCounts.NONE, OverdueCounts::plus);
    }

    private static InboxRow mapRow(ResultSet rows) throws SQLException {
        return new InboxRow(
                Objects.requireNonNull(rows.getObject(2, UUID.class)),
                rows.getString(3),
                rows.getString(4),
                rows.getInt(5),
                rows.getLong(6),
                Place.unpacked(rows.getLong(7)),
                rows.getInt(8),
                rows.getBoolean(9));
    }

    /** Verifies the id, because a recreated topic has another record at that offset. */
    private static Optional<StoredEvent> fromRawTopic(RecordFetcher raw, InboxRow row) {
        Optional<String> id = Optional.of(row.id().toString());
        return raw.fetch(row.rawPartition(), row.rawOffset())
                .flatMap(StoredEvent::of)
                .filter(event -> event.headers().text(HeaderName.CE_ID).equals(id));
    }

    private Optional<StoredEvent> fromOutbox(Connection connection, InboxRow row) throws SQLException {
        TableNames names = config.source().tables();
        return Sql.first(
                        connection,
                        SELECT_EVENT.formatted(names.qualified(names.outbox())),
                        this::mapEvent,
                        row.id(),
                        Objects.toString(row.name(), ""),
                        Objects.toString(row.orderingKey(), ""))
                .flatMap(event -> event);
    }

    /**
     * Rebuilds the event as the engine writes it. Returns empty if it has secrets, because a handler must not get a
     * scrubbed row.
     */
    private Optional<StoredEvent> mapEvent(ResultSet row) throws SQLException {
        Optional<StoredEvent> stored = StoredEvent.of(row);
        String name = row.getString("event_name");
        if (stored.isEmpty() || !config.redact().secrets().ofEvent(name).isEmpty()) {
            return Optional.empty();
        }
        Bytes payload = stored.get().payload();
        String type = row.getString("content_type");
        if (type == null && payload != null) {
            type = row.getString("payload") != null ? "application/json" : "application/octet-stream";
        }
        Instant occurred = Instant.ofEpochMilli(row.getLong("occurred_millis"));
        Headers.Builder headers = Headers.builder()
                .put(HeaderName.CE_SPECVERSION, "1.0")
                .put(HeaderName.CE_ID, row.getString("id"))
                .put(HeaderName.CE_TYPE, name)
                .put(HeaderName.CE_SOURCE, config.ceSource())
                .put(HeaderName.CE_TIME, occurred.toString())
                .putIfPresent(HeaderName.CE_PARTITIONKEY, row.getString("ordering_key"))
                .putIfPresent(HeaderName.CE_EVENTVERSION, row.getString("event_version"))
                .putIfPresent(HeaderName.CONTENT_TYPE, type);
        for (Map.Entry<String, HeaderName> each : ORIGIN_COLUMNS.entrySet()) {
            headers.putIfPresent(each.getValue(), row.getString(each.getKey()));
        }
        stored.get().headers().entries().stream()
                .filter(entry -> !HeaderName.isReserved(entry.key()))
                .forEach(entry -> headers.add(entry.key(), entry.value()));
        return Optional.of(new StoredEvent(headers.build(), payload));
    }
}
