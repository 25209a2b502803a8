package io.tailrace.executor.claim;

import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Origin;
import io.tailrace.postgres.outbox.OutboxReader;
import io.tailrace.postgres.outbox.OutboxRow;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The payload and metadata of an event that a subscription's worker is about to lock and handle. The inbox does not
 * store them, so they come from Kafka or, on the fast path, from the outbox.
 *
 * @param payload null if the event has none or the record omits it
 * @param payloadOmitted whether the payload must be loaded from the raw topic or the outbox
 * @param headersJson the application's headers as a JSON object; null if there are none
 * @param replay whether an operator replayed the event's dead letter
 * @param replayId the {@code tailrace-replay-id} of the record, which outlasts the retries of a replay
 */
public record EventContent(
        String name,
        int version,
        @Nullable Bytes payload,
        boolean payloadOmitted,
        String contentType,
        @Nullable String headersJson,
        Origin origin,
        RawMetadata raw,
        boolean replay,
        @Nullable String replayId) {

    /**
     * An event's location in the raw topic and its commit time. An event that was read from the outbox has no location.
     *
     * @param committedMillis epoch milliseconds
     */
    public record RawMetadata(OptionalInt knownPartition, OptionalLong knownOffset, long committedMillis) {

        public RawMetadata(int partition, long offset, long committedMillis) {
            this(OptionalInt.of(partition), OptionalLong.of(offset), committedMillis);
        }

        public int partition() {
            return knownPartition.orElseThrow();
        }

        public long offset() {
            return knownOffset.orElseThrow();
        }
    }

    public EventContent {
        Objects.requireNonNull(name, "name");
        Objects.requireNonNull(contentType, "contentType");
        Objects.requireNonNull(origin, "origin");
        Objects.requireNonNull(raw, "raw");
    }

    /** Creates the content of an event that has no replay id. */
    public EventContent(
            String name,
            int version,
            @Nullable Bytes payload,
            boolean payloadOmitted,
            String contentType,
            @Nullable String headersJson,
            Origin origin,
            RawMetadata raw,
            boolean replay) {
        this(name, version, payload, payloadOmitted, contentType, headersJson, origin, raw, replay, null);
    }

    /** Returns the content of an outbox row. Its insert time, rounded up, stands for the commit time. */
    public static EventContent of(OutboxRow row) {
        long occurredMillis = row.occurredAt().plusNanos(999_999).toEpochMilli();
        return new EventContent(
                row.name(),
                row.version().orElse(1),
                row.payload(),
                false,
                Objects.requireNonNullElse(row.contentType(), "application/json"),
                row.headersJson(),
                row.origin(),
                new RawMetadata(OptionalInt.empty(), OptionalLong.empty(), occurredMillis),
                false);
    }

    /** Reads the oldest outbox row with an id that must exist, for a test that runs handlers without Kafka. */
    public static EventContent readFirst(Connection connection, TableNames tables, UUID id) throws SQLException {
        return of(new OutboxReader(tables).first(connection, id));
    }

    public EventContent withName(String newName, int newVersion) {
        return new EventContent(
                newName, newVersion, payload, payloadOmitted, contentType, headersJson, origin, raw, replay, replayId);
    }
}
