package io.tailrace.postgres.outbox;

import io.tailrace.contract.event.StoredEvent;
import io.tailrace.contract.format.Contracts;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.RowName;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Origin;
import io.tailrace.postgres.format.HeadersColumn;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A row of the outbox as it is now, which need not be as it was inserted.
 *
 * @param payload from either payload column; null if the row has none
 * @param contentType the stated type, or else the default of the payload's column; null if the row has neither
 * @param headersJson the column's text, which may be malformed
 */
public record OutboxRow(
        UUID id,
        String name,
        @Nullable Integer statedVersion,
        @Nullable String orderingKey,
        @Nullable Bytes payload,
        @Nullable String contentType,
        @Nullable String headersJson,
        Origin origin,
        Instant occurredAt) {

    /** Returns empty if the name is invalid or contradicts the version column. */
    public OptionalInt version() {
        OptionalInt stated = statedVersion == null ? OptionalInt.empty() : OptionalInt.of(statedVersion);
        return RowName.event(name).name().map(valid -> valid.version(stated)).orElse(OptionalInt.empty());
    }

    /**
     * Returns the event as the engine writes it, except for {@code ce_source} and the delivery headers. Returns empty if a
     * handler must not get the row, because its headers are malformed, it has the {@link ScrubFlag}, or it violates its
     * contract. If the event has secrets, ask {@link OutboxReader#mayBeScrubbed} too.
     */
    public Optional<StoredEvent> forHandler(Contracts contracts) {
        HeadersColumn custom = HeadersColumn.parse(headersJson);
        Headers.Builder headers = Headers.builder()
                .put(HeaderName.CE_SPECVERSION, "1.0")
                .put(HeaderName.CE_ID, id.toString())
                .put(HeaderName.CE_TYPE, name)
                .put(
                        HeaderName.CE_TIME,
                        Instant.ofEpochMilli(occurredAt.toEpochMilli()).toString())
                .putIfPresent(HeaderName.CE_PARTITIONKEY, orderingKey)
                .putIfPresent(HeaderName.CE_EVENTVERSION, Objects.toString(statedVersion, null))
                .putIfPresent(HeaderName.CONTENT_TYPE, contentType)
                .putIfPresent(HeaderName.CE_TENANTID, origin.tenantId())
                .putIfPresent(HeaderName.CE_USERID, origin.userId())
                .putIfPresent(HeaderName.CE_USERROLES, origin.userRoles())
                .putIfPresent(HeaderName.CE_CORRELATIONID, origin.correlationId())
                .putIfPresent(HeaderName.CE_CAUSATIONID, origin.causationId())
                .putIfPresent(HeaderName.TRACEPARENT, origin.traceparent());
        custom.valid().forEach(headers::add);
        return Optional.of(new StoredEvent(headers.build(), payload))
                .filter(event -> custom.problems().isEmpty() && !event.violates(contracts));
    }

    /** Omits the payload and the headers, which may contain secrets. */
    @Override
    public String toString() {
        return "OutboxRow[" + id + "]";
    }
}
