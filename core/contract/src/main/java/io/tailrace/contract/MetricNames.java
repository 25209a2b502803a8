package io.tailrace.contract;

import java.util.List;
import java.util.Map;

/**
 * Lists the renamed metrics, which are also exported under their names of release 0.1.0.
 *
 * <p>Callers register and update one meter per name. An alias cannot read another counter, because registries that
 * publish in steps return only the last step's count.
 */
public final class MetricNames {

    private static final Map<String, String> ALIASES = Map.ofEntries(
            Map.entry("tailrace.engine.restarts", "tailrace.engine.rebuilds"),
            Map.entry("tailrace.executor.backoffs", "tailrace.executor.stepped.back"),
            Map.entry("tailrace.executor.client.restarts", "tailrace.executor.intake.restarts"),
            Map.entry("tailrace.executor.paused.names", "tailrace.executor.held.names"),
            Map.entry("tailrace.executor.replies", "tailrace.executor.answers"),
            Map.entry("tailrace.executor.replies.failed", "tailrace.executor.answers.failed"),
            Map.entry("tailrace.executor.replies.outdated", "tailrace.executor.answers.outdated"),
            Map.entry("tailrace.executor.stuck.handlers", "tailrace.executor.outlasting"),
            Map.entry("tailrace.router.dispatched", "tailrace.router.released"),
            Map.entry("tailrace.router.suspended", "tailrace.router.intake.stopped"),
            Map.entry("tailrace.router.waiting.bytes", "tailrace.router.parked.bytes"),
            Map.entry("tailrace.router.waiting.rows", "tailrace.router.parked.rows"),
            Map.entry("tailrace.upkeep.active", "tailrace.upkeep.on.duty"),
            Map.entry("tailrace.upkeep.dispatched.rows", "tailrace.upkeep.woken.rows"),
            Map.entry("tailrace.upkeep.requested.dead.letters", "tailrace.upkeep.announced.rows"));

    private MetricNames() {}

    /** Returns a meter's name, followed by its alias if it has one. */
    public static List<String> withAlias(String name) {
        String alias = ALIASES.get(name);
        return alias == null ? List.of(name) : List.of(name, alias);
    }
}
