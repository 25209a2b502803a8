package io.tailrace.operations.trace;

import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.OperationsKey;
import io.tailrace.contract.record.Bytes;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.kafka.deadletter.DeadLetterIds;
import io.tailrace.kafka.deadletter.DiscardLog;
import io.tailrace.operations.ExpiryRecord;
import io.tailrace.operations.RowState;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/**
 * The discard or expiry of a dead letter, as the operations topic records it.
 *
 * @param state {@link RowState#DISCARDED} or {@link RowState#EXPIRED}
 * @param headers those of {@link DiscardLog#headersOf}, or none in the record of an older release
 */
record LetterEnd(String rowId, String channel, RowState state, Headers headers, Instant at) {

    /** These dead letters were only tidied away, because their row or subscription had ended in another way. */
    private static final List<String> NO_DISCARD =
            List.of("(row completed)", "(row gone)", "(a control record", DiscardLog.FORGOTTEN);

    /** Returns empty for any other record of the operations topic. */
    static Optional<LetterEnd> of(ConsumerRecord<byte[], byte[]> record) {
        String key = record.key() == null ? "" : Bytes.of(record.key()).utf8();
        if (record.value() == null || !key.startsWith(OperationsKey.CLEARED.prefix())) {
            return Optional.empty();
        }
        String[] parts = key.split("/", -1);
        String rowId = parts.length > 2 ? DeadLetterIds.rowId(parts[2]) : "";
        String action = Bytes.of(record.value()).utf8().split(": of=", 2)[0];
        if (rowId.isEmpty() || NO_DISCARD.stream().anyMatch(action::contains)) {
            return Optional.empty();
        }
        return Optional.of(new LetterEnd(
                rowId,
                parts[1],
                ExpiryRecord.matches(record) ? RowState.EXPIRED : RowState.DISCARDED,
                KafkaHeaders.fromKafka(record.headers()),
                Instant.ofEpochMilli(record.timestamp())));
    }
}
