package io.tailrace.cli.verbs;

import io.tailrace.cli.options.ServerProbe;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.cli.output.ResultPrinter.OutputRow;
import io.tailrace.cli.output.UsageError;
import io.tailrace.cli.output.VerbFailedException;
import io.tailrace.contract.config.Durations;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.operations.command.Cancellation;
import io.tailrace.operations.command.CommandAdmin;
import io.tailrace.operations.command.CommandAdmin.ActionResult;
import io.tailrace.operations.upkeep.CommandPurge;
import java.time.Duration;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code commands} verbs, which inspect and change rows of the command table. */
@Command(
        name = "commands",
        description = "Count, list, show and change commands.",
        subcommands = {
            CommandReadVerbs.CountVerb.class,
            CommandReadVerbs.NamesVerb.class,
            CommandReadVerbs.ListVerb.class,
            CommandReadVerbs.ShowVerb.class,
            CommandsVerbs.CancelVerb.class,
            CommandsVerbs.RunNowVerb.class,
            CommandsVerbs.RescheduleVerb.class,
            CommandsVerbs.RequeueVerb.class,
            CommandsVerbs.PurgeVerb.class,
            PauseVerbs.ListPausedCommands.class,
            PauseVerbs.PauseCommands.class,
            PauseVerbs.ResumeCommands.class
        })
@SuppressWarnings("NullAway.Init") // by picocli
public final class CommandsVerbs extends Verb.Group {

    /** Base class of verbs that call an SQL function for each command id and print its outcome. */
    abstract static class CommandChangeVerb extends Verb.OnOneSource {

        @Parameters(paramLabel = "<id>", arity = "1..*", description = "The command ids.")
        private List<UUID> ids;

        @Option(names = "--dry-run", description = "Change nothing. Print would-be-ok, or why the change would fail.")
        private boolean dryRun;

        @Mixin
        final OperatorOptions.WithReason operator = new OperatorOptions.WithReason();

        abstract ActionResult apply(CommandAdmin commands, UUID id);

        /** Prints one row for each call of {@link #apply}, in that order. */
        void print(List<OutputRow> rows, boolean isDryRun) {
            output.printList(rows, "");
        }

        @Override
        public Integer call() {
            TailraceConfig loadedConfig = config.readAndProbe(ServerProbe.POSTGRES);
            SourceConfig source = loadedConfig.source();
            CommandAdmin commands = dryRun ? CommandAdmin.dryRun(source) : new CommandAdmin(source);
            List<OutputRow> rows = new ArrayList<>();
            int exitCode = ExitCodes.OK;
            try (LoggedAction log = new LoggedAction(spec, loadedConfig)) {
                for (UUID id : ids) {
                    ActionResult result = apply(commands, id);
                    rows.add(new OutputRow().with("id", id.toString()).with("outcome", outcome(result)));
                    exitCode = result == ActionResult.OK ? exitCode : ExitCodes.FAILED;
                    log.add(result.text());
                }
                log.complete();
            }
            print(rows, dryRun);
            return exitCode;
        }

        private String outcome(ActionResult result) {
            return dryRun && result == ActionResult.OK ? "would-be-ok" : result.text();
        }
    }

    @Command(
            name = "cancel",
            description = {
                "Cancel pending commands.",
                "A running command has the outcome \"running\". It may still succeed, but it is not retried."
            },
            footer = {"  tailrace commands cancel 0190b7a0-0000-7000-8000-000000000001"})
    static final class CancelVerb extends CommandChangeVerb {

        private final List<Cancellation> results = new ArrayList<>();

        @Override
        ActionResult apply(CommandAdmin commands, UUID id) {
            Cancellation cancellation = commands.requestCancel(id);
            results.add(cancellation);
            return cancellation.result();
        }

        @Override
        void print(List<OutputRow> rows, boolean isDryRun) {
            for (int i = 0; i < rows.size() && output.isJson(); i++) {
                rows.get(i).with("remembered", results.get(i).isRemembered() && !isDryRun);
            }
            super.print(rows, isDryRun);
            for (int i = 0; i < rows.size(); i++) {
                String command = "Command " + rows.get(i).get("id") + " ";
                Optional<String> explanation = isDryRun && results.get(i).isRemembered()
                        ? Optional.of("is running. Without --dry-run, it would not be retried")
                        : results.get(i).explanation();
                explanation.ifPresent(text -> output.printSummary(command + text + "."));
            }
        }
    }

