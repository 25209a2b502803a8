package io.tailrace.kafka.offsets;

import io.tailrace.contract.record.Bytes;
import io.tailrace.kafka.store.ByteReader;
import io.tailrace.kafka.store.ByteWriter;
import io.tailrace.kafka.store.UnusableStateException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.stream.Stream;

/**
 * An executor's progress in a partition, stored as the metadata string of its committed offset.
 *
 * <p>The metadata lets the next partition owner skip finished rows. An owner that cannot parse it checks those rows
 * again and loses none.
 *
 * @param owned whether an executor owns the partition; stays true if the owner crashes
 * @param offset the offset of the first unfinished row
 * @param readUpTo all rows below this offset are finished, except those covered by {@code unfinished}
 * @param unfinished ascending offsets of the first unfinished row of each key, and of all unfinished rows without a key
 * @param beyond what is known about the rows from {@code readUpTo} on
 */
public record OffsetMetadata(boolean owned, long offset, long readUpTo, List<Long> unfinished, FlowProgress beyond) {

    /** Below Kafka's default {@code offset.metadata.max.bytes} of 4096. */
    public static final int MAX_CHARS = 4000;

    /** No more unfinished rows fit into {@link #MAX_CHARS}, since each takes at least a byte. */
    public static final int MAX_LISTED = MAX_CHARS / 4 * 3;

    /** A commit is a single batch, which brokers limit to 1 MiB by default, including keys and offsets. */
    private static final int MAX_CHARS_PER_COMMIT = 500_000;

    /** The digit is the format version. Metadata of another version is ignored. */
    private static final String OWNED = "1o";

    private static final String FREE = "1f";

    /** Precedes each tag after the encoded progress. The last is a hash of the topic id. */
    public static final String TOPIC_TAG = "@";

    /** Precedes the {@link FlowProgress}. It is no character of Base64, in which the numbers are written. */
    private static final String BEYOND = "~";

    private static final int VARINT_BITS = 7;

    private static final int MAX_VARINT_BYTES = 10;

    public OffsetMetadata {
        unfinished = List.copyOf(unfinished);
    }

    public OffsetMetadata(boolean owned, long offset, long readUpTo, List<Long> unfinished) {
        this(owned, offset, readUpTo, unfinished, FlowProgress.NONE);
    }

    /** The offset up to which the next owner may skip rows. */
    public long knownUpTo() {
        return Math.max(readUpTo, beyond.end());
    }

    /** Returns the maximum metadata length when this many partitions are committed together. */
    public static int maxCharsPerPartition(int partitions) {
        return Math.min(MAX_CHARS, MAX_CHARS_PER_COMMIT / Math.max(1, partitions));
    }

    /** Returns an unowned instance with no progress beyond the offset. */
    public static OffsetMetadata offsetOnly(long offset) {
        return new OffsetMetadata(false, offset, offset, List.of());
    }

    public OffsetMetadata owned(boolean isOwned) {
        return new OffsetMetadata(isOwned, offset, readUpTo, unfinished, beyond);
    }

    /**
     * Encodes the ownership prefix, followed by the offset deltas as varints in Base64. Trailing offsets that do not
     * fit are dropped, and the {@link FlowProgress} is appended in their stead.
     */
    public String encode(int maxChars) {
        String list = encodeList(maxChars);
        if (beyond.end() <= offset || parse(offset, list).readUpTo() >= beyond.end()) {
            return list;
        }
        return Stream.of(beyond, beyond.withEmptyRange())
                .map(progress -> BEYOND + base64(progress.encode()))
                .filter(text -> OWNED.length() + text.length() <= maxChars)
                .findFirst()
                .map(text -> encodeList(maxChars - text.length()) + text)
                .orElse(list);
    }

    private String encodeList(int maxChars) {
        String state = owned ? OWNED : FREE;
        // Base64 needs four characters for three bytes. Reserve a full varint for the first number, which depends on
        // the truncation.
        int availableBytes = Math.max(0, (maxChars - state.length()) / 4 * 3 - MAX_VARINT_BYTES);
        ByteWriter deltas = new ByteWriter(MAX_VARINT_BYTES);
        int size = 0;
        long previous = offset;
        long until = readUpTo;
        for (long each : unfinished) {
            size += varintSize(each - previous);
            if (size > availableBytes) {
                until = each;
                break;
            }
            deltas.writeVarlong(each - previous);
            previous = each;
        }
        if (until == offset || availableBytes == 0) {
            return state;
        }
        Bytes all = new ByteWriter(size + MAX_VARINT_BYTES)
                .writeVarlong(until - offset)
                .writeRaw(deltas.toBytes())
                .toBytes();
        return state + base64(all);
    }

    private static String base64(Bytes bytes) {
        return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes.array());
    }

    private static ByteReader reader(String base64) {
        return new ByteReader(Bytes.of(Base64.getUrlDecoder().decode(base64)), () -> "the offset metadata is corrupt");
    }

    /** Parses committed metadata. Never throws: malformed text yields no progress beyond the offset. */
    public static OffsetMetadata parse(long offset, String text) {
        boolean owned = text.startsWith(OWNED);
        if (!owned && !text.startsWith(FREE)) {
            return offsetOnly(offset);
        }
        try {
            String[] parts =
                    text.split(TOPIC_TAG, 2)[0].substring(OWNED.length()).split(BEYOND, 2);
            ByteReader numbers = reader(parts[0]);
            long readUpTo = numbers.isAtEnd() ? offset : offset + numbers.readVarlong();
            List<Long> unfinished = new ArrayList<>();
            long current = offset;
            while (!numbers.isAtEnd()) {
                current += numbers.readVarlong();
                unfinished.add(current);
            }
            FlowProgress beyond = parts.length == 1 ? FlowProgress.NONE : FlowProgress.read(reader(parts[1]));
            return new OffsetMetadata(owned, offset, readUpTo, unfinished, beyond);
        } catch (IllegalArgumentException | UnusableStateException _) {
            return offsetOnly(offset).owned(owned);
        }
    }

    private static int varintSize(long value) {
        return Math.max(1, (Long.SIZE - Long.numberOfLeadingZeros(value) + VARINT_BITS - 1) / VARINT_BITS);
    }
}
