package io.tailrace.router.decode;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.ControlAction;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.kafka.store.RawRecord;
import java.util.Optional;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/**
 * A record whose headers passed validation, with typed accessors for them. {@link RecordDecoder} lists the required headers;
 * the accessors never throw.
 *
 * @param rowId {@code ce_id}
 * @param name {@code ce_type}, not yet validated
 * @param source {@code ce_source}
 * @param orderingKey null if the row has none
 * @param seq the row's place in its raw topic
 */
public record DecodedRecord(
        RawRecord record,
        RecordKind kind,
        String rowId,
        String name,
        String source,
        @Nullable String orderingKey,
        Place seq)
        implements DecodeResult {

    /** A hundred years: the wait that tables report for a row that never becomes due by itself. */
    private static final long INDEFINITE_WAIT_MILLIS = 3_155_760_000_000L;

    /** Replaces the headers without decoding them again. */
    public DecodedRecord with(Headers changed) {
        return new DecodedRecord(record.with(changed), kind, rowId, name, source, orderingKey, seq);
    }

    /** The version in {@code ce_eventversion}, if present. */
    public OptionalInt declaredVersion() {
        return record.headers().intValue(HeaderName.CE_EVENTVERSION);
    }

    /** The row's fencing counter; 0 if it was never stamped. */
    public int revision() {
        return record.headers().intValue(HeaderName.TURN).orElse(0);
    }

    /** The place within its subscription, once the row has one. */
    public Optional<Place> place() {
        return record.headers().place(HeaderName.PLACE);
    }

    /** Attempts used so far. */
    public int attempts() {
        return record.headers().intValue(HeaderName.ATTEMPT).orElse(0);
    }

    /** A command's due time in epoch milliseconds; 0 (immediately) if absent. */
    public long notBefore() {
        return record.headers().longValue(HeaderName.NOT_BEFORE).orElse(0);
    }

    /** The remaining delay, relative to now. */
    public long waitMillis() {
        return Math.max(0, record.headers().longValue(HeaderName.WAIT).orElse(0));
    }

    /** The action of a control record; empty for other records, and for an action of a newer release. */
    public Optional<ControlAction> action() {
        return record.headers().action();
    }

    public boolean asksTo(ControlAction action) {
        return action().filter(action::equals).isPresent();
    }

    /** Whether the row waits for an operator or a deployment, and not for an instant. */
    public boolean waitsIndefinitely() {
        return waitMillis() >= INDEFINITE_WAIT_MILLIS;
    }
}
