package io.tailrace.kafka.history;

import java.time.Duration;
import java.time.Instant;

/** The two series of reports, each in its own partition of the history topic. */
public enum Resolution {
    /** Written every few seconds while rows flow, and otherwise once a minute. */
    DETAIL(0, Duration.ofMinutes(1)),
    /** The sum of a quarter hour's details, so that a week is few records. */
    SUMMARY(1, Duration.ofMinutes(15));

    private final int partition;
    private final Duration period;

    Resolution(int partition, Duration period) {
        this.partition = partition;
        this.period = period;
    }

    public int partition() {
        return partition;
    }

    /** A report ends at the latest when the clock passes a multiple of this. */
    public Duration period() {
        return period;
    }

    /** Rounds down to a multiple of the step. */
    public static Instant floor(Instant time, Duration step) {
        return Instant.ofEpochSecond(time.getEpochSecond() - Math.floorMod(time.getEpochSecond(), step.toSeconds()));
    }
}
