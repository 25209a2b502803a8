package io.tailrace.cli.verbs;

import io.tailrace.cli.options.ServerProbe;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.cli.output.ResultPrinter.OutputRow;
import io.tailrace.cli.output.UsageError;
import io.tailrace.cli.output.VerbFailedException;
import io.tailrace.contract.SafeText;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.operations.command.CommandAdmin;
import io.tailrace.operations.command.CommandAdmin.ActionResult;
import io.tailrace.operations.command.CommandAdmin.Filter;
import io.tailrace.operations.command.CommandCounts;
import io.tailrace.operations.command.CommandInfo.Status;
import io.tailrace.operations.command.LimitedCommands;
import io.tailrace.operations.command.PendingCommands;
import io.tailrace.operations.upkeep.CommandPurge;
import java.time.Duration;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.List;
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
            CommandsVerbs.CountVerb.class,
            CommandsVerbs.NamesVerb.class,
            CommandsVerbs.ListVerb.class,
            CommandsVerbs.ShowVerb.class,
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

    @Command(
            name = "count",
            description = {
                "Count commands by state.",
                "pending is the sum of due, scheduled and blocked. A blocked command waits behind an earlier command of its key,",
                "has a paused name, or is parked by a limit. Each limit for which commands wait gets a further line."
            },
            footer = {"  tailrace commands count --name 'billing.*'"})
    static final class CountVerb extends Verb.OnOneSource {

        @Option(names = "--name", paramLabel = "<name>", description = "Only this name, or a pattern such as billing.*")
        private @Nullable String name;

        @Override
        public Integer call() {
            SourceConfig source = source();
            CommandCounts counts = new CommandAdmin(source).countDetailed(Optional.ofNullable(name));
            List<LimitedCommands.Count> limited = new LimitedCommands(source).count(Optional.ofNullable(name));
            OutputRow row = new OutputRow()
                    .with("pending", counts.pending())
                    .with("due", counts.due())
                    .with("scheduled", counts.scheduled())
                    .with("blocked", counts.blocked())
                    .with("completed", counts.completed())
                    .with("dead", counts.dead())
                    .with("cancelled", counts.cancelled());
            if (output.isJson()) {
                output.printRow(row.with(
                        "limited", limited.stream().map(CountVerb::json).toList()));
            } else {
                output.printRow(row);
                limited.forEach(count -> out().println(SafeText.singleLine(line(count))));
            }
            return ExitCodes.OK;
        }

        private static OutputRow json(LimitedCommands.Count count) {
            return new OutputRow()
                    .with("limit", count.limit().name())
                    .with("description", count.limit().description())
                    .with("count", count.commands());
        }

        private static String line(LimitedCommands.Count count) {
            return "limited by %s (%s): %s"
                    .formatted(count.limit().name(), count.limit().description(), count.commands());
        }
    }

    @Command(
            name = "names",
            description = "Count pending commands by name, and show how long the oldest due one has waited.",
            footer = {"  tailrace commands names"})
    static final class NamesVerb extends Verb.OnOneSource {

        @Override
        public Integer call() {
            var scan = new PendingCommands(source(), Duration.ofMinutes(5)).countByName();
            output.printList(scan.items().stream().map(NamesVerb::row).toList(), "no pending commands");
            if (!scan.isComplete()) {
                err().println("the list is incomplete: too many names or rows; use commands count --name");
            }
            return ExitCodes.OK;
        }

        private static OutputRow row(PendingCommands.NameCounts name) {
            OutputRow row = new OutputRow().with("name", name.name());
            for (PendingCommands.State state : PendingCommands.State.values()) {
                row.with(state.text(), name.count(state));
            }
            return row.with("latenessMs", name.lateness().toMillis());
        }
    }

    @Command(
            name = "list",
            description = "List commands, newest first, without their payloads.",
            footer = {
                "  tailrace commands list --status dead",
                "  tailrace commands list --name billing.charge-card --key customer-7 -o json"
            })
    static final class ListVerb extends Verb.OnOneSource {

        /** In characters. */
        private static final int MAX_ERROR_LENGTH = 200;

        private static final String DEFAULT_LIMIT = "100";

        @Option(
                names = "--status",
                paramLabel = "<status>",
                description = "Only commands with this status: pending, completed, dead or cancelled.")
        private @Nullable Status status;

        @Option(names = "--name", paramLabel = "<name>", description = "Only this name, or a pattern such as billing.*")
        private @Nullable String name;

        @Option(names = "--key", paramLabel = "<key>", description = "Only this ordering key.")
        private @Nullable String key;

        @Option(
                names = "--limit",
                paramLabel = "<n>",
                defaultValue = DEFAULT_LIMIT,
                description = "Maximum number of rows (default: " + DEFAULT_LIMIT + ", at most "
                        + CommandAdmin.MAX_LIST_SIZE + ").")
        private int limit;

        @Override
        public Integer call() {
            Filter filter = UsageError.ifInvalid(() -> new Filter(
                    Optional.ofNullable(status), Optional.ofNullable(name), Optional.ofNullable(key), limit));
            var found = new CommandAdmin(source()).list(filter);
            output.printList(
                    found.stream()
                            .map(command -> row(command).with("error", firstLine(command.lastError())))
                            .toList(),
                    "no commands");
            if (found.size() == limit && !output.isJson()) {
                err().println("only the newest " + limit + " are listed; --limit shows more");
            }
            return ExitCodes.OK;
        }

        /** Shortens an error for the list. {@code commands show} prints the full text. */
        private static String firstLine(String error) {
            String line = error.lines().findFirst().orElse("");
            return line.length() <= MAX_ERROR_LENGTH ? line : line.substring(0, MAX_ERROR_LENGTH - 1) + "…";
        }

        static OutputRow row(io.tailrace.operations.command.CommandInfo command) {
            return new OutputRow()
                    .with("id", command.id().toString())
                    .with("name", command.name())
                    .with("key", command.orderingKey())
                    .with("status", command.status().text())
                    .with("runAt", command.timing().runAt())
                    .with("notBefore", command.timing().notBefore())
                    .with("attempts", command.delivery().attempts())
                    .with("reason", command.delivery().reason());
        }
    }

    @Command(
            name = "show",
            description = "Show one command.",
            footer = {"  tailrace commands show 0190b7a0-0000-7000-8000-000000000001 --payload"})
    static final class ShowVerb extends Verb.OnOneSource {

        @Parameters(paramLabel = "<id>", description = "The command id.")
        private UUID id;

        @Option(names = "--payload", description = "Also print the payload, with secrets redacted.")
        private boolean payload;

        @Override
        public Integer call() {
            TailraceConfig loadedConfig = config.readAndProbe(ServerProbe.POSTGRES);
            CommandAdmin commands = new CommandAdmin(loadedConfig.source());
            var command = commands.find(id).orElseThrow(() -> new VerbFailedException("there is no command " + id));
            OutputRow row = ListVerb.row(command)
                    .with("turn", command.delivery().revision())
                    .with("place", command.delivery().place())
                    .with("hold", command.delivery().pausedName())
                    .with("dedupKey", command.dedupKey())
                    .with("createdAt", command.timing().createdAt())
                    .with("firstFailedAt", command.timing().firstFailedAt())
                    .with("failedAt", command.timing().failedAt())
                    .with("completedAt", command.timing().completedAt())
                    .with("lastError", command.lastError());
            if (payload) {
                row.with(
                        "payload",
                        commands.payload(id, loadedConfig.redact().secrets().ofCommand(command.name())));
            }
            output.printRow(row);
            return ExitCodes.OK;
        }
    }

    /** Base class of verbs that call an SQL function for each command id and print its outcome. */
    abstract static class CommandChangeVerb extends Verb.OnOneSource {

        @Parameters(paramLabel = "<id>", arity = "1..*", description = "The command ids.")
        private List<UUID> ids;

        @Option(names = "--dry-run", description = "Roll the change back, and print would-be-ok or the obstacle.")
        private boolean dryRun;

        @Mixin
        final OperatorOptions.WithReason operator = new OperatorOptions.WithReason();

        abstract ActionResult apply(CommandAdmin commands, UUID id);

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
            output.printList(rows, "");
            return exitCode;
        }

        private String outcome(ActionResult result) {
            return dryRun && result == ActionResult.OK ? "would-be-ok" : result.text();
        }
    }

    @Command(
            name = "cancel",
            description = "Cancel pending commands. A running command is unchanged, and its outcome is \"running\".",
            footer = {"  tailrace commands cancel 0190b7a0-0000-7000-8000-000000000001"})
    static final class CancelVerb extends CommandChangeVerb {

        @Override
        ActionResult apply(CommandAdmin commands, UUID id) {
            return commands.cancel(id);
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
                long rows = new CommandPurge(loadedConfig)
                        .purge(Optional.ofNullable(name), age, dryRun)
                        .orElseThrow(
                                () -> new VerbFailedException(
                                        "the engine has not confirmed that it captured the latest rows, so nothing was deleted; see tailrace status"));
                output.printRow(new OutputRow().with(dryRun ? "wouldDelete" : "deleted", rows));
                log.complete(rows + " deleted");
            }
            return ExitCodes.OK;
        }

        /** Parses an age such as {@code 36h} or {@code 2d}. */
        static final class AgeConverter implements CommandLine.ITypeConverter<Duration> {
            @Override
            public Duration convert(String text) {
                if (!text.matches("[0-9]{1,6}[hd]")) {
                    throw new CommandLine.TypeConversionException("'" + text + "' is not a duration such as 24h or 7d");
                }
                long amount = Long.parseLong(text.substring(0, text.length() - 1));
                return text.endsWith("d") ? Duration.ofDays(amount) : Duration.ofHours(amount);
            }
        }
    }
}
