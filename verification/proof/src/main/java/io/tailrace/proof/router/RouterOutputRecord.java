package io.tailrace.proof.router;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.kafka.client.KafkaHeaders;
import java.util.Optional;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

/**
 * A committed Kafka record, reduced to the fields that the router's crash test checks.
 *
 * @param id the row's id
 * @param seq the row's place within its key; null without the header
 * @param attempt 0 without the header
 * @param notBefore the retry time in milliseconds since the epoch; 0 without the header
 * @param replayId the replay's id; null if the row was not replayed
 * @param hasValue false for a tombstone
 * @param readNanos the {@link System#nanoTime} at which the record was read
 */
record RouterOutputRecord(
        String topic,
        long offset,
        String id,
        Optional<RecordKind> kind,
        @Nullable Place seq,
        int attempt,
        long notBefore,
        @Nullable String replayId,
        boolean late,
        boolean hasValue,
        long readNanos) {

    static RouterOutputRecord of(ConsumerRecord<byte[], byte[]> record, long readNanos) {
        Headers headers = KafkaHeaders.fromKafka(record.headers());
        return new RouterOutputRecord(
                record.topic(),
                record.offset(),
                headers.text(HeaderName.CE_ID).orElseGet(() -> key(record)),
                headers.kind(),
                headers.place(HeaderName.SEQ).orElse(null),
                headers.intValue(HeaderName.ATTEMPT).orElse(0),
                headers.longValue(HeaderName.NOT_BEFORE).orElse(0),
                headers.text(HeaderName.REPLAY_ID).orElse(null),
                headers.text(HeaderName.LATE).isPresent(),
                record.value() != null,
                readNanos);
    }

    private static String key(ConsumerRecord<byte[], ?> record) {
        byte[] key = record.key();
        return key == null ? "(neither id nor key)" : Bytes.of(key).utf8();
    }
}
