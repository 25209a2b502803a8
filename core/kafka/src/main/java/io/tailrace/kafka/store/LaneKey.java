package io.tailrace.kafka.store;

import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.record.Sha256;
import org.jspecify.annotations.Nullable;

/**
 * Identifies a lane, the router's queue of waiting rows for one ordering key.
 *
 * @param channel {@code events}, {@code commands} or a subscription name
 * @param source the rows' database; order is guaranteed only within a source
 * @param type determines the meaning of {@code key}
 * @param key an ordering key, row id or destination topic
 */
public record LaneKey(String channel, String source, LaneType type, String key) {

    /** Keys with more characters are stored as digests. */
    public static final int MAX_LENGTH = 512;

    private static final String DIGEST_PREFIX = "sha-256:";

    /** How the rows of a lane are grouped. Stored by ordinal: add constants only at the end. */
    public enum LaneType {
        /** Rows with the same ordering key, kept in order. */
        KEYED,
        /** A single row without an ordering key. */
        ROW,
        /** Rows without an ordering key that wait for the same unavailable destination. */
        DESTINATION
    }

    /** Returns the lane of the ordering key, or a single-row lane if the key is null. */
    public static LaneKey of(String channel, String source, @Nullable String orderingKey, String rowId) {
        return orderingKey == null
                ? new LaneKey(channel, source, LaneType.ROW, digestIfLong(rowId))
                : new LaneKey(channel, source, LaneType.KEYED, digestIfLong(orderingKey));
    }

    /**
     * Replaces a long key with its digest. Each row is stored under its lane key, so a long key could make the
     * changelog record exceed the size limit.
     */
    private static String digestIfLong(String key) {
        if (key.length() <= MAX_LENGTH) {
            return key;
        }
        return DIGEST_PREFIX + Sha256.hex(key);
    }

    /** Whether {@link #key} may stand for a longer one. An application's key can look the same. */
    public boolean mayBeDigest() {
        return key.startsWith(DIGEST_PREFIX);
    }

    /** Returns the lane in which rows without a key wait for a destination. */
    public static LaneKey ofDestination(String channel, String source, String topic) {
        return new LaneKey(channel, source, LaneType.DESTINATION, topic);
    }

    /** Encodes this key. Strings are length-prefixed, so no encoded key is a prefix of another. */
    @SuppressWarnings("EnumOrdinal") // The ordinal is stored: never reorder the constants.
    public ByteWriter writeTo(ByteWriter out) {
        return out.writeByte(type.ordinal() + 1)
                .writeString(channel)
                .writeString(source)
                .writeString(key);
    }

    /** Decodes a key written by {@link #writeTo}. */
    public static LaneKey read(ByteReader in) {
        LaneType type = in.readEnum(LaneType.values(), "a key in the router's state store has unknown type");
        return new LaneKey(in.readString(), in.readString(), type, in.readString());
    }

    /** Returns the key for the lane store. */
    public Bytes bytes() {
        return writeTo(new ByteWriter(64)).toBytes();
    }

    /** Returns the key for the store of waiting rows, where the rows of a lane are adjacent and sorted by place. */
    public Bytes rowKey(Place place) {
        return writeTo(new ByteWriter(72)).writeLong(place.packed()).toBytes();
    }

    /** Reads the place from a {@link #rowKey}. */
    public static Place placeOf(ByteReader in) {
        read(in);
        return Place.unpacked(in.readLong());
    }
}
