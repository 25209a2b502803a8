package io.tailrace.cli.verbs.act;

import io.tailrace.cli.options.NameConverter;
import io.tailrace.cli.options.ServerProbe;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.cli.output.ResultPrinter.OutputRow;
import io.tailrace.cli.output.UsageError;
import io.tailrace.cli.output.VerbFailedException;
import io.tailrace.cli.verbs.LoggedAction;
import io.tailrace.cli.verbs.OperatorOptions;
import io.tailrace.cli.verbs.Verb;
import io.tailrace.contract.SafeText;
import io.tailrace.contract.config.Durations;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.TypedText;
import io.tailrace.operations.upkeep.CommandPurge;
import io.tailrace.operations.work.Cancellation;
import io.tailrace.operations.work.RowActions;
import io.tailrace.operations.work.RowActions.ActionResult;
import java.sql.SQLException;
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
            PauseVerbs.ResumeCommands.class,
            ReleaseVerb.class
        })
@SuppressWarnings("NullAway.Init") // by picocli
public final class CommandsVerbs extends Verb.Group {

    /** Base class of verbs that change the row of each id, and print its outcome. */
    abstract static class RowChangeVerb extends Verb.OnOneSource {

        @Option(names = "--dry-run", description = "Change nothing. Print would-be-ok, or why the change would fail.")
        boolean dryRun;

        @Mixin
        final OperatorOptions.WithReason operator = new OperatorOptions.WithReason();

        /** Sentences to print after the outcomes. */
        final List<String> explanations = new ArrayList<>();

        abstract List<UUID> ids(RowActions actions) throws SQLException;

        String channelOf(RowActions actions, UUID id) throws SQLException {
            return Topics.COMMANDS;
        }

        abstract ActionResult apply(RowActions actions, String channel, UUID id) throws SQLException;

        /** Prints one row for each call of {@link #apply}, in that order. */
        void print(List<OutputRow> rows) {
            output.printList(rows, "no pending row has that name");
        }

        @Override
        public Integer call() {
            TailraceConfig loadedConfig = config.readAndProbe(ServerProbe.POSTGRES);
            List<OutputRow> rows = new ArrayList<>();
            int exitCode =
                    RowActions.run(loadedConfig.source(), dryRun, actions -> changeAll(loadedConfig, actions, rows));
            print(rows);
            explanations.forEach(output::printSummary);
            return exitCode;
        }

        private int changeAll(TailraceConfig loadedConfig, RowActions actions, List<OutputRow> rows)
                throws SQLException {
            List<UUID> ids = ids(actions);
            // An ambiguous id is refused before any row has changed.
            List<String> channels = new ArrayList<>();
            for (UUID id : ids) {
                channels.add(channelOf(actions, id));
            }
            boolean hasEvents = !channels.stream().allMatch(Topics.COMMANDS::equals);
            int exitCode = ExitCodes.OK;
            try (LoggedAction log = new LoggedAction(spec, loadedConfig)) {
                for (int i = 0; i < ids.size(); i++) {
                    ActionResult result = apply(actions, channels.get(i), ids.get(i));
                    OutputRow row =
                            new OutputRow().with("id", ids.get(i).toString()).with("outcome", outcome(result));
                    rows.add(hasEvents || output.isJson() ? row.with("channel", channels.get(i)) : row);
                    exitCode = result == ActionResult.OK ? exitCode : ExitCodes.FAILED;
                    log.add(result.text() + (hasEvents ? " in " + channels.get(i) : ""));
                }
                log.complete();
            }
            return exitCode;
        }

        private String outcome(ActionResult result) {
            return dryRun && result == ActionResult.OK ? "would-be-ok" : result.text();
        }
    }

    /** Base class of the verbs that also take an event that waits in a subscription. */
    abstract static class AnyChannelVerb extends RowChangeVerb {

        @Option(
                names = "--channel",
                paramLabel = "<channel>",
                converter = NameConverter.class,
                description = "commands, or a subscription. Needed only if an event waits in several subscriptions.")
        private @Nullable String channel;

        Optional<String> chosenChannel() {
            if (channel != null && !channel.equals(Topics.COMMANDS) && !Topics.isSubscriptionName(channel)) {
                throw new UsageError("--channel takes commands or the name of a subscription, not '%s'"
                        .formatted(SafeText.of(channel)));
            }
            return Optional.ofNullable(channel);
        }

        @Override
        String channelOf(RowActions actions, UUID id) throws SQLException {
            Optional<String> chosen = chosenChannel();
            List<String> channels = chosen.isPresent() ? List.of(chosen.get()) : actions.channelsOf(id);
            if (channels.size() > 1) {
                throw new UsageError("%s waits in %s, so nothing was changed; choose one with --channel"
                        .formatted(id, SafeText.of(String.join(" and ", channels))));
            }
            return channels.getFirst();
        }
    }

    @Command(
            name = "cancel",
            description = {
                "Cancel pending commands, or events that wait in a subscription.",
                "A running row has the outcome \"running\". A running command may still succeed, but it is not retried."
                        + " A running event is not changed. An event's key continues even if an endpoint still works on it."
            },
            footer = {
                "  tailrace commands cancel 0190b7a0-0000-7000-8000-000000000001",
                "  tailrace commands cancel 0190b7a0-0000-7000-8000-000000000002 --channel billing",
                "  tailrace commands cancel --channel billing --name sales.order-shipped --dry-run"
            })
    static final class CancelVerb extends AnyChannelVerb {

        /** As texts, because picocli takes an optional value that it cannot convert for a surplus one. */
        @Parameters(paramLabel = "<id>", arity = "0..*", description = "The row ids.")
        private List<String> idTexts = new ArrayList<>();

