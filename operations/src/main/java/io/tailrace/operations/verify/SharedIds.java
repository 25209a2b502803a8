package io.tailrace.operations.verify;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.event.StoredEvent;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.redact.SecretPaths;
import io.tailrace.contract.redact.Secrets;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.kafka.read.RecordFetcher;
import io.tailrace.operations.StoredSecrets;
import io.tailrace.operations.verify.Fact.Content;
import io.tailrace.postgres.outbox.OutboxReader;
import io.tailrace.postgres.outbox.ScrubFlag;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Gatherers;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

/**
 * Finds out which event an inbox row stands for, if the window has another raw record with its id. For nearly all ids the
 * row points to their only record, and nothing is read. Not thread-safe.
 *
 * <p>The first of these that has the event tells its content: the window, the outbox, and the raw topic at the row's
 * offset. The outbox is cheaper to read than scattered offsets, but lacks the events of {@code emit}.
 */
final class SharedIds implements AutoCloseable {

    /** With the size in {@link #FIRST_ROW}, this bounds the memory. */
    private static final int ROWS_PER_STATEMENT = 250;

    private static final int RECORDS_PER_FETCH = 20;

    /** The events of one key keep their order, so the inbox row belongs to the first. */
    private static final String FIRST_ROW = """
            SELECT i.event_id, o.* FROM %1$s i,
                   LATERAL (SELECT r.event_name, r.event_version, r.ordering_key, r.tenant_id, r.payload, r.payload_binary,
                                   coalesce(r.content_type, CASE WHEN r.payload IS NOT NULL THEN 'application/json' END) AS content_type,
                                   %4$s AS is_marked
                              FROM %2$s r WHERE r.id = i.event_id AND r.event_name = i.event_name
                               AND r.ordering_key IS NOT DISTINCT FROM i.ordering_key AND %3$s <= i.created_at
                             ORDER BY %3$s LIMIT 1) o
             WHERE i.subscription = ? AND i.event_id = ANY (?) AND NOT o.is_marked
               AND coalesce(octet_length(o.payload::text), octet_length(o.payload_binary), 0) <= 65536""";

    private final TailraceConfig config;
    private final VerifyRound round;
    private final Tables tables;
    private final Progress progress;
    private final RecordFetcher rawTopic;

    /** Read when an id is first in doubt. */
    private @Nullable Secrets secrets;

    SharedIds(TailraceConfig config, VerifyRound round, Tables tables, Progress progress) {
        this.config = config;
        this.round = round;
        this.tables = tables;
        this.progress = progress;
        this.rawTopic = new RecordFetcher(config.kafka(), config.topicNames().rawEvents());
    }

    /**
     * Returns, for each id that is in doubt, the content of its inbox row's event, with and without its secrets. The set is
     * empty if that event is no longer stored.
     */
    Map<UUID, Set<Content>> read(String channel, Map<UUID, HandledRow> rows, Map<UUID, List<Fact>> byId)
            throws SQLException {
        Map<UUID, Set<Content>> contents = new HashMap<>();
        Map<UUID, InboxEntry> sought = new HashMap<>();
        rows.forEach((id, row) -> {
            InboxEntry entry = row.entry();
            List<Fact> facts = byId.getOrDefault(id, List.of());
            if (entry != null && isInDoubt(entry, facts)) {
                contents.put(id, Set.of());
                facts.stream()
                        .filter(raw ->
                                entry.pointsTo(raw) && secrets(raw.name()).isEmpty())
                        .findFirst()
                        .ifPresentOrElse(
                                raw -> contents.put(id, Set.of((Content) raw.detail())), () -> sought.put(id, entry));
            }
        });
        Map<UUID, Set<Content>> stored = readOutbox(channel, sought.keySet());
        contents.putAll(stored);
        sought.keySet().removeAll(stored.keySet());
        contents.putAll(readRawTopic(sought));
        return contents;
    }

    private static boolean isInDoubt(InboxEntry entry, List<Fact> facts) {
        // The receiver gives different events different ids, and may store one event again in another form.
        List<Fact> own = Fact.select(facts, Fact.Kind.RAW);
        if (own.size() != 1) {
            return own.size() > 1;
        }
        Fact raw = own.getFirst();
        return entry.hasRawRecord()
                ? !entry.pointsTo(raw)
                : raw.committed() > entry.created() || !entry.hasNameAndKeyOf(raw);
    }

