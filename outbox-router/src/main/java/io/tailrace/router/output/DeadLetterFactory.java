package io.tailrace.router.output;

import static io.tailrace.contract.header.HeaderName.ANNOUNCED;
import static io.tailrace.contract.header.HeaderName.ATTEMPT;
import static io.tailrace.contract.header.HeaderName.BEHIND;
import static io.tailrace.contract.header.HeaderName.CONTENT_TYPE;
import static io.tailrace.contract.header.HeaderName.CONTROL;
import static io.tailrace.contract.header.HeaderName.DUE_SINCE;
import static io.tailrace.contract.header.HeaderName.ERROR_CLASS;
import static io.tailrace.contract.header.HeaderName.ERROR_MESSAGE;
import static io.tailrace.contract.header.HeaderName.ERROR_STACK;
import static io.tailrace.contract.header.HeaderName.FAILED_AT;
import static io.tailrace.contract.header.HeaderName.FIRST_FAILED_AT;
import static io.tailrace.contract.header.HeaderName.HALTS;
import static io.tailrace.contract.header.HeaderName.KIND;
import static io.tailrace.contract.header.HeaderName.MAX_DELIVERY_BYTES;
import static io.tailrace.contract.header.HeaderName.NOT_BEFORE;
import static io.tailrace.contract.header.HeaderName.ORIGIN_OFFSET;
import static io.tailrace.contract.header.HeaderName.ORIGIN_PARTITION;
import static io.tailrace.contract.header.HeaderName.ORIGIN_TOPIC;
import static io.tailrace.contract.header.HeaderName.PAYLOAD;
import static io.tailrace.contract.header.HeaderName.PLACE;
import static io.tailrace.contract.header.HeaderName.REASON;
import static io.tailrace.contract.header.HeaderName.SEQ;
import static io.tailrace.contract.header.HeaderName.STAGE;
import static io.tailrace.contract.header.HeaderName.STREAMS_EXCEPTION;
import static io.tailrace.contract.header.HeaderName.STREAMS_MESSAGE;
import static io.tailrace.contract.header.HeaderName.STREAMS_OFFSET;
import static io.tailrace.contract.header.HeaderName.STREAMS_PARTITION;
import static io.tailrace.contract.header.HeaderName.STREAMS_STACKTRACE;
import static io.tailrace.contract.header.HeaderName.STREAMS_TOPIC;
import static io.tailrace.contract.header.HeaderName.TURN;
import static io.tailrace.contract.header.HeaderName.WAIT;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.header.WireSize;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.PayloadForm;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.contract.redact.SecretPaths;
import io.tailrace.contract.retry.ErrorDetails;
import io.tailrace.kafka.deadletter.DeadLetterIds;
import io.tailrace.kafka.store.RawRecord;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Builds the records of a dead letter topic. The key is the row id, so the compacted topic holds the current dead
 * letters. The value is the unchanged payload and never null, which would be a tombstone; {@code tailrace-payload}
 * marks a null or omitted payload.
 *
 * <p>A dead letter must fit its topic, or its transaction would fail forever. Content is dropped in this order:
 *
 * <ol>
 * <li>the stack trace, the error message and other diagnostic headers;
 * <li>the payload, which remains in the row and the raw topic (a claim check);
 * <li>the application's headers and the content type, whose absence marks this case.
 * </ol>
 */
public record DeadLetterFactory(String topic, DeadLetterFormat format) {

    private static final Bytes EMPTY = Bytes.of(new byte[0]);

    /** A longer id is invalid and is replaced by the record's position. Truncating it could give two rows the same key. */
    private static final int MAX_ID_LENGTH = 512;

    /** Room for the longer key of a copy, which a letter gets when another row uses its id. */
    private static final int LETTER_ID_BYTES = 18;

    /** The length to which oversized headers are truncated. */
    private static final int TRUNCATED_LENGTH = 1024;

    /** Truncated in this order when the delivery headers exceed their total limit. */
    private static final List<HeaderName> EXPENDABLE =
            List.of(STREAMS_STACKTRACE, ERROR_STACK, STREAMS_MESSAGE, ERROR_MESSAGE);

    /** Short headers that a replay needs. */
    private static final Set<HeaderName> ESSENTIAL = EnumSet.of(
            KIND,
            REASON,
            STAGE,
            ATTEMPT,
            SEQ,
            PLACE,
            TURN,
            FAILED_AT,
            FIRST_FAILED_AT,
            PAYLOAD,
            ERROR_CLASS,
            HeaderName.SECRETS,
            ORIGIN_TOPIC,
            ORIGIN_PARTITION,
            ORIGIN_OFFSET);

    /**
     * Builds the dead letter of a row.
     *
     * @param now epoch milliseconds
     */
    public OutgoingRecord create(RawRecord record, String rowId, DeadLetterCause cause, long now) {
        Headers headers = limitDeliveryHeaders(failureHeaders(record, cause, now));
        Bytes key = Bytes.utf8(rowId.length() <= MAX_ID_LENGTH ? rowId : positionOf(record));
        Bytes value = record.value() == null ? EMPTY : record.value();
        if (fits(key, value, headers)) {
            return new OutgoingRecord(topic, key, value, headers);
        }
        Headers claimCheck = headers.with(PayloadForm.OMITTED);
        return new OutgoingRecord(
                topic, key, EMPTY, fits(key, EMPTY, claimCheck) ? claimCheck : minimalHeaders(claimCheck));
    }

