package io.tailrace.router.output;

import static io.tailrace.contract.header.HeaderName.ATTEMPT;
import static io.tailrace.contract.header.HeaderName.ERROR_CLASS;
import static io.tailrace.contract.header.HeaderName.ERROR_MESSAGE;
import static io.tailrace.contract.header.HeaderName.KIND;
import static io.tailrace.contract.header.HeaderName.NOT_BEFORE;
import static io.tailrace.contract.header.HeaderName.ORIGIN_OFFSET;
import static io.tailrace.contract.header.HeaderName.ORIGIN_PARTITION;
import static io.tailrace.contract.header.HeaderName.ORIGIN_TOPIC;
import static io.tailrace.contract.header.HeaderName.PAYLOAD;
import static io.tailrace.contract.header.HeaderName.PLACE;
import static io.tailrace.contract.header.HeaderName.REASON;
import static io.tailrace.contract.header.HeaderName.SEQ;
import static io.tailrace.contract.header.HeaderName.STAGE;
import static io.tailrace.contract.header.HeaderName.TURN;
import static io.tailrace.contract.header.HeaderName.XID;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.header.VerbatimHeaders;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.PayloadForm;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.record.Reason;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.contract.retry.ErrorDetails;
import io.tailrace.kafka.store.RawRecord;
import io.tailrace.router.decode.DecodedRecord;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Builds the records that the router sends to destinations, executors and retry topics. See {@link DeadLetterFactory} for
 * dead letters.
 */
public final class RouterRecords {

    /** The delivery headers that a dispatched command keeps. */
    private static final List<HeaderName> DUE_COMMAND_HEADERS = List.of(XID, PAYLOAD, NOT_BEFORE);

    private RouterRecords() {}

    /**
     * Builds the record for an event's destination. A replayed event keeps its replay and late headers.
     *
     * @param key the record key at the destination; the ordering key remains in the headers
     */
    public static OutgoingRecord routedEvent(DecodedRecord event, String topic, @Nullable Bytes key) {
        RawRecord record = event.record();
        Headers headers =
                record.headers().forDestination().with(SEQ, event.seq().text());
        return new OutgoingRecord(topic, key, record.value(), headers);
    }

    /** Builds the record for the subscriptions' stream, which has the inserted payload and the raw record's key. */
    public static OutgoingRecord addressedEvent(DecodedRecord event, String stream, String addresses) {
        RawRecord record = event.record();
        Headers headers = record.headers().forDestination().toBuilder()
                .put(SEQ, event.seq().text())
                .put(HeaderName.ADDRESSES, addresses)
                .build();
        return new OutgoingRecord(stream, record.key(), record.value(), headers);
    }

    /** Builds the record for a verbatim event. The producer unwraps it, and identifies a rejected row by these headers. */
    public static OutgoingRecord verbatimEvent(DecodedRecord event, String topic) {
        OutgoingRecord routed = routedEvent(event, topic, null);
        return new OutgoingRecord(
                topic,
                null,
                routed.value(),
                routed.headers().toBuilder()
                        .add(VerbatimHeaders.TOPIC, Bytes.utf8(topic))
                        .build());
    }

    /**
     * Builds the record that dispatches a due command. The executor reads the row from its table and derives its place
     * from this record's offset.
     */
    public static OutgoingRecord dueCommand(DecodedRecord command, Place seq, String topic) {
        RawRecord record = command.record();
        Headers.Builder headers = keepDeliveryHeaders(record, DUE_COMMAND_HEADERS)
                .put(KIND, RecordKind.COMMAND.text())
                .put(SEQ, seq.text())
                .put(TURN, command.revision());
        command.place().ifPresent(place -> headers.put(PLACE, place.text()));
        return new OutgoingRecord(topic, record.key(), record.value(), headers.build());
    }

