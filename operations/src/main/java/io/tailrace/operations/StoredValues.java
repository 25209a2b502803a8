package io.tailrace.operations;

import io.tailrace.contract.record.Bytes;
import io.tailrace.kafka.store.ByteReader;
import io.tailrace.kafka.store.UnusableStateException;
import java.time.DateTimeException;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/**
 * Decodes the binary values that operators' tools read from Kafka. Throws {@link OperationFailedException} if a value
 * is corrupt or was written by a newer release, so that the command line and the console show the message. Stateless.
 */
public final class StoredValues {

    private StoredValues() {}

    /** @param corruptMessage says where the bytes come from, and what to do if they are corrupt */
    public static <T> T decode(byte[] bytes, Supplier<String> corruptMessage, Function<ByteReader, T> decoder) {
        try {
            return decoder.apply(new ByteReader(Bytes.of(bytes), corruptMessage));
        } catch (UnusableStateException e) {
            throw new OperationFailedException(String.valueOf(e.getMessage()));
        } catch (IllegalArgumentException | ArithmeticException | DateTimeException invalidField) {
            // The cause is left out, because its message may quote a payload or give other advice.
            throw new OperationFailedException(corruptMessage.get());
        }
    }

    /** Decodes the key of a record of the router's changelog. */
    public static <T> T changelogKey(ConsumerRecord<byte[], byte[]> record, Function<ByteReader, T> decoder) {
        return decode(record.key(), () -> corruptChangelog(record), decoder);
    }

    /** Decodes the value of a record of the router's changelog. The record must not be a tombstone. */
    public static <T> T changelogValue(ConsumerRecord<byte[], byte[]> record, Function<ByteReader, T> decoder) {
        return decode(record.value(), () -> corruptChangelog(record), decoder);
    }

    private static String corruptChangelog(ConsumerRecord<byte[], byte[]> record) {
        return "the record at " + record.topic() + "-" + record.partition() + "@" + record.offset()
                + " is corrupt, or no router wrote it. Stop any other producer of that topic."
                + " Keep the routers' state directories, because a rebuild would read this record";
    }
}
