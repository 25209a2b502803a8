package io.tailrace.benchmarks.contender;

import io.tailrace.contract.name.Topics;

/** What the router does with a payload. The kinds have the same payloads, and differ in their names and so in their topics. */
public enum EventKind {
    /** Has no contract. */
    PLAIN("sales"),
    /** Is checked against a JSON Schema, and stays JSON. */
    CHECKED("checked"),
    /** Is checked against an Avro schema, and encoded for a registry. */
    ENCODED("encoded");

    private final String domain;

    EventKind(String domain) {
        this.domain = domain;
    }

    public String eventName() {
        return domain + ".order-placed";
    }

    /** The router's destination topic. */
    public String topic() {
        return new Topics(BenchmarkDatabase.MEASURED.namespace()).defaultDestination(domain);
    }
}