    /**
     * Builds the record that dispatches a row from its lane. It keeps the reason, error and attempt count of the last
     * failure, and drops the headers of the finished wait.
     */
    public static OutgoingRecord redelivery(
            RawRecord record, String topic, RecordKind kind, Place place, int revision) {
        Headers headers = record.headers().toBuilder()
                .remove(HeaderName.WAIT)
                .remove(HeaderName.BEHIND)
                .remove(HeaderName.HALTS)
                .remove(HeaderName.CONTROL)
                .put(KIND, kind.text())
                .put(PLACE, place.text())
                .put(TURN, revision)
                .build();
        return new OutgoingRecord(topic, record.key(), record.value(), headers);
    }

    /** Turns a dispatch into a request that the executor stamp the row DEAD in its table. */
    public static OutgoingRecord rejection(OutgoingRecord redelivery, Reason reason, ErrorDetails error, String stage) {
        Headers headers = withError(redelivery.headers().toBuilder(), error)
                .put(KIND, RecordKind.BURY.text())
                .put(REASON, reason.text())
                .put(STAGE, stage)
                .build();
        return new OutgoingRecord(redelivery.topic(), redelivery.key(), redelivery.value(), headers);
    }

    /** Builds a dispatch for a command without decoding it, so that a malformed command can be stamped DEAD. */
    public static OutgoingRecord undecodedCommand(RawRecord record, String topic, @Nullable Place seq) {
        Headers.Builder headers = keepDeliveryHeaders(record, DUE_COMMAND_HEADERS);
        if (seq != null) {
            headers.put(SEQ, seq.text());
        }
        return new OutgoingRecord(
                topic, record.key(), record.value(), headers.put(TURN, 0).build());
    }

    /**
     * Builds a notice that a row waits in the router. It omits the payload, since a second copy could be delivered
     * twice.
     */
    public static OutgoingRecord waitingNotice(
            RawRecord record, Place seq, String topic, int attempts, long notBefore) {
        Headers headers = headersWithOrigin(record)
                .put(SEQ, seq.text())
                .put(KIND, RecordKind.WAITING.text())
                .put(ATTEMPT, attempts)
                .put(NOT_BEFORE, notBefore)
                .put(PayloadForm.OMITTED)
                .build();
        return new OutgoingRecord(topic, record.key(), null, headers);
    }

    /** Copies the headers and adds the origin topic, partition and offset if they are absent. */
    public static Headers.Builder headersWithOrigin(RawRecord record) {
        Headers headers = record.headers();
        Headers.Builder builder = headers.toBuilder();
        if (headers.text(ORIGIN_TOPIC).isEmpty()) {
            builder.put(ORIGIN_TOPIC, record.topic())
                    .put(ORIGIN_PARTITION, record.partition())
                    .put(ORIGIN_OFFSET, record.offset());
        }
        return builder;
    }

    /** Sets the error class and message, replacing earlier values. */
    public static Headers.Builder withError(Headers.Builder headers, ErrorDetails error) {
        return headers.put(ERROR_CLASS, error.errorClass()).put(ERROR_MESSAGE, error.message());
    }

    private static Headers.Builder keepDeliveryHeaders(RawRecord record, List<HeaderName> kept) {
        Headers.Builder headers = record.headers().withoutDelivery().toBuilder();
        for (HeaderName name : kept) {
            headers.putIfPresent(name, record.headers().textOrNull(name));
        }
        return headers;
    }

    /**
     * Turns a control record or a reply into a command record. The executor reads the rest from the row.
     *
     * @param at the due time in epoch milliseconds
     */
    public static RawRecord asCommand(DecodedRecord message, long at) {
        RawRecord record = message.record();
        boolean hasPayload = message.kind() != RecordKind.CONTROL;
        var headers = record.headers().toBuilder()
                .remove(HeaderName.CONTROL)
                .remove(HeaderName.WAIT)
                .put(HeaderName.KIND, RecordKind.COMMAND.text())
                .put(HeaderName.SEQ, message.seq().text())
                .put(HeaderName.NOT_BEFORE, at);
        if (!hasPayload) {
            headers.put(PayloadForm.OMITTED);
        }
        return record.with(headers.build());
    }
}
