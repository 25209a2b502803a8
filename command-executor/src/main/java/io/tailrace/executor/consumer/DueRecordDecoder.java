package io.tailrace.executor.consumer;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Place;
import io.tailrace.executor.queue.DueRecord;
import java.util.UUID;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

/** Filters and decodes the Kafka records that an executor consumes. */
public interface DueRecordDecoder {

    /** Whether the record is meant for this consumer. Other records are skipped without decoding. */
    boolean accepts(ConsumerRecord<byte[], byte[]> record);

    /** Thread-safe. */
    DueRecord decode(ConsumerRecord<byte[], byte[]> record) throws MalformedRecordException;

    /** Thrown if a required header is missing or invalid. */
    final class MalformedRecordException extends Exception {
        private static final long serialVersionUID = 1L;

        MalformedRecordException(String problem) {
            super(problem, null, false, false);
        }
    }

    static UUID id(Headers headers) throws MalformedRecordException {
        try {
            return UUID.fromString(headers.text(HeaderName.CE_ID).orElse(""));
        } catch (IllegalArgumentException _) {
            throw new MalformedRecordException("header ce_id is missing or not a UUID");
        }
    }

    static Place place(Headers headers, HeaderName name) throws MalformedRecordException {
        return headers.place(name)
                .orElseThrow(() -> new MalformedRecordException("missing or invalid header " + name.key()));
    }

    static int revision(Headers headers) throws MalformedRecordException {
        return headers.intValue(HeaderName.TURN)
                .orElseThrow(() -> new MalformedRecordException("a redelivered record needs the header tailrace-turn"));
    }

    /** PostgreSQL refuses a text with a NUL character, so a claim with such a key would be retried for ever. */
    static @Nullable String orderingKey(Headers headers) throws MalformedRecordException {
        String key = headers.text(HeaderName.CE_PARTITIONKEY).orElse(null);
        if (key != null && key.indexOf(0) >= 0) {
            throw new MalformedRecordException("header ce_partitionkey contains a NUL character");
        }
        return key;
    }
}
