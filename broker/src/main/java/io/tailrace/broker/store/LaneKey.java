package io.tailrace.broker.store;

import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Place;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/**
 * Identifies a lane, the router's queue of waiting rows for one ordering key.
 *
 * @param x {@code events}, {@code commands} or a subscription name
 * @param source the rows' database; order is guaranteed only within a source
 * @param sort determines the meaning of {@code key}
 * @param key an ordering key, row id or destination topic
 */
public record LaneKey(String x, String source, Sort sort, String key) {

    /** Keys with more characters are stored as digests. */
    public static final int MAX_LENGTH = 512;

    private static final String DIGEST = "sha-256:";

    /** How the rows of a lane are grouped. Stored by ordinal: add constants only at the end. */
    public enum Sort {
        /** Rows with the same ordering key, kept in order. */
        KEYED,
        /** A single row without an ordering key. */
        ROW,
        /** Rows without an ordering key that wait for the same unavailable destination. */
        DESTINATION
    }

    /** Returns the lane of the ordering key, or a single-row lane if the key is null. */
    public static LaneKey of(String x, String source, @Nullable String orderingKey, String rowId) {
        return orderingKey == null
                ? new LaneKey(x, source, Sort.ROW, bounded(rowId))
                : new LaneKey(x, source, Sort.KEYED, bounded(orderingKey));
    }

    /**
     * Replaces a long key with its digest. Each row is stored under its lane key, so a long key could make the
     * changelog record exceed the size limit.
     */
    private static String bounded(String key) {
        if (key.length() <= MAX_LENGTH) {
            return key;
        }
        try {
            byte[] digest = MessageDigest.getInstance("SHA-256").digest(key.getBytes(StandardCharsets.UTF_8));
            return DIGEST + HexFormat.of().formatHex(digest);
        } catch (NoSuchAlgorithmException impossible) {
            throw new IllegalStateException("SHA-256 is not available in this JVM", impossible);
        }
    }

    /** Returns the lane in which rows without a key wait for a destination. */
    public static LaneKey ofDestination(String x, String source, String topic) {
        return new LaneKey(x, source, Sort.DESTINATION, topic);
    }

    /** Encodes this key. Strings are length-prefixed, so no encoded key is a prefix of another. */
    public ByteWriter writeTo(ByteWriter out) {
        return out.byte1(sort.ordinal() + 1).text(x).text(source).text(key);
    }

    /** Decodes a key written by {@link #writeTo}. */
    public static LaneKey read(ByteReader in) {
        Sort sort = in.constant(Sort.values(), "a lane key has unknown type");
        return new LaneKey(in.text(), in.text(), sort, in.text());
    }

    /** Returns the key for the lane store. */
    public Bytes bytes() {
        return writeTo(new ByteWriter(64)).done();
    }

    /** Returns the key for the store of waiting rows, where the rows of a lane are adjacent and sorted by place. */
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
