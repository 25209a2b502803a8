package io.tailrace.contract.timing;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.Optional;

/** The multiples of a duration since the epoch. */
record IntervalTiming(Duration length) implements Timing {

    /** The first multiple of a much longer interval would be a lifetime away. */
    private static final Duration LONGEST = Duration.ofDays(3650);

    IntervalTiming {
        if (length.compareTo(Duration.ofSeconds(1)) < 0) {
            throw new IllegalArgumentException("the interval is too short; write at least 1s");
        }
        if (length.compareTo(LONGEST) > 0) {
            throw new IllegalArgumentException(
                    "the interval is too long; write at most " + LONGEST.toDays() + "d, or a cron expression");
        }
        if (length.toNanosPart() != 0) {
            throw new IllegalArgumentException("the interval has a fraction of a second; write whole seconds, such as "
                    + length.toSeconds() + "s");
        }
    }

    @Override
    public Optional<Instant> next(Instant after) {
        long passed = Math.floorDiv(Timeline.clamp(after).getEpochSecond(), length.toSeconds());
        return Optional.of(Instant.ofEpochSecond((passed + 1) * length.toSeconds()))
                .filter(Timeline::reaches);
    }

    @Override
    public Optional<String> expression() {
        return Optional.empty();
    }

    @Override
    public Optional<Duration> interval() {
        return Optional.of(length);
    }

    @Override
    public ZoneId zone() {
        return Timeline.UTC;
    }

    @Override
    public String describe() {
        return "every " + lengthWithUnit() + " (from " + startingDay() + "00:00 UTC)";
    }

    /** Names the day only as exactly as it matters. The epoch was a Thursday. */
    private String startingDay() {
        if (Duration.ofDays(1).toSeconds() % length.toSeconds() == 0) {
            return "";
        }
        return Duration.ofDays(7).toSeconds() % length.toSeconds() == 0 ? "Thursday " : "1970-01-01 ";
    }

    private String lengthWithUnit() {
        if (length.toSecondsPart() != 0) {
            return length.toSeconds() + "s";
        }
        if (length.toMinutesPart() != 0) {
            return length.toMinutes() + "m";
        }
        return length.toHoursPart() != 0 ? length.toHours() + "h" : length.toDays() + "d";
    }

    @Override
    public String toString() {
        return describe();
    }
}
