package io.tailrace.contract.timing;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.zone.ZoneOffsetTransition;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

/** Compares timings with a model that looks at the zone's clock every quarter of an hour. */
class ClockChangesTest {

    private static final Duration TICK = Duration.ofMinutes(15);

    private static final Duration AROUND = Duration.ofHours(4);

    @Test
    void everyZoneFollowsTheRulesAtItsNextFourChanges() {
        int changes = 0;
        for (String id : new TreeSet<>(ZoneId.getAvailableZoneIds())) {
            ZoneId zone = ZoneId.of(id);
            ZoneOffsetTransition change = zone.getRules().nextTransition(Instant.parse("2027-01-01T00:00:00Z"));
            for (int i = 0; i < 4 && change != null; i++) {
                check(zone, change);
                changes++;
                change = zone.getRules().nextTransition(change.getInstant());
            }
        }
        assertThat(changes).isGreaterThan(100);
    }

    @Test
    void skippedDayIsDueAtItsEnd() {
        assertThat(Timing.cron("0 12 30 12 *", ZoneId.of("Pacific/Apia")).next(Instant.parse("2011-06-01T00:00:00Z")))
                .contains(Instant.parse("2011-12-31T00:00:00+14:00"));
    }

    @Test
    void lastHourOfAnEndingExpressionIsRepeated() {
        Timing timing = Timing.cron("0 30 * 16 2 ? 2019", ZoneId.of("America/Sao_Paulo"));

        assertThat(timing.preview(Instant.EPOCH, 99)).hasSize(25).endsWith(Instant.parse("2019-02-16T23:30:00-03:00"));
    }

    private static void check(ZoneId zone, ZoneOffsetTransition change) {
        LocalDateTime affected = (change.isGap() ? change.getDateTimeBefore() : change.getDateTimeAfter()).plus(TICK);
        Instant at = change.getInstant();
        String daily = affected.getMinute() + " " + affected.getHour() + " * * *";
        compare(Timing.cron(daily, zone), at, false, affected::equals);
        compare(Timing.cron("*/15 13-11 * * *", zone), at, false, time -> time.getHour() != 12);
        compare(Timing.cron("15 * * * *", zone), at, true, time -> time.getMinute() == 15);
        compare(Timing.cron("*/15 0-23 * * *", zone), at, true, _ -> true);
    }

    private static void compare(Timing timing, Instant change, boolean realTime, Predicate<LocalDateTime> matches) {
        Instant start = change.minus(AROUND);
        Instant end = change.plus(AROUND);
        TreeSet<Instant> due = new TreeSet<>();
        LocalDateTime highest = LocalDateTime.ofInstant(start, timing.zone());
        for (Instant now = start.plus(TICK); !now.isAfter(end); now = now.plus(TICK)) {
            LocalDateTime shown = LocalDateTime.ofInstant(now, timing.zone());
            boolean newlyReached = false;
            while (highest.isBefore(shown)) {
                highest = highest.plus(TICK);
                newlyReached |= matches.test(highest);
            }
            if (realTime ? matches.test(shown) : newlyReached) {
                due.add(now);
            }
        }
        List<Optional<Instant>> actual = new ArrayList<>();
        List<Optional<Instant>> expected = new ArrayList<>();
        for (Instant now = start.plus(TICK); now.isBefore(end); now = now.plus(TICK)) {
            for (Instant probe : List.of(now.minusNanos(1), now)) {
                actual.add(timing.next(probe).filter(next -> !next.isAfter(end)));
                expected.add(Optional.ofNullable(due.higher(probe)));
            }
        }
        for (Instant probe : List.of(change.minusNanos(1), change, change.plus(TICK), end)) {
            actual.add(timing.latest(start, probe));
            expected.add(Optional.ofNullable(due.floor(probe)));
        }
        assertThat(actual).as("%s around %s", timing, change).isEqualTo(expected);
    }
}
