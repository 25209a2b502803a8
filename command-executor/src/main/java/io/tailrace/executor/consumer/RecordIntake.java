package io.tailrace.executor.consumer;

import io.tailrace.broker.client.ProcessorLoad;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.executor.claim.EventContent;
import io.tailrace.executor.metrics.ExecutorMetrics;
import io.tailrace.executor.queue.DueRecord;
import io.tailrace.executor.queue.FloodWatch;
import io.tailrace.executor.queue.KeyedWorkerPool;
import io.tailrace.executor.queue.OffsetTracker;
import io.tailrace.executor.queue.PartitionAssignment;
import io.tailrace.executor.queue.QueuedRecord;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Decodes polled records, registers them with their partition's offset tracker, and queues them. Consumer thread only. */
final class RecordIntake {

    private static final Logger LOG = LoggerFactory.getLogger(ExecutorConsumer.class);

    /** A partition's further rows are a backlog, and are packed. More than one key may queue. */
    private static final int MAX_UNPACKED_ROWS = 250;

    private final DueRecordDecoder decoder;
    private final KeyedWorkerPool queues;
    private final ExecutorMetrics metrics;
    private final FloodWatch floods;
    private final RawPayloads payloads;
    private @Nullable RecordPacker packer;

    /** The rows of this poll that wait for {@link #finishPoll}, by partition. */
    private final List<Batch> held = new ArrayList<>();

    /** @param encoded those of the rows that still lack their payloads */
    private record Batch(PartitionAssignment assignment, List<QueuedRecord> rows, List<EncodedRow> encoded) {}

    /** @param index in the rows of its batch */
    private record EncodedRow(int index, RawPayloads.Encoded record, boolean isBacklog) {}

    RecordIntake(TailraceConfig config, ConsumerSpec spec, KeyedWorkerPool queues, ExecutorMetrics metrics) {
        this.decoder = spec.decoder();
        this.payloads = new RawPayloads(config.kafka(), config.topicNames().rawEvents(), decoder::accepts);
        this.queues = queues;
        this.metrics = metrics;
        this.floods = new FloodWatch(spec.group(), ProcessorLoad::recent, queues::hold);
    }

    /**
     * Takes one partition's records of a poll. Call {@link #finishPoll} after the last partition.
     *
     * @param lag how many offsets of the partition follow these records
     */
    void enqueue(PartitionAssignment assignment, List<ConsumerRecord<byte[], byte[]>> records, LongSupplier lag) {
        assignment.recordEnd(() -> records.get(records.size() - 1).offset() + 1 + lag.getAsLong());
        OffsetTracker tracker = assignment.offsetTracker();
        List<QueuedRecord> due = new ArrayList<>(records.size());
        List<EncodedRow> encoded = new ArrayList<>();
        assignment.recordPoll(records.get(0).offset());
        long now = nowMillis();
        for (ConsumerRecord<byte[], byte[]> record : records) {
            if (!decoder.accepts(record)) {
                tracker.skip(record.offset());
                continue;
            }
            try {
                DueRecord row = decoder.decode(record);
                if (tracker.isUnread(record.offset())) {
                    floods.onRow(row, now);
                }
                if (tracker.offer(row.offset(), row.queueKey(), row.flow(), row.heapBytes())) {
                    boolean isBacklog = tracker.unsettledCount() > MAX_UNPACKED_ROWS;
                    EventContent event = row.row().event();
                    if (event != null && row.headers().has(HeaderName.ENCODED)) {
                        var located = new RawPayloads.Encoded(
                                record, event.raw().partition(), event.raw().offset());
                        encoded.add(new EncodedRow(due.size(), located, isBacklog));
                        due.add(row);
                    } else {
                        due.add(isBacklog ? pack(assignment, record, row) : row);
                    }
                }
            } catch (DueRecordDecoder.MalformedRecordException error) {
                if (tracker.skip(record.offset())) {
                    LOG.error(
                            "Skipping malformed record {}@{} (Kafka partition@offset); no handler runs for it: {}",
                            assignment.partition(),
                            record.offset(),
                            error.getMessage());
                    metrics.recordUnreadable();
                }
            }
        }
        if (encoded.isEmpty()) {
            queues.submit(assignment, due);
        } else {
            held.add(new Batch(assignment, due, encoded));
        }
    }

    /**
     * Gives the encoded rows their payloads, in one search for all partitions, and queues them. Only rows that the
     * tracker has accepted are sought, because the records of a slow key are polled many times.
     */
    void finishPoll() {
        if (held.isEmpty()) {
            payloads.closeIfIdle();
            return;
        }
        Iterator<ConsumerRecord<byte[], byte[]>> restored = payloads.restore(held.stream()
                        .flatMap(batch -> batch.encoded().stream())
                        .map(EncodedRow::record)
                        .toList())
                .iterator();
        for (Batch batch : held) {
            for (EncodedRow each : batch.encoded()) {
                batch.rows().set(each.index(), decodeAgain(batch.assignment(), restored.next(), each.isBacklog()));
            }
            queues.submit(batch.assignment(), batch.rows());
        }
        held.clear();
    }

    /** Forgets the rows of an unfinished poll, and closes what was opened for payloads. Call it when a consumer ends. */
    void reset() {
        held.clear();
        payloads.close();
    }

    private QueuedRecord decodeAgain(
            PartitionAssignment assignment, ConsumerRecord<byte[], byte[]> record, boolean isBacklog) {
        try {
            DueRecord row = decoder.decode(record);
            if (isBacklog) {
                return pack(assignment, record, row);
            }
            assignment.offsetTracker().replace(row);
            return row;
        } catch (DueRecordDecoder.MalformedRecordException e) {
            throw new IllegalStateException("bug in the executor: a record cannot be decoded with its payload", e);
        }
    }

    /** See {@link FloodWatch#review}. */
    void reviewFloods(boolean isReadingPaused) {
        floods.review(isReadingPaused, nowMillis());
    }

    private static long nowMillis() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    }

    private QueuedRecord pack(PartitionAssignment assignment, ConsumerRecord<byte[], byte[]> record, DueRecord row) {
        if (packer == null) {
            packer = new RecordPacker(decoder, row.headers());
        }
        QueuedRecord packed = packer.pack(assignment.partition(), record, row);
        assignment.offsetTracker().replace(packed);
        return packed;
    }
}
