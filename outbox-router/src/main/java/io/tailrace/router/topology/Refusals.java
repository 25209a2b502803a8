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
 * Remembers the records and topics for which Kafka rejected a write, so that the router does not fail on them
 * repeatedly.
 *
 * <p>A rejection aborts the transaction and ends the stream thread. When the next thread reads the row again, the row
 * becomes a dead letter, or its topic is treated as unavailable for a while. Thread-safe.
 *
 * <p>A broker often rejects a batch without identifying the record. New producers then send one record per batch until
 * the record is found.
 */
final class Refusals {

    private static final Logger LOG = LoggerFactory.getLogger(Refusals.class);

    /** The oldest entry is evicted first. At worst, its record is rejected once more. */
    private static final int MOST_ROWS = 10_000;

    /** A topic is paused after this many rejected rows, because each rejection delays all rows of a thread. */
    private static final int ROWS_BEFORE_PAUSE = 3;

    private static final long FIRST_PAUSE_MILLIS = 1_000;

    private static final long LONGEST_PAUSE_MILLIS = 600_000;

    /**
     * Identifies a record sent to a destination; the row id alone is not unique. Each replay counts as a new record,
     * because an operator may have fixed the topic.
     */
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

    /** A temporary suspension of writes to a topic, with its reason. */
    private record Pause(int refused, long until, long forgottenAt, String words) {}

    /**
     * Tracks the send failures of one producer. Only the first rejection counts, because later ones may be caused by
     * it.
     */
    final class Sender {

        private final boolean alone;
        private @Nullable Row first;

        private Sender(boolean alone) {
            this.alone = alone;
        }

        /** Whether the producer must send one record per batch. */
        boolean alone() {
            return alone;
        }

        /** Records a failed send. Must be called before the stream thread sees the error. */
        void failed(ProducerRecord<byte[], byte[]> record, Exception error) {
            FailureKind kind = Failures.kindOf(error).orElse(FailureKind.PASSING);
            if (kind != FailureKind.PASSING) {
                recordRejection(this, Row.of(record.topic(), KafkaHeaders.from(record.headers())), kind, error);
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

    /** @param millis a monotonic clock */
    Refusals(LongSupplier millis) {
        this.millis = millis;
    }

    synchronized Sender sender() {
        return new Sender(nextAlone);
    }

    /** Returns the earlier rejection of this record, if any. */
    synchronized Optional<Refusal> of(Outgoing record) {
        return rows.isEmpty()
                ? Optional.empty()
                : Optional.ofNullable(rows.get(Row.of(record.topic(), record.headers())));
    }

    /** Returns the reason if writes to the topic are currently paused. */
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

    private synchronized void recordRejection(Sender sender, Row row, FailureKind kind, Exception error) {
        Row first = sender.first;
        if (first != null) {
            if (!sender.alone && first.topic().equals(row.topic()) && rows.remove(first) != null) {
                // Any record of the batch may be at fault. Disable batching to find out which.
                nextAlone = true;
            }
            return;
        }
        sender.first = row;
        if (kind == FailureKind.OPERATOR) {
            refusedTopics(row.topic(), error)
                    .forEach(topic -> pause(topic, 1, "Kafka refuses its records: " + error.getMessage()));
        } else if (error instanceof InvalidTimestampException) {
            // Caused by the router's clock or the topic's timestamp limits, so all rows are affected.
            pause(
                    row.topic(),
                    1,
                    "Kafka refuses the record timestamps; compare the router and broker clocks: " + error.getMessage());
        } else {
            Reason reason = error instanceof RecordTooLargeException ? Reason.TOO_LARGE : Reason.REJECTED;
            rows.put(row, new Refusal(reason, "%s refused the record: %s".formatted(row.topic(), error.getMessage())));
            nextAlone = false;
            pause(row.topic(), ROWS_BEFORE_PAUSE, "Kafka repeatedly refuses records: " + error.getMessage());
            LOG.warn("Kafka refused a record: rowId={} topic={}: {}", row.id(), row.topic(), error.getMessage());
        }
    }

    /** Returns the topics that an error concerns; none for a rejected login, group or transactional id. */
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
