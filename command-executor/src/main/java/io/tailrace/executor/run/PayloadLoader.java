package io.tailrace.executor.run;

import io.tailrace.broker.read.RawEventFetcher;
import io.tailrace.broker.read.RawEventFetcher.Location;
import io.tailrace.broker.read.RecordFetcher;
import io.tailrace.contract.config.ContractsConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.event.StoredEvent;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.redact.Secrets;
import io.tailrace.executor.claim.Claim;
import io.tailrace.executor.claim.CustomHeaders;
import io.tailrace.executor.claim.EventContent;
import io.tailrace.postgres.outbox.OutboxReader;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import java.util.OptionalInt;
import org.apache.kafka.common.KafkaException;

/**
 * Gives a claim the payload and the secret headers that its record omits. They come from the raw topic, or from the
 * outbox once the raw topic has dropped the event. This is rare, so each call opens its own consumer. Thread-safe.
 */
public record PayloadLoader(TailraceConfig config) {

    /**
     * Returns the claim with its payload. Empty if the record omits the payload, and neither place has it whole.
     *
     * @param record the headers of the claim's record
     * @param erased the paths that scrubbing erases
     * @throws KafkaException if Kafka does not respond in time
     */
    Optional<Claim> load(Connection connection, Claim claim, Headers record, Secrets erased) throws SQLException {
        EventContent event = claim.request().event();
        if (event == null || !event.payloadOmitted()) {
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
                .flatMap(row -> row.forHandler(ContractsConfig.of(config).contracts()));
    }
}
