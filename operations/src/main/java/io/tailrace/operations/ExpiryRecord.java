package io.tailrace.operations;

import io.tailrace.contract.name.OperationsKey;
import io.tailrace.contract.record.Bytes;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/**
 * Tells the expiry of a dead letter from a discard. In the operations topic, their records differ only in the operator and
 * the reason, so these two texts must not change.
 */
public final class ExpiryRecord {

    public static final String OPERATOR = "retention";

    public static final String REASON = "dead for longer than retention.dead";

    private ExpiryRecord() {}

    /** Whether a record of the operations topic says that a row was given up because its dead letter has expired. */
    public static boolean matches(ConsumerRecord<byte[], byte[]> record) {
        if (record.key() == null
                || record.value() == null
                || !Bytes.of(record.key()).utf8().startsWith(OperationsKey.CLEARED.prefix())) {
            return false;
        }
        String line = Bytes.of(record.value()).utf8();
        // Upkeep also removes the old dead letters of commands that have ended in another way.
        return line.endsWith(" by=" + OPERATOR + " why=" + REASON)
                && !line.contains("(row completed)")
                && !line.contains("(row gone)");
    }
}
