package io.tailrace.operations.replay;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.event.StoredEvent;
import io.tailrace.contract.format.Contracts;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.header.Received;
import io.tailrace.contract.header.WireSize;
import io.tailrace.contract.name.RowName;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.PayloadForm;
import io.tailrace.contract.record.Reason;
import io.tailrace.contract.redact.Secrets;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.read.RawEventFetcher;
import io.tailrace.kafka.read.RawEventFetcher.Location;
import io.tailrace.kafka.topic.TopicCatalog;
import io.tailrace.kafka.topic.TopicDefaults;
import io.tailrace.kafka.topic.TopicProvisioner;
import io.tailrace.operations.OperationFailedException;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.replay.Replay.LetterResult;
import io.tailrace.operations.replay.Replay.Outcome;
import io.tailrace.postgres.format.HeadersColumn;
import io.tailrace.postgres.outbox.OutboxReader;
import io.tailrace.postgres.outbox.OutboxReader.Identity;
import io.tailrace.postgres.outbox.OutboxReader.Matches;
import io.tailrace.postgres.outbox.OutboxRow;
import io.tailrace.postgres.outbox.ScrubFlag;
import io.tailrace.schema.SecretTable;
import java.sql.Connection;
import java.sql.SQLException;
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
import org.jspecify.annotations.Nullable;

/**
 * Restores the payload and secret headers that were omitted from an event's dead letter, so that it can be replayed.
 * They are omitted when the row is too large or has secrets. Reads the outbox table, falls back to the raw topic, and
 * checks that the result fits the topics. One instance per replay. Not thread-safe.
 *
 * <p>A subscription's executor loads the payload itself. One that the raw topic lacks is restored here nevertheless, so
 * that the operator learns at once if its row is unfit.
 */
final class PayloadRestorer implements AutoCloseable {

    /** A dead letter knows more of its event than the id, so a raw record must match these headers too. */
    private static final List<HeaderName> IDENTITY =
            List.of(HeaderName.CE_SOURCE, HeaderName.CE_TYPE, HeaderName.CE_PARTITIONKEY, HeaderName.CE_TENANTID);

    /** @param isRaw whether the payload is in the raw topic, where the offset distinguishes rows that share an id */
    private record PayloadLookup(int rows, int payloadBytes, boolean isRaw) {}

    /**
     * The payload and the valid custom headers of an outbox row. The dead letter has the other headers.
     *
     * @param mayBeScrubbed also true for an old row with a null secret, which may lack its mark
     */
    private record Row(StoredEvent event, boolean isMarked, boolean mayBeScrubbed) {}

    private final TailraceConfig config;
    private final Contracts contracts;

    /** By {@code ce_source}. */
    private final Map<String, SourceConfig> sources = new LinkedHashMap<>();

    private final Map<String, PayloadLookup> lookups = new HashMap<>();

    private final RawEventFetcher raw;

    /** Database error messages by {@code ce_source}. */
    private final Map<String, String> sourceErrors = new HashMap<>();

    private String topicSizeError = "";

    PayloadRestorer(TailraceConfig config) {
        this.config = config;
        this.contracts = config.contracts().contracts();
        this.raw = new RawEventFetcher(config);
        config.eachSource().forEach(sourceConfig -> sources.put(sourceConfig.ceSource(), sourceConfig.source()));
    }