    private Map<UUID, Set<Content>> readOutbox(String channel, Set<UUID> ids) throws SQLException {
        Map<UUID, Set<Content>> contents = new HashMap<>();
        String inbox = config.source().tables().qualified(TableNames.DELIVERY);
        for (List<UUID> batch :
                ids.stream().gather(Gatherers.windowFixed(ROWS_PER_STATEMENT)).toList()) {
            String sql = FIRST_ROW.formatted(inbox, tables.outbox(), tables.inserted(), ScrubFlag.IS_IN_ROW);
            tables
                    .queryByIds(sql, row -> Map.entry(row.getObject(1, UUID.class), eventOf(row)), batch, channel)
                    .stream()
                    .filter(row -> !mayBeScrubbed(row.getValue()))
                    .forEach(row -> contents.put(row.getKey(), contentsOf(row.getValue())));
            progress.afterRows(batch.size());
        }
        return contents;
    }

    private Map<UUID, Set<Content>> readRawTopic(Map<UUID, InboxEntry> entries) {
        Map<Integer, TreeMap<Long, UUID>> wanted = new TreeMap<>();
        entries.forEach((id, entry) -> {
            if (entry.hasRawRecord()) {
                wanted.computeIfAbsent(entry.rawPartition(), _ -> new TreeMap<>())
                        .put(entry.rawOffset(), id);
            }
        });
        Map<UUID, Set<Content>> contents = new HashMap<>();
        wanted.forEach((partition, ids) -> {
            for (List<Long> offsets : ids.keySet().stream()
                    .gather(Gatherers.windowFixed(RECORDS_PER_FETCH))
                    .toList()) {
                progress.tick(() -> "reading earlier events whose ids were used again");
                for (ConsumerRecord<byte[], byte[]> record : rawTopic.fetch(partition, new TreeSet<>(offsets))) {
                    UUID id = Objects.requireNonNull(ids.get(record.offset()));
                    // In a topic that was recreated, the offset belongs to another event.
                    if (id.toString().equalsIgnoreCase(KafkaHeaders.text(record, HeaderName.CE_ID))) {
                        Bytes payload = record.value() == null ? null : Bytes.of(record.value());
                        contents.put(
                                id, contentsOf(new StoredEvent(KafkaHeaders.fromKafka(record.headers()), payload)));
                    }
                }
                progress.afterRows(offsets.size());
            }
        });
        return contents;
    }

    private static StoredEvent eventOf(ResultSet row) throws SQLException {
        Headers headers = Headers.builder()
                .putIfPresent(HeaderName.CE_TYPE, row.getString("event_name"))
                .putIfPresent(HeaderName.CE_EVENTVERSION, row.getString("event_version"))
                .putIfPresent(HeaderName.CE_PARTITIONKEY, row.getString("ordering_key"))
                .putIfPresent(HeaderName.CE_TENANTID, row.getString("tenant_id"))
                .putIfPresent(HeaderName.CONTENT_TYPE, row.getString("content_type"))
                .build();
        return new StoredEvent(headers, OutboxReader.readPayload(row));
    }

    private boolean mayBeScrubbed(StoredEvent row) {
        return secrets(nameOf(row)).hasNullSecret(row.payload(), contentTypeOf(row), row.headers());
    }

    /** Under an earlier release, a recovery published a scrubbed row again without its secrets. */
    private Set<Content> contentsOf(StoredEvent event) {
        int version = round.version(nameOf(event), event.headers().intValue(HeaderName.CE_EVENTVERSION));
        Bytes payload = event.payload();
        Bytes scrubbed = payload == null
                ? null
                : secrets(nameOf(event)).redact(payload, contentTypeOf(event)).orElse(null);
        Set<Content> contents = new HashSet<>();
        contents.add(Content.of(event.headers(), version, payload == null ? null : payload.array()));
        contents.add(Content.of(event.headers(), version, scrubbed == null ? null : scrubbed.array()));
        return contents;
    }

    private SecretPaths secrets(String name) {
        if (secrets == null) {
            secrets = StoredSecrets.toHide(config);
        }
        return secrets.ofEvent(name);
    }

    private static String nameOf(StoredEvent event) {
        return Objects.requireNonNullElse(event.headers().textOrNull(HeaderName.CE_TYPE), "");
    }

    private static @Nullable String contentTypeOf(StoredEvent event) {
        return event.headers().textOrNull(HeaderName.CONTENT_TYPE);
    }

    @Override
    public void close() {
        rawTopic.close();
    }
}
