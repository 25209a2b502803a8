package io.tailrace.cli.verbs.act;

import io.tailrace.cli.options.ServerProbe;
import io.tailrace.cli.options.WatchOption;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.cli.output.ResultPrinter;
import io.tailrace.cli.output.ResultPrinter.OutputRow;
import io.tailrace.cli.output.Table;
import io.tailrace.cli.output.UsageError;
import io.tailrace.cli.verbs.LoggedAction;
import io.tailrace.cli.verbs.OperatorOptions;
import io.tailrace.cli.verbs.Verb;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.route.RoutePattern;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.TypedText;
import io.tailrace.operations.work.PauseAdmin;
import io.tailrace.operations.work.PauseRequests;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** The verbs {@code pause}, {@code resume} and {@code paused}, for commands and for subscriptions. */
@SuppressWarnings("NullAway.Init") // by picocli
final class PauseVerbs {

    private PauseVerbs() {}

    @Command(
            name = "paused",
            description = "List command names that are paused by an operator, a circuit breaker or a missing handler.",
            footer = {"  tailrace commands paused"})
    static final class ListPausedCommands extends Verb.OnOneSource {

        @Mixin
        final WatchOption watch = new WatchOption();

        @Override
        public Integer call() {
            output.printList(
                    listPaused(new PauseAdmin(source()), OutputRow::new),
                    row -> row,
                    withPauseColumns(new Table<>(), output),
                    "no names are paused");
            return ExitCodes.OK;
        }
    }

    @Command(
            name = "pause",
            description = {
                "Pause commands by name. They wait without using attempts until the name is resumed, even across restarts.",
                "Executors apply the pause within a second. Running handlers finish."
            },
            footer = {"  tailrace commands pause billing.charge-card --why 'bank maintenance'"})
    static final class PauseCommands extends PauseChangeVerb {

        @Parameters(
                paramLabel = "<name>",
                arity = "1..*",
                description = "Command names, or patterns such as billing.*, with @tenant for only one tenant.")
        private List<String> names;

        @Override
        public Integer call() {
            return pause(Topics.COMMANDS, names);
        }
    }

    @Command(
            name = "resume",
            description = {
                "Resume command names that an operator or a circuit breaker paused.",
                "Executors then dispatch the waiting commands."
            },
            footer = {"  tailrace commands resume billing.charge-card"})
    static final class ResumeCommands extends PauseChangeVerb {

        @Parameters(
                paramLabel = "<name>",
                arity = "1..*",
                description = "Command names, or patterns such as billing.*, with @tenant for only one tenant.")
        private List<String> names;

        @Override
        public Integer call() {
            return resume(Topics.COMMANDS, names);
        }
    }

    @Command(
            name = "paused",
            description =
                    "List event names that are paused by an operator, a circuit breaker or a missing handler. * means all "
                            + "events of a subscription.",
            footer = {"  tailrace subscriptions paused"})
    static final class ListPausedEvents extends Verb.OnOneSource {

        @Mixin
        final WatchOption watch = new WatchOption();

        @Override
        public Integer call() {
            SourceConfig source = source();
            List<OutputRow> rows = new ArrayList<>();
            for (String channel : PauseAdmin.pausedChannels(source, new OperatorDatabase(source))) {
                if (!channel.equals(Topics.COMMANDS)) {
                    PauseAdmin pauses = PauseAdmin.ofEvents(source, channel);
                    rows.addAll(listPaused(pauses, () -> new OutputRow().with("subscription", channel)));
                }
            }
            Table<OutputRow> table = new Table<OutputRow>().name("subscription", row -> row.get("subscription"));
            output.printList(rows, row -> row, withPauseColumns(table, output), "no events are paused");
            return ExitCodes.OK;
        }
    }

    @Command(
            name = "pause",
            description = {
                "Pause all or some events of a subscription. They wait without using attempts until resumed, even across restarts.",
                "Executors apply the pause within a second. Running handlers finish."
            },
            footer = {
                "  tailrace subscriptions pause billing --why 'bank maintenance'",
                "  tailrace subscriptions pause billing sales.order-placed"
            })
    static final class PauseEvents extends PauseChangeVerb {

        @Mixin
        private final SubscriptionArguments subscription = new SubscriptionArguments();

        @Override
        public Integer call() {
            return pause(subscription.channel(), subscription.events());
        }
    }

    @Command(
            name = "resume",
            description = {
                "Resume events of a subscription that an operator or a circuit breaker paused.",
                "Without event names, ends only a pause of the whole subscription. Executors then dispatch the waiting events."
            },
            footer = {
                "  tailrace subscriptions resume billing",
                "  tailrace subscriptions resume billing sales.order-placed"
            })
    static final class ResumeEvents extends PauseChangeVerb {