    /**
     * Looks up the location and size of omitted payloads. A database failure affects only the dead letters that need
     * that database.
     */
    void lookUp(List<DeadLetter> letters) {
        lookups.clear();
        sourceErrors.clear();
        Map<String, List<DeadLetter>> bySource = letters.stream()
                .filter(letter ->
                        (mustRestore(letter) || mayNeedOutbox(letter)) && sources.containsKey(letter.source()))
                .collect(Collectors.groupingBy(DeadLetter::source));
        topicSizeError =
                bySource.isEmpty() ? "" : checkTopicSizes(letters.getFirst().channel());
        Set<String> sharedIds = letters.stream()
                .filter(letter -> !letter.key().equals(letter.rowId()))
                .map(DeadLetter::rowId)
                .collect(Collectors.toSet());
        bySource.forEach((source, sourceLetters) -> {
            try {
                lookUpInOutbox(source, sourceLetters);
            } catch (OperationFailedException e) {
                sourceErrors.put(source, String.valueOf(e.getMessage()));
                return;
            }
            for (DeadLetter letter : sourceLetters) {
                if (!mustRestore(letter)) {
                    if (lookupOf(letter).rows() != 1 || readRawTopic(letter).isPresent()) {
                        lookups.remove(letter.key());
                    }
                } else if (lookupOf(letter).rows() != 1 || sharedIds.contains(letter.rowId()) || hasContract(letter)) {
                    readRawTopic(letter)
                            .ifPresent(event ->
                                    lookups.put(letter.key(), new PayloadLookup(1, event.payloadBytes(), true)));
                }
            }
        });
    }

    /**
     * Such a payload comes from the raw topic as long as it is there. Subscriptions and reruns read it there too, so the
     * router must not check a row that was mended by an UPDATE in its place.
     */
    private boolean hasContract(DeadLetter letter) {
        return RowName.event(letter.name()).name().filter(contracts::covers).isPresent();
    }

    /** Valid after {@link #lookUp}. */
    private boolean needsRestore(DeadLetter letter) {
        return mustRestore(letter) || lookups.containsKey(letter.key());
    }

    /**
     * Whether a subscription's event has to come from the outbox if the raw topic lacks it, as after a move. A dead letter
     * that was written from the inbox row alone has no commit time, and lacks the event's version and headers too.
     */
    private static boolean mayNeedOutbox(DeadLetter letter) {
        return letter.isFromSubscription()
                && letter.hasOmittedData()
                && !letter.hasTruncatedHeaders()
                && letter.headers().text(HeaderName.CE_TIME).isPresent()
                && Received.of(letter.headers()).isEmpty();
    }

    /** An event of an encoded topic has reached its other consumers, even if the raw topic lacks its payload. */
    private boolean mustRestore(DeadLetter letter) {
        return letter.needsRestore()
                || (letter.isFromSubscription()
                        && letter.reason().equals(Reason.ROW_GONE.text())
                        && letter.payload() == PayloadForm.OMITTED
                        && !letter.hasTruncatedHeaders()
                        && Received.of(letter.headers()).isEmpty()
                        && hasContract(letter));
    }

    /**
     * Says why the outbox's row must not be replayed. A subscription's handler would get the dead letter's version and
     * content type, so those count, and not the row's.
     *
     * <p>In the replay of an event, the router applies the contract. Only the mark counts there, because a row is not
     * scrubbed before its first delivery.
     */
    private Optional<String> flawOf(DeadLetter letter, Row row) {
        if (letter.isFromSubscription() ? row.mayBeScrubbed() : row.isMarked()) {
            return Optional.of("the outbox row may have lost its secrets: insert the event again with a new id");
        }
        return letter.isFromSubscription()
                        && new StoredEvent(
                                        withSecretHeaders(letter, row.event()).build(),
                                        row.event().payload())
                                .violates(contracts)
                ? Optional.of("the outbox row violates its contract: correct the row or the contract")
                : Optional.empty();
    }

    /** Returns the size of the payload that a replay would write. */
    long replayBytes(DeadLetter letter) {
        return (long) letter.payloadBytes() + lookupOf(letter).payloadBytes();
    }

    /** Decides from the last {@link #lookUp} whether the dead letter can be replayed. */
    LetterResult evaluate(DeadLetter letter) {
        LetterResult replayable = new LetterResult(letter, Outcome.WOULD_REPLAY);
        if (!needsRestore(letter)) {
            return replayable;
        }
        Optional<LetterResult> refused = refusal(letter, lookupOf(letter).payloadBytes());
        if (refused.isPresent() || !letter.isFromSubscription()) {
            return refused.orElse(replayable);
        }
        return readOutbox(letter)
                .flatMap(row -> flawOf(letter, row))
                .map(flaw -> new LetterResult(letter, Outcome.PAYLOAD_OMITTED, flaw))
                .orElse(replayable);
    }

