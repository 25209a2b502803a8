package io.tailrace.executor.run;

import io.tailrace.broker.read.RawEventFetcher;
import io.tailrace.broker.read.RawEventFetcher.Location;
import io.tailrace.broker.read.RecordFetcher;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.executor.claim.Claim;
import io.tailrace.executor.claim.CustomHeaders;
import io.tailrace.executor.claim.EventContent;
import java.util.Optional;
import org.apache.kafka.common.KafkaException;

/**
 * Gives a claim its payload from the raw topic when a redelivered record omits it. This is rare, so each call opens its
 * own consumer. Thread-safe.
 */
public record RawPayloadLoader(KafkaConfig kafka, String topic) {

    /**
     * Returns the claim with its payload. Empty if the record omits the payload and the raw topic no longer has it.
     *
     * @throws KafkaException if Kafka does not respond in time
     */
    Optional<Claim> load(Claim claim) {
        EventContent event = claim.request().event();
        if (event == null || !event.payloadOmitted()) {
            return Optional.of(claim);
        }
        Location location = new Location(
                event.raw().partition(), event.raw().offset(), claim.id().toString());
        // The row stays locked during the read.
        try (RawEventFetcher raw = new RawEventFetcher(RecordFetcher.impatient(kafka, topic))) {
            return raw.fetch(location)
                    .map(found -> claim.withPayload(found.payload(), CustomHeaders.toJson(found.headers())));
        }
    }
}
