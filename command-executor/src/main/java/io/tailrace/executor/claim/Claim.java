package io.tailrace.executor.claim;

import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Place;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The result of trying to lock a row for a handler run. Any locks taken are held until the transaction ends, whatever
 * the verdict.
 *
 * @param row the locked row; null for {@link Verdict#BUSY}, {@link Verdict#UNSEEN} and {@link Verdict#GONE}
 * @param waitMillis the time until the row is due, by the database clock
 * @param blockerId the earlier waiting row of the same key, if any
 * @param detail for {@link Verdict#GONE}, the status of the transaction that wrote the row
 * @param xid the id of the transaction that holds the claim; 0 without a row
 */
public record Claim(
        ClaimRequest request,
        Verdict verdict,
        @Nullable ClaimedRow row,
        long waitMillis,
        @Nullable UUID blockerId,
        String detail,
        long xid) {

    /** Whether the row may run, or why not. The SQL claim functions return these names. */
    public enum Verdict {
        /** Another transaction has locked the key or the row. Back off without using an attempt. */
        BUSY,
        /** The transaction that wrote the row is not visible yet. Retry later. */
        UNSEEN,
        /** The row does not exist and will not appear. */
        GONE,
        /** Completed or cancelled. */
        SETTLED,
        /** Another worker already processed this revision. Resend the stored outcome without running the handler. */
        REPEAT,
        /** The row is a dead letter at the requested revision. */
        DEAD,
        /** Not due yet. */
        EARLY,
        /** An external handler's lease expired, and its effect is unknown. Uses an attempt. */
        EXPIRED,
        /** An earlier waiting row of the key blocks this row. */
        BEHIND,
        /** The row may run. The caller owns it until the transaction ends. */
        RUN
    }

    /** Returns a copy with the payload and headers that its record omits. */
    public Claim withPayload(@Nullable Bytes payload, @Nullable String headersJson) {
        ClaimedRow current = requireRow();
        ClaimedRow loaded = new ClaimedRow(
                current.name(),
                current.orderingKey(),
                payload,
                current.contentType(),
                headersJson,
                current.origin(),
                current.progress(),
                current.lagMillis());
        return withRow(loaded);
    }

    public Claim withRow(ClaimedRow changed) {
        return new Claim(request, verdict, changed, waitMillis, blockerId, detail, xid);
    }

    public Claim withRequest(ClaimRequest changed) {
        return new Claim(changed, verdict, row, waitMillis, blockerId, detail, xid);
    }

    /** Returns a copy for a row that this transaction has cancelled. */
    public Claim settled() {
        return new Claim(request, Verdict.SETTLED, row, 0, null, detail, xid);
    }

    static Claim run(ClaimRequest request, ClaimedRow row, long xid) {
        return new Claim(request, Verdict.RUN, row, 0, null, "", xid);
    }

    public UUID id() {
        return request.id();
    }

    /** The name of the row, for a verdict that has a row. */
    public String name() {
        return requireRow().name();
    }

    /** The row's stored place, or else the place of its record. */
    public Place place() {
        return Objects.requireNonNullElse(requireRow().progress().place(), request.place());
    }

    /** Returns the row, and throws if the verdict has none. */
    public ClaimedRow requireRow() {
        return Objects.requireNonNull(row, () -> "bug in the executor: no row is locked by a claim that is " + verdict);
    }
}
