package io.tailrace.cli.verbs.act;

import io.tailrace.cli.options.NameConverter;
import io.tailrace.cli.options.ServerProbe;
import io.tailrace.cli.options.WatchOption;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.cli.output.ResultPrinter.OutputRow;
import io.tailrace.cli.output.Table;
import io.tailrace.cli.output.UsageError;
import io.tailrace.cli.output.VerbFailedException;
import io.tailrace.cli.verbs.TenantOption;
import io.tailrace.cli.verbs.Verb;
import io.tailrace.contract.SafeText;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.operations.RowState;
import io.tailrace.operations.StoredSecrets;
import io.tailrace.operations.search.CommandList;
import io.tailrace.operations.work.CommandAdmin;
import io.tailrace.operations.work.CommandCounts;
import io.tailrace.operations.work.CommandInfo;
import io.tailrace.operations.work.CommandInfo.Status;
import io.tailrace.operations.work.LimitedCommands;
import io.tailrace.operations.work.PendingCommands;
import io.tailrace.operations.work.Runs;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code commands} verbs that count, list and show rows of the command table. */
@SuppressWarnings("NullAway.Init") // by picocli
public final class CommandReadVerbs {

    private CommandReadVerbs() {}

    public static OutputRow byState(CommandCounts counts) {
        OutputRow row = pendingByState(counts);
        RowState.FINISHED.forEach(state -> row.with(state.text(), counts.count(state)));
        return row;
    }

    private static OutputRow pendingByState(CommandCounts counts) {
        OutputRow row = new OutputRow();
        RowState.PENDING.forEach(state -> row.with(state.text(), counts.count(state)));
        return row;
    }

    /** Adds the released JSON fields, each of which sums up several states. */
    private static OutputRow withSums(OutputRow row, long due, CommandCounts counts) {
        long parked = counts.count(RowState.LIMITED) - counts.unparked();
        return row.with("due", due)
                .with("scheduled", counts.count(RowState.SCHEDULED) + counts.count(RowState.RETRYING))
                .with("blocked", counts.count(RowState.BLOCKED) + counts.count(RowState.PAUSED) + parked);
    }

    @Command(
            name = "count",
            description = {
                "Count commands by state.",
                "The pending count is the sum of the states from due to paused. Each limit for which"
                        + " commands wait gets a further line.",
                "In JSON, the counts are in the field states. The other numeric fields are sums of several states."
            },
            footer = {"  tailrace commands count --name 'billing.*'"})
    static final class CountVerb extends Verb.OnOneSource {

        @Option(
                names = "--name",
                paramLabel = "<name>",
                converter = NameConverter.class,
                description = "Only this name, or a pattern such as billing.*")
        private @Nullable String name;

        @Mixin
        final WatchOption watch = new WatchOption();

