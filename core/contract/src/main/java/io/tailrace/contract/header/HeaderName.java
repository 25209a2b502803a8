package io.tailrace.contract.header;

import io.tailrace.contract.record.ControlAction;
import io.tailrace.contract.record.FailureStage;
import io.tailrace.contract.record.PayloadForm;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The Kafka record headers that Tailrace reads or writes. Business headers follow the CloudEvents 1.0 Kafka binding in
 * binary mode. Delivery headers have the prefix {@value #DELIVERY_PREFIX} and are internal, unless {@link
 * #keptAtDestination()}.
 */
public enum HeaderName {
    CE_SPECVERSION("ce_specversion"),
    /** The row id: the idempotency key, stable through retry and replay. */
    CE_ID("ce_id"),
    /** The event or command name. */
    CE_TYPE("ce_type"),
    /** {@code <ns>/<database>}. */
    CE_SOURCE("ce_source"),
    /** Commit time, RFC 3339 in UTC. */
    CE_TIME("ce_time"),
    /** The ordering key; only when the row has one. */
    CE_PARTITIONKEY("ce_partitionkey"),
    CE_TENANTID("ce_tenantid"),
    CE_USERID("ce_userid"),
    CE_USERROLES("ce_userroles"),
    CE_CORRELATIONID("ce_correlationid"),
    CE_CAUSATIONID("ce_causationid"),
    /** The row's explicit version; absent if it has none. */
    CE_EVENTVERSION("ce_eventversion"),
    CONTENT_TYPE("content-type"),
    TRACEPARENT("traceparent"),

    /** The row's place as {@code <epoch>:<offset>}; on raw topics only the epoch. */
    SEQ("tailrace-seq"),
    /** {@code <epoch>:<offset>} within a subscription. */
    PLACE("tailrace-place"),
    /** The row's revision, a fencing counter that each stamp increments. */
    TURN("tailrace-turn"),
    /** Transaction id of the row, 32 bits as in the WAL. */
    XID("tailrace-xid"),
    KIND("tailrace-kind"),
    /** The {@link ControlAction} of a control record. */
    CONTROL("tailrace-control"),
    /** The subscription to which a control record applies. */
    SUBSCRIPTION("tailrace-subscription"),
    /** In the stream of the subscriptions: the {@link Addresses} of those that take the event. */
    ADDRESSES("tailrace-addresses"),
    /** On a raw event: the names of the subscriptions whose declared patterns take it, separated by commas. */
    TAKERS("tailrace-takers"),
    /** Attempts used so far. */
    ATTEMPT("tailrace-attempt"),
    /** The earliest time to run, in epoch milliseconds. Lets the executor detect an early dispatch. */
    NOT_BEFORE("tailrace-not-before"),
    /** The delay in milliseconds, counted from when the record is read. Unaffected by clock skew. */
    WAIT("tailrace-wait"),
    /** Milliseconds since the epoch. */
    FIRST_FAILED_AT("tailrace-first-failed-at"),
    /** Milliseconds since the epoch. */
    FAILED_AT("tailrace-failed-at"),
    REASON("tailrace-reason"),
    ERROR_CLASS("tailrace-error-class"),
    ERROR_MESSAGE("tailrace-error-message"),
    /** In dead letters only. */
    ERROR_STACK("tailrace-error-stack"),
    /** The {@link FailureStage} at which the row failed. */
    STAGE("tailrace-stage"),
    /** The intended destination topic; on the audit feed, the actual one. */
    DESTINATION("tailrace-destination"),
    ORIGIN_TOPIC("tailrace-origin-topic"),
    ORIGIN_PARTITION("tailrace-origin-partition"),
    ORIGIN_OFFSET("tailrace-origin-offset"),
    /** The {@link PayloadForm} of the record. */
    PAYLOAD("tailrace-payload"),
    /** On a record that is encoded for a registry: the content type of the row's own payload. */
    ENCODED("tailrace-encoded"),
    /** On a record that is encoded for a registry: the schema's fingerprint, and how the payload spelt its fields. */
    SCHEMA("tailrace-schema"),
    REPLAY_ID("tailrace-replay-id"),
    REPLAY_COUNT("tailrace-replay-count"),
    REPLAY_BY("tailrace-replay-by"),
    /** Marks a replayed row that was delivered after newer rows of its key. */
    LATE("tailrace-late"),
    /** The id of the row that blocks this row. */
    BEHIND("tailrace-behind"),
    /** {@code true} on a reply if the row's dead letter stops its key. */
    HALTS("tailrace-halts"),
    /** On a command that executors forward to each other: digests of the handler sets that lack its handler, separated by commas. */
    FORWARDED_BY("tailrace-forwarded-by"),
    /** When a paused row was due, in epoch milliseconds. Its table forgets that time. Only the history uses it. */
    DUE_SINCE("tailrace-due-since"),
    /** {@code true} on the reply for a dead row whose dead letter was requested before. It is not counted again. */
    ANNOUNCED("tailrace-announced"),
    /** The paths of the row's secrets that the database stores, separated by commas. */
    SECRETS("tailrace-secrets"),
    /** {@code true} if one of those secrets is to be erased from the row once it is finished. */
    SCRUB("tailrace-scrub"),
    /** The name of a subscribed event in a request of release 0.8 to scrub it. Its {@code ce_type} is no event's name. */
    SUBSCRIBED_TYPE("tailrace-subscribed-type"),

    /** This and the following headers optionally repeat a dead letter's error under the names Kafka Streams uses. */
    STREAMS_EXCEPTION("__streams.errors.exception"),
    STREAMS_MESSAGE("__streams.errors.message"),
    STREAMS_STACKTRACE("__streams.errors.stacktrace"),
    STREAMS_TOPIC("__streams.errors.topic"),
    STREAMS_PARTITION("__streams.errors.partition"),
    STREAMS_OFFSET("__streams.errors.offset");

    public static final String DELIVERY_PREFIX = "tailrace-";

    /** The prefix of the Kafka Streams error headers, which also count as delivery headers. */
    public static final String STREAMS_PREFIX = "__streams.errors.";

    /** The size limit for the names and values of all delivery headers of a record. */
    public static final int MAX_DELIVERY_BYTES = 16 * 1024;

    /** The headers by the length of their key. Comparing a few keys is cheaper than hashing one that was just read. */
    private static final HeaderName[][] BY_LENGTH = byLength();

    private final String key;

    HeaderName(String key) {
        this.key = key;
    }

    /** The header's key on the wire. */
    public String key() {
        return key;
    }

    /** Whether this header holds Tailrace's delivery state rather than business data. */
    public boolean isDelivery() {
        return isDeliveryKey(key);
    }

    /** Whether consumers of a destination topic receive this header. */
    public boolean keptAtDestination() {
        return !isDelivery()
                || this == SEQ
                || this == REPLAY_ID
                || this == LATE
                || this == ENCODED
                || this == SCHEMA
                || this == SECRETS;
    }

    /** Returns the header with the given key, or empty if the key is unknown. */
    public static Optional<HeaderName> of(String key) {
        return Optional.ofNullable(find(key));
    }

    static @Nullable HeaderName find(String key) {
        if (key.length() < BY_LENGTH.length) {
            for (HeaderName name : BY_LENGTH[key.length()]) {
                if (name.key.equals(key)) {
                    return name;
                }
            }
        }
        return null;
    }

    private static HeaderName[][] byLength() {
        int longest =
                Stream.of(values()).mapToInt(name -> name.key.length()).max().orElse(0);
        return IntStream.rangeClosed(0, longest)
                .mapToObj(length -> Stream.of(values())
                        .filter(name -> name.key.length() == length)
                        .toArray(HeaderName[]::new))
                .toArray(HeaderName[][]::new);
    }

    /** Whether the key is reserved for Tailrace and forbidden as a custom header. Ignores case. */
    public static boolean isReserved(String key) {
        String lower = key.toLowerCase(Locale.ROOT);
        return find(lower) != null || isDeliveryKey(lower);
    }

    static boolean isDeliveryKey(String key) {
        return key.startsWith(DELIVERY_PREFIX) || key.startsWith(STREAMS_PREFIX);
    }
}
