package io.tailrace.cli.verbs.act;

import io.tailrace.cli.options.NameConverter;
import io.tailrace.cli.options.ServerProbe;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.cli.output.ResultPrinter.OutputRow;
import io.tailrace.cli.output.UsageError;
import io.tailrace.cli.verbs.LoggedAction;
import io.tailrace.cli.verbs.OperatorOptions;
import io.tailrace.cli.verbs.Verb;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.operations.work.KnownChannels;
import io.tailrace.operations.work.LeaseAdmin;
import io.tailrace.operations.work.LeaseAdmin.Lease;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code end-lease} verb, which lets the key of a row go on after its executor was killed. */
@Command(
        name = "end-lease",
        description = {
            "Unblock an ordering key whose executor was killed.",
            "Ends the lease of an external handler or webhook on a command or event now, as if the lease"
                    + " had expired. This counts as a failed attempt, and the executor that held the lease can no"
                    + " longer store its result. The verb cannot tell whether the work is still running, so check"
                    + " that first. Exits with 1 if a row has no lease."
        },
        footer = {"  tailrace end-lease 0190b7a0-0000-7000-8000-000000000001 --why 'worker-3 ran out of memory'"})
@SuppressWarnings("NullAway.Init") // by picocli
public final class EndLeaseVerb extends Verb.OnOneSource {

    @Parameters(paramLabel = "<id>", arity = "1..*", description = "The ids of the commands or events.")
    private List<UUID> ids;

    @Option(
            names = "--channel",
            paramLabel = "<channel>",
            converter = NameConverter.class,
            description = "commands, or a subscription. Needed only if a row is leased in several channels.")
    private @Nullable String channel;

    @Option(names = "--dry-run", description = "Show the leases without ending them.")
    private boolean dryRun;

    @Mixin
    final OperatorOptions.WithReason operator = new OperatorOptions.WithReason();

    @Override
    public Integer call() {
        TailraceConfig loaded = config.readAndProbe(ServerProbe.POSTGRES);
        List<String> channels = channels(loaded);
        return LeaseAdmin.run(loaded.source(), admin -> end(admin, loaded, channels));
    }

    private int end(LeaseAdmin admin, TailraceConfig loaded, List<String> channels) {
        Map<UUID, Optional<Lease>> leases = new LinkedHashMap<>();
        ids.forEach(id -> leases.put(id, only(admin.find(channels, id))));

        List<OutputRow> rows = new ArrayList<>();
        try (LoggedAction log = new LoggedAction(spec, loaded)) {
            for (Map.Entry<UUID, Optional<Lease>> each : leases.entrySet()) {
                if (!dryRun) {
                    each.setValue(each.getValue().flatMap(lease -> admin.end(lease.channel(), lease.id())));
                }
                Optional<Lease> lease = each.getValue();
                String outcome = lease.isEmpty() ? "not-leased" : dryRun ? "would-be-ok" : "ok";
                rows.add(new OutputRow()
                        .with("id", each.getKey().toString())
                        .with("channel", lease.map(Lease::channel))
                        .with("key", lease.flatMap(Lease::key))
                        .with("outcome", outcome)
                        .with("usesAttempt", lease.filter(Lease::usesAttempt).isPresent()));
                log.add(outcome);
            }
            log.complete();
        }
        output.printList(rows, "");
        explain(List.copyOf(leases.values()), channels);
        return leases.containsValue(Optional.empty()) ? ExitCodes.FAILED : ExitCodes.OK;
    }

    private List<String> channels(TailraceConfig loaded) {
        KnownChannels known = new KnownChannels(loaded);
        String chosen = channel;
        if (chosen == null) {
            return known.list();
        }
        UsageError.ifInvalid(() -> known.check(chosen)).ifPresent(doubt -> err().println("warning: " + doubt));
        return List.of(chosen);
    }

    /** The executors of the other subscriptions may be alive. */
    private static Optional<Lease> only(List<Lease> leases) {
        if (leases.size() > 1) {
            List<String> names = leases.stream().map(Lease::channel).toList();
            throw new UsageError("%s is leased in %s, so no lease was ended; choose one with --channel"
                    .formatted(leases.getFirst().id(), String.join(" and ", names)));
        }
        return leases.stream().findFirst();
    }

    private void explain(List<Optional<Lease>> leases, List<String> channels) {
        if (leases.stream().flatMap(Optional::stream).anyMatch(Lease::usesAttempt)) {
            output.printSummary("An ended lease counts as a failed attempt. The row is then retried, or becomes a dead"
                    + " letter if that attempt was its last.");
        }
        if (!dryRun && leases.stream().anyMatch(Optional::isPresent)) {
            output.printSummary("A request that was already sent may still run, and overlap with the key's next run.");
        }
        if (leases.contains(Optional.empty())) {
            output.printSummary(
                    ("A row that is not-leased has no lease in %s. A handler that runs in a transaction needs"
                                    + " none, because its lock ends with its connection. `trace <id>` shows why a row waits.")
                            .formatted(String.join(" or ", channels)));
        }
    }
}
