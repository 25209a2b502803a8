package io.tailrace.operations.deadletter;

import io.tailrace.broker.Clients;
import io.tailrace.broker.RecordsByOffset;
import io.tailrace.broker.TopicCatalog;
import io.tailrace.broker.TopicKeeper;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.header.WireSize;
import io.tailrace.contract.record.Bytes;
import io.tailrace.operations.Database;
import io.tailrace.operations.OperationFailed;
import io.tailrace.operations.StoredEvent;
import io.tailrace.operations.deadletter.Replay.Outcome;
import io.tailrace.operations.deadletter.Replay.Row;
import io.tailrace.postgres.Sql;
import java.sql.Array;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;

/**
 * Restores the payload and secret headers that were omitted from an event's dead letter, so that it can be replayed.
 * They are omitted when the row is too large or has secrets. Reads the outbox table, falls back to the raw topic, and
 * checks that the result fits the topics. One instance per replay. Not thread-safe.
 */
final class ClaimChecks implements AutoCloseable {

    /**
     * Matches name, key and tenant as well as the id. Applications choose ids and headers expose them, so an id alone
     * must not give access to a payload.
     */
    private static final String OWN_ROWS = """
            FROM unnest(?::text[], ?::uuid[], ?::text[], ?::text[], ?::text[]) l (letter, id, name, key, tenant)
            JOIN %s t ON t.id = l.id AND t.event_name = l.name
                AND t.ordering_key IS NOT DISTINCT FROM l.key AND t.tenant_id IS NOT DISTINCT FROM l.tenant""";

    private static final String SIZES =
            "SELECT l.letter, count(*), max(coalesce(octet_length(t.payload::text), octet_length(t.payload_binary), 0)) "
                    + OWN_ROWS + " GROUP BY l.letter";

    private static final String CONTENT =
            "SELECT l.letter, t.payload::text, t.payload_binary, t.headers::text " + OWN_ROWS;

    private static final List<HeaderName> IDENTITY = List.of(
            HeaderName.CE_ID,
            HeaderName.CE_SOURCE,
            HeaderName.CE_TYPE,
            HeaderName.CE_PARTITIONKEY,
            HeaderName.CE_TENANTID);

    /** @param isRaw whether the payload is in the raw topic, where the offset distinguishes rows that share an id */
    private record Found(int rows, int payloadBytes, boolean isRaw) {}

    private final TailraceConfig config;

    /** By {@code ce_source}. */
    private final Map<String, SourceConfig> sources = new LinkedHashMap<>();

    private final Map<String, Found> found = new HashMap<>();

    private final RecordsByOffset raw;

    /** Database error messages by {@code ce_source}. */
    private final Map<String, String> troubles = new HashMap<>();

    private String tooSmall = "";

    ClaimChecks(TailraceConfig config) {
        this.config = config;
        this.raw = new RecordsByOffset(config.kafka(), config.topicNames().rawEvents());
        config.eachSource().forEach(one -> sources.put(one.ceSource(), one.source()));
    }

    /**
     * Looks up the location and size of omitted payloads. A database failure affects only the dead letters that need
     * that database.
     */
    void look(List<DeadLetter> letters) {
        found.clear();
        troubles.clear();
        Map<String, List<DeadLetter>> claims = letters.stream()
                .filter(letter -> letter.needsItsRow() && sources.containsKey(letter.source()))
                .collect(Collectors.groupingBy(DeadLetter::source));
        tooSmall = claims.isEmpty() ? "" : topicsThatAreTooSmall(letters.get(0).x());
        Set<String> shared = letters.stream()
                .filter(letter -> !letter.key().equals(letter.rowId()))
                .map(DeadLetter::rowId)
                .collect(Collectors.toSet());
        claims.forEach((source, own) -> {
            try {
                found.putAll(inOutbox(SIZES, own, row -> new Found(row.getInt(2), row.getInt(3), false)));
            } catch (OperationFailed failed) {
                troubles.put(source, String.valueOf(failed.getMessage()));
                return;
            }
            for (DeadLetter letter : own) {
                if (found(letter).rows() != 1 || shared.contains(letter.rowId())) {
                    inRawTopic(letter)
                            .ifPresent(event -> found.put(letter.key(), new Found(1, event.payloadBytes(), true)));
                }
            }
        });
    }

    /** Returns the size of the payload that a replay would write. */
    long weight(DeadLetter letter) {
        return (long) letter.payloadBytes() + found(letter).payloadBytes();
    }

    /** Decides from the last {@link #look} whether the dead letter can be replayed. */
    Row judged(DeadLetter letter) {
        Row replayable = new Row(letter, Outcome.WOULD_REPLAY);
        return letter.needsItsRow()
                ? refusal(letter, found(letter).payloadBytes()).orElse(replayable)
                : replayable;
    }

    /**
     * Returns the dead letter with its payload, or empty if the payload has become unavailable or too large since
     * {@link #look}.
     */
    Optional<DeadLetter> redeemed(DeadLetter letter) {
        if (!letter.needsItsRow()) {
            return Optional.of(letter);
        }
        Map<String, Optional<StoredEvent>> rows =
                found(letter).isRaw() ? Map.of() : inOutbox(CONTENT, List.of(letter), StoredEvent::of);
        return rows.getOrDefault(letter.key(), Optional.empty())
                .or(() -> inRawTopic(letter))
                .flatMap(event -> redeemed(letter, event));
    }

