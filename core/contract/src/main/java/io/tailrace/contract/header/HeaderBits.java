package io.tailrace.contract.header;

import java.util.function.Predicate;

/**
 * Represents a set of header keys as a {@code long}. Each {@link HeaderName} has a bit. All other keys share two: one
 * for custom headers, and one for the delivery headers of a newer release.
 */
final class HeaderBits {

    private static final int CUSTOM = 62;
    private static final int UNKNOWN_DELIVERY = 63;

    static final long KNOWN = matching(_ -> true);
    static final long DELIVERY = matching(HeaderName::isDelivery) | 1L << UNKNOWN_DELIVERY;
    static final long AT_DESTINATION = matching(HeaderName::keptAtDestination) | 1L << CUSTOM;

    static {
        if (HeaderName.values().length > CUSTOM) {
            throw new IllegalStateException("bug in Tailrace: HeaderName has more constants than HeaderBits has bits");
        }
    }

    private HeaderBits() {}

    @SuppressWarnings("EnumOrdinal") // Used only in memory.
    static int position(HeaderName name) {
        return name.ordinal();
    }

    static int positionOfUnknown(String key) {
        return HeaderName.isDeliveryKey(key) ? UNKNOWN_DELIVERY : CUSTOM;
    }

    static long of(HeaderName name) {
        return 1L << position(name);
    }

    static long matching(Predicate<HeaderName> filter) {
        long bits = 0;
        for (HeaderName name : HeaderName.values()) {
            bits |= filter.test(name) ? of(name) : 0;
        }
        return bits;
    }
}
