package io.tailrace.cli.verbs.act;

import io.tailrace.cli.options.NameConverter;
import io.tailrace.cli.options.ServerProbe;
import io.tailrace.cli.options.WatchOption;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.cli.output.ResultPrinter.OutputRow;
import io.tailrace.cli.output.UsageError;
import io.tailrace.cli.output.VerbFailedException;
import io.tailrace.cli.verbs.LoggedAction;
import io.tailrace.cli.verbs.OperatorOptions;
import io.tailrace.cli.verbs.Verb;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.redact.SecretMask;
import io.tailrace.contract.schedule.Schedule;
import io.tailrace.operations.StoredSecrets;
import io.tailrace.operations.schedule.OccurrenceInfo;
import io.tailrace.operations.schedule.ScheduleAdmin;
import io.tailrace.operations.schedule.ScheduleAdmin.Change;
import io.tailrace.operations.schedule.ScheduleInfo;
import io.tailrace.operations.schedule.ScheduleText.Action;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code schedules} verbs, which inspect and control recurring commands. */
@Command(
        name = "schedules",
        description = "List, preview, pause and run recurring commands.",
        subcommands = {
            SchedulesVerbs.ListVerb.class,
            SchedulesVerbs.ShowVerb.class,
            SchedulePreviewVerb.class,
            SchedulesVerbs.PauseVerb.class,
            SchedulesVerbs.ResumeVerb.class,
            SchedulesVerbs.RunNowVerb.class,
            SchedulesVerbs.RemoveVerb.class
        })
@SuppressWarnings("NullAway.Init") // by picocli
public final class SchedulesVerbs extends Verb.Group {

    static ScheduleInfo find(ScheduleAdmin admin, String name) {
        return admin.find(name)
                .orElseThrow(() -> new VerbFailedException(
                        "The schedule %s does not exist. `tailrace schedules list` shows those that do."
                                .formatted(name)));
    }

    @Command(
            name = "list",
            description = "List the schedules, with their state, next time and last result.",
            footer = {"  tailrace schedules list"})
    static final class ListVerb extends Verb.OnOneSource {

        @Mixin
        final WatchOption watch = new WatchOption();

        @Override
        public Integer call() {
            new SchedulePrinter(output).printList(new ScheduleAdmin(source()).list(Integer.MAX_VALUE));
            return ExitCodes.OK;
        }
    }

    @Command(
            name = "show",
            description = "Show a schedule, what holds it up, and its latest and pending occurrences.",
            footer = {"  tailrace schedules show report"})
    static final class ShowVerb extends Verb.OnOneSource {

        @Parameters(paramLabel = "<name>", converter = NameConverter.class, description = "The schedule's name.")
        private String name;

        @Option(
                names = "--limit",
                paramLabel = "<number>",
                description = "How many of the latest occurrences to show (default: 10). The last 100 are kept.")
        private int limit = 10;

        @Option(names = "--payload", description = "Also print the payload, with secrets redacted.")
        private boolean withPayload;

        @Mixin
        final WatchOption watch = new WatchOption();

        @Override
        public Integer call() {
            if (limit < 1) {
                throw new UsageError("--limit must be at least 1");
            }
            TailraceConfig loaded = config.readAndProbe(ServerProbe.POSTGRES);
            ScheduleAdmin admin = new ScheduleAdmin(loaded.source());
            ScheduleInfo schedule = find(admin, name);
            Optional<String> payload = schedule.definition()
                    .filter(_ -> withPayload)
                    .flatMap(Schedule::json)
                    .map(json -> StoredSecrets.toHide(loaded)
                            .ofCommand(schedule.command())
                            .redact(Bytes.utf8(json), "application/json")
                            .map(Bytes::display)
                            .orElse(SecretMask.REDACTED));
            List<OccurrenceInfo> history = new ArrayList<>();
            for (OccurrenceInfo occurrence : admin.history(name, Integer.MAX_VALUE)) {
                if (history.size() < limit || occurrence.status() == OccurrenceInfo.Status.PENDING) {
                    history.add(occurrence);
                }
            }
            new SchedulePrinter(output).printDetails(schedule, payload, history);
            return ExitCodes.OK;
        }
    }

    @Command(
            name = "pause",
            description = {
                "Pause a schedule until it is resumed, even across restarts.",
                "Commands that it has already inserted still run."
            },
            footer = {"  tailrace schedules pause report --why 'warehouse maintenance'"})
    static final class PauseVerb extends ChangeVerb {

        @Override
        public Integer call() {
            return change(Action.PAUSE, admin -> admin.pause(name, operator.by, operator.why));
        }
    }

    @Command(
            name = "resume",
            description = "Resume a paused schedule. Runs that were due during the pause are skipped.",
            footer = {"  tailrace schedules resume report"})
    static final class ResumeVerb extends ChangeVerb {

        @Override
        public Integer call() {
            return change(Action.RESUME, admin -> admin.resume(name));
        }
    }

    @Command(
            name = "run-now",
            description = {
                "Insert a schedule's command once more, even if the schedule is paused.",
                "The regular runs are not affected. Fails while an earlier command is pending, unless the"
                        + " schedule allows overlap."
            },
            footer = {"  tailrace schedules run-now report"})
    static final class RunNowVerb extends ChangeVerb {

        @Override
        public Integer call() {
            return start(Action.RUN_NOW, admin -> admin.runNow(name));
        }
    }

    @Command(
            name = "remove",
            description = {
                "Remove a schedule and its history.",
                "Fails while an executor declares it. Commands that it has already inserted still run."
            },
            footer = {"  tailrace schedules remove report"})
    static final class RemoveVerb extends ChangeVerb {

        @Override
        public Integer call() {
            return change(Action.REMOVE, admin -> admin.remove(name));
        }
    }

    /** Base class of the verbs that act on one schedule, and record that in the operator log. */
    abstract static class ChangeVerb extends Verb.OnOneSource {

        @Parameters(paramLabel = "<name>", converter = NameConverter.class, description = "The schedule's name.")
        String name;

        @Mixin
        final OperatorOptions.WithReason operator = new OperatorOptions.WithReason();

        int change(Action action, Function<ScheduleAdmin, Change> call) {
            return start(action, admin -> new ScheduleAdmin.Started(call.apply(admin), Optional.empty()));
        }

        int start(Action action, Function<ScheduleAdmin, ScheduleAdmin.Started> call) {
            TailraceConfig loaded = config.readAndProbe(ServerProbe.POSTGRES);
            ScheduleAdmin.Started result;
            try (LoggedAction log = new LoggedAction(spec, loaded)) {
                result = call.apply(new ScheduleAdmin(loaded.source()));
                log.complete(action.outcome(result.change()));
            }
            if (output.isJson()) {
                output.printRow(new OutputRow()
                        .with("name", name)
                        .with("outcome", action.outcome(result.change()))
                        .with("id", result.command().map(UUID::toString)));
            }
            String sentence = action.describe(name, result.change())
                    + result.command().map(id -> " The command is " + id + ".").orElse("");
            if (result.change() != Change.OK && result.change() != Change.UNCHANGED) {
                throw new VerbFailedException(sentence);
            }
            if (!output.isJson()) {
                output.printWrapped("", sentence);
            }
            return ExitCodes.OK;
        }
    }
}
