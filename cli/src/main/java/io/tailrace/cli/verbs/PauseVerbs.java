package io.tailrace.cli.verbs;

import io.tailrace.cli.config.OneSourceOption;
import io.tailrace.cli.config.Server;
import io.tailrace.cli.output.Exit;
import io.tailrace.cli.output.Output;
import io.tailrace.cli.output.Output.Row;
import io.tailrace.cli.output.UsageError;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.route.RoutePattern;
import io.tailrace.operations.command.Pauses;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** The verbs {@code pause}, {@code resume} and {@code paused}, for commands and for subscriptions. */
@SuppressWarnings("NullAway.Init") // by picocli
final class PauseVerbs {

    private PauseVerbs() {}

    @Command(
            name = "paused",
            aliases = "held",
            description = "List command names that are paused by an operator, a circuit breaker or a missing handler.",
            footer = {"  tailrace commands paused"})
    static final class PausedCommands extends Verb.OnOneSource {

        @Override
        public Integer call() {
            output.list(paused(new Pauses(source()), Row::new), "no names are paused");
            return Exit.DONE;
        }
    }

    @Command(
            name = "pause",
            description = {
                "Pause commands by name. They wait without using attempts until the name is resumed, even across restarts.",
                "Executors apply the pause within a second. Running handlers finish."
            },
            footer = {"  tailrace commands pause billing.charge-card --why 'bank maintenance'"})
    static final class PauseCommands extends Verb.OnOneSource {

        @Parameters(paramLabel = "<name>", arity = "1..*", description = "The exact command names.")
        private List<String> names;

        @Mixin
        private final OperatorOptions.WithReason operator = new OperatorOptions.WithReason();

        @Override
        public Integer call() {
            return pause(new Pauses(source()), names, operator, output);
        }
    }

    @Command(
            name = "resume",
            description = {
                "Resume command names that an operator or a circuit breaker paused.",
                "Executors then dispatch the waiting commands."
            },
            footer = {"  tailrace commands resume billing.charge-card"})
    static final class ResumeCommands extends Verb.OnOneSource {

        @Parameters(paramLabel = "<name>", arity = "1..*", description = "The exact command names.")
        private List<String> names;

        @Override
        public Integer call() {
            return resume(new Pauses(source()), names, output);
        }
    }

    @Command(
            name = "paused",
            aliases = "held",
            description =
                    "List event names that are paused by an operator, a circuit breaker or a missing handler. * means all "
                            + "events of a subscription.",
            footer = {"  tailrace subscriptions paused"})
    static final class PausedEvents extends Verb.OnOneSource {

        @Override
        public Integer call() {
            TailraceConfig chosen = config.readReaching(Server.POSTGRES);
            List<Row> rows = new ArrayList<>();
            for (String subscription : chosen.subscriptionNames()) {
                Pauses pauses = Pauses.ofEvents(chosen.source(), subscription);
                rows.addAll(paused(pauses, () -> new Row().with("subscription", subscription)));
            }
            output.list(rows, "no events are paused");
            return Exit.DONE;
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
    static final class PauseEvents extends Verb.OnOneSource {

        @Mixin
        private final OneSubscription subscription = new OneSubscription();

        @Mixin
        private final OperatorOptions.WithReason operator = new OperatorOptions.WithReason();

        @Override
        public Integer call() {
            return pause(subscription.pauses(config), subscription.events(), operator, output);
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
    static final class ResumeEvents extends Verb.OnOneSource {

        @Mixin
        private final OneSubscription subscription = new OneSubscription();

        @Override
        public Integer call() {
            return resume(subscription.pauses(config), subscription.events(), output);
        }
    }

    /** The positional arguments: a subscription and optional event names. */
    static final class OneSubscription {

        @Parameters(index = "0", paramLabel = "<subscription>", description = "The name of a configured subscription.")
        private String name;

        @Parameters(
                index = "1..*",
                arity = "0..*",
                paramLabel = "<event>",
                description = "The exact event names (default: all events of the subscription).")
        private List<String> events = List.of();

        /** @throws UsageError if the subscription is not configured */
        Pauses pauses(OneSourceOption config) {
            TailraceConfig chosen = config.readReaching(Server.POSTGRES);
            List<String> known = chosen.subscriptionNames();
            if (!known.contains(name)) {
                throw new UsageError("there is no subscription '%s' (%s)"
                        .formatted(name, known.isEmpty() ? "the configuration has none" : String.join(", ", known)));
            }
            return Pauses.ofEvents(chosen.source(), name);
        }

        /** Returns the given event names, or the wildcard if there are none. */
        List<String> events() {
            return events.isEmpty() ? List.of(RoutePattern.ALL) : events;
        }
    }

    private static List<Row> paused(Pauses pauses, Supplier<Row> firstColumns) {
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

    private static int pause(Pauses pauses, List<String> names, OperatorOptions.WithReason operator, Output output) {
        List<Row> rows = new ArrayList<>();
        for (String name : names) {
            boolean paused = pauses.pause(name, operator.by, operator.why);
            rows.add(new Row().with("name", name).with("outcome", paused ? "paused" : "already-paused"));
        }
        output.list(rows, "");
        return Exit.DONE;
    }

    private static int resume(Pauses pauses, List<String> names, Output output) {
        List<Row> rows = new ArrayList<>();
        int exit = Exit.DONE;
        for (String name : names) {
            boolean resumed = pauses.resume(name);
            rows.add(new Row().with("name", name).with("outcome", resumed ? "resumed" : "not-held"));
            exit = resumed ? exit : Exit.FAILED;
        }
        output.list(rows, "");
        return exit;
    }
}
