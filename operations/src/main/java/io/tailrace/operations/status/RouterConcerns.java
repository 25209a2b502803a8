package io.tailrace.operations.status;

import io.tailrace.contract.SafeText;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.history.Incident;
import io.tailrace.contract.history.Reporter;
import io.tailrace.operations.ShellText;
import io.tailrace.operations.history.IncidentEntry;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** Turns what the routers report about themselves into concerns. */
final class RouterConcerns {

    /** While a change is rolled out, the routers differ for a good reason. */
    private static final Duration ROLLOUT = Duration.ofMinutes(5);

    private RouterConcerns() {}

    /** @param rules those of each running router */
    static Optional<Concern> ofDifferentRules(List<IncidentEntry> rules, Instant now) {
        List<IncidentEntry> lasting = rules.stream()
                .filter(entry -> !entry.since().plus(ROLLOUT).isAfter(now))
                .toList();
        if (lasting.stream().map(RouterConcerns::digest).distinct().count() < 2) {
            return Optional.empty();
        }
        // One line for each digest, so that many routers which agree cannot hide the one that differs.
        List<String> digests =
                rules.stream().map(RouterConcerns::digest).distinct().sorted().toList();
        return Optional.of(Concern.of(
                        Concern.Kind.ROUTERS_DIFFER,
                        "The routers have different routes, secrets or contracts",
                        "Each router applies its own rules to a share of all events, so events can reach the wrong topic or"
                                + " show their secrets. Either one router has an outdated file, or two installations use the"
                                + " same namespace. See deploy/runbooks/TailraceRoutersDiffer.md.")
                .listing(digests, digest -> Concern.Line.of("Digest " + digest + ": " + routersWith(digest, rules))));
    }

    /**
     * Names the sources whose scheduled commands wait for an engine. If a configured engine keeps up, the report is
     * outdated, or the wait ends at the latest when upkeep finds the commands overdue.
     */
    static List<Concern> ofAwaitedSources(TailraceConfig config, List<IncidentEntry> incidents, FlowReport flow) {
        String prefix = config.namespace().source("");
        return incidents.stream()
                .filter(entry -> entry.ongoing() && entry.kind() == Incident.Kind.AWAITS_SOURCE)
                .map(entry -> entry.incident().cause().detail())
                .filter(source -> source.startsWith(prefix))
                .map(source -> source.substring(prefix.length()))
                .distinct()
                .filter(source -> engineOf(source, flow)
                        .filter(FlowReport.State.RUNNING::equals)
                        .isEmpty())
                .map(source -> ofAwaitedSource(
                        SafeText.singleLine(source), engineOf(source, flow).isPresent()))
                .toList();
    }

    private static Optional<FlowReport.State> engineOf(String source, FlowReport flow) {
        return flow.stages().stream()
                .filter(stage -> stage.place().part().equals(Reporter.ENGINE))
                .filter(stage -> stage.place().source().map(SourceConfig::name).equals(Optional.of(source)))
                .map(FlowReport.Stage::state)
                .findAny();
    }

    private static Concern ofAwaitedSource(String source, boolean isConfigured) {
        String release = ShellText.commandLine(List.of("commands", "release", source));
        Concern concern = Concern.of(
                Concern.Kind.SOURCE_SILENT,
                "Scheduled commands wait for the engine of " + source,
                "A command with an ordering key runs only once the engine has captured all that was committed before its"
                        + " time. "
                        + (isConfigured
                                ? "The commands run as soon as the engine has caught up."
                                : "This configuration has no such source. Start its engine, or end the wait if the source was"
                                        + " removed for good."));
        return isConfigured ? concern : concern.run(release);
    }

    private static String routersWith(String digest, List<IncidentEntry> rules) {
        return rules.stream()
                .filter(entry -> digest(entry).equals(digest))
                .map(RouterConcerns::instance)
                .sorted()
                .collect(Collectors.joining(", "));
    }

    private static String instance(IncidentEntry entry) {
        String id = entry.subject().name();
        String host = entry.reporter().host();
        return SafeText.singleLine(host.isEmpty() || host.equals(id) ? id : id + " on " + host);
    }

    private static String digest(IncidentEntry entry) {
        return entry.incident().cause().detail();
    }
}
