package io.tailrace.contract.header;

/**
 * The headers in which a captured event carries a finished Kafka record, so that the router publishes that record
 * unchanged. The event's payload is the record's value. The engine writes such events for tables that were moved in
 * from Debezium.
 */
public final class VerbatimHeaders {

    /** Reserved, so a router that does not know these events makes replayable dead letters of them. */
    public static final String EVENT_NAME = "tailrace.debezium";

    /** No row can set this header, because its prefix is reserved. The others have no meaning without it. */
    public static final String TOPIC = HeaderName.DELIVERY_PREFIX + "verbatim-topic";

    public static final String KEY = "verbatim-key";
    public static final String PARTITION = "verbatim-partition";

    /** Milliseconds since the epoch. */
    public static final String TIMESTAMP = "verbatim-timestamp";

    /** Precedes the name of each of the record's own headers. */
    public static final String HEADER_PREFIX = "verbatim-header-";

    private VerbatimHeaders() {}
}
