package io.tailrace.executor.consumer;

import io.tailrace.executor.metrics.ExecutorMetrics;
import io.tailrace.executor.queue.DueRecord;
import io.tailrace.executor.queue.FloodWatch;
import io.tailrace.executor.queue.KeyedWorkerPool;
import io.tailrace.executor.queue.OffsetTracker;
import io.tailrace.executor.queue.PartitionAssignment;
import io.tailrace.executor.queue.QueuedRecord;
import io.tailrace.kafka.client.ProcessorLoad;
import java.util.ArrayList;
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
    private @Nullable RecordPacker packer;

    RecordIntake(ConsumerSpec spec, KeyedWorkerPool queues, ExecutorMetrics metrics) {
        this.decoder = spec.decoder();
        this.queues = queues;
        this.metrics = metrics;
        this.floods = new FloodWatch(spec.group(), ProcessorLoad::recent, queues::hold);
    }

    /**
     * Takes one partition's records of a poll.
     *
     * @param lag how many offsets of the partition follow these records
     */
    void enqueue(PartitionAssignment assignment, List<ConsumerRecord<byte[], byte[]>> records, LongSupplier lag) {
        assignment.recordEnd(() -> records.getLast().offset() + 1 + lag.getAsLong());
        OffsetTracker tracker = assignment.offsetTracker();
        List<QueuedRecord> due = new ArrayList<>(records.size());
        assignment.recordPoll(records.getFirst().offset());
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
                    due.add(isBacklog ? pack(assignment, record, row) : row);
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
        queues.submit(assignment, due);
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
