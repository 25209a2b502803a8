package io.tailrace.proof.load;

import java.util.Optional;
import java.util.UUID;

/**
 * A row id that encodes the table, the writer and a sequence number. Any record can be traced to its writer, and
 * millions of rows fit in a bit set.
 *
 * @param writer the writer's number, from 0
 * @param number the row's number within its writer, from 0; ascends in commit order
 */
public record RowId(Table table, int writer, int number) {

    public enum Table {
        OUTBOX,
        COMMAND
    }

    private static final long MAGIC = 0x7461696cL << 32;
    private static final int TABLE_SHIFT = 16;
    private static final int WRITER_MASK = 0xffff;

    @SuppressWarnings("EnumOrdinal") // Ids last for one proof only.
    public UUID uuid() {
        return new UUID(MAGIC | (long) table.ordinal() << TABLE_SHIFT | writer, number);
    }

    /** Decodes the result of {@link #uuid}. Empty for any other UUID. */
    public static Optional<RowId> of(UUID id) {
        long high = id.getMostSignificantBits();
        int table = (int) (high & 0xffffffffL) >>> TABLE_SHIFT;
        long number = id.getLeastSignificantBits();
        boolean valid = high >>> 32 << 32 == MAGIC && table < Table.values().length;
        if (!valid || number < 0 || number > Integer.MAX_VALUE) {
            return Optional.empty();
        }
        return Optional.of(new RowId(Table.values()[table], (int) high & WRITER_MASK, (int) number));
    }

    /** The number in the id of a committed row. */
    public static int numberOf(String id) {
        return of(UUID.fromString(id))
                .orElseThrow(() -> new IllegalStateException("the proof found a row that it never wrote: " + id))
                .number();
    }

    @Override
    public String toString() {
        return uuid() + " (row " + number + " of writer " + writer + ")";
    }
}