        @Mixin
        private final SubscriptionArguments subscription = new SubscriptionArguments();

        @Override
        public Integer call() {
            return resume(subscription.channel(), subscription.events());
        }
    }

    /** The positional arguments: a subscription and optional event names. */
    static final class SubscriptionArguments {

        @Parameters(index = "0", paramLabel = "<subscription>", description = "The name of a subscription.")
        private String name;

        @Parameters(
                index = "1..*",
                arity = "0..*",
                paramLabel = "<event>",
                description =
                        "Event names, or patterns such as sales.*, with @tenant for only one tenant (default: all events of the subscription).")
        private List<String> events = List.of();

        /** @throws UsageError for the channel of the commands, which has verbs of its own */
        String channel() {
            if (TypedText.trim(name).equals(Topics.COMMANDS)) {
                throw new UsageError("commands is not a subscription; use `commands pause` or `commands resume`");
            }
            return name;
        }

        /** Returns the given event names, or the wildcard if there are none. */
        List<String> events() {
            return events.isEmpty() ? List.of(RoutePattern.ALL) : events;
        }
    }

    private static Table<OutputRow> withPauseColumns(Table<OutputRow> table, ResultPrinter output) {
        return table.name("name", row -> row.get("name"))
                .whole("kind", row -> row.get("kind"))
                .whole("rows", row -> row.get("rows"))
                .whole("since", row -> output.time(String.valueOf(row.get("since"))))
                .name("by", row -> row.get("by"))
                .optional()
                .note("note", row -> row.get("note"));
    }

    private static List<OutputRow> listPaused(PauseAdmin pauses, Supplier<OutputRow> firstColumns) {
        return pauses.list().stream()
                .map(pause -> firstColumns
                        .get()
                        .with("name", pause.name())
                        .with("kind", pause.kind().text())
                        .with("rows", pause.rows())
                        .with("since", pause.since())
                        .with("by", pause.by())
                        .with("note", pause.note()))
                .toList();
    }

    /** Base class of the verbs that pause or resume names. */
    abstract static class PauseChangeVerb extends Verb.OnOneSource {

        /** The released word, which JSON and the operator log keep. */
        private static final String NOT_PAUSED = "not-held";

        @Mixin
        final OperatorOptions.WithReason operator = new OperatorOptions.WithReason();

        int pause(String channel, List<String> typed) {
            TailraceConfig loaded = config.readAndProbe(ServerProbe.POSTGRES);
            PauseRequests requests = new PauseRequests(loaded, channel);
            PauseRequests.Checked checked = UsageError.ifInvalid(() -> requests.check(typed));
            change(
                    loaded,
                    checked.names(),
                    name -> requests.pause(name, operator.by, operator.why),
                    "paused",
                    "already-paused");
            checked.warnings().forEach(warning -> err().println("warning: " + warning));
            checked.names().stream()
                    .flatMap(name ->
                            Stream.concat(requests.doubt(name).stream(), requests.runningVersions(name).stream()))
                    .distinct()
                    .forEach(err()::println);
            return ExitCodes.OK;
        }

        int resume(String channel, List<String> typed) {
            TailraceConfig loaded = config.readAndProbe(ServerProbe.POSTGRES);
            PauseRequests requests = new PauseRequests(loaded, channel);
            UsageError.ifInvalid(requests::checkForResume).ifPresent(doubt -> err().println("warning: " + doubt));
            return change(loaded, typed, requests::resume, "resumed", NOT_PAUSED) ? ExitCodes.OK : ExitCodes.FAILED;
        }

        private String shown(String outcome) {
            return outcome.equals(NOT_PAUSED) && !output.isJson() ? "not-paused" : outcome;
        }

        /** Prints and logs the outcomes. Returns whether all names were changed. */
        private boolean change(
                TailraceConfig loaded,
                List<String> names,
                Function<String, PauseRequests.Outcome> action,
                String changed,
                String unchanged) {
            List<OutputRow> rows = new ArrayList<>();
            boolean areAllChanged = true;
            try (LoggedAction log = new LoggedAction(spec, loaded)) {
                for (String name : names) {
                    PauseRequests.Outcome result = action.apply(name);
                    String outcome = result.isChanged() ? changed : unchanged;
                    rows.add(new OutputRow().with("name", result.name()).with("outcome", shown(outcome)));
                    areAllChanged &= result.isChanged();
                    log.add(outcome);
                }
                log.complete();
            }
            output.printList(rows, "");
            return areAllChanged;
        }
    }
}