        @Override
        public Integer call() {
            SourceConfig source = source();
            CommandCounts counts = new CommandAdmin(source).count(Optional.ofNullable(name));
            List<LimitedCommands.Count> limited = new LimitedCommands(source).count(Optional.ofNullable(name));
            OutputRow row = new OutputRow().with("pending", counts.count(Status.PENDING));
            if (output.isJson()) {
                output.printRow(withSums(row, counts.ready() + counts.count(RowState.RUNNING), counts)
                        .with("completed", counts.count(Status.COMPLETED))
                        .with("dead", counts.count(Status.DEAD))
                        .with("cancelled", counts.count(Status.CANCELLED))
                        .with("limited", limited.stream().map(CountVerb::json).toList())
                        .with("states", byState(counts)));
            } else {
                row.putAll(byState(counts));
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
            description = "Count pending commands by name, and show how long the oldest due command has waited.",
            footer = {"  tailrace commands names"})
    static final class NamesVerb extends Verb.OnOneSource {

        @Mixin
        private final TenantOption tenant = new TenantOption();

        @Mixin
        final WatchOption watch = new WatchOption();

        @Override
        public Integer call() {
            Optional<String> wanted = tenant.value();
            var scan = new PendingCommands(source(), Duration.ofMinutes(5)).countByName(wanted);
            output.printList(scan.items(), NamesVerb::row, table(scan.items()), "no pending commands");
            if (!scan.isComplete()) {
                err().println("the list is incomplete: too many names or rows; use commands count --name");
            }
            return ExitCodes.OK;
        }

        /** A terminal has no room for the states that no command is in. */
        private Table<PendingCommands.NameCounts> table(List<PendingCommands.NameCounts> names) {
            var table = new Table<PendingCommands.NameCounts>().name("name", PendingCommands.NameCounts::name);
            for (RowState state : RowState.PENDING) {
                if (!output.isFitted()
                        || names.stream().anyMatch(name -> name.counts().count(state) > 0)) {
                    table = table.whole(state.text(), name -> name.counts().count(state));
                }
            }
            return table.whole("late by", name -> name.lateness().isZero() ? null : name.lateness());
        }

        private static OutputRow row(PendingCommands.NameCounts name) {
            CommandCounts counts = name.counts();
            return withSums(new OutputRow().with("name", name.name()), counts.ready(), counts)
                    .with("running", counts.count(RowState.RUNNING))
                    .with("latenessMs", name.lateness().toMillis())
                    .with("states", pendingByState(counts));
        }
    }

    @Command(
            name = "list",
            description = "List commands, newest first, without their payloads.",
            footer = {
                "  tailrace commands list --status dead --tenant north",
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

        @Option(
                names = "--name",
                paramLabel = "<name>",
                converter = NameConverter.class,
                description = "Only this name, or a pattern such as billing.*")
        private @Nullable String name;

        @Option(names = "--key", paramLabel = "<key>", description = "Only this ordering key.")
        private @Nullable String key;

        @Mixin
        private final TenantOption tenant = new TenantOption();

        @Option(
                names = "--limit",
                paramLabel = "<n>",
                defaultValue = DEFAULT_LIMIT,
                description = "Maximum number of rows (default: " + DEFAULT_LIMIT + ", at most " + CommandList.MAX_SIZE
                        + ").")
        private int limit;

        @Mixin
        final WatchOption watch = new WatchOption();

        @Override
        public Integer call() {
            CommandList list = UsageError.ifInvalid(() -> new CommandList(
                    Optional.ofNullable(status),
                    Optional.ofNullable(name),
                    Optional.ofNullable(key),
                    tenant.value(),
                    limit));
            var found = list.read(config.readAndProbe(ServerProbe.POSTGRES), Clock.systemUTC());
            output.printList(
                    found,
                    command -> row(command).with("error", firstLine(command.lastError())),
                    table(),
                    "no commands");
            if (found.size() == limit) {
                output.printSummary("Only the newest " + limit + " were read; --limit reads more.");
            }
            return ExitCodes.OK;
        }

        private Table<CommandInfo> table() {
            return new Table<CommandInfo>()
                    .whole("id", CommandInfo::id)
                    .name("name", CommandInfo::name)
                    .name("key", CommandInfo::orderingKey)
                    .whole("state", command -> command.state().text())
                    .name("tenant", CommandInfo::tenant)
                    .optional()
                    .whole("due", command -> output.time(command.timing().runAt()))
                    .optional()
                    .whole("next try", command -> command.timing().notBefore().map(output::time))
                    .optional()
                    .whole("runs", command -> command.delivery().runs().count())
                    .optional()
                    .whole("attempts", command -> command.delivery().attempts())
                    .optional()
                    .whole("reason", command -> command.delivery().reason())
                    .optional()
                    .note("error", command -> command.lastError().lines().findFirst());
        }

        /** Shortens an error for the JSON list. {@code commands show} prints the full text. */
        private static String firstLine(String error) {
            String line = error.lines().findFirst().orElse("");
            return line.length() <= MAX_ERROR_LENGTH ? line : line.substring(0, MAX_ERROR_LENGTH - 1) + "…";
        }

        static OutputRow row(CommandInfo command) {
            return new OutputRow()
                    .with("id", command.id().toString())
                    .with("name", command.name())
                    .with("key", command.orderingKey())
                    .with("tenant", command.tenant())
                    .with("status", command.status().text())
                    .with("state", command.state().text())
                    .with("runAt", command.timing().runAt())
                    .with("notBefore", command.timing().notBefore())
                    .with("attempts", command.delivery().attempts())
                    .with("runs", command.delivery().runs().count())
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

        @Mixin
        final WatchOption watch = new WatchOption();

        @Override
        public Integer call() {
            TailraceConfig loadedConfig = config.readAndProbe(ServerProbe.POSTGRES);
            CommandAdmin commands = new CommandAdmin(loadedConfig.source());
            var command = commands.find(id).orElseThrow(() -> new VerbFailedException("there is no command " + id));
            OutputRow row = output.isJson() ? json(command) : details(command);
            if (payload) {
                row.with(
                        "payload",
                        commands.payload(id, StoredSecrets.toHide(loadedConfig).ofCommand(command.name())));
            }
            output.printRow(row);
            return ExitCodes.OK;
        }

        private OutputRow details(CommandInfo command) {
            CommandInfo.Timing timing = command.timing();
            return new OutputRow()
                    .with("id", command.id())
                    .with("name", command.name())
                    .with("key", command.orderingKey())
                    .with("tenant", command.tenant())
                    .with("state", command.state().text())
                    .with("reason", command.delivery().reason())
                    .with("waits for", command.delivery().pausedName())
                    .with("created", output.time(timing.createdAt()))
                    .with("due", output.time(timing.runAt()))
                    .with("first failed", timing.firstFailedAt().map(output::time))
                    .with("last failed", timing.failedAt().map(output::time))
                    .with("next try", timing.notBefore().map(output::time))
                    .with("finished", timing.completedAt().map(output::time))
                    .with("attempts", command.delivery().attempts())
                    .with("runs", describe(command.delivery().runs()))
                    .with("dedup key", command.dedupKey())
                    .with("revision", command.delivery().revision())
                    .with("place", command.delivery().place())
                    .with("last error", command.lastError());
        }

        private String describe(Runs runs) {
            StringBuilder text = new StringBuilder().append(runs.count());
            if (!runs.summary().isEmpty()) {
                text.append(", with ").append(runs.summary());
                runs.latest().forEach(run -> text.append("\n" + run.text() + ": " + output.text(run.endedAt())));
            }
            return text.toString();
        }

        private static OutputRow json(Runs.Run run) {
            return new OutputRow()
                    .with("number", run.number())
                    .with("endedAt", run.endedAt().toString())
                    .with("ending", run.ending().text());
        }

        private static OutputRow json(CommandInfo command) {
            return ListVerb.row(command)
                    .with("turn", command.delivery().revision())
                    .with("place", command.delivery().place())
                    .with("hold", command.delivery().pausedName())
                    .with("dedupKey", command.dedupKey())
                    .with("createdAt", command.timing().createdAt())
                    .with("firstFailedAt", command.timing().firstFailedAt())
                    .with("failedAt", command.timing().failedAt())
                    .with("completedAt", command.timing().completedAt())
                    .with(
                            "lastRuns",
                            command.delivery().runs().latest().stream()
                                    .map(ShowVerb::json)
                                    .toList())
                    .with("lastError", command.lastError());
        }
    }
}