    /**
     * Returns the dead letter with its payload, or empty if the payload has become unavailable or too large since
     * {@link #lookUp}.
     */
    Optional<DeadLetter> restore(DeadLetter letter) {
        if (!needsRestore(letter)) {
            return Optional.of(letter);
        }
        Optional<Row> row =
                readOutbox(letter).filter(found -> flawOf(letter, found).isEmpty());
        return row.filter(found -> !found.mayBeScrubbed())
                .map(Row::event)
                .or(() -> readRawTopic(letter))
                .or(() -> row.map(Row::event))
                .flatMap(event -> restore(letter, event));
    }

    private Optional<DeadLetter> restore(DeadLetter letter, StoredEvent event) {
        boolean hasNoPayload = letter.payload() == PayloadForm.NULL;
        Bytes payload = hasNoPayload ? letter.value() : event.payload();
        if (payload == null || refusal(letter, payload.length()).isPresent()) {
            return Optional.empty();
        }
        Headers.Builder headers = withSecretHeaders(letter, event);
        // The capture failure is resolved, so remove the stage. The reason stays until the row succeeds.
        headers.put(PayloadForm.whole(!hasNoPayload)).remove(HeaderName.STAGE);
        return Optional.of(letter.with(headers.build(), payload));
    }

    /** Returns the dead letter's headers, with the values that were redacted there. */
    private static Headers.Builder withSecretHeaders(DeadLetter letter, StoredEvent event) {
        Map<String, @Nullable Bytes> stored = new HashMap<>();
        event.headers().entries().forEach(entry -> stored.put(entry.key(), entry.value()));
        Headers.Builder headers = Headers.builder();
        letter.headers()
                .entries()
                .forEach(entry ->
                        headers.add(entry.key(), entry.value() == null ? stored.get(entry.key()) : entry.value()));
        return headers;
    }

    private void lookUpInOutbox(String source, List<DeadLetter> letters) {
        List<Identity> identities =
                letters.stream().flatMap(letter -> identityOf(letter).stream()).toList();
        if (identities.isEmpty()) {
            return;
        }
        Map<Identity, Matches> found =
                queryOutbox(source, (outbox, connection) -> outbox.measure(connection, identities));
        for (DeadLetter letter : letters) {
            identityOf(letter)
                    .map(found::get)
                    .ifPresent(matches -> lookups.put(
                            letter.key(), new PayloadLookup(matches.rows(), matches.payloadBytes(), false)));
        }
    }

    private Optional<Row> readOutbox(DeadLetter letter) {
        return identityOf(letter)
                .filter(_ -> !lookupOf(letter).isRaw())
                .flatMap(identity -> queryOutbox(letter.source(), (outbox, connection) -> {
                    OutboxRow row = outbox.find(connection, identity).orElse(null);
                    HeadersColumn custom = HeadersColumn.parse(row == null ? null : row.headersJson());
                    return row == null || !custom.isReadable()
                            ? Optional.<Row>empty()
                            : Optional.of(new Row(
                                    new StoredEvent(custom.toHeaders(), row.payload()),
                                    ScrubFlag.isIn(row.headersJson()),
                                    outbox.mayBeScrubbed(connection, row, erasedSecrets(connection, letter))));
                }));
    }

    private Secrets erasedSecrets(Connection connection, DeadLetter letter) throws SQLException {
        return new SecretTable(
                        Objects.requireNonNull(sources.get(letter.source())).tables())
                .readWith(connection, config.redact())
                .erased();
    }

    private static Optional<Identity> identityOf(DeadLetter letter) {
        return letter.uuid()
                .map(id -> new Identity(
                        id,
                        letter.name(),
                        letter.orderingKey().orElse(null),
                        letter.tenant().orElse(null)));
    }

    private interface OutboxQuery<T> {
        T run(OutboxReader outbox, Connection connection) throws SQLException;
    }

