package io.tailrace.router.topology;

import io.tailrace.broker.Failures;
import io.tailrace.broker.KafkaHeaders;
import io.tailrace.contract.failure.FailureKind;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Reason;
import io.tailrace.router.decide.Refusal;
import io.tailrace.router.deliver.Outgoing;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.InvalidTimestampException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What brokers refused although it could be sent: a record that its topic does not validate, or all records of a topic that a plug-in
 * forbids. Such a refusal ends the transaction and its stream thread, and the same row is read again. What is remembered here keeps the
 * next thread from the same death: the row becomes a dead letter, or the topic counts as down for a while. Thread-safe.
 *
 * <p>A broker answers for a batch, and often does not say which record is at fault. Then the next producers send each record alone, until
 * one is named.
 */
final class Refusals {

    private static final Logger LOG = LoggerFactory.getLogger(Refusals.class);

    /** Rows that are remembered; the oldest is forgotten first, and would only be refused once more. */
    private static final int MOST_ROWS = 10_000;

    /** A topic that refuses one row after another is itself the trouble: each refusal holds up all rows of a thread. */
    private static final int ROWS_BEFORE_PAUSE = 3;

    private static final long FIRST_PAUSE_MILLIS = 1_000;

    private static final long LONGEST_PAUSE_MILLIS = 600_000;

    /** A record of a destination; rows may share an id. A replay is another attempt: an operator may have mended the topic for it. */
    private record Row(String topic, String id, String seq, String key, String replay) {

        static Row of(String topic, Headers headers) {
            return new Row(
                    topic,
                    headers.text(HeaderName.CE_ID).orElse(""),
                    headers.text(HeaderName.SEQ).orElse(""),
                    headers.text(HeaderName.CE_PARTITIONKEY).orElse(""),
                    headers.text(HeaderName.REPLAY_ID).orElse(""));
        }
    }

    /** Until when a topic is not written, and why. */
    private record Pause(int refused, long until, long forgottenAt, String words) {}

    /** One producer. Its first refusal counts: later ones may only follow from it. */
    final class Sender {

        private final boolean alone;
        private @Nullable Row first;

        private Sender(boolean alone) {
            this.alone = alone;
        }

        /** Whether each record is to have a batch of its own. */
        boolean alone() {
            return alone;
        }

        /** A record was not taken. Called before its thread hears of it. */
        void failed(ProducerRecord<byte[], byte[]> record, Exception error) {
            FailureKind kind = Failures.kindOf(error).orElse(FailureKind.PASSING);
            if (kind != FailureKind.PASSING) {
                refused(this, Row.of(record.topic(), KafkaHeaders.from(record.headers())), kind, error);
            }
        }
    }

    private final LongSupplier millis;
    private final Map<Row, Refusal> rows = new LinkedHashMap<>() {
        private static final long serialVersionUID = 1;

        @Override
        protected boolean removeEldestEntry(Map.Entry<Row, Refusal> eldest) {
            return size() > MOST_ROWS;
        }
    };
    private final Map<String, Pause> pauses = new HashMap<>();
    private boolean nextAlone;

    /** @param millis a clock that nobody sets */
    Refusals(LongSupplier millis) {
        this.millis = millis;
    }

    synchronized Sender sender() {
        return new Sender(nextAlone);
    }

    /** Why this record would be refused again. */
    synchronized Optional<Refusal> of(Outgoing record) {
        return rows.isEmpty()
                ? Optional.empty()
                : Optional.ofNullable(rows.get(Row.of(record.topic(), record.headers())));
    }

    /** Why a topic is not to be written for now. */
    synchronized Optional<String> of(String topic) {
        Pause pause = pauses.get(topic);
        if (pause != null && millis.getAsLong() > pause.forgottenAt()) {
            pauses.remove(topic);
            return Optional.empty();
        }
        return Optional.ofNullable(pause)
                .filter(each -> millis.getAsLong() < each.until())
                .map(Pause::words);
    }

    private synchronized void refused(Sender sender, Row row, FailureKind kind, Exception error) {
        Row first = sender.first;
        if (first != null) {
            if (!sender.alone && first.topic().equals(row.topic()) && rows.remove(first) != null) {
                // One of these, or each: the next answer is about one record.
                nextAlone = true;
            }
            return;
        }
        sender.first = row;
        if (kind == FailureKind.OPERATOR) {
            refusedTopics(row.topic(), error)
                    .forEach(topic -> pause(topic, 1, "Kafka refuses its records: " + error.getMessage()));
        } else if (error instanceof InvalidTimestampException) {
            // Of the router's clock and the topic's limits, and so of all rows alike.
            pause(row.topic(), 1, "Kafka refuses the time of its records, compare the clocks: " + error.getMessage());
        } else {
            Reason reason = error instanceof RecordTooLargeException ? Reason.TOO_LARGE : Reason.REJECTED;
            rows.put(row, new Refusal(reason, "%s refused the record: %s".formatted(row.topic(), error.getMessage())));
            nextAlone = false;
            pause(row.topic(), ROWS_BEFORE_PAUSE, "Kafka refuses one record after another: " + error.getMessage());
            LOG.warn("Kafka refused a record: rowId={} topic={}: {}", row.id(), row.topic(), error.getMessage());
        }
    }

    /** The topics that an error is about. A refused login, group or transactional id is about none. */
    private static Set<String> refusedTopics(String ofRecord, Exception error) {
        if (error instanceof TopicAuthorizationException named) {
            return named.unauthorizedTopics().isEmpty() ? Set.of(ofRecord) : named.unauthorizedTopics();
        }
        return error instanceof AuthenticationException || error instanceof AuthorizationException
                ? Set.of()
                : Set.of(ofRecord);
    }

    private void pause(String topic, int from, String words) {
        long now = millis.getAsLong();
        Pause before = pauses.get(topic);
        int refused = before == null || now > before.forgottenAt() ? 1 : before.refused() + 1;
        long wait =
                refused < from ? 0 : Math.min(LONGEST_PAUSE_MILLIS, FIRST_PAUSE_MILLIS << Math.min(refused - from, 10));
        pauses.put(topic, new Pause(refused, now + wait, now + wait + LONGEST_PAUSE_MILLIS, words));
    }
}
