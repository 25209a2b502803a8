package io.tailrace.contract.route;

import io.tailrace.contract.header.HeaderName;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Selects the Kafka record key, and so the partition, of an event at its destination. Only the ordering key preserves
 * the order of rows there.
 *
 * <p>There is no option for a null key: the row id spreads equally well, is stable in replays and suits compacted
 * topics.
 *
 * @param text the configured value
 * @param header the header that supplies the key; empty to keep the original record key
 */
public record PartitionKey(String text, String header) implements Comparable<PartitionKey> {

    /** Keeps the original record key: the ordering key, or the row id if there is none. */
    public static final PartitionKey ORDERING_KEY = new PartitionKey("ordering-key", "");

    private static final String HEADER_PREFIX = "header:";

    private static final Map<String, PartitionKey> PREDEFINED = byText(
            ORDERING_KEY,
            new PartitionKey("correlation-id", HeaderName.CE_CORRELATIONID.key()),
            new PartitionKey("row-id", HeaderName.CE_ID.key()),
            new PartitionKey("tenant-id", HeaderName.CE_TENANTID.key()),
            new PartitionKey("user-id", HeaderName.CE_USERID.key()));

    public PartitionKey {
        Objects.requireNonNull(text, "text");
        Objects.requireNonNull(header, "header");
    }

    /**
     * Parses {@code ordering-key}, {@code row-id}, {@code tenant-id}, {@code user-id}, {@code correlation-id} or {@code
     * header:<name>}.
     *
     * @throws IllegalArgumentException for any other text
     */
    public static PartitionKey parse(String text) {
        PartitionKey predefined = PREDEFINED.get(text);
        if (predefined != null) {
            return predefined;
        }
        String header = text.startsWith(HEADER_PREFIX) ? text.substring(HEADER_PREFIX.length()) : "";
        if (header.isBlank() || !header.equals(header.strip())) {
            throw new IllegalArgumentException("must be one of %s, or header:<name>".formatted(PREDEFINED.keySet()));
        }
        return new PartitionKey(text, header);
    }

    /** Whether the original record key is kept. */
    public boolean isOrderingKey() {
        return header.isEmpty();
    }

    @Override
    public int compareTo(PartitionKey other) {
        return text.compareTo(other.text);
    }

    @Override
    public String toString() {
        return text;
    }

    private static Map<String, PartitionKey> byText(PartitionKey... keys) {
        Map<String, PartitionKey> index = new LinkedHashMap<>();
        List.of(keys).forEach(key -> index.put(key.text, key));
        return index;
    }
}
