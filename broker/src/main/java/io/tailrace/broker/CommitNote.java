package io.tailrace.broker;

import io.tailrace.broker.store.ByteReader;
import io.tailrace.broker.store.ByteWriter;
import io.tailrace.broker.store.UnusableState;
import io.tailrace.contract.record.Bytes;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;

/**
 * What an executor commits of a partition: an offset, and as text beside it what the next owner should know. The offset is that of the first row that
 * is not finished, so whoever cannot read the text looks at rows once more and loses none.
 *
 * @param owned whether somebody has the partition: what an owner leaves behind who did not come to say that he goes
 * @param offset of the first row that is not finished
 * @param read every row below this offset is finished, but for those of {@code unfinished}
 * @param unfinished offsets, ascending: of each key with unfinished rows the first one, and those without a key
 */
public record CommitNote(boolean owned, long offset, long read, List<Long> unfinished) {

    /** Kafka takes 4096 characters unless it is told otherwise. */
    public static final int MOST_CHARS = 4000;

    /** All notes of one commit stand in one batch, of which a broker takes 1 MiB unless it is told otherwise, keys and offsets included. */
    private static final int MOST_CHARS_TOGETHER = 500_000;

    /** Changes when the meaning does; a note of another version says nothing. */
    private static final String OWNED = "1o";

    private static final String FREE = "1f";

    /** Separates the note from an optional hash of the topic id. */
    public static final String TOPIC_TAG = "@";

    private static final int BITS = 7;

    /** Of one number. */
    private static final int MOST_BYTES = 10;

    public CommitNote {
        unfinished = List.copyOf(unfinished);
    }

    /** What the text of each may have, in characters, when so many are committed together. */
    public static int charsEach(int partitions) {
        return Math.min(MOST_CHARS, MOST_CHARS_TOGETHER / Math.max(1, partitions));
    }

    /** A note that does not say more than the offset. */
    public static CommitNote none(long offset) {
        return new CommitNote(false, offset, offset, List.of());
    }

    /** The same, of a partition that somebody has, or nobody. */
    public CommitNote owned(boolean byUs) {
        return new CommitNote(byUs, offset, read, unfinished);
    }

    /**
     * As text: the state, then how far each number lies above the one before it, seven bits to the byte. What does not fit is left out from
     * behind: rows from there on are looked at again.
     *
     * @param most characters
     */
    public String text(int most) {
        String state = owned ? OWNED : FREE;
        // Three bytes are four characters; the first number is not known to be short before the list has been cut.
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

    /** What was found committed; total. */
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
