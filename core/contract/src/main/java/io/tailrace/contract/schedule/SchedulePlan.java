package io.tailrace.contract.schedule;

import io.tailrace.contract.timing.Timing;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The next step of a schedule, by its rules for missed and overlapping runs.
 *
 * @param due the instants that get a command now, oldest first
 * @param next the new cursor; empty if the schedule has ended
 * @param skipped whether an instant is dropped
 */
public record SchedulePlan(List<Instant> due, Optional<Instant> next, boolean skipped) {

    /** Keeps a schedule whose commands never finish from filling the table. */
    private static final int MAX_PENDING = 100;

    /** Under {@code missed: skip}, an instant outlasts a restart of this length. */
    private static final Duration GRACE = Duration.ofMinutes(1);

    public SchedulePlan {
        due = List.copyOf(due);
    }

    /**
     * Plans a schedule that has not ended.
     *
     * @param countedFrom the timing's instants up to this one do not count
     * @param cursor the oldest instant that is still owed, which may be one of an earlier timing; empty for a new schedule
     * @param pending how many of the schedule's commands are pending
     */
    public static SchedulePlan of(
            Schedule schedule, Instant countedFrom, Optional<Instant> cursor, int pending, Instant now) {
        Timing timing = schedule.timing();
        Optional<Instant> next = cursor.or(() -> timing.next(countedFrom));
        int room = (schedule.overlap() == Schedule.Overlap.ALLOW ? MAX_PENDING : 1) - pending;
        if (!isDue(next, now) || (room <= 0 && schedule.overlap() != Schedule.Overlap.SKIP)) {
            return new SchedulePlan(List.of(), next, false);
        }
        if (schedule.missed() == Schedule.Missed.ALL) {
            List<Instant> due = new ArrayList<>();
            while (due.size() < room && isDue(next, now)) {
                due.add(next.orElseThrow());
                next = timing.next(later(next.orElseThrow(), countedFrom));
            }
            return new SchedulePlan(due, next, false);
        }
        Instant first = next.orElseThrow();
        Instant latest = timing.latest(later(first, countedFrom), now).orElse(first);
        boolean runs = room > 0
                && (schedule.missed() == Schedule.Missed.ONCE
                        || !latest.plus(GRACE).isBefore(now));
        return new SchedulePlan(
                runs ? List.of(latest) : List.of(),
                timing.next(later(now, countedFrom)),
                !runs || !latest.equals(first));
    }

    private static boolean isDue(Optional<Instant> instant, Instant now) {
        return instant.isPresent() && !instant.get().isAfter(now);
    }

    private static Instant later(Instant one, Instant other) {
        return one.isAfter(other) ? one : other;
    }
}
