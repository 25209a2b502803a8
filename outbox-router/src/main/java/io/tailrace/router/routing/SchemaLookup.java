package io.tailrace.router.routing;

import io.tailrace.contract.format.Contract;
import java.util.Map;

/** Looks up the cached ids of schemas. Calls never block; the cache is filled in the background. */
@FunctionalInterface
public interface SchemaLookup {

    /** For a router that encodes no destination. */
    SchemaLookup NONE = (topic, _) -> {
        throw new IllegalStateException("bug in the router: topic " + topic + " is not encoded");
    };

    /** @param topic an encoded destination */
    SchemaStatus of(String topic, Contract contract);

    /**
     * Returns what the registry has told any router about the rules of a contract, by topic. Starts no lookup. A contract
     * without tags needs no answer, so {@link Rules#HARMLESS} is kept only for one with tags.
     */
    default Map<String, Rules> rulesOf(Contract contract) {
        return Map.of();
    }

    /** What the rules of a subject do to the payloads of a contract. */
    enum Rules {
        HARMLESS,
        CHANGE_PAYLOAD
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