    private <T> T queryOutbox(String ceSource, OutboxQuery<T> query) {
        SourceConfig source = Objects.requireNonNull(sources.get(ceSource));
        String table = source.tables().qualified(source.tables().outbox());
        return new OperatorDatabase(source)
                .read("reading " + table, connection -> query.run(new OutboxReader(source.tables()), connection));
    }

    private Optional<StoredEvent> readRawTopic(DeadLetter letter) {
        Headers headers = letter.headers();
        OptionalLong partition = headers.longValue(HeaderName.ORIGIN_PARTITION);
        OptionalLong offset = headers.longValue(HeaderName.ORIGIN_OFFSET);
        String topic = headers.text(HeaderName.ORIGIN_TOPIC).orElse("");
        if (!topic.equals(config.topicNames().rawEvents()) || partition.isEmpty() || offset.isEmpty()) {
            return Optional.empty();
        }
        return raw.fetch(new Location(
                        Math.toIntExact(partition.getAsLong()),
                        offset.getAsLong(),
                        headers.text(HeaderName.CE_ID).orElse("")))
                .filter(event -> IDENTITY.stream()
                        .allMatch(name -> event.headers().text(name).equals(headers.text(name))));
    }

    private Optional<LetterResult> refusal(DeadLetter letter, int payloadBytes) {
        Optional<String> unavailable = checkAvailable(letter);
        if (unavailable.isPresent()) {
            return unavailable.map(reason -> new LetterResult(letter, Outcome.PAYLOAD_OMITTED, reason));
        }
        return checkSize(letter, payloadBytes).map(reason -> new LetterResult(letter, Outcome.STILL_TOO_LARGE, reason));
    }

    private Optional<String> checkAvailable(DeadLetter letter) {
        if (!sources.containsKey(letter.source())) {
            return Optional.of("the row belongs to source %s, which is not configured".formatted(letter.source()));
        }
        if (letter.hasTruncatedHeaders()) {
            return Optional.of("the name and headers were too large and were truncated: insert a corrected row");
        }
        String sourceError = sourceErrors.get(letter.source());
        if (sourceError != null) {
            return Optional.of(sourceError);
        }
        return switch (lookupOf(letter).rows()) {
            case 0 ->
                Optional.of(
                        ("no outbox row matches the id, name, key and tenant (purged, or emitted as a WAL message), and %s no "
                                        + "longer has the event: insert it again")
                                .formatted(config.topicNames().rawEvents()));
            case 1 -> Optional.empty();
            default ->
                Optional.of("%d rows of the outbox have this id: insert the intended event again with a unique id"
                        .formatted(lookupOf(letter).rows()));
        };
    }

    private Optional<String> checkSize(DeadLetter letter, int payloadBytes) {
        Bytes key = Bytes.utf8(letter.orderingKey().orElse(letter.rowId()));
        int bytes = WireSize.of(key, payloadBytes, letter.headers().forDestination());
        int maxBytes = config.topics().maxMessageBytes();
        if (bytes > maxBytes) {
            return Optional.of(
                    ("the record has %d bytes, topics.max-message-bytes is %d: raise that setting, restart the parts, and "
                                    + "alter the topics that they report")
                            .formatted(bytes, maxBytes));
        }
        return topicSizeError.isEmpty() ? Optional.empty() : Optional.of(topicSizeError);
    }

    /**
     * Checks that the retry and dead letter topics accept the configured record size. Returns the error message, or an
     * empty string.
     */
    private String checkTopicSizes(String channel) {
        TopicCatalog catalog = new TopicCatalog(TopicDefaults.fitted(config));
        try (Admin admin = KafkaClients.admin(config.kafka())) {
            new TopicProvisioner(admin, config.kafka().bootstrapServers(), false)
                    .ensure(List.of(), List.of(catalog.retry(channel), catalog.deadLetters(channel)));
            return "";
        } catch (StartRefused e) {
            return String.valueOf(e.getMessage());
        }
    }

    private PayloadLookup lookupOf(DeadLetter letter) {
        return lookups.getOrDefault(letter.key(), new PayloadLookup(0, 0, false));
    }

    @Override
    public void close() {
        raw.close();
    }
}
