package io.tailrace.contract.timing;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The instants at which a schedule is due: whole seconds in the years 1970 to 9999. A timing is immutable, and equal to
 * one with the same expression and zone, or the same interval. The rules are in {@code docs/reference/cron.md}.
 */
public sealed interface Timing permits CronTiming, IntervalTiming {

    /**
     * Reads the five fields of crontab, the six of Spring, the six or seven of Quartz, or a name such as {@code @daily}.
     *
     * @throws IllegalArgumentException if the expression is malformed, ambiguous or matches no date; the message is one
     *     line with the cause and the fix
     */
    static Timing cron(String expression, ZoneId zone) {
        return new CronTiming(CronText.clean(expression), zone);
    }

    /**
     * Returns the multiples of the interval since 1970-01-01T00:00:00Z, so that a restart does not shift them.
     *
     * @throws IllegalArgumentException unless the interval is whole seconds, from one second to 3,650 days
     */
    static Timing every(Duration interval) {
        return new IntervalTiming(interval);
    }

    /** Returns the first instant later than {@code after}; empty once the expression's last year is over. */
    Optional<Instant> next(Instant after);

    /**
     * Returns the last instant that is later than {@code after} and not later than {@code upTo}. It bisects the span, so
     * it is quick however many instants lie between them.
     */
    default Optional<Instant> latest(Instant after, Instant upTo) {
        Optional<Instant> first = next(after).filter(due -> !due.isAfter(upTo));
        if (first.isEmpty()) {
            return first;
        }
        long found = first.get().getEpochSecond();
        long limit = upTo.getEpochSecond();
        while (found < limit) {
            long middle = found + (limit - found) / 2;
            Optional<Instant> later = next(Instant.ofEpochSecond(middle)).filter(due -> !due.isAfter(upTo));
            if (later.isPresent()) {
                found = later.get().getEpochSecond();
            } else {
                limit = middle;
            }
        }
        return Optional.of(Instant.ofEpochSecond(found));
    }

    /** Returns the first {@code count} instants later than {@code after}, or fewer if the timing ends. */
    default List<Instant> preview(Instant after, int count) {
        if (count < 0) {
            throw new IllegalArgumentException("count must be 0 or more, but is " + count);
        }
        return Stream.iterate(next(after), Optional::isPresent, due -> due.flatMap(this::next))
                .limit(count)
                .map(Optional::orElseThrow)
                .toList();
    }

    /** Returns the expression without quotes, with single spaces and in uniform case; empty for an interval. */
    Optional<String> expression();

    /** Returns the interval; empty for a cron expression. */
    Optional<Duration> interval();

    /** Returns the expression's zone. It is {@code ZoneId.of("UTC")} for an interval and for every alias of UTC. */
    ZoneId zone();

    /** Returns a text such as {@code 0 2 * * * (Europe/Berlin)} or {@code every 7d (from Thursday 00:00 UTC)}. */
    String describe();
}
