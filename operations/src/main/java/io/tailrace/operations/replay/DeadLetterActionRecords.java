package io.tailrace.operations.replay;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.OperationsKey;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.ControlAction;
import io.tailrace.contract.record.PayloadForm;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.contract.redact.Secrets;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.kafka.deadletter.DeadLetterIds;
import io.tailrace.kafka.deadletter.DiscardLog;
import io.tailrace.operations.SyncProducer;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.replay.Replay.OperatorRequest;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;

/**
 * Builds the Kafka records that replay, skip or discard a dead letter. These are records for the retry topic,
 * tombstones for the dead letter topic, and audit records for the operations topic.
 */
final class DeadLetterActionRecords {

    /** The Kafka Streams error headers, which duplicate Tailrace's own. */
    private static final List<HeaderName> STREAMS_HEADERS = Arrays.stream(HeaderName.values())
            .filter(name -> name.key().startsWith(HeaderName.STREAMS_PREFIX))
            .toList();

    private final Topics topics;
    private final OperatorRequest request;

    private final Secrets secrets;

    DeadLetterActionRecords(TailraceConfig config, OperatorRequest request) {
        this.topics = config.topicNames();
        this.secrets = config.redact().secrets();
        this.request = request;
    }

    List<ProducerRecord<byte[], byte[]>> replay(DeadLetter letter) {
        return List.of(replayRecord(letter), tombstone(letter));
    }

    /**
     * Returns a tombstone, an audit record and, if the row has secrets, a request to scrub them. Every permanent
     * removal must use this method.
     */
    List<ProducerRecord<byte[], byte[]>> clear(DeadLetter letter, String detail) {
        ProducerRecord<byte[], byte[]> auditRecord =
                auditRecord(letter, OperationsKey.CLEARED, "cleared (" + detail + ")");
        KafkaHeaders.toKafka(DiscardLog.headersOf(letter.rowId(), letter.headers()))
                .forEach(auditRecord.headers()::add);
        return hasSecrets(letter) && !letter.isFromSubscription()
                ? List.of(tombstone(letter), auditRecord, scrubRequest(letter))
                : List.of(tombstone(letter), auditRecord);
    }

    private boolean hasSecrets(DeadLetter letter) {
        boolean isCommand = letter.channel().equals(Topics.COMMANDS);
        return !secrets.ofRecord(letter.headers(), isCommand).isEmpty();
    }

    /** Marks the row as finished, so that its secrets can be scrubbed. */
    private ProducerRecord<byte[], byte[]> scrubRequest(DeadLetter letter) {
        Headers.Builder headers = Headers.builder()
                .put(HeaderName.CE_ID, letter.rowId())
                .put(HeaderName.CE_TYPE, letter.name())
                .put(HeaderName.CE_SOURCE, letter.source())
                .put(HeaderName.KIND, RecordKind.DONE.text())
                .put(HeaderName.SCRUB, "true")
                .put(HeaderName.SEQ, letter.headers().text(HeaderName.SEQ).orElse("0:0"))
                .put(PayloadForm.OMITTED);
        if (letter.channel().equals(Topics.COMMANDS)) {
            headers.put(
                    HeaderName.TURN, letter.headers().longValue(HeaderName.TURN).orElse(0));
        }
        return toRetry(letter, null, headers.build());
    }

    /** Like {@link #clear}, and also asks the router to unblock the key if the row stops it. */
    List<ProducerRecord<byte[], byte[]>> discard(DeadLetter letter, String detail) {
        Headers headers = letter.headers();
        boolean mayStopKey =
                !letter.channel().equals(Topics.COMMANDS) // A command's cancellation reaches the router by WAL.
                        && !letter.isControlRecord() // Its headers refer to a row that has its own dead letter.
                        && letter.orderingKey().isPresent()
                        && headers.text(HeaderName.CE_SOURCE).isPresent()
                        && headers.place(HeaderName.SEQ).isPresent();
        return mayStopKey
                ? Stream.concat(clear(letter, detail).stream(), Stream.of(controlRecord(letter, ControlAction.DISCARD)))
                        .toList()
                : clear(letter, detail);
    }

