package io.tailrace.router.decode;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Kind;
import io.tailrace.contract.record.Place;
import java.util.Optional;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/**
 * A record whose headers passed validation, with typed accessors for them. {@link Decoder} lists the required headers;
 * the accessors never throw.
 *
 * @param rowId {@code ce_id}
 * @param name {@code ce_type}, not yet validated
 * @param source {@code ce_source}
 * @param orderingKey null if the row has none
 * @param seq the row's place in its raw topic
 */
public record Decoded(
        RawRecord record,
        Kind kind,
        String rowId,
        String name,
        String source,
        @Nullable String orderingKey,
        Place seq) implements Decoding {

    /** A hundred years: the wait that tables report for a row that never becomes due by itself. */
    private static final long FOR_EVER_MILLIS = 3_155_760_000_000L;

    /** Replaces the headers without decoding them again. */
    public Decoded with(Headers changed) {
        return new Decoded(record.with(changed), kind, rowId, name, source, orderingKey, seq);
    }

    /** The version in {@code ce_eventversion}, if present. */
    public OptionalInt statedVersion() {
        return record.headers().smallNumber(HeaderName.CE_EVENTVERSION);
    }

    /** The row's fencing counter; 0 if it was never stamped. */
    public int turn() {
        return record.headers().smallNumber(HeaderName.TURN).orElse(0);
    }

    /** The place within its subscription, once the row has one. */
    public Optional<Place> place() {
        return record.headers().place(HeaderName.PLACE);
    }

    /** Attempts used so far. */
    public int attempts() {
        return record.headers().smallNumber(HeaderName.ATTEMPT).orElse(0);
    }

    /** A command's due time in epoch milliseconds; 0 (immediately) if absent. */
    public long notBefore() {
        return record.headers().number(HeaderName.NOT_BEFORE).orElse(0);
    }

    /** The remaining delay, relative to now. */
    public long waitMillis() {
        return Math.max(0, record.headers().number(HeaderName.WAIT).orElse(0));
    }

    /** The action of a control record; empty for other records. */
    public String act() {
        return record.headers().text(HeaderName.CONTROL).orElse("");
    }

    /** Whether the row waits for an operator or a deployment, and not for an instant. */
    public boolean waitsForEver() {
        return waitMillis() >= FOR_EVER_MILLIS;
    }
}
