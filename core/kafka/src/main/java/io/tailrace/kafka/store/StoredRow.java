package io.tailrace.kafka.store;

import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Reason;
import org.jspecify.annotations.Nullable;

/**
 * The byte layout of a waiting row in the router's state store. The router writes it, and operators' tools read it from
 * the changelog topic. The router's {@code RowStatus} explains the fields.
 */
public record StoredRow(
        StoredRowPrefix prefix,
        int revision,
        long notBefore,
        int attempts,
        int waits,
        @Nullable Reason rejectReason,
        RawRecord record,
        long waitingSince) {

    private static final int NO_REASON = 0;

    public static StoredRow read(ByteReader in) {
        return new StoredRow(
                StoredRowPrefix.read(in),
                in.readVarint(),
                in.readVarlong(),
                in.readVarint(),
                in.readVarint(),
                in.readByte() == NO_REASON ? null : Reason.of(in.readString()).orElse(Reason.MALFORMED),
                RawRecord.read(in),
                in.isAtEnd() ? 0 : in.readVarlong());
    }

    public Bytes toBytes() {
        ByteWriter out = prefix.writeTo(new ByteWriter(64 + record.sizeInBytes()))
                .writeVarlong(revision)
                .writeVarlong(notBefore)
                .writeVarlong(attempts)
                .writeVarlong(waits);
        if (rejectReason == null) {
            out.writeByte(NO_REASON);
        } else {
            // The text is stable across releases, and the ordinal is not.
            out.writeByte(1).writeString(rejectReason.text());
        }
        record.writeTo(out);
        if (waitingSince != 0) {
            // This field is optional, and rows that older releases stored end before it. Up to release 0.8, a byte
            // follows.
            out.writeVarlong(waitingSince);
        }
        return out.toBytes();
    }
}
