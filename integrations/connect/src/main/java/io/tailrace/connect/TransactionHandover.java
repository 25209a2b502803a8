package io.tailrace.connect;

import io.tailrace.engine.publish.RecordSink;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.header.ConnectHeaders;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;

/**
 * Passes the engine's transactions to Kafka Connect, one at a time, and holds the engine until Connect has committed.
 * Only whole transactions are passed, so a run that ends never leaves one open in Connect's producer. The last record
 * of each is the position. Thread-safe.
 */
final class TransactionHandover {

    /** The engine commits once a transaction holds this much, because all of it is kept in memory. */
    private static final long FULL_BYTES = 8L << 20;

    private static final Schema BYTES = Schema.OPTIONAL_BYTES_SCHEMA;

    private final Map<String, String> partition;

    // All guarded by this.
    private List<SourceRecord> offered = List.of();
    private @Nullable SourceRecord uncommitted;
    private boolean stopped;

    TransactionHandover(String slot) {
        this.partition = Map.of("slot", slot);
    }

    /**
     * Returns the sink for one run of the engine.
     *
     * @throws KafkaException while Connect may still commit a transaction of an earlier run
     */
    synchronized RecordSink open() {
        if (uncommitted != null) {
            throw new KafkaException("Kafka Connect has not yet committed the last transaction; see the worker's log");
        }
        return new Sink();
    }

    /** Returns the records of the next transaction, or none after the timeout. */
    synchronized List<SourceRecord> take(Duration timeout) throws InterruptedException {
        long deadline = System.nanoTime() + timeout.toNanos();
        while (offered.isEmpty() && deadline - System.nanoTime() > 0) {
            TimeUnit.NANOSECONDS.timedWait(this, deadline - System.nanoTime());
        }
        List<SourceRecord> taken = offered;
        offered = List.of();
        return taken;
    }

    /** Reports that Connect has committed the transaction of a record. */
    synchronized void committed(SourceRecord record) {
        if (record.equals(uncommitted)) {
            uncommitted = null;
            notifyAll();
        }
    }

    /** Fails the engine's waiting and future commits, because Connect polls no more. */
    synchronized void stop() {
        stopped = true;
        notifyAll();
    }

    private synchronized void offerAndAwait(Sink sink, List<SourceRecord> records) {
        if (!stopped && !sink.closed) {
            offered = records;
            uncommitted = records.getLast();
            notifyAll();
        }
        try {
            while (uncommitted != null && !stopped && !sink.closed) {
                wait();
            }
        } catch (InterruptedException e) {
            throw new InterruptException(e);
        }
        if (stopped || sink.closed) {
            throw new KafkaException(
                    "The task or its stream has stopped before Kafka Connect committed the transaction");
        }
    }

    private synchronized void withdraw(Sink sink) {
        if (!sink.closed && !offered.isEmpty()) {
            offered = List.of();
            uncommitted = null;
        }
        sink.closed = true;
        notifyAll();
    }

    private SourceRecord toSourceRecord(ProducerRecord<byte[], byte[]> record, Map<String, String> offset) {
        ConnectHeaders headers = new ConnectHeaders();
        for (Header header : record.headers()) {
            headers.add(header.key(), header.value(), BYTES);
        }
        return new SourceRecord(
                partition,
                offset,
                record.topic(),
                record.partition(),
                BYTES,
                record.key(),
                BYTES,
                record.value(),
                null,
                headers);
    }

    /** Collects the records of one run's current transaction. */
    private final class Sink implements RecordSink {

        private final List<ProducerRecord<byte[], byte[]>> records = new ArrayList<>();
        private long bytes;

        // Guarded by the handover.
        private boolean closed;

        @Override
        public void send(ProducerRecord<byte[], byte[]> record) {
            records.add(record);
            bytes += length(record.key()) + length(record.value());
            for (Header header : record.headers()) {
                bytes += header.key().length() + length(header.value());
            }
        }

        @Override
        public boolean isFull() {
            return bytes >= FULL_BYTES;
        }

        @Override
        public void commit() {
            // Connect shows this offset, but the engine resumes from the position's own record.
            Map<String, String> offset =
                    Map.of("position", new String(records.getLast().value(), StandardCharsets.UTF_8));
            List<SourceRecord> transaction = records.stream()
                    .map(record -> toSourceRecord(record, offset))
                    .toList();
            records.clear();
            bytes = 0;
            offerAndAwait(this, transaction);
        }

        @Override
        public void close() {
            withdraw(this);
        }
    }

    private static int length(byte @Nullable [] bytes) {
        return bytes == null ? 0 : bytes.length;
    }
}
