package io.tailrace.contract.timing;

import java.time.Instant;
import java.time.ZoneId;

/** Limits timings to the years 1970 to 9999, so that no argument overflows and PostgreSQL can store every result. */
final class Timeline {

    static final ZoneId UTC = ZoneId.of("UTC");

    private static final long LAST_SECOND =
            Instant.parse("9999-12-31T23:59:59Z").getEpochSecond();

    private Timeline() {}

    /** Returns the whole second after which a search begins. */
    static Instant clamp(Instant after) {
        return Instant.ofEpochSecond(Math.max(-1, Math.min(after.getEpochSecond(), LAST_SECOND)));
    }

    static boolean reaches(Instant instant) {
        return instant.getEpochSecond() <= LAST_SECOND;
    }
}
