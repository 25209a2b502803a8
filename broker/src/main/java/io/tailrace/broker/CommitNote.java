package io.tailrace.broker;

import io.tailrace.broker.store.ByteReader;
import io.tailrace.broker.store.ByteWriter;
import io.tailrace.broker.store.UnusableState;
import io.tailrace.contract.record.Bytes;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;

/**
 * An executor's progress in a partition, stored as the metadata string of its committed offset.
 *
 * <p>The metadata lets the next partition owner skip finished rows. An owner that cannot parse it checks those rows
 * again and loses none.
 *
 * @param owned whether an executor owns the partition; stays true if the owner crashes
 * @param offset the offset of the first unfinished row
 * @param read all rows below this offset are finished, except those covered by {@code unfinished}
 * @param unfinished ascending offsets of the first unfinished row of each key, and of all unfinished rows without a key
 */
public record CommitNote(boolean owned, long offset, long read, List<Long> unfinished) {

    /** Below Kafka's default {@code offset.metadata.max.bytes} of 4096. */
    public static final int MOST_CHARS = 4000;

    /** A commit is a single batch, which brokers limit to 1 MiB by default, including keys and offsets. */
    private static final int MOST_CHARS_TOGETHER = 500_000;

    /** The digit is the format version. Metadata of another version is ignored. */
    private static final String OWNED = "1o";

    private static final String FREE = "1f";

    /** Separates the encoded progress from an optional hash of the topic id. */
    public static final String TOPIC_TAG = "@";

    private static final int BITS = 7;

    private static final int MOST_BYTES = 10;

    public CommitNote {
        unfinished = List.copyOf(unfinished);
    }

    /** Returns the maximum metadata length when this many partitions are committed together. */
    public static int charsEach(int partitions) {
        return Math.min(MOST_CHARS, MOST_CHARS_TOGETHER / Math.max(1, partitions));
    }

    /** Returns an unowned instance with no progress beyond the offset. */
    public static CommitNote none(long offset) {
        return new CommitNote(false, offset, offset, List.of());
    }

    public CommitNote owned(boolean byUs) {
        return new CommitNote(byUs, offset, read, unfinished);
    }

    /**
     * Encodes the ownership prefix, followed by the offset deltas as varints in Base64. Trailing offsets that do not
     * fit are dropped, so the next owner checks those rows again.
     */
    public String text(int most) {
        String state = owned ? OWNED : FREE;
        // Base64 needs four characters for three bytes. Reserve a full varint for the first number, which depends on
        // the truncation.
        int room = Math.max(0, (most - state.length()) / 4 * 3 - MOST_BYTES);
        ByteWriter list = new ByteWriter(MOST_BYTES);
        int size = 0;
        long before = offset;
        long until = read;
        for (long each : unfinished) {
            size += bytesOf(each - before);
            if (size > room) {
                until = each;
                break;
            }
            list.varint(each - before);
            before = each;
        }
        if (until == offset || room == 0) {
            return state;
        }
        Bytes all = new ByteWriter(size + MOST_BYTES)
                .varint(until - offset)
                .raw(list.done())
                .done();
        return state + Base64.getUrlEncoder().withoutPadding().encodeToString(all.array());
    }

    /** Parses committed metadata. Never throws: malformed text yields no progress beyond the offset. */
    public static CommitNote parse(long offset, String text) {
        boolean owned = text.startsWith(OWNED);
        if (!owned && !text.startsWith(FREE)) {
            return none(offset);
        }
        try {
            String encoded = text.split(TOPIC_TAG, 2)[0].substring(OWNED.length());
            ByteReader numbers = new ByteReader(Bytes.of(Base64.getUrlDecoder().decode(encoded)));
            long read = numbers.isAtEnd() ? offset : offset + numbers.varint();
            List<Long> unfinished = new ArrayList<>();
            long at = offset;
            while (!numbers.isAtEnd()) {
                at += numbers.varint();
                unfinished.add(at);
            }
            return new CommitNote(owned, offset, read, unfinished);
        } catch (IllegalArgumentException | UnusableState notOurs) {
            return none(offset).owned(owned);
        }
    }

    private static int bytesOf(long value) {
        return Math.max(1, (Long.SIZE - Long.numberOfLeadingZeros(value) + BITS - 1) / BITS);
    }
}
