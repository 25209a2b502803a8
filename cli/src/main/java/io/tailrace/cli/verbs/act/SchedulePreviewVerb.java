package io.tailrace.cli.verbs.act;

import io.tailrace.cli.options.NameConverter;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.cli.output.ResultPrinter.OutputRow;
import io.tailrace.cli.output.UsageError;
import io.tailrace.cli.output.VerbFailedException;
import io.tailrace.cli.verbs.TimeWindowOptions;
import io.tailrace.cli.verbs.Verb;
import io.tailrace.contract.SafeText;
import io.tailrace.contract.config.Durations;
import io.tailrace.contract.schedule.Schedule;
import io.tailrace.contract.timing.Timing;
import io.tailrace.operations.schedule.ScheduleAdmin;
import io.tailrace.operations.schedule.ScheduleInfo;
import io.tailrace.operations.schedule.ScheduleText;
import java.time.Clock;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code schedules preview} verb, which prints the next times of a schedule, a cron expression or an interval. */
@Command(
        name = "preview",
        description = {
            "Print the next times of a schedule, a cron expression or an interval.",
            "A name is looked up in the configuration file, then in the database. --cron and --every need neither."
        },
        footer = {
            "  tailrace schedules preview report",
            "  tailrace schedules preview --cron '30 2 * * *' --zone Europe/Berlin --after 2027-03-27",
            "  tailrace schedules preview --every 6h"
        })
final class SchedulePreviewVerb extends Verb.OnOneSource {

    private static final int MAX_COUNT = 1_000;

    @Parameters(
            paramLabel = "<name>",
            converter = NameConverter.class,
            arity = "0..1",
            description = "The schedule's name.")
    private @Nullable String name;

    @Option(names = "--cron", paramLabel = "<expression>", description = "A cron expression, in quotes.")
    private @Nullable String cron;

    @Option(names = "--every", paramLabel = "<interval>", description = "An interval, such as 90s, 30m, 6h or 7d.")
    private @Nullable String every;

    @Option(names = "--zone", paramLabel = "<zone>", description = "The time zone of --cron (default: UTC).")
    private @Nullable String zone;

    @Option(
            names = "--after",
            paramLabel = "<time>",
            converter = TimeWindowOptions.TimeConverter.class,
            description = "Begin after an instant (2030-01-01T09:00:00+01:00) or a date at 00:00 UTC (default: now).")
    private Instant after = Clock.systemUTC().instant();

    @Option(names = "--count", paramLabel = "<number>", description = "How many times to print (default: 5).")
    private int count = 5;

    @Override
    public Integer call() {
        if (Stream.of(name, cron, every).filter(Objects::nonNull).count() != 1) {
            throw new UsageError("give exactly one of a schedule's name, --cron and --every");
        }
        if (zone != null && cron == null) {
            throw new UsageError("--zone applies only to --cron; omit it");
        }
        if (count < 1 || count > MAX_COUNT) {
            throw new UsageError("--count must be from 1 to " + MAX_COUNT);
        }
        Timing timing = name == null ? fromOptions() : declared(name);
        output.printList(timing.preview(after, count), due -> row(due, timing.zone()), "it is never due again");
        return ExitCodes.OK;
    }

    private OutputRow row(Instant due, ZoneId local) {
        return output.isJson()
                ? new OutputRow()
                        .with("due", due.toString())
                        .with("local", DateTimeFormatter.ISO_OFFSET_DATE_TIME.format(due.atZone(local)))
                : new OutputRow()
                        .with("time in " + local.getId(), ScheduleText.localTime(due, local))
                        .with("instant", due.toString());
    }

    /** The file comes first, so that a change can be previewed before it is deployed. */
    private Timing declared(String wanted) {
        for (Schedule schedule : config.read().schedules()) {
            if (schedule.name().equals(wanted)) {
                err().println("As declared in " + config.file() + ": "
                        + schedule.timing().describe());
                return schedule.timing();
            }
        }
        ScheduleInfo stored = SchedulesVerbs.find(new ScheduleAdmin(source()), wanted);
        return stored.definition()
                .map(Schedule::timing)
                .orElseThrow(() -> new VerbFailedException("The schedule %s is invalid: %s"
                        .formatted(wanted, SafeText.singleLine(stored.problem().orElse(stored.timingText())))));
    }

    private Timing fromOptions() {
        try {
            return cron == null ? Timing.every(interval(Objects.requireNonNull(every))) : Timing.cron(cron, zoneId());
        } catch (IllegalArgumentException e) {
            throw new UsageError((cron == null ? "--every: " : "--cron: ") + e.getMessage());
        }
    }

    private ZoneId zoneId() {
        try {
            return ZoneId.of(zone == null ? "UTC" : zone);
        } catch (DateTimeException _) {
            throw new UsageError("there is no time zone '%s'; write a name such as Europe/Berlin".formatted(zone));
        }
    }

    private static Duration interval(String text) {
        return Durations.tryParse(text)
                .orElseThrow(() -> new UsageError("--every must be a number with a unit, such as 90s, 30m, 6h or 7d"));
    }
}
