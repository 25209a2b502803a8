package io.tailrace.router.destination;

import io.tailrace.contract.failure.FailureKind;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Reason;
import io.tailrace.kafka.client.FailureKinds;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.router.output.OutgoingRecord;
import io.tailrace.router.routing.BrokerRejection;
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
public final class RejectionTracker {

    private static final Logger LOG = LoggerFactory.getLogger(RejectionTracker.class);

    /** The oldest entry is evicted first. At worst, its record is rejected once more. */
    private static final int MAX_ROWS = 10_000;

    /** A topic is paused after this many rejected rows, because each rejection delays all rows of a thread. */
    private static final int ROWS_BEFORE_PAUSE = 3;

    private static final long INITIAL_PAUSE_MILLIS = 1_000;

    private static final long MAX_PAUSE_MILLIS = 600_000;

    /**
     * Identifies a record sent to a destination; the row id alone is not unique. Each replay counts as a new record,
     * because an operator may have fixed the topic.
     */
    private record RecordId(String topic, String id, String seq, String key, String replay) {

        static RecordId rejectionOf(String topic, Headers headers) {
            return new RecordId(
                    topic,
                    headers.text(HeaderName.CE_ID).orElse(""),
                    headers.text(HeaderName.SEQ).orElse(""),
                    headers.text(HeaderName.CE_PARTITIONKEY).orElse(""),
                    headers.text(HeaderName.REPLAY_ID).orElse(""));
        }
    }

    /** A temporary suspension of writes to a topic, with its reason. */
    private record TopicPause(int rejections, long until, long expiresAt, String message) {}

    /**
     * Tracks the send failures of one producer. Only the first rejection counts, because later ones may be caused by
     * it.
     */
    public final class ProducerTracker {

        private final boolean unbatched;
        private @Nullable RecordId firstRejected;

        private ProducerTracker(boolean unbatched) {
            this.unbatched = unbatched;
        }

        /** Whether the producer must send one record per batch. */
        public boolean unbatched() {
            return unbatched;
        }

        /** Records a failed send. Must be called before the stream thread sees the error. */
        public void onSendFailure(ProducerRecord<byte[], byte[]> record, Exception error) {
            FailureKind kind = FailureKinds.kindOf(error).orElse(FailureKind.TRANSIENT);
            if (kind != FailureKind.TRANSIENT) {
                recordRejection(this, record, kind, error);
            }
        }
    }

    private final LongSupplier clockMillis;
    private final Map<RecordId, BrokerRejection> rejectedRecords = new LinkedHashMap<>() {
        private static final long serialVersionUID = 1;

        @Override
        protected boolean removeEldestEntry(Map.Entry<RecordId, BrokerRejection> eldest) {
            return size() > MAX_ROWS;
        }
    };
    private final Map<String, TopicPause> pauses = new HashMap<>();
    private boolean disableBatching;

    /** Spares each record the lock until Kafka first rejects one. */
    private volatile boolean hasSeenRejection;

    /** @param clockMillis a monotonic clock */
    public RejectionTracker(LongSupplier clockMillis) {
        this.clockMillis = clockMillis;
    }

    public synchronized ProducerTracker newProducerTracker() {
        return new ProducerTracker(disableBatching);
    }

    /** Returns the earlier rejection of this record, if any. */
    public Optional<BrokerRejection> rejectionOf(OutgoingRecord record) {
        return hasSeenRejection ? findRejection(record) : Optional.empty();
    }

    /** Returns the reason if writes to the topic are currently paused. */
    public Optional<String> rejectionOf(String topic) {
        return hasSeenRejection ? findPause(topic) : Optional.empty();
    }

    private synchronized Optional<BrokerRejection> findRejection(OutgoingRecord record) {
        return rejectedRecords.isEmpty()
                ? Optional.empty()
                : Optional.ofNullable(rejectedRecords.get(RecordId.rejectionOf(record.topic(), record.headers())));
    }

    private synchronized Optional<String> findPause(String topic) {
        TopicPause pause = pauses.get(topic);
        if (pause != null && clockMillis.getAsLong() > pause.expiresAt()) {
            pauses.remove(topic);
            return Optional.empty();
        }
        return Optional.ofNullable(pause)
                .filter(each -> clockMillis.getAsLong() < each.until())
                .map(TopicPause::message);
    }

    private synchronized void recordRejection(
            ProducerTracker sender, ProducerRecord<byte[], byte[]> record, FailureKind kind, Exception error) {
        hasSeenRejection = true;
        RecordId row = RecordId.rejectionOf(record.topic(), KafkaHeaders.fromKafka(record.headers()));
        RecordId firstRejected = sender.firstRejected;
        if (firstRejected != null) {
            if (!sender.unbatched
                    && firstRejected.topic().equals(row.topic())
                    && rejectedRecords.remove(firstRejected) != null) {
                // Any record of the batch may be at fault. Disable batching to find out which.
                disableBatching = true;
            }
            return;
        }
        sender.firstRejected = row;
        if (kind == FailureKind.OPERATOR) {
            affectedTopics(row.topic(), error)
                    .forEach(topic -> pause(topic, 1, "Kafka refuses its records: " + error.getMessage()));
        } else if (error instanceof InvalidTimestampException && !VerbatimRecords.hasOwnTimestamp(record)) {
            // Caused by the router's clock or the topic's timestamp limits, so all rows are affected.
            pause(
                    row.topic(),
                    1,
                    "Kafka refuses the record timestamps; compare the router and broker clocks: " + error.getMessage());
        } else {
            Reason reason = error instanceof RecordTooLargeException ? Reason.TOO_LARGE : Reason.REJECTED;
            rejectedRecords.put(
                    row,
                    new BrokerRejection(
                            reason, "%s refused the record: %s".formatted(row.topic(), error.getMessage())));
            disableBatching = false;
            pause(row.topic(), ROWS_BEFORE_PAUSE, "Kafka repeatedly refuses records: " + error.getMessage());
            LOG.warn(
                    "Kafka refused a record, which counts as a failed attempt of its row: rowId={} topic={}: {}",
                    row.id(),
                    row.topic(),
                    error.getMessage());
        }
    }

    /** Returns the topics that an error concerns; none for a rejected login, group or transactional id. */
    private static Set<String> affectedTopics(String recordTopic, Exception error) {
        if (error instanceof TopicAuthorizationException denied) {
            return denied.unauthorizedTopics().isEmpty() ? Set.of(recordTopic) : denied.unauthorizedTopics();
        }
        return error instanceof AuthenticationException || error instanceof AuthorizationException
                ? Set.of()
                : Set.of(recordTopic);
    }

    private void pause(String topic, int threshold, String message) {
        long now = clockMillis.getAsLong();
        TopicPause previous = pauses.get(topic);
        int rejections = previous == null || now > previous.expiresAt() ? 1 : previous.rejections() + 1;
        long pauseMillis = rejections < threshold
                ? 0
                : Math.min(MAX_PAUSE_MILLIS, INITIAL_PAUSE_MILLIS << Math.min(rejections - threshold, 10));
        pauses.put(topic, new TopicPause(rejections, now + pauseMillis, now + pauseMillis + MAX_PAUSE_MILLIS, message));
    }
}