    private Optional<DeadLetter> redeemed(DeadLetter letter, StoredEvent event) {
        boolean hasNone = letter.payload() == DeadLetter.Payload.NULL;
        Bytes payload = hasNone ? letter.value() : event.payload();
        if (payload == null || refusal(letter, payload.length()).isPresent()) {
            return Optional.empty();
        }
        Headers.Builder headers = Headers.builder();
        letter.headers().entries().forEach(entry -> {
            Bytes secret = event.headers().text(entry.key()).map(Bytes::utf8).orElse(null);
            headers.add(entry.key(), entry.value() == null ? secret : entry.value());
        });
        // The capture failure is resolved, so remove the stage. The reason stays until the row succeeds.
        headers.put(HeaderName.PAYLOAD, hasNone ? "null" : "inline").remove(HeaderName.STAGE);
        return Optional.of(letter.with(headers.build(), payload));
    }

    /**
     * Reads the outbox rows of dead letters of one source, by {@link DeadLetter#key()}. Uses the id index and takes no
     * locks.
     */
    private <T> Map<String, T> inOutbox(String sql, List<DeadLetter> letters, Sql.RowMapper<T> mapper) {
        List<DeadLetter> ofRows =
                letters.stream().filter(letter -> letter.uuid().isPresent()).toList();
        if (ofRows.isEmpty()) {
            return Map.of();
        }
        SourceConfig source = Objects.requireNonNull(sources.get(ofRows.get(0).source()));
        String table = source.tables().qualified(source.tables().outbox());
        return new Database(source).read("reading " + table, connection -> {
            List<Array> columns = new ArrayList<>();
            columns.add(Sql.array(connection, "text", ofRows, DeadLetter::key));
            columns.add(Sql.array(connection, "text", ofRows, DeadLetter::rowId));
            for (HeaderName name : List.of(HeaderName.CE_TYPE, HeaderName.CE_PARTITIONKEY, HeaderName.CE_TENANTID)) {
                columns.add(Sql.array(
                        connection,
                        "text",
                        ofRows,
                        letter -> letter.headers().text(name).orElse(null)));
            }
            return Sql.map(connection, sql.formatted(table), String.class, mapper, columns.toArray());
        });
    }

    /** Reads the captured record and verifies its identity, because a recreated topic has another record at that offset. */
    private Optional<StoredEvent> inRawTopic(DeadLetter letter) {
        Headers headers = letter.headers();
        OptionalLong partition = headers.number(HeaderName.ORIGIN_PARTITION);
        OptionalLong offset = headers.number(HeaderName.ORIGIN_OFFSET);
        String topic = headers.text(HeaderName.ORIGIN_TOPIC).orElse("");
        if (!topic.equals(config.topicNames().rawEvents()) || partition.isEmpty() || offset.isEmpty()) {
            return Optional.empty();
        }
        return raw.at(Math.toIntExact(partition.getAsLong()), offset.getAsLong())
                .flatMap(StoredEvent::of)
                .filter(event -> IDENTITY.stream()
                        .allMatch(name -> event.headers().text(name).equals(headers.text(name))));
    }

    private Optional<Row> refusal(DeadLetter letter, int payloadBytes) {
        Optional<String> cannot = whyTheRowCannotGiveIt(letter);
        if (cannot.isPresent()) {
            return cannot.map(why -> new Row(letter, Outcome.PAYLOAD_OMITTED, why));
        }
        return whyItDoesNotFit(letter, payloadBytes).map(why -> new Row(letter, Outcome.STILL_TOO_LARGE, why));
    }

    private Optional<String> whyTheRowCannotGiveIt(DeadLetter letter) {
        if (!sources.containsKey(letter.source())) {
            return Optional.of("the row belongs to source %s, which is not configured".formatted(letter.source()));
        }
        if (letter.isBare()) {
            return Optional.of("the name and headers were too large and were truncated: insert a corrected row");
        }
        String trouble = troubles.get(letter.source());
        if (trouble != null) {
            return Optional.of(trouble);
        }
        return switch (found(letter).rows()) {
            case 0 ->
                Optional.of(
                        ("no outbox row matches the id, name, key and tenant (purged, or emitted as a WAL message), and %s no "
                                        + "longer has the event: insert it again")
                                .formatted(config.topicNames().rawEvents()));
            case 1 -> Optional.empty();
            default ->
                Optional.of("%d rows of the outbox have this id: insert the intended event again with a unique id"
                        .formatted(found(letter).rows()));
        };
    }

    private Optional<String> whyItDoesNotFit(DeadLetter letter, int payloadBytes) {
        Bytes key = Bytes.utf8(letter.orderingKey().orElse(letter.rowId()));
        int bytes = WireSize.of(key, payloadBytes, letter.headers().forDestination());
        int most = config.topics().maxMessageBytes();
        if (bytes > most) {
            return Optional.of(
                    ("the record has %d bytes, topics.max-message-bytes is %d: raise that setting, restart the parts, and "
                                    + "alter the topics that they report")
                            .formatted(bytes, most));
        }
        return tooSmall.isEmpty() ? Optional.empty() : Optional.of(tooSmall);
    }

    /**
     * Checks that the retry and dead letter topics accept the configured record size. Returns the error message, or an
     * empty string.
     */
    private String topicsThatAreTooSmall(String x) {
        TopicCatalog catalog = new TopicCatalog(config.topicNames(), config.topics());
        try (Admin admin = Clients.admin(config.kafka())) {
            new TopicKeeper(admin, config.kafka().bootstrapServers(), false)
                    .ensure(List.of(), List.of(catalog.retry(x), catalog.deadLetters(x)));
            return "";
        } catch (StartRefused refused) {
            return String.valueOf(refused.getMessage());
        }
    }

    private Found found(DeadLetter letter) {
        return found.getOrDefault(letter.key(), new Found(0, 0, false));
    }

    @Override
    public void close() {
        raw.close();
    }
}
