package io.tailrace.executor.run;

import io.tailrace.contract.event.StoredEvent;
import io.tailrace.contract.format.Contracts;
import io.tailrace.contract.header.Received;
import io.tailrace.executor.claim.Claim;
import io.tailrace.executor.claim.ClaimRequest;
import io.tailrace.executor.claim.ClaimedRow;
import io.tailrace.executor.claim.EventContent;
import io.tailrace.executor.inbound.ReceivedRow;
import io.tailrace.postgres.outbox.OutboxReader;
import io.tailrace.postgres.outbox.OutboxRow;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Objects;

/**
 * Lets the retry or replay of a received event see a corrected {@code event-name}, {@code encoding} or
 * {@code trust-roles}. A seek stores the corrected row under the event's id, so the inbox skips its record, and the waiting
 * record has the former content.
 */
final class RereadEvents {

    private RereadEvents() {}

    /** Returns the claim with the content of the outbox row, if the receiver has stored that row again. */
    static Claim correct(Connection connection, Claim claim, Channel channel) throws SQLException {
        ClaimedRow row = claim.requireRow();
        if (claim.request().revision() == 0
                || claim.request().event() == null
                || !Objects.requireNonNullElse(row.headersJson(), "").contains(Received.HEADER)) {
            return claim;
        }
        OutboxReader outbox = new OutboxReader(channel.source().tables());
        return outbox.unlessScrubbed(
                        connection,
                        outbox.find(connection, claim.id()),
                        channel.secrets().current().erased())
                .filter(RereadEvents::isWholeCorrection)
                .map(stored -> withContent(claim, EventContent.of(stored)))
                .filter(corrected -> corrected.name().equals(row.name())
                        || channel.handlers().findHandler(corrected).isPresent())
                .orElse(claim);
    }

    private static Claim withContent(Claim claim, EventContent stored) {
        ClaimedRow row = claim.requireRow();
        ClaimRequest request = claim.request();
        return claim.withRequest(request.withEvent(request.requireEvent().withName(stored.name(), stored.version())))
                .withRow(new ClaimedRow(
                        stored.name(),
                        row.orderingKey(),
                        stored.payload(),
                        stored.contentType(),
                        stored.headersJson(),
                        stored.origin(),
                        row.progress(),
                        row.lagMillis()));
    }

    /** No contract applies to a received event. */
    private static boolean isWholeCorrection(OutboxRow stored) {
        return stored.forHandler(Contracts.NONE)
                .map(StoredEvent::headers)
                .filter(headers -> headers.text(ReceivedRow.REREAD).isPresent())
                .flatMap(Received::of)
                .isPresent();
    }
}