    /** Asks the router to unblock the key. The dead letter is kept. */
    List<ProducerRecord<byte[], byte[]>> skip(DeadLetter letter) {
        return List.of(controlRecord(letter, ControlAction.SKIP), skipAudit(letter));
    }

    ProducerRecord<byte[], byte[]> skipAudit(DeadLetter letter) {
        return auditRecord(letter, OperationsKey.SKIPPED, "skipped");
    }

    /**
     * Builds a control record, which is ordered with the key's replays. It unblocks the key only if the row is the
     * stopped head of its lane.
     */
    private ProducerRecord<byte[], byte[]> controlRecord(DeadLetter letter, ControlAction action) {
        Headers headers = letter.headers().withoutDelivery().toBuilder()
                .put(HeaderName.KIND, RecordKind.CONTROL.text())
                .put(HeaderName.CONTROL, action.text())
                // The revision at which a subscription's event failed. Routed events have none.
                .put(
                        HeaderName.TURN,
                        letter.headers().longValue(HeaderName.TURN).orElse(0))
                .put(HeaderName.SEQ, letter.headers().text(HeaderName.SEQ).orElse(""))
                .putIfPresent(
                        HeaderName.PLACE,
                        letter.headers().text(HeaderName.PLACE).orElse(null))
                .build();
        return toRetry(letter, null, headers);
    }

    /** Records who replayed a command, because neither its row nor its later records show that. */
    ProducerRecord<byte[], byte[]> requeueAudit(DeadLetter letter) {
        return auditRecord(letter, OperationsKey.REQUEUED, "requeue asked for");
    }

    ProducerRecord<byte[], byte[]> correctionAudit(DeadLetter letter) {
        return auditRecord(letter, OperationsKey.REQUEUED, "replay with a corrected payload asked for");
    }

    /** Builds an audit record. Its key is unique, so compaction keeps it. */
    private ProducerRecord<byte[], byte[]> auditRecord(DeadLetter letter, OperationsKey kind, String description) {
        String key = "%s/%s/%s".formatted(letter.channel(), letter.key(), request.id());
        String why = request.why().isEmpty() ? "" : " why=" + request.why();
        String line = "%s: of=%s row=%s reason=%s by=%s%s"
                .formatted(description, letter.channel(), letter.rowId(), letter.reason(), request.operator(), why);
        return SyncProducer.auditRecord(topics, kind, key, line);
    }

    private ProducerRecord<byte[], byte[]> replayRecord(DeadLetter letter) {

        // A dead letter without a payload has an empty value, because null is a tombstone. Restore the null.
        byte[] value =
                letter.payload() != PayloadForm.INLINE ? null : letter.value().array();
        return toRetry(letter, value, replayHeaders(letter));
    }

    private ProducerRecord<byte[], byte[]> toRetry(DeadLetter letter, byte @Nullable [] value, Headers headers) {
        byte[] key = Bytes.utf8(letter.orderingKey().orElse(letter.rowId())).array();
        return new ProducerRecord<>(topics.retry(letter.channel()), null, key, value, KafkaHeaders.toKafka(headers));
    }

    /**
     * Resets attempts and delays. The reason, error and first failure time are kept until the row succeeds or fails
     * again.
     */
    private Headers replayHeaders(DeadLetter letter) {
        Headers.Builder headers = letter.headers().toBuilder();
        STREAMS_HEADERS.forEach(headers::remove);
        return headers.put(HeaderName.KIND, RecordKind.REPLAY.text())
                .put(HeaderName.ATTEMPT, 0)
                .remove(HeaderName.NOT_BEFORE)
                .remove(HeaderName.WAIT)
                .remove(HeaderName.ERROR_STACK)
                .put(HeaderName.REPLAY_ID, request.id())
                .put(HeaderName.REPLAY_COUNT, letter.replayCount() + 1L)
                .put(HeaderName.REPLAY_BY, request.operator())
                .build();
    }

    /** Targets the partition that holds the dead letter, because compaction works per partition. */
    private ProducerRecord<byte[], byte[]> tombstone(DeadLetter letter) {
        byte[] key = Bytes.utf8(letter.key()).array();
        return new ProducerRecord<>(
                topics.deadLetters(letter.channel()),
                letter.partition(),
                key,
                null,
                KafkaHeaders.toKafka(DeadLetterIds.identityHeaders(letter.headers())));
    }
}
