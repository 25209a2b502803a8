package io.tailrace.operations.subscription;

import io.tailrace.broker.read.RecordFetcher;
import io.tailrace.contract.config.ContractsConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.format.Contracts;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.record.Bytes;
import io.tailrace.operations.StoredEvent;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Loads the events of inbox rows from the raw topic, or else from the outbox unless they have secrets or violate their
 * contract. Not thread-safe.
 */
public final class InboxEventLoader implements AutoCloseable {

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

    private final TailraceConfig config;
    private final Contracts contracts;
    private final RecordFetcher raw;

    public InboxEventLoader(TailraceConfig config) {
        this.config = config;
        this.contracts = ContractsConfig.of(config).contracts();
        this.raw = new RecordFetcher(config.kafka(), config.topicNames().rawEvents());
    }

    /** Returns the event of each row, in the order of the rows; empty where neither topic nor table has it. */
    public List<Optional<StoredEvent>> load(Connection connection, List<InboxRow> rows) throws SQLException {
        Map<RawLocation, StoredEvent> captured = fromRawTopic(rows);
        List<Optional<StoredEvent>> events = new ArrayList<>();
        for (InboxRow row : rows) {
            // Verifies the id, because a recreated topic has another record at that offset.
            Optional<String> id = Optional.of(row.id().toString());
            Optional<StoredEvent> event = Optional.ofNullable(
                            captured.get(new RawLocation(row.rawPartition(), row.rawOffset())))
                    .filter(found -> found.headers().text(HeaderName.CE_ID).equals(id));
            events.add(event.isPresent() ? event : fromOutbox(connection, row));
        }
        return events;
    }

    @Override
    public void close() {
        raw.close();
    }

    private record RawLocation(int partition, long offset) {}

    private Map<RawLocation, StoredEvent> fromRawTopic(List<InboxRow> rows) {
        Map<Integer, SortedSet<Long>> offsets = new HashMap<>();
        rows.forEach(row -> offsets.computeIfAbsent(row.rawPartition(), any -> new TreeSet<>())
                .add(row.rawOffset()));

        Map<RawLocation, StoredEvent> events = new HashMap<>();
        offsets.forEach((partition, wanted) -> raw.fetch(partition, wanted)
                .forEach(record -> StoredEvent.of(record)
                        .ifPresent(event -> events.put(new RawLocation(partition, record.offset()), event))));
        return events;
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
                .flatMap(event -> event)
                // The row may have been updated since the router checked it, and no router sees it on this way.
                .filter(event -> !event.violates(contracts));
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
        stored.get().headers().entries().forEach(entry -> headers.add(entry.key(), entry.value()));
        return Optional.of(new StoredEvent(headers.build(), payload));
    }
}
