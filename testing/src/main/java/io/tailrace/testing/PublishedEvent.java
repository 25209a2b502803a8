package io.tailrace.testing;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.tailrace.contract.record.Origin;
import io.tailrace.executor.payload.PayloadMapping;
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

    /** Deserializes the JSON payload with the handlers' default mapper. */
    public <T> T payloadAs(Class<T> type) {
        return payloadAs(type, PayloadMapping.DEFAULT);
    }

    /** Deserializes the JSON payload with the given mapper. */
    public <T> T payloadAs(Class<T> type, ObjectMapper mapper) {
        return RowJson.readPayload(type, mapper, content.payload(), this);
    }

    @Override
    public String toString() {
        return name + key.map(k -> " key=" + k).orElse("")
                + (version.isPresent() ? " version=" + version.getAsInt() : "") + " id=" + id;
    }
}
