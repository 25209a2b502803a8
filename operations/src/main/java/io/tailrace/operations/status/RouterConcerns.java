package io.tailrace.operations.status;

import io.tailrace.contract.SafeText;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.history.Incident;
import io.tailrace.contract.history.Reporter;
import io.tailrace.operations.ShellText;
import io.tailrace.operations.history.IncidentEntry;
import java.util.List;
import java.util.Optional;

/** Turns what the routers report about themselves into concerns. */
final class RouterConcerns {

    private RouterConcerns() {}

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

    /** Names the sources whose routes or contracts do not apply, because they would replace another service's. */
    static List<Concern> ofWaitingRules(List<IncidentEntry> incidents) {
        return incidents.stream()
                .filter(entry -> entry.ongoing() && entry.kind() == Incident.Kind.AWAITS_SERVICE)
                .map(entry -> SafeText.singleLine(entry.incident().cause().detail()))
                .distinct()
                .map(wait -> Concern.of(
                        Concern.Kind.RULES_WAITING,
                        "The " + wait,
                        "All routers of a namespace follow one set of rules, and these would replace another service's."
                                + " Give each service a namespace of its own, or deploy the same routes, router.retry and"
                                + " contracts to all routers. If the awaited sources are gone for good, restart the router"
                                + " that waits, and its rules apply 45 s later."))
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
}