    @Command(
            name = "run-now",
            description = "Make pending commands due now.",
            footer = {"  tailrace commands run-now 0190b7a0-0000-7000-8000-000000000001"})
    static final class RunNowVerb extends CommandChangeVerb {

        @Override
        ActionResult apply(CommandAdmin commands, UUID id) {
            return commands.runNow(id);
        }
    }

    @Command(
            name = "reschedule",
            description = "Change the due time of pending commands.",
            footer = {
                "  tailrace commands reschedule 0190b7a0-0000-7000-8000-000000000001 --at 2030-01-01T09:00:00+01:00"
            })
    static final class RescheduleVerb extends CommandChangeVerb {

        @Option(
                names = "--at",
                required = true,
                paramLabel = "<instant>",
                description =
                        "The due time with its offset, such as 2030-01-01T09:00:00+01:00 or 2030-01-01T08:00:00Z.")
        private OffsetDateTime at;

        @Override
        ActionResult apply(CommandAdmin commands, UUID id) {
            return commands.reschedule(id, at);
        }
    }

    @Command(
            name = "requeue",
            description = "Make dead commands pending again and reset their attempts, as `dlq replay` does.",
            footer = {"  tailrace commands requeue 0190b7a0-0000-7000-8000-000000000001"})
    static final class RequeueVerb extends CommandChangeVerb {

        @Override
        ActionResult apply(CommandAdmin commands, UUID id) {
            return commands.requeue(id);
        }
    }

    @Command(
            name = "purge",
            description = {
                "Delete completed and cancelled commands before retention.done expires.",
                "Keeps rows that the engine has not read, and cancelled commands until their scheduled time."
            },
            footer = {
                "  tailrace commands purge --older-than 24h --dry-run",
                "  tailrace commands purge --older-than 24h --name 'billing.*' -o json"
            })
    static final class PurgeVerb extends Verb.OnOneSource {

        @Option(
                names = "--older-than",
                required = true,
                paramLabel = "<time>",
                converter = AgeConverter.class,
                description = "Minimum time since the command finished, such as 24h or 7d; at least 1h.")
        private Duration age;

        @Option(names = "--name", paramLabel = "<name>", description = "Only this name, or a pattern such as billing.*")
        private @Nullable String name;

        @Option(names = "--dry-run", description = "Count the commands without deleting them.")
        private boolean dryRun;

        @Mixin
        final OperatorOptions.WithReason operator = new OperatorOptions.WithReason();

        @Override
        public Integer call() {
            if (age.compareTo(CommandPurge.MIN_AGE) < 0) {
                throw new UsageError("--older-than must be 1h or more");
            }
            TailraceConfig loadedConfig = config.readAndProbe(ServerProbe.POSTGRES);
            try (LoggedAction log = new LoggedAction(spec, loadedConfig)) {
                Map<String, Long> names = new HashMap<>();
                long rows = new CommandPurge(loadedConfig, each -> names.merge(each, 1L, Long::sum))
                        .purge(Optional.ofNullable(name), age, dryRun)
                        .orElseThrow(
                                () -> new VerbFailedException(
                                        "the engine has not confirmed that it captured the latest rows, so nothing was deleted; see tailrace status"));
                output.printRowWithNames(
                        new OutputRow().with(dryRun ? "wouldDelete" : "deleted", rows), "Commands", names);
                log.complete(rows + " deleted");
            }
            return ExitCodes.OK;
        }

        /** Parses an age such as {@code 36h} or {@code 2d}. */
        static final class AgeConverter implements CommandLine.ITypeConverter<Duration> {
            @Override
            public Duration convert(String text) {
                return Durations.tryParse(text)
                        .filter(age -> age.toDays() < 1_000_000)
                        .orElseThrow(() -> new CommandLine.TypeConversionException(
                                "'" + text + "' is not a duration such as 24h or 7d"));
            }
        }
    }
}
