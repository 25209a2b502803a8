package io.tailrace.testing;

import io.tailrace.contract.record.Origin;
import io.tailrace.executor.handler.PayloadCodec;
import io.tailrace.executor.payload.Payloads;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;

/**
 * An event read from the outbox table, for assertions in tests.
 *
 * @param id the event's id
 * @param name the name as published
 * @param version empty unless it was set explicitly
 * @param key the ordering key
 * @param origin the tenant, user and trace context of the publisher
 * @param content the payload and custom headers
 */
public record PublishedEvent(
        UUID id,
        String name,
        OptionalInt version,
        Optional<String> key,
        Origin origin,
        ScheduledCommand.Carried content)
        implements Named {

    /** Deserializes the JSON payload with the handlers' default codec. */
    public <T> T payloadAs(Class<T> type) {
        return payloadAs(type, Payloads.DEFAULT_CODEC);
    }

    /** Deserializes the JSON payload with the given codec. */
    public <T> T payloadAs(Class<T> type, PayloadCodec codec) {
        return RowJson.readPayload(type, codec, content.payload(), this);
    }

    @Override
    public String toString() {
        return name + key.map(k -> " key=" + k).orElse("")
                + (version.isPresent() ? " version=" + version.getAsInt() : "") + " id=" + id;
    }
}
