package io.tailrace.cli.verbs.recover;

import io.tailrace.cli.options.NameConverter;
import io.tailrace.cli.options.ServerProbe;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.cli.output.ProgramName;
import io.tailrace.cli.output.ResultPrinter.OutputRow;
import io.tailrace.cli.output.UsageError;
import io.tailrace.cli.verbs.LoggedAction;
import io.tailrace.cli.verbs.OperatorOptions;
import io.tailrace.cli.verbs.TimeWindowOptions;
import io.tailrace.cli.verbs.Verb;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.offsets.TopicLosses;
import io.tailrace.operations.TimeWindow;
import io.tailrace.operations.reconcile.Reconciliation;
import java.time.Clock;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code reconcile} verb, which sends unfinished rows again after the database or Kafka has lost data. */
@Command(
        name = "reconcile",
        description = {
            "Send unfinished rows again after PostgreSQL or Kafka lost data.",
            "Safe to interrupt and repeat. If the engine refuses to start, run `engine recover` first.",
            "If applications write meanwhile, a new command can overtake a waiting command that has the"
                    + " same ordering key and due time."
        },
        footer = {
            "  tailrace reconcile --since 2h --dry-run",
            "  tailrace reconcile --since 2h --why 'restored to 09:00'",
            "",
            "The result counts rows for commands and for each subscription:",
            "  pending        sent again",
            "  dead           their dead letters are written again",
            "  unhandled      events since --since that had no inbox row; sent",
            "  not in outbox  the same, but lost by the database or written by emit; not sent",
            "  unreadable     events whose payload is not found or violates its contract; left as they are",
            "  scrubbed       events that have lost their secrets and are gone from Kafka; their rows are ended"
        })
public final class ReconcileVerb extends Verb.OnOneSource {

    private static final String UNREADABLE =
            "unreadable: the router or a dead letter may still have these events. If tailrace"
                    + " verify reports a pending one as missing, and names no dead letter, give it up with: tailrace commands cancel <id> --channel %s%s";

    @Option(
            names = "--since",
            paramLabel = "<time>",
            converter = TimeWindowOptions.TimeConverter.class,
            description = "Also send the events without an inbox row that were committed since an instant or an"
                    + " age (2h). This includes events from before a subscription or its pattern began, but"
                    + " no event that was refused or discarded. Choose a time before every event that is"
                    + " still unhandled, or newer events overtake the unhandled ones.")
    private @Nullable Instant since;

    @Option(
            names = "--subscription",
            paramLabel = "<name>",
            converter = NameConverter.class,
            description = "Only this subscription, and no commands.")
    private @Nullable String subscription;

    @Option(
            names = "--until",
            paramLabel = "<time>",
            converter = TimeWindowOptions.TimeConverter.class,
            description =
                    "With --subscription and --since: of the events without an inbox row, only those committed before this time.")
    private Instant until = Instant.MAX;

    @Option(names = "--dry-run", description = "Count the rows; nothing is written.")
    private boolean dryRun;

    @Mixin
    final OperatorOptions.WithReason operator = new OperatorOptions.WithReason();

    @Override
    public Integer call() {
        if (!until.equals(Instant.MAX) && (subscription == null || since == null || !since.isBefore(until))) {
            throw new UsageError("--until needs --subscription and an earlier --since");
        }
        TailraceConfig loadedConfig = config.readAndDiscover(ServerProbe.KAFKA, ServerProbe.POSTGRES);
        Optional<SubscriptionConfig> only = Optional.ofNullable(subscription).map(name -> find(name, loadedConfig));
        refuseCopy(loadedConfig);
        List<Reconciliation.Counts> counts;
        try (LoggedAction log = new LoggedAction(spec, loadedConfig)) {
            TopicLosses losses = new TopicLosses(loadedConfig);
            // A lost topic may have held the rows of other channels too.
            List<TopicLosses.Loss> lost = dryRun || only.isPresent() ? List.of() : losses.open(loadedConfig.channels());
            Reconciliation reconciliation = new Reconciliation(loadedConfig, Clock.systemUTC());
            Optional<Instant> start = Optional.ofNullable(since);
            counts = only.isPresent()
                    ? List.of(reconciliation.runForOpenPatterns(
                            only.get(), start.map(each -> new TimeWindow(each, until)), dryRun))
                    : reconciliation.run(start, dryRun);
            counts.forEach(each ->
                    log.add("%s: %s sent".formatted(each.channel(), each.pending() + each.dead() + each.unhandled())));
            losses.markReconciled(lost);
            log.complete();
        }

        output.printList(counts.stream().map(this::row).toList(), "");
        counts.stream()
                .filter(each -> each.unreadable() > 0)
                .forEach(each -> err().println(ProgramName.inMessage(UNREADABLE.formatted(
                        each.channel(),
                        config.hasSeveralSources()
                                ? " --source " + loadedConfig.source().name()
                                : ""))));
        Optional.ofNullable(since).ifPresent(start -> warnIfBeforeHorizon(loadedConfig, start));
        if (since == null && !loadedConfig.subscriptions().isEmpty()) {
            err().println("if the database lost commits, add --since to find the events whose handling it lost");
        }
        if (dryRun) {
            err().println("nothing was written");
        }
        return ExitCodes.OK;
    }

    private static SubscriptionConfig find(String name, TailraceConfig config) {
        return config.subscriptions().stream()
                .filter(each -> each.name().equals(name))
                .findFirst()
                .orElseThrow(() -> new UsageError("--subscription '%s' is not in the configuration, which has: %s"
                        .formatted(name, config.subscriptionNames())));
    }

    /** Without {@code --since}, nobody has looked for events that lack an inbox row. JSON keeps its numbers for scripts. */
    private OutputRow row(Reconciliation.Counts counts) {
        boolean hasNumbers = since != null || output.isJson();
        return new OutputRow()
                .with("channel", counts.channel())
                .with("pending", counts.pending())
                .with("dead", counts.dead())
                .with("unhandled", hasNumbers ? counts.unhandled() : null)
                .with("notInOutbox", hasNumbers ? counts.notInOutbox() : null)
                .with("unreadable", counts.unreadable())
                .with("scrubbed", counts.scrubbed());
    }
}