        private List<UUID> ids = List.of();

        @Option(
                names = "--name",
                paramLabel = "<name>",
                description =
                        "Instead of ids: all pending rows of --channel with this name, or with a pattern such as billing.*")
        private @Nullable String name;

        private final List<Cancellation> results = new ArrayList<>();

        @Override
        public Integer call() {
            ids = idTexts.stream()
                    .map(text -> OperatorDatabase.parseUuid(text)
                            .orElseThrow(
                                    () -> new UsageError("'%s' is not a row id (a UUID)".formatted(SafeText.of(text)))))
                    .toList();
            if (name == null
                    ? ids.isEmpty()
                    : (!ids.isEmpty() || chosenChannel().isEmpty())) {
                throw new UsageError("specify either row ids, or --name together with --channel");
            }
            return super.call();
        }

        @Override
        List<UUID> ids(RowActions actions) throws SQLException {
            if (name == null) {
                return ids;
            }
            // Rows whose stored name has the blanks are meant rather than those of the proper name.
            for (String spelling : TypedText.spellings(name)) {
                List<UUID> pending = actions.pendingOf(chosenChannel().orElseThrow(), spelling);
                if (!pending.isEmpty()) {
                    return pending;
                }
            }
            UsageError.throwIfPresent(TypedText.objectionToName(TypedText.trim(name)));
            return List.of();
        }

        @Override
        ActionResult apply(RowActions actions, String channel, UUID id) throws SQLException {
            Cancellation cancellation = actions.cancel(channel, id);
            results.add(cancellation);
            Optional<String> explanation = dryRun && cancellation.isRemembered()
                    ? Optional.of("is running. Without --dry-run, it would not be retried")
                    : cancellation.explanation();
            String row = channel.equals(Topics.COMMANDS) ? "Command" : "Event";
            explanation.ifPresent(text -> explanations.add("%s %s %s.".formatted(row, id, text)));
            return cancellation.result();
        }

        @Override
        void print(List<OutputRow> rows) {
            for (int i = 0; i < rows.size() && output.isJson(); i++) {
                rows.get(i).with("remembered", results.get(i).isRemembered() && !dryRun);
            }
            super.print(rows);
        }
    }

    @Command(
            name = "run-now",
            description = "Make pending commands due now, or events that wait in a subscription.",
            footer = {"  tailrace commands run-now 0190b7a0-0000-7000-8000-000000000001"})
    static final class RunNowVerb extends AnyChannelVerb {

        @Parameters(paramLabel = "<id>", arity = "1..*", description = "The row ids.")
        private List<UUID> ids;

        @Override
        List<UUID> ids(RowActions actions) {
            return ids;
        }

        @Override
        ActionResult apply(RowActions actions, String channel, UUID id) throws SQLException {
            return actions.runNow(channel, id);
        }
    }

    @Command(
            name = "reschedule",
            description = "Change the due time of pending commands. A time in the past is refused.",
            footer = {
                "  tailrace commands reschedule 0190b7a0-0000-7000-8000-000000000001 --at 2030-01-01T09:00:00+01:00"
            })
    static final class RescheduleVerb extends RowChangeVerb {

        @Parameters(paramLabel = "<id>", arity = "1..*", description = "The row ids.")
        private List<UUID> ids;

        @Option(
                names = "--at",
                required = true,
                paramLabel = "<instant>",
                description =
                        "The due time with its offset, such as 2030-01-01T09:00:00+01:00 or 2030-01-01T08:00:00Z.")
        private OffsetDateTime at;

        @Override
        List<UUID> ids(RowActions actions) throws SQLException {
            UsageError.throwIfPresent(actions.objectionToDueTime(at));
            return ids;
        }

        @Override
        ActionResult apply(RowActions actions, String channel, UUID id) throws SQLException {
            return actions.reschedule(id, at);
        }
    }

    @Command(
            name = "requeue",
            description = "Make dead commands pending again and reset their attempts, as `dlq replay` does.",
            footer = {"  tailrace commands requeue 0190b7a0-0000-7000-8000-000000000001"})
    static final class RequeueVerb extends RowChangeVerb {

        @Parameters(paramLabel = "<id>", arity = "1..*", description = "The row ids.")
        private List<UUID> ids;

        @Override
        List<UUID> ids(RowActions actions) {
            return ids;
        }

        @Override
        ActionResult apply(RowActions actions, String channel, UUID id) throws SQLException {
            ActionResult result = actions.requeue(id);
            if (result == ActionResult.DUPLICATE) {
                explanations.add("Command %s stays dead: %s."
                        .formatted(id, RowActions.explainDuplicate(id.toString(), Optional.empty())));
            }
            return result;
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

        @Option(
                names = "--name",
                paramLabel = "<name>",
                converter = NameConverter.class,
                description = "Only this name, or a pattern such as billing.*")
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
            TailraceConfig loadedConfig = dryRun
                    ? config.readAndProbe(ServerProbe.POSTGRES)
                    : config.readAndProbe(ServerProbe.POSTGRES, ServerProbe.KAFKA);
            try (LoggedAction log = new LoggedAction(spec, loadedConfig)) {
                Map<String, Long> names = new HashMap<>();
                long rows = new CommandPurge(loadedConfig, each -> names.merge(each, 1L, Long::sum))
                        .purge(Optional.ofNullable(name), age, dryRun)
                        .orElseThrow(
                                () -> new VerbFailedException(
                                        "the engine has not confirmed that it captured the latest rows, so nothing was deleted; see tailrace status"));
                if (rows == 0 && name != null) {
                    UsageError.throwIfPresent(TypedText.objectionToName(name));
                }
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
