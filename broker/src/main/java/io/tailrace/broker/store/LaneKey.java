package io.tailrace.broker.store;

import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Place;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/**
 * Whose lane it is.
 *
 * @param x {@code events}, {@code commands} or a subscription
 * @param source database the rows come from: order is promised within one
 * @param sort what {@code key} is
 * @param key that the rows of the lane share
 */
public record LaneKey(String x, String source, Sort sort, String key) {

    /** Longest key that stands for itself, in characters. */
    public static final int MAX_LENGTH = 512;

    private static final String DIGEST = "sha-256:";

    /** What the rows of a lane share. Stored by position: add constants only at the end. */
    public enum Sort {
        /** An ordering key: their order is kept. */
        KEYED,
        /** A row without an ordering key, alone. */
        ROW,
        /** A destination that is down: rows without an ordering key that wait for it together. */
        DESTINATION
    }

    /** The lane of a row: its key's, or its own when it has no key. */
    public static LaneKey of(String x, String source, @Nullable String orderingKey, String rowId) {
        return orderingKey == null
                ? new LaneKey(x, source, Sort.ROW, bounded(rowId))
                : new LaneKey(x, source, Sort.KEYED, bounded(orderingKey));
    }

    /**
     * A key of any length is legal, but each of its rows is stored under it: a long one is stood for by its digest, or the record of
     * a row in the changelog would outgrow the one it was read from.
     */
    private static String bounded(String key) {
        if (key.length() <= MAX_LENGTH) {
            return key;
        }
        try {
            byte[] digest = MessageDigest.getInstance("SHA-256").digest(key.getBytes(StandardCharsets.UTF_8));
            return DIGEST + HexFormat.of().formatHex(digest);
        } catch (NoSuchAlgorithmException impossible) {
            throw new IllegalStateException("every Java platform has SHA-256; this one does not", impossible);
        }
    }

    /** The lane on which rows without a key wait for a destination. */
    public static LaneKey ofDestination(String x, String source, String topic) {
        return new LaneKey(x, source, Sort.DESTINATION, topic);
    }

    /** Writes the key. Each text has its length, so no key is a prefix of another. */
    public ByteWriter writeTo(ByteWriter out) {
        return out.byte1(sort.ordinal() + 1).text(x).text(source).text(key);
    }

    /** Reads {@link #writeTo}. */
    public static LaneKey read(ByteReader in) {
        Sort sort = in.constant(Sort.values(), "a lane key is of sort");
        return new LaneKey(in.text(), in.text(), sort, in.text());
    }

    /** The key in the store of lanes. */
    public Bytes bytes() {
        return writeTo(new ByteWriter(64)).done();
    }

    /** The key in the store of waiting rows. The rows of a lane lie together, sorted by place. */
    public Bytes rowKey(Place place) {
        return writeTo(new ByteWriter(72)).long8(place.packed()).done();
    }

    /** Reads the place from a {@link #rowKey}. */
    public static Place placeOf(Bytes rowKey) {
        ByteReader in = new ByteReader(rowKey);
        read(in);
        return Place.unpacked(in.long8());
    }
}
