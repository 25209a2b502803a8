package io.tailrace.executor.run;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.event.StoredEvent;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.redact.Secrets;
import io.tailrace.executor.claim.Claim;
import io.tailrace.executor.claim.CustomHeaders;
import io.tailrace.executor.claim.EventContent;
import io.tailrace.kafka.read.RawEventFetcher;
import io.tailrace.kafka.read.RawEventFetcher.Location;
import io.tailrace.kafka.read.RecordFetcher;
import io.tailrace.postgres.CorrectionTable;
import io.tailrace.postgres.CorrectionTable.Correction;
import io.tailrace.postgres.outbox.OutboxReader;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import java.util.OptionalInt;
import org.apache.kafka.common.KafkaException;

/**
 * Gives the claim of an event the content that its handler gets. That is an operator's correction, if there is one. What the
 * record omits comes from the raw topic, or from the outbox once the raw topic has dropped the event. This is rare, so each
 * call opens its own consumer. Thread-safe.
 */
public final class PayloadLoader {

    private final TailraceConfig config;
    private final CorrectionTable corrections;

    public PayloadLoader(TailraceConfig config) {
        this.config = config;
        this.corrections = new CorrectionTable(config.source().tables());
    }

    /**
     * Returns the claim with its payload. Empty if the record omits data that neither place has whole, or if the correction
     * was scrubbed.
     *
     * @param record the headers of the claim's record
     * @throws KafkaException if Kafka does not respond in time
     */
    Optional<Claim> load(Connection connection, Claim claim, Headers record, Channel channel) throws SQLException {
        if (claim.request().event() == null) {
            return Optional.of(claim);
        }
        // Only a row that was dead has a correction, and its death has raised the revision.
        Optional<Correction> correction = claim.request().revision() == 0
                ? Optional.empty()
                : corrections.find(connection, channel.handlers().channel(), claim.id());
        Optional<Claim> loaded = correction.isPresent() && hasAllHeaders(record)
                ? Optional.of(claim)
                : loadOmitted(
                        connection, claim, record, channel.secrets().current().erased());
        if (loaded.isEmpty()) {
            return loaded;
        }
        Claim current = RereadEvents.correct(connection, loaded.get(), channel);
        return correction.isEmpty()
                ? Optional.of(current)
                : Optional.ofNullable(correction.get().payload())
                        .map(payload -> current.withRow(current.requireRow()
                                .withPayload(payload, correction.get().contentType())));
    }

    /** A record that was made from the inbox row alone has no commit time, and a secret header has lost its value. */
    private static boolean hasAllHeaders(Headers record) {
        return record.has(HeaderName.CE_TIME) && record.entries().stream().allMatch(entry -> entry.value() != null);
    }

    /** @param erased the paths that scrubbing erases */
    private Optional<Claim> loadOmitted(Connection connection, Claim claim, Headers record, Secrets erased)
            throws SQLException {
        EventContent event = claim.request().requireEvent();
        if (!event.payloadOmitted()) {
            return Optional.of(claim);
        }
        Optional<StoredEvent> found = readRawTopic(claim, event);
        // A record that was made from the inbox row alone has no commit time, nor the tenant that identifies its event.
        if (found.isEmpty() && record.text(HeaderName.CE_TIME).isPresent()) {
            found = readOutbox(connection, claim, event, record, erased);
        }
        return found.map(stored -> claim.withPayload(stored.payload(), CustomHeaders.toJson(stored.headers())));
    }

    private Optional<StoredEvent> readRawTopic(Claim claim, EventContent event) {
        Location location = new Location(
                event.raw().partition(), event.raw().offset(), claim.id().toString());
        // The row stays locked during the read.
        try (RawEventFetcher raw = new RawEventFetcher(
                RecordFetcher.impatient(config.kafka(), config.topicNames().rawEvents()))) {
            return raw.fetch(location);
        }
    }

    private Optional<StoredEvent> readOutbox(
            Connection connection, Claim claim, EventContent event, Headers record, Secrets erased)
            throws SQLException {
        OutboxReader.Identity identity = new OutboxReader.Identity(
                claim.id(),
                event.name(),
                record.textOrNull(HeaderName.CE_PARTITIONKEY),
                event.origin().tenantId());
        OutboxReader outbox = new OutboxReader(config.source().tables());
        return outbox.unlessScrubbed(connection, outbox.find(connection, identity), erased)
                .filter(row -> row.version().equals(OptionalInt.of(event.version())))
                .flatMap(row -> row.forHandler(config.contracts().contracts()));
    }
}