    /** Builds the tombstone of a dead letter. The headers identify the row, since several rows may share the id. */
    public OutgoingRecord tombstone(String rowId, Headers row) {
        Headers.Builder identity = Headers.builder();
        DeadLetterIds.EVENT_IDENTITY.forEach(
                name -> identity.putIfPresent(name, row.text(name).orElse(null)));
        return new OutgoingRecord(topic, Bytes.utf8(rowId), null, identity.build());
    }

    private Headers failureHeaders(RawRecord record, DeadLetterCause cause, long now) {
        Headers before = record.headers();
        // An executor's reply has the time of the handler's failure. A row that the router rejects fails now.
        boolean isReply = before.kind().filter(RecordKind.DEAD::equals).isPresent();
        String failedAt = (isReply ? before.text(FAILED_AT) : Optional.<String>empty()).orElse(Long.toString(now));
        Headers.Builder headers = RouterRecords.withError(RouterRecords.headersWithOrigin(record), cause.error())
                .remove(WAIT)
                .remove(BEHIND)
                // This header would be wrong once an operator lets the key continue.
                .remove(HALTS)
                .remove(ANNOUNCED)
                .remove(DUE_SINCE)
                .remove(CONTROL)
                .remove(NOT_BEFORE)
                .remove(ERROR_STACK)
                .put(KIND, RecordKind.DEAD.text())
                .put(REASON, cause.reason().text())
                .put(STAGE, cause.stage())
                .put(ATTEMPT, cause.attempts())
                .put(FAILED_AT, failedAt)
                .put(FIRST_FAILED_AT, before.text(FIRST_FAILED_AT).orElse(failedAt))
                .put(PAYLOAD, payloadMarker(record));
        if (!cause.error().stack().isEmpty()) {
            headers.put(ERROR_STACK, cause.error().stack());
        }
        Place seq = cause.seq();
        if (seq != null) {
            headers.put(SEQ, seq.text());
        }
        Headers failureHeaders = headers.build();
        return format.streamsHeaders() ? withStreamsHeaders(failureHeaders) : failureHeaders;
    }

    private static Headers withStreamsHeaders(Headers failureHeaders) {
        return failureHeaders.toBuilder()
                .putIfPresent(
                        STREAMS_EXCEPTION, failureHeaders.text(ERROR_CLASS).orElse(null))
                .putIfPresent(
                        STREAMS_MESSAGE, failureHeaders.text(ERROR_MESSAGE).orElse(null))
                .putIfPresent(
                        STREAMS_STACKTRACE, failureHeaders.text(ERROR_STACK).orElse(null))
                .putIfPresent(STREAMS_TOPIC, failureHeaders.text(ORIGIN_TOPIC).orElse(null))
                .putIfPresent(
                        STREAMS_PARTITION, failureHeaders.text(ORIGIN_PARTITION).orElse(null))
                .putIfPresent(STREAMS_OFFSET, failureHeaders.text(ORIGIN_OFFSET).orElse(null))
                .build();
    }

    /** Without the payload header, a null value means SQL NULL. The engine and executors always mark an omitted payload. */
    private static String payloadMarker(RawRecord record) {
        return record.headers()
                .text(PAYLOAD)
                .orElse(PayloadForm.whole(record.value() != null).text());
    }

    private static Headers limitDeliveryHeaders(Headers headers) {
        Headers fitting = headers;
        for (HeaderName name : EXPENDABLE) {
            int excess = fitting.deliveryBytes() - MAX_DELIVERY_BYTES;
            if (excess <= 0) {
                return fitting;
            }
            Optional<String> text = fitting.text(name);
            if (text.isPresent()) {
                int length = Bytes.utf8(text.get()).length();
                fitting = fitting.with(name, ErrorDetails.truncate(text.get(), Math.max(0, length - excess)));
            }
        }
        return fitting.deliveryBytes() <= MAX_DELIVERY_BYTES
                ? fitting
                : truncateHeaders(fitting.withoutDeliveryExcept(ESSENTIAL));
    }

    private Headers minimalHeaders(Headers claimCheck) {
        return truncateHeaders(claimCheck.onlyKnown().without(CONTENT_TYPE));
    }

    /** Truncates Tailrace's headers and leaves the application's headers unchanged. */
    private static Headers truncateHeaders(Headers headers) {
        Headers.Builder truncated = headers.toBuilder();
        for (HeaderName name : HeaderName.values()) {
            headers.text(name)
                    .filter(text -> text.length() > TRUNCATED_LENGTH)
                    .ifPresent(text -> truncated.put(
                            name,
                            name == HeaderName.SECRETS
                                    ? SecretPaths.EVERYTHING.toHeader()
                                    : ErrorDetails.truncate(text, TRUNCATED_LENGTH)));
        }
        return truncated.build();
    }

    private boolean fits(Bytes key, Bytes value, Headers headers) {
        return WireSize.of(key, value, headers) + LETTER_ID_BYTES <= format.maxBytes();
    }

    private static String positionOf(RawRecord record) {
        return "%s-%s@%s".formatted(record.topic(), record.partition(), record.offset());
    }
}
