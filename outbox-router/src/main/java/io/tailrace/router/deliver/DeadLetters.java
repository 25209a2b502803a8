package io.tailrace.router.deliver;

import static io.tailrace.contract.header.HeaderName.ATTEMPT;
import static io.tailrace.contract.header.HeaderName.BEHIND;
import static io.tailrace.contract.header.HeaderName.CONTENT_TYPE;
import static io.tailrace.contract.header.HeaderName.CONTROL;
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
import io.tailrace.contract.record.Kind;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.retry.ErrorTrail;
import io.tailrace.router.decode.RawRecord;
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
public record DeadLetters(String topic, LetterForm form) {

    private static final Bytes EMPTY = Bytes.of(new byte[0]);

    /** A longer id is invalid and is replaced by the record's position. Truncating it could give two rows the same key. */
    private static final int MAX_ID_LENGTH = 512;

    /** Room for the longer key of a copy, which a letter gets when another row uses its id. */
    private static final int LETTER_ID_BYTES = 18;

    /** The length to which oversized headers are truncated. */
    private static final int SHORT = 1024;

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
            ORIGIN_TOPIC,
            ORIGIN_PARTITION,
            ORIGIN_OFFSET);

    /**
     * Builds the dead letter of a row.
     *
     * @param now epoch milliseconds
     */
    public Outgoing compose(RawRecord record, String rowId, Verdict verdict, long now) {
        Headers headers = bounded(trail(record, verdict, now));
        Bytes key = Bytes.utf8(rowId.length() <= MAX_ID_LENGTH ? rowId : whereItWasRead(record));
        Bytes value = record.value() == null ? EMPTY : record.value();
        if (fits(key, value, headers)) {
            return new Outgoing(topic, key, value, headers);
        }
        Headers claim = headers.with(PAYLOAD, "omitted");
        return new Outgoing(topic, key, EMPTY, fits(key, EMPTY, claim) ? claim : bare(claim));
    }

    /** Builds the tombstone of a dead letter. The headers identify the row, since several rows may share the id. */
    public Outgoing tombstone(String rowId, Headers row) {
        Headers.Builder identity = Headers.builder();
        List.of(HeaderName.CE_SOURCE, SEQ, HeaderName.CE_PARTITIONKEY)
                .forEach(name -> identity.putIfPresent(name, row.text(name).orElse(null)));
        return new Outgoing(topic, Bytes.utf8(rowId), null, identity.build());
    }

    private Headers trail(RawRecord record, Verdict verdict, long now) {
        Headers before = record.headers();
        // An executor's reply has the time of the handler's failure. A row that the router rejects fails now.
        boolean isAnswer = before.kind().filter(Kind.DEAD::equals).isPresent();
        String failedAt = (isAnswer ? before.text(FAILED_AT) : Optional.<String>empty()).orElse(Long.toString(now));
        Headers.Builder headers = Compose.withError(Compose.origin(record), verdict.error())
                .remove(WAIT)
                .remove(BEHIND)
                // This header would be wrong once an operator lets the key continue.
                .remove(HALTS)
                .remove(CONTROL)
                .remove(NOT_BEFORE)
                .remove(ERROR_STACK)
                .put(KIND, Kind.DEAD.text())
                .put(REASON, verdict.reason().text())
                .put(STAGE, verdict.stage())
                .put(ATTEMPT, verdict.attempts())
                .put(FAILED_AT, failedAt)
                .put(FIRST_FAILED_AT, before.text(FIRST_FAILED_AT).orElse(failedAt))
                .put(PAYLOAD, payloadOf(record));
        if (!verdict.error().stack().isEmpty()) {
            headers.put(ERROR_STACK, verdict.error().stack());
        }
        Place seq = verdict.seq();
        if (seq != null) {
            headers.put(SEQ, seq.text());
        }
        Headers trail = headers.build();
        return form.streamsHeaders() ? asStreamsToo(trail) : trail;
    }

    private static Headers asStreamsToo(Headers trail) {
        return trail.toBuilder()
                .putIfPresent(STREAMS_EXCEPTION, trail.text(ERROR_CLASS).orElse(null))
                .putIfPresent(STREAMS_MESSAGE, trail.text(ERROR_MESSAGE).orElse(null))
                .putIfPresent(STREAMS_STACKTRACE, trail.text(ERROR_STACK).orElse(null))
                .putIfPresent(STREAMS_TOPIC, trail.text(ORIGIN_TOPIC).orElse(null))
                .putIfPresent(STREAMS_PARTITION, trail.text(ORIGIN_PARTITION).orElse(null))
                .putIfPresent(STREAMS_OFFSET, trail.text(ORIGIN_OFFSET).orElse(null))
                .build();
    }

    /** Without the payload header, a null value means SQL NULL. The engine and executors always mark an omitted payload. */
    private static String payloadOf(RawRecord record) {
        return record.headers().text(PAYLOAD).orElse(record.value() == null ? "null" : "inline");
    }

    private static Headers bounded(Headers headers) {
        Headers fitting = headers;
        for (HeaderName name : EXPENDABLE) {
            int excess = fitting.deliveryBytes() - MAX_DELIVERY_BYTES;
            if (excess <= 0) {
                return fitting;
            }
            Optional<String> text = fitting.text(name);
            if (text.isPresent()) {
                int length = Bytes.utf8(text.get()).length();
                fitting = fitting.with(name, ErrorTrail.bounded(text.get(), Math.max(0, length - excess)));
            }
        }
        return fitting.deliveryBytes() <= MAX_DELIVERY_BYTES
                ? fitting
                : shortened(fitting.keepingOfDelivery(ESSENTIAL));
    }

    private Headers bare(Headers claim) {
        return shortened(claim.known().without(CONTENT_TYPE));
    }

    /** Truncates Tailrace's headers and leaves the application's headers unchanged. */
    private static Headers shortened(Headers headers) {
        Headers.Builder cut = headers.toBuilder();
        for (HeaderName name : HeaderName.values()) {
            headers.text(name)
                    .filter(text -> text.length() > SHORT)
                    .ifPresent(text -> cut.put(name, ErrorTrail.bounded(text, SHORT)));
        }
        return cut.build();
    }

    private boolean fits(Bytes key, Bytes value, Headers headers) {
        return WireSize.of(key, value, headers) + LETTER_ID_BYTES <= form.maxBytes();
    }

    private static String whereItWasRead(RawRecord record) {
        return "%s-%s@%s".formatted(record.topic(), record.partition(), record.offset());
    }
}
