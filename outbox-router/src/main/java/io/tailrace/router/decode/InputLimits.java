package io.tailrace.router.decode;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.header.WireSize;
import io.tailrace.contract.record.FailureStage;
import io.tailrace.contract.record.PayloadForm;
import io.tailrace.contract.record.Reason;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.kafka.store.RawRecord;
import java.util.EnumSet;
import java.util.Set;

/**
 * Drops the payload of a record that is larger than the router may write. Writing it to a topic or store would abort
 * the transaction on every retry. The payload remains in the database row.
 *
 * <p>Such a record comes from a raw topic with a higher limit, or was stored before the limit was lowered. Checking on
 * input gives the stores and all later topics one limit.
 *
 * @param maxBytes the maximum serialized record size
 */
public record InputLimits(int maxBytes) {

    /**
     * Executors load the payload of these kinds from the row or the raw topic. Their reason header describes the last
     * failure and is kept.
     */
    private static final Set<RecordKind> RELOADABLE_KINDS = EnumSet.of(
            RecordKind.COMMAND,
            RecordKind.FAILED,
            RecordKind.BEHIND,
            RecordKind.EARLY,
            RecordKind.DONE,
            RecordKind.DEAD);

    /** Returns the record unchanged if it fits, otherwise without its payload. */
    public RawRecord admit(RawRecord record) {
        if (record.value() == null) {
            return record;
        }
        int bytes = WireSize.of(record.key(), record.value(), record.headers());
        if (bytes <= maxBytes) {
            return record;
        }
        Headers.Builder headers = record.headers().toBuilder().put(PayloadForm.OMITTED);
        if (record.headers().kind().filter(RELOADABLE_KINDS::contains).isEmpty()) {
            headers.put(HeaderName.REASON, Reason.TOO_LARGE.text())
                    .put(
                            HeaderName.ERROR_MESSAGE,
                            "the record has %d bytes, but this router's limit is %d: raise topics.max-message-bytes and restart the router"
                                    .formatted(bytes, maxBytes))
                    .put(HeaderName.STAGE, FailureStage.ROUTE.text());
        }
        return new RawRecord(record.topic(), record.partition(), record.offset(), record.key(), null, headers.build());
    }
}
