package io.tailrace.executor.handler;

import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Origin;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * Gives an {@link ExternalHandler} the command's data, without a database connection. The data is the row's state when
 * it was claimed. Valid until the handler returns.
 */
public interface ExternalContext {

    /** Returns the row id. Use it as the idempotency key for effects outside the database. */
    UUID id();

    /** Returns the configured name of the command's source, by default the database name. */
    String source();

    /** Returns the command name as stored, including any version suffix. */
    String name();

    /**
     * Returns the payload version after any {@link Upcaster}s. The original version is N of a {@code .vN} name suffix,
     * else 1.
     */
    int version();

    /** Returns the ordering key. Commands with the same key run one at a time, in the order in which they became due. */
    Optional<String> orderingKey();

    /** Returns the payload as stored, or empty if there is none. */
    Optional<Bytes> payload();

    /**
     * Returns the payload's media type. The default is {@code application/json}, or {@code application/octet-stream}
     * for a binary payload.
     */
    String contentType();

    /**
     * Applies the {@link Upcaster}s and deserializes the JSON payload. Unknown fields are ignored by default.
     *
     * @throws PayloadUnreadable if the payload is missing, is not JSON or does not fit the type. The message names
     *     field and position. Unless the handler catches it, the command becomes a dead letter without retries
     */
    <T> T payloadAs(Class<T> type) throws PayloadUnreadable;

    /** Returns the headers that the application set. */
    Map<String, String> headers();

    /** Returns the tenant, user and trace context in which the command was scheduled. */
    Origin origin();

    /** Returns the user roles of {@link #origin()} as a set. */
    default Set<String> roles() {
        String roles = origin().userRoles();
        return roles == null
                ? Set.of()
                : Arrays.stream(roles.split(","))
                        .map(String::strip)
                        .filter(role -> !role.isEmpty())
                        .collect(Collectors.toUnmodifiableSet());
    }

    /** Returns 1 plus the number of attempts used so far. */
    int attempt();
}
