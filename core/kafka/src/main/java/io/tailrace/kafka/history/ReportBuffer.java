package io.tailrace.kafka.history;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import org.apache.kafka.clients.producer.ProducerRecord;

/** Holds the reports that Kafka has not taken yet. When full, it drops old details before any summary. Thread-safe. */
final class ReportBuffer {

    /** What the objects around a report take on the heap. */
    private static final int OVERHEAD_BYTES = 200;

    private final Deque<ProducerRecord<byte[], byte[]>> details = new ArrayDeque<>();
    private final Deque<ProducerRecord<byte[], byte[]>> summaries = new ArrayDeque<>();
    private final long maxBytes;
    private long bytes;

    ReportBuffer(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    synchronized void add(ProducerRecord<byte[], byte[]> record) {
        queueOf(record).add(record);
        bytes += size(record);
        while (bytes > maxBytes) {
            remove((details.isEmpty() ? summaries : details).getFirst());
        }
    }

    /** Returns the next report to send, which stays until it is removed. */
    synchronized Optional<ProducerRecord<byte[], byte[]>> next() {
        return Optional.ofNullable((summaries.isEmpty() ? details : summaries).peek());
    }

    /** Does nothing if the report was dropped while it was being sent. */
    synchronized void remove(ProducerRecord<byte[], byte[]> record) {
        if (queueOf(record).remove(record)) {
            bytes -= size(record);
        }
    }

    private Deque<ProducerRecord<byte[], byte[]>> queueOf(ProducerRecord<byte[], byte[]> record) {
        return record.partition() == Resolution.SUMMARY.partition() ? summaries : details;
    }

    private static int size(ProducerRecord<byte[], byte[]> record) {
        return record.value().length + OVERHEAD_BYTES;
    }
}
