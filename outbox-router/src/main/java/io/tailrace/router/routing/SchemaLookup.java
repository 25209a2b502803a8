package io.tailrace.router.routing;

import io.tailrace.contract.format.Contract;

/** Looks up the cached ids of schemas. Calls never block; the cache is filled in the background. */
@FunctionalInterface
public interface SchemaLookup {

    /** For a router that encodes no destination. */
    SchemaLookup NONE = (topic, contract) -> {
        throw new IllegalStateException("bug in the router: topic " + topic + " is not encoded");
    };

    /** @param topic an encoded destination */
    SchemaStatus of(String topic, Contract contract);

    /**
     * Whether the registry wants fields of a contract encrypted, or has not said yet. In that case it is asked.
     *
     * @param topic an encoded destination
     */
    default boolean mayNeedEncryption(String topic, Contract contract) {
        return false;
    }

    /** Whether there is a registry, whose rules may concern an event about which it cannot be asked. */
    default boolean mayHaveRules() {
        return false;
    }

    /** What is known of a contract's id in the registry. */
    sealed interface SchemaStatus {}

    /** Records can be encoded with this id. */
    record Known(int id) implements SchemaStatus {}

    /**
     * The first lookup has not ended.
     *
     * @param recheckMillis the delay before it is worth asking again
     */
    record Unknown(String subject, long recheckMillis) implements SchemaStatus {}

    /** The subject lacks the schema or has a rule that changes payloads, or the registry has never answered for it. */
    record Unavailable(String subject, String detail) implements SchemaStatus {}
}
