package io.tailrace.operations.deadletter;

import io.tailrace.broker.KafkaHeaders;
import io.tailrace.broker.LetterIds;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Kind;
import io.tailrace.contract.redact.Secrets;
import io.tailrace.operations.Sender;
import io.tailrace.operations.deadletter.Replay.Order;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;

/**
 * Builds the Kafka records that replay, skip or discard a dead letter. These are records for the retry topic,
 * tombstones for the dead letter topic, and audit records for the operations topic.
 */
final class ReplayRecords {

    /** The Kafka Streams error headers, which duplicate Tailrace's own. */
    private static final List<HeaderName> TOLD_TWICE = Arrays.stream(HeaderName.values())
            .filter(name -> name.key().startsWith(HeaderName.STREAMS_PREFIX))
            .toList();

    private final Topics topics;
    private final Order order;

    private final Secrets secrets;

    ReplayRecords(TailraceConfig config, Order order) {
        this.topics = config.topicNames();
        this.secrets = config.redact().secrets();
        this.order = order;
    }

    List<ProducerRecord<byte[], byte[]>> of(DeadLetter letter) {
        return List.of(replay(letter), tombstone(letter));
    }

    /**
     * Returns a tombstone, an audit record and, if the row has secrets, a request to scrub them. Every permanent
     * removal must use this method.
     */
    List<ProducerRecord<byte[], byte[]>> clear(DeadLetter letter, String because) {
        ProducerRecord<byte[], byte[]> note = note(letter, "cleared", "cleared (" + because + ")");
        return hasSecrets(letter) && !letter.isOfSubscription()
                ? List.of(tombstone(letter), note, done(letter))
                : List.of(tombstone(letter), note);
    }

    private boolean hasSecrets(DeadLetter letter) {
        boolean isCommand = letter.x().equals(Topics.COMMANDS);
        return !(isCommand ? secrets.ofCommand(letter.name()) : secrets.ofEvent(letter.name())).isEmpty();
    }

    /** Marks the row as finished, so that its secrets can be scrubbed. */
    private ProducerRecord<byte[], byte[]> done(DeadLetter letter) {
        Headers.Builder headers = Headers.builder()
                .put(HeaderName.CE_ID, letter.rowId())
                .put(HeaderName.CE_TYPE, letter.name())
                .put(HeaderName.CE_SOURCE, letter.source())
                .put(HeaderName.KIND, Kind.DONE.text())
                .put(HeaderName.SEQ, letter.headers().text(HeaderName.SEQ).orElse("0:0"))
                .put(HeaderName.PAYLOAD, "omitted");
        if (letter.x().equals(Topics.COMMANDS)) {
            headers.put(
                    HeaderName.TURN, letter.headers().number(HeaderName.TURN).orElse(0));
        }
        return toRetry(letter, null, headers.build());
    }

    /** Like {@link #clear}, and also asks the router to unblock the key if the row stops it. */
    List<ProducerRecord<byte[], byte[]>> discard(DeadLetter letter, String because) {
        Headers headers = letter.headers();
        boolean mayHalt = !letter.x().equals(Topics.COMMANDS) // A command's cancellation reaches the router by WAL.
                && !letter.isOrder() // Its headers refer to a row that has its own dead letter.
                && letter.orderingKey().isPresent()
                && headers.text(HeaderName.CE_SOURCE).isPresent()
                && headers.place(HeaderName.SEQ).isPresent();
        return mayHalt
                ? Stream.concat(clear(letter, because).stream(), Stream.of(laneCommand(letter, "discard")))
                        .toList()
                : clear(letter, because);
    }

    /** Asks the router to unblock the key. The dead letter is kept. */
    List<ProducerRecord<byte[], byte[]>> skip(DeadLetter letter) {
        return List.of(laneCommand(letter, "skip"), skipNote(letter));
    }

    ProducerRecord<byte[], byte[]> skipNote(DeadLetter letter) {
        return note(letter, "skipped", "skipped");
    }

    /**
     * Builds a control record, which is ordered with the key's replays. It unblocks the key only if the row is the
     * stopped head of its lane.
     */
    private ProducerRecord<byte[], byte[]> laneCommand(DeadLetter letter, String act) {
        Headers headers = letter.headers().withoutDelivery().toBuilder()
                .put(HeaderName.KIND, Kind.CONTROL.text())
                .put(HeaderName.CONTROL, act)
                // The revision at which a subscription's event failed. Routed events have none.
                .put(HeaderName.TURN, letter.headers().number(HeaderName.TURN).orElse(0))
                .put(HeaderName.SEQ, letter.headers().text(HeaderName.SEQ).orElse(""))
                .build();
        return toRetry(letter, null, headers);
    }

    /** Records who replayed a command, because neither its row nor its later records show that. */
    ProducerRecord<byte[], byte[]> requeue(DeadLetter letter) {
        return note(letter, "requeue", "requeue asked for");
    }

    /** Builds an audit record. Its key is unique, so compaction keeps it. */
    private ProducerRecord<byte[], byte[]> note(DeadLetter letter, String act, String what) {
        String key = "%s/%s/%s/%s".formatted(act, letter.x(), letter.key(), order.id());
        String why = order.why().isEmpty() ? "" : " why=" + order.why();
        String line = "%s: of=%s row=%s reason=%s by=%s%s"
                .formatted(what, letter.x(), letter.rowId(), letter.reason(), order.by(), why);
        return Sender.note(topics, key, line);
    }

    private ProducerRecord<byte[], byte[]> replay(DeadLetter letter) {

        // A dead letter without a payload has an empty value, because null is a tombstone. Restore the null.
        byte[] value = letter.payload() != DeadLetter.Payload.INLINE
                ? null
                : letter.value().array();
        return toRetry(letter, value, headers(letter));
    }

    private ProducerRecord<byte[], byte[]> toRetry(DeadLetter letter, byte @Nullable [] value, Headers headers) {
        byte[] key = Bytes.utf8(letter.orderingKey().orElse(letter.rowId())).array();
        return new ProducerRecord<>(topics.retry(letter.x()), null, key, value, KafkaHeaders.to(headers));
    }

    /**
     * Resets attempts and delays. The reason, error and first failure time are kept until the row succeeds or fails
     * again.
     */
    private Headers headers(DeadLetter letter) {
        Headers.Builder headers = letter.headers().toBuilder();
        TOLD_TWICE.forEach(headers::remove);
        return headers.put(HeaderName.KIND, Kind.REPLAY.text())
                .put(HeaderName.ATTEMPT, 0)
                .remove(HeaderName.NOT_BEFORE)
                .remove(HeaderName.WAIT)
                .remove(HeaderName.ERROR_STACK)
                .put(HeaderName.REPLAY_ID, order.id())
                .put(HeaderName.REPLAY_COUNT, letter.replayCount() + 1L)
                .put(HeaderName.REPLAY_BY, order.by())
                .build();
    }

    /** Targets the partition that holds the dead letter, because compaction works per partition. */
    private ProducerRecord<byte[], byte[]> tombstone(DeadLetter letter) {
        byte[] key = Bytes.utf8(letter.key()).array();
        return new ProducerRecord<>(
                topics.deadLetters(letter.x()),
                letter.partition(),
                key,
                null,
                KafkaHeaders.to(LetterIds.identity(letter.headers())));
    }
}
