package io.tailrace.contract.schedule;

import io.tailrace.contract.timing.Timing;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.ZoneId;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** A schedule as the table or the configuration file holds it, which may be invalid. Absent values are empty. */
public record ScheduleColumns(
        String name,
        String command,
        Optional<String> cron,
        Optional<Duration> every,
        Optional<String> zone,
        Optional<String> key,
        Optional<String> payload,
        Optional<String> tenantId,
        Schedule.Missed missed,
        Schedule.Overlap overlap) {

    /** The placeholders for {@link #arguments}. */
    public static final String PLACEHOLDERS = "?, ?, ?, ?::interval, ?, ?, ?::json, ?, ?, ?";

    /** Returns the arguments of the SQL function {@code declare_schedule}. An empty one stands for NULL. */
    public static List<Optional<String>> arguments(Schedule schedule) {
        Timing timing = schedule.timing();
        return List.of(
                Optional.of(schedule.name()),
                Optional.of(schedule.command()),
                timing.expression(),
                timing.interval().map(interval -> interval.toSeconds() + " seconds"),
                timing.expression().map(_ -> timing.zone().getId()),
                schedule.key(),
                schedule.json(),
                schedule.tenantId(),
                Optional.of(schedule.missed().name().toLowerCase(Locale.ROOT)),
                Optional.of(schedule.overlap().name().toLowerCase(Locale.ROOT)));
    }

    /** Returns the definition, or throws an {@link IllegalArgumentException} with the cause and the fix. */
    public Schedule parse() {
        if (cron.isPresent() == every.isPresent()) {
            throw new IllegalArgumentException("set either cron or every");
        }
        if (every.isPresent() && zone.isPresent()) {
            throw new IllegalArgumentException("zone has no effect with every; remove it, or use cron");
        }
        Schedule schedule = cron.isPresent()
                ? Schedule.cron(name, command, cron.get(), parseZone(zone.orElse("UTC")))
                : Schedule.every(name, command, every.orElseThrow());
        schedule = key.map(schedule::key).orElse(schedule);
        schedule = payload.map(schedule::json).orElse(schedule);
        schedule = tenantId.map(schedule::tenantId).orElse(schedule);
        return schedule.missed(missed).overlap(overlap);
    }

    private static ZoneId parseZone(String id) {
        try {
            return ZoneId.of(id);
        } catch (DateTimeException e) {
            String shown = id.replaceAll("[^ -~]", "?");
            throw new IllegalArgumentException(
                    "the zone '" + shown + "' is not known; write a name such as Europe/Berlin or UTC", e);
        }
    }
}
