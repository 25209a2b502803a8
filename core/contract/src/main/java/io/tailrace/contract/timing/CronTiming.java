package io.tailrace.contract.timing;

import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.zone.ZoneOffsetTransition;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Turns the local times of a cron expression into instants, by the rules for clock changes. Immutable. */
final class CronTiming implements Timing {

    /** No clock is set back further, because offsets lie within 18 hours of UTC. */
    private static final Duration LARGEST_CHANGE = Duration.ofHours(36);

    private final String expression;
    private final CronPattern pattern;
    private final ZoneId zone;

    CronTiming(String cleanExpression, ZoneId zone) {
        this.expression = cleanExpression;
        this.pattern = new CronPattern(CronText.fields(cleanExpression));
        this.zone = zone.normalized().equals(ZoneOffset.UTC) ? Timeline.UTC : zone;
    }

    @Override
    public Optional<Instant> next(Instant after) {
        Instant second = Timeline.clamp(after);
        return (pattern.matchesEveryHour() ? nextInRealTime(second) : nextTimeOfDay(second)).filter(Timeline::reaches);
    }

    /** A skipped time is due at the end of the gap, and a repeated time only in its first pass. */
    private Optional<Instant> nextTimeOfDay(Instant after) {
        ZonedDateTime local = after.atZone(zone);
        ZoneOffsetTransition overlap = zone.getRules().getTransition(local.toLocalDateTime());
        LocalDateTime from = overlap != null && !after.isBefore(overlap.getInstant())
                ? overlap.getDateTimeBefore()
                : local.toLocalDateTime().plusSeconds(1);
        return pattern.firstFrom(from).map(this::firstReached);
    }

    private Instant firstReached(LocalDateTime time) {
        ZoneOffsetTransition change = zone.getRules().getTransition(time);
        return change != null && change.isGap()
                ? change.getInstant()
                : time.atZone(zone).toInstant();
    }

    /** Searches from one clock change to the next for an instant at which the clock shows a matching time. */
    private Optional<Instant> nextInRealTime(Instant after) {
        Instant from = after.plusSeconds(1);
        while (true) {
            ZoneOffset offset = zone.getRules().getOffset(from);
            Optional<Instant> match =
                    pattern.firstFrom(LocalDateTime.ofInstant(from, offset)).map(time -> time.toInstant(offset));
            ZoneOffsetTransition change = zone.getRules().nextTransition(from);
            // Even after the last match, a clock that is soon set back can show it again.
            if (change == null || match.orElse(from.plus(LARGEST_CHANGE)).isBefore(change.getInstant())) {
                return match;
            }
            from = change.getInstant();
        }
    }

    @Override
    public Optional<String> expression() {
        return Optional.of(expression);
    }

    @Override
    public Optional<Duration> interval() {
        return Optional.empty();
    }

    @Override
    public ZoneId zone() {
        return zone;
    }

    @Override
    public String describe() {
        return expression + " (" + zone + ")";
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof CronTiming that && expression.equals(that.expression) && zone.equals(that.zone);
    }

    @Override
    public int hashCode() {
        return Objects.hash(expression, zone);
    }

    @Override
    public String toString() {
        return describe();
    }
}
