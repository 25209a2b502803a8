package io.tailrace.engine.publish;

import org.apache.kafka.clients.producer.ProducerRecord;

/** Writes records to Kafka in transactions. Used by one thread; any thread may call {@link #close} to abort a call. */
public interface RecordSink extends AutoCloseable {

    /** Adds a record to the transaction, starting one if needed. A failure is reported by the commit at the latest. */
    void send(ProducerRecord<byte[], byte[]> record);

    /** Returns once Kafka has committed the transaction. After a failure, the outcome is unknown. */
    void commit();

    /** Whether the transaction should be committed before it grows further. */
    default boolean isFull() {
        return false;
    }

    @Override
    void close();
}
