package io.tailrace.kafka.client;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.common.errors.SerializationException;
import org.apache.kafka.common.serialization.Deserializer;

/**
 * A deserializer of byte values that bounds the size of a consumer's poll.
 *
 * <p>Kafka limits the compressed size of a fetch and the number of records in a poll, but not their size after
 * decompression. A backlog of large rows that compress well would therefore fill the heap with a single poll.
 *
 * <p>At {@link #FULL_BYTES}, the consumer pauses its partitions until the poll ends. It then still finishes the fetch of
 * the current partition, and keeps the others for the next poll. Only a fetch that expands to {@link #MAX_BYTES} by
 * itself is cut short, by an exception. The consumer then returns the records that it has so far, and offers the failed
 * one again at the next poll. That is the last resort, because it also logs an error with this object's text. Not
 * thread-safe.
 */
public final class PollLimit implements Deserializer<byte[]> {

    /** Small, because an executor has a consumer for each subscription. */
    static final int FULL_BYTES = 4 << 20;

    static final int MAX_BYTES = 32 << 20;

    private long polledBytes;
    private Runnable onFull = () -> {};

    PollLimit() {}

    /** @param onFull runs at most once, within the poll */
    void beginPoll(Runnable onFull) {
        this.polledBytes = 0;
        this.onFull = onFull;
    }

    /** Never refuses the first record of a poll, for which the consumer would throw. */
    @Override
    public byte[] deserialize(String topic, byte[] value) {
        if (polledBytes >= MAX_BYTES) {
            throw new SerializationException(toString());
        }
        boolean hadRoom = polledBytes < FULL_BYTES;
        polledBytes += value.length;
        if (hadRoom && polledBytes >= FULL_BYTES) {
            onFull.run();
        }
        return value;
    }

    /** Whether the poll that returned these records may have left fetched ones behind because of their size. */
    public static boolean isReachedBy(ConsumerRecords<?, ?> records) {
        long bytes = 0;
        for (ConsumerRecord<?, ?> record : records) {
            bytes += Math.max(0, record.serializedValueSize());
        }
        return bytes >= FULL_BYTES;
    }

    /** Whether Kafka's log message reports no more than the end of a full poll. */
    public static boolean isReportedBy(String message) {
        return message.contains(new PollLimit().toString());
    }

    @Override
    public String toString() {
        return "Tailrace ends a poll after " + (MAX_BYTES >> 20) + " MiB; this is harmless, and the next poll goes on";
    }
}
