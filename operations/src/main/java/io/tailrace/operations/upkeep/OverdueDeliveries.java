package io.tailrace.operations.upkeep;

import io.tailrace.broker.RecordsByOffset;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Place;
import io.tailrace.operations.StoredEvent;
import io.tailrace.operations.subscription.InboxRow;
import io.tailrace.operations.subscription.Redeliveries;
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
public final class OverdueDeliveries extends OverdueTable {

    /** {@code greatest} ignores nulls. */
    private static final String DUE = "greatest(%1$s.not_before, %1$s.created_at)";

    private static final String WAITS =
            "(coalesce(%1$s.claimed_until >= clock_timestamp(), false) OR %1$s.hold IS NOT NULL)";

    private static final Words WORDS = new Words(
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
    private static final String SOME = " LIMIT " + Sweep.ROWS + " FOR UPDATE OF r SKIP LOCKED";

    private static final Map<String, HeaderName> ORIGIN = new LinkedHashMap<>();

    static {
        ORIGIN.put("tenant_id", HeaderName.CE_TENANTID);
        ORIGIN.put("user_id", HeaderName.CE_USERID);
        ORIGIN.put("user_roles", HeaderName.CE_USERROLES);
        ORIGIN.put("correlation_id", HeaderName.CE_CORRELATIONID);
        ORIGIN.put("causation_id", HeaderName.CE_CAUSATIONID);
        ORIGIN.put("traceparent", HeaderName.TRACEPARENT);
    }

    /** Returns nothing if several events share the id, because the right one cannot be identified. */
    private static final String READ = """
            SELECT o.*, floor(extract(epoch FROM o.occurred_at) * 1000)::bigint AS occurred_millis FROM %1$s o
            WHERE o.id = ? AND (SELECT count(*) FROM %1$s t WHERE t.id = o.id) = 1""";

    private record Found(String ctid, InboxRow row) {}

    private final TailraceConfig config;
    private final String subscription;

    public OverdueDeliveries(TailraceConfig config, String subscription) {
        super(config.source().tables().qualified(TableNames.DELIVERY), WORDS, List.of(subscription, config.ceSource()));
        this.config = config;
        this.subscription = subscription;
    }

    @Override
    public Seen wake(Connection connection, Duration overdue, InHand but, Waiting waiting) throws SQLException {
        List<Seen> sent = new ArrayList<>();
        try (RecordsByOffset raw =
                        new RecordsByOffset(config.kafka(), config.topicNames().rawEvents());
                Redeliveries out = new Redeliveries(config, subscription)) {
            Sweep.over(connection, table, waiting, stretch -> {
                Object[] parameters = parameters(connection, stretch, overdue, but);
                List<Found> found = Sql.list(
                        connection,
                        FIND + from(stretch) + SOME,
                        row -> new Found(row.getString(1), row(row)),
                        parameters);
                List<InboxRow> rows = found.stream()
                        .map(Found::row)
                        .sorted(Comparator.comparing(InboxRow::place))
                        .toList();
                for (InboxRow row : rows) {
                    Optional<StoredEvent> captured = fromRawTopic(raw, row);
                    out.add(row, captured.isPresent() ? captured : fromOutbox(connection, row.id()));
                }
                out.flush();
                long dead = rows.stream().filter(InboxRow::isDead).count();
                sent.add(new Seen(rows.size() - dead, dead, 0));
                return Sweep.last(found, Found::ctid);
            });
        }
        return sent.stream().reduce(Seen.NONE, Seen::plus);
    }

    private static InboxRow row(ResultSet rows) throws SQLException {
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
    private static Optional<StoredEvent> fromRawTopic(RecordsByOffset raw, InboxRow row) {
        Optional<String> id = Optional.of(row.id().toString());
        return raw.at(row.rawPartition(), row.rawOffset())
                .flatMap(StoredEvent::of)
                .filter(event -> event.headers().text(HeaderName.CE_ID).equals(id));
    }

    private Optional<StoredEvent> fromOutbox(Connection connection, UUID id) throws SQLException {
        TableNames names = config.source().tables();
        return Sql.first(connection, READ.formatted(names.qualified(names.outbox())), this::event, id)
                .flatMap(event -> event);
    }

    /**
     * Rebuilds the event as the engine writes it. Returns empty if it has secrets, because a handler must not get a
     * scrubbed row.
     */
    private Optional<StoredEvent> event(ResultSet row) throws SQLException {
        Optional<StoredEvent> own = StoredEvent.of(row);
        String name = row.getString("event_name");
        if (own.isEmpty() || !config.redact().secrets().ofEvent(name).isEmpty()) {
            return Optional.empty();
        }
        Bytes payload = own.get().payload();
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
        for (Map.Entry<String, HeaderName> each : ORIGIN.entrySet()) {
            headers.putIfPresent(each.getValue(), row.getString(each.getKey()));
        }
        own.get().headers().entries().stream()
                .filter(entry -> !HeaderName.isReserved(entry.key()))
                .forEach(entry -> headers.add(entry.key(), entry.value()));
        return Optional.of(new StoredEvent(headers.build(), payload));
    }
}
