package io.tailrace.contract.event;

import io.tailrace.contract.format.Checked;
import io.tailrace.contract.format.Contracts;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.header.Received;
import io.tailrace.contract.name.RowName;
import io.tailrace.contract.record.Bytes;
import java.util.Optional;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/**
 * The headers and payload of an event, as read from the outbox table or the raw topic. Both may contain secrets.
 *
 * <p>A raw record never changes, so it is the event that the router has checked. An outbox row may have been updated
 * since, so whoever takes it to a handler without passing a router asks whether it {@link #violates} its contract.
 *
 * @param payload null if the event has none
 */
public record StoredEvent(Headers headers, @Nullable Bytes payload) {

    /** Whether a router with these contracts would refuse the payload. A router checks no received event. */
    public boolean violates(Contracts contracts) {
        return violations(contracts).isPresent();
    }

    /** Says in one line why it {@link #violates} its contract, without quoting a value. */
    public Optional<String> violations(Contracts contracts) {
        Optional<RowName> name = RowName.event(name()).name().filter(contracts::covers);
        if (name.isEmpty() || Received.of(headers).isPresent()) {
            return Optional.empty();
        }
        OptionalInt version = name.get().version(headers.intValue(HeaderName.CE_EVENTVERSION));
        return version.isEmpty()
                ? Optional.of("the stated version differs from the one in the name")
                : contracts
                        .check(name.get(), version.getAsInt(), contentType(), payload)
                        .filter(Checked::isViolated)
                        .map(Checked::describe);
    }

    public int payloadBytes() {
        return payload == null ? 0 : payload.length();
    }

    private String name() {
        return headers.text(HeaderName.CE_TYPE).orElse("");
    }

    private @Nullable String contentType() {
        return headers.textOrNull(HeaderName.CONTENT_TYPE);
    }
}
